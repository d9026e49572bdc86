//! Answers only requests that have the secret from the printed URL and name this server, and allows only
//! its own pages to run a program.
//!
//! The secret keeps out the other users of the machine or the network. The name prevents DNS rebinding:
//! any site can make its name resolve to this machine. The browser then lets the site's pages read the
//! responses, but still sends the site's name as `Host`.

use std::io;
use std::net::IpAddr;

use hyper::header::SET_COOKIE;
use hyper::http::uri::Authority;

use super::http::{Request, Response};

/// The secrets and the names that a request must have.
pub(super) struct Guard {
    /// `token=SECRET`, for the query of a browser's first request.
    query: String,
    /// The same secret, for its later requests.
    cookie: String,
    /// Another secret, in the pages of this server. Pages of other sites cannot read it, and a page that the user
    /// saves and shares does not open the server.
    token: String,
    /// Names of this server besides `localhost`.
    names: Vec<String>,
}

impl Guard {
    /// Creates new secrets for a server that also has these names.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub(super) fn new(names: Vec<String>, port: u16) -> io::Result<Guard> {
        let secret = new_secret()?;
        Ok(Guard {
            query: format!("token={secret}"),
            // The servers on all ports of a host share their cookies.
            cookie: format!("glomer-serve-{port}={secret}"),
            token: new_secret()?,
            names,
        })
    }

    /// Returns the query of the URL that opens this server.
    pub(super) fn query(&self) -> &str {
        &self.query
    }

    /// Returns the secret for the pages of this server.
    pub(super) fn token(&self) -> &str {
        &self.token
    }

    /// Checks that a request has the secret, in its query or in a cookie.
    ///
    /// # Errors
    /// If it does not: what to do.
    pub(super) fn check_secret(&self, request: &Request) -> Result<(), &'static str> {
        let mut query = request.uri().query().unwrap_or_default().split('&');
        // Other servers of this host may have set cookies that are not ASCII.
        let cookies = request.headers().get_all("Cookie").iter();
        let mut cookies = cookies.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
        if query.any(|pair| pair == self.query)
            || cookies.any(|cookie| cookie.trim_ascii() == self.cookie.as_bytes())
        {
            return Ok(());
        }
        Err("open the whole URL that `glomer serve` printed at its last start, including `?token=`")
    }

    /// Lets the browser keep the secret. Only for the response to a request that had it.
    pub(super) fn set_cookie(&self, response: &mut Response) {
        let cookie = format!("{}; Path=/; HttpOnly; SameSite=Lax", self.cookie);
        let cookie = cookie.try_into().expect("the cookie is ASCII");
        response.headers_mut().insert(SET_COOKIE, cookie);
    }

    /// Checks that a request names this server. A request without a `Host` does not come from a
    /// browser.
    ///
    /// # Errors
    /// If it names another host: the reason, and what to do.
    pub(super) fn check_host(&self, request: &Request) -> Result<(), String> {
        let hosts = headers(request, "Host");
        match hosts[..] {
            [] => Ok(()),
            [host] if self.is_this_server(host) => Ok(()),
            [host] => {
                let name = without_port(host);
                Err(format!(
                    "this server does not have the name {name}. Open it as localhost, or start it \
                     with --host {name}"
                ))
            }
            _ => Err("the request names two hosts".to_owned()),
        }
    }

    fn is_this_server(&self, host: &str) -> bool {
        let name = without_port(host);
        // No site can rebind an address.
        let address = name.trim_start_matches('[').trim_end_matches(']');
        name.eq_ignore_ascii_case("localhost")
            || address.parse::<IpAddr>().is_ok()
            || self
                .names
                .iter()
                .any(|allowed| allowed.eq_ignore_ascii_case(&name))
    }

    /// Checks that a request comes from a page of this server.
    ///
    /// # Errors
    /// If it does not: the reason.
    pub(super) fn check_origin(&self, request: &Request, token: &str) -> Result<(), &'static str> {
        let [host] = headers(request, "Host")[..] else {
            return Err("the request names no host");
        };
        let origins = headers(request, "Origin");
        let is_same_origin = |origin: &str| {
            let rest = origin.strip_prefix("http");
            let rest = rest.map(|rest| rest.trim_prefix('s'));
            rest.and_then(|rest| rest.strip_prefix("://")) == Some(host)
        };
        if !matches!(origins[..], [origin] if is_same_origin(origin)) {
            return Err("the request comes from another site");
        }
        if token != self.token {
            return Err("the page is older than this server; load it again");
        }
        Ok(())
    }
}

fn new_secret() -> io::Result<String> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes)?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// Returns the name or address in a `Host`, without the port.
fn without_port(host: &str) -> String {
    host.parse::<Authority>()
        .map_or(host.to_owned(), |authority| authority.host().to_owned())
}

/// Returns the values of a header. A value that is not ASCII becomes one that matches no name.
fn headers<'r>(request: &'r Request, name: &'static str) -> Vec<&'r str> {
    let values = request.headers().get_all(name).iter();
    values
        .map(|value| value.to_str().unwrap_or("\u{fffd}"))
        .collect()
}
