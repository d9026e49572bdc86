//! Answers only requests that name this server, and allows only its own pages to run a program.
//!
//! This prevents DNS rebinding: any site can make its name resolve to this machine. The browser
//! then lets the site's pages read the responses, but still sends the site's name as `Host`.

use std::fs::File;
use std::io::{self, Read};
use std::net::{IpAddr, Ipv6Addr};

use super::http::Request;

/// The secret and the names that a request must have.
pub(super) struct Guard {
    /// A secret in the pages of this server. Pages of other sites cannot read it.
    token: String,
    /// Names of this server besides those of the loopback interface.
    names: Vec<String>,
}

impl Guard {
    /// Creates a new secret for a server that also has these names.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub(super) fn new(names: &[String]) -> io::Result<Guard> {
        let mut bytes = [0; 16];
        File::open("/dev/urandom")?.read_exact(&mut bytes)?;
        Ok(Guard {
            token: bytes.iter().map(|byte| format!("{byte:02x}")).collect(),
            names: names.to_vec(),
        })
    }

    /// Returns the secret for the pages of this server.
    pub(super) fn token(&self) -> &str {
        &self.token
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
        let address = match name
            .strip_prefix('[')
            .and_then(|rest| rest.strip_suffix(']'))
        {
            Some(address) => address.parse::<Ipv6Addr>().ok().map(IpAddr::V6),
            None => name.parse().ok(),
        };
        name.eq_ignore_ascii_case("localhost")
            || address.is_some_and(|address| address.is_loopback())
            || self
                .names
                .iter()
                .any(|allowed| allowed.eq_ignore_ascii_case(name))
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
            let rest = rest.map(|rest| rest.strip_prefix('s').unwrap_or(rest));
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

/// Returns the name or address in a `Host`, without the port.
fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    }
}

/// Returns the values of a header. A value that is not ASCII becomes one that matches no name.
fn headers<'r>(request: &'r Request, name: &'static str) -> Vec<&'r str> {
    let values = request.headers().get_all(name).iter();
    values
        .map(|value| value.to_str().unwrap_or("\u{fffd}"))
        .collect()
}
