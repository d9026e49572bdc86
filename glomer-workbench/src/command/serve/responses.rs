//! The responses of the server, with the headers that keep a browser from running stored files.

use std::io::{self, Cursor, Read};
use std::sync::Arc;

use maud::{DOCTYPE, Markup, PreEscaped, html};
use tiny_http::{Header, Response, ResponseBox};

use crate::report::{self, address};

const STYLE: &str = include_str!("serve.css");

/// Returns a page of the server itself.
pub(super) fn document(title: &str, main: &Markup) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { "glomer: " (title.to_lowercase()) }
                style { (PreEscaped(report::STYLE)) (PreEscaped(STYLE)) }
            }
            body {
                header {
                    p.brand { "glomer serve" }
                    h1 { (title) }
                }
                main { (main) }
            }
        }
    };
    page.into_string()
}

/// Returns the response with a page that the server built. Other sites cannot embed the page.
pub(super) fn html_page(text: String) -> ResponseBox {
    typed(
        Response::from_string(text),
        "text/html",
        "frame-ancestors 'self'",
    )
}

/// Returns the response with a script or a picture that the server built.
pub(super) fn built(extension: Option<&str>, content: Arc<[u8]>) -> ResponseBox {
    let kind = match extension {
        Some("js") => "text/javascript",
        _ => "image/svg+xml",
    };
    let length = Some(content.len());
    let response = Response::new(200.into(), Vec::new(), Cursor::new(content), length, None);
    typed(response, kind, "sandbox")
}

/// Returns the response with a stored file. A browser neither runs it nor shows it as a page.
pub(super) fn file(
    extension: Option<&str>,
    response: Response<impl Read + Send + 'static>,
) -> ResponseBox {
    let kind = match extension {
        Some("json") => "application/json",
        Some("gz") => "application/gzip",
        _ => "text/plain",
    };
    typed(response, kind, "sandbox")
}

/// Returns the response that leads to a path of this server, which is not encoded.
pub(super) fn redirect(status: u16, path: &str) -> ResponseBox {
    // Two slashes would begin the name of another host.
    let location = address(&format!("/{}", path.trim_start_matches('/')));
    Response::empty(status)
        .with_header(header("Location", &location))
        .boxed()
}

pub(super) fn failed(path: &str, error: &io::Error) -> ResponseBox {
    let status = match error.kind() {
        io::ErrorKind::NotFound => 404,
        _ => 500,
    };
    file(
        None,
        Response::from_string(format!("{path}: {error}\n")).with_status_code(status),
    )
}

pub(super) fn refused(why: &str) -> ResponseBox {
    file(
        None,
        Response::from_string(format!("Refused: {why}.\n")).with_status_code(403),
    )
}

fn typed(response: Response<impl Read + Send + 'static>, kind: &str, policy: &str) -> ResponseBox {
    response
        .with_header(header("Content-Type", &format!("{kind}; charset=utf-8")))
        .with_header(header("X-Content-Type-Options", "nosniff"))
        .with_header(header("Content-Security-Policy", policy))
        .boxed()
}

fn header(name: &str, value: &str) -> Header {
    Header::from_bytes(name, value).expect("addresses are encoded, and the rest is ASCII")
}
