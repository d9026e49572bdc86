//! Parses the URLs of servers. No error repeats a URL, because it may have a password or a token.

use std::ffi::OsStr;

use async_nats::ServerAddr;
use clap::builder::TypedValueParser;
use clap::error::ErrorKind;

/// Parses URLs that commas separate.
#[derive(Clone)]
pub(crate) struct ServerListParser;

impl TypedValueParser for ServerListParser {
    type Value = Vec<ServerAddr>;

    fn parse_ref(
        &self,
        command: &clap::Command,
        _: Option<&clap::Arg>,
        value: &OsStr,
    ) -> Result<Vec<ServerAddr>, clap::Error> {
        value.to_str().and_then(parse).ok_or_else(|| {
            let text = "--server or NATS_URL has an invalid URL, which is not shown because it may have a \
                        password. Write nats://HOST:PORT, nats://USER:PASSWORD@HOST:PORT or \
                        nats://TOKEN@HOST:PORT. In a login, write %2F for `/`, %2C for `,`, %23 for `#` and \
                        %3F for `?`";
            command.clone().error(ErrorKind::ValueValidation, text)
        })
    }
}

/// Returns `None` if a URL is invalid, or if a character of a login ended its URL or host early. The start of the
/// login would then pass for a host and a port, which the log shows.
fn parse(list: &str) -> Option<Vec<ServerAddr>> {
    let mut later = list.split(',').skip(1);
    if later.any(|url| url.contains('@') && !url.contains("://")) {
        return None;
    }
    let urls = list.split(',').map(|url| {
        let server: ServerAddr = url.parse().ok()?;
        let url = server.clone().into_inner();
        let ends_at_port =
            matches!(url.path(), "" | "/") && url.query().is_none() && url.fragment().is_none();
        (ends_at_port && !server.host().is_empty()).then_some(server)
    });
    urls.collect()
}

pub(crate) fn without_login(server: &ServerAddr) -> ServerAddr {
    let mut url = server.clone().into_inner();
    // These calls fail only without a host, and then the URL has no login.
    let _ = url.set_username("");
    let _ = url.set_password(None);
    ServerAddr::from_url(url).expect("the scheme is unchanged")
}
