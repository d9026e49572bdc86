//! The responses of the server, with the headers that keep a browser from running stored files.

use std::io;
use std::sync::Arc;

use hyper::StatusCode;
use hyper::header::{
    ALLOW, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HeaderValue, LOCATION, REFRESH,
    X_CONTENT_TYPE_OPTIONS,
};
use maud::{DOCTYPE, Html, html};

use super::http::{Body, Response};
use crate::report::{self, address};

const STYLE: &str = include_str!("serve.css");

/// Returns a page of the server itself.
pub(super) fn document(title: &str, main: &Html) -> String {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { "glomer: " (title.to_lowercase()) }
                style { (Html::from_already_escaped_const(report::STYLE)) (Html::from_already_escaped_const(STYLE)) }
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
pub(super) fn html_page(page: impl AsRef<[u8]> + 'static) -> Response {
    typed(Body::bytes(page), "text/html", "frame-ancestors 'self'")
}

/// Returns the response with a page that the browser loads again and again.
pub(super) fn reloading_page(page: Arc<[u8]>) -> Response {
    let mut response = html_page(page);
    response.headers_mut().insert(REFRESH, header("2"));
    response
}

/// Returns the response with a script or a picture that the server built.
pub(super) fn built(extension: Option<&str>, content: Arc<[u8]>) -> Response {
    let kind = match extension {
        Some("js") => "text/javascript",
        _ => "image/svg+xml",
    };
    typed(Body::bytes(content), kind, "sandbox")
}

/// Returns the response with a stored file. A browser neither runs it nor shows it as a page.
pub(super) fn file(extension: Option<&str>, content: Body) -> Response {
    let kind = match extension {
        Some("json") => "application/json",
        Some("gz") => "application/gzip",
        _ => "text/plain",
    };
    typed(content, kind, "sandbox")
}

pub(super) fn empty(status: StatusCode) -> Response {
    let mut response = Response::new(Body::bytes(""));
    *response.status_mut() = status;
    response
}

/// Returns the response that leads to a path of this server, which is not encoded.
pub(super) fn redirect(status: StatusCode, path: &str) -> Response {
    // Two slashes would begin the name of another host.
    let location = address(&format!("/{}", path.trim_start_matches('/')));
    let mut response = empty(status);
    response.headers_mut().insert(LOCATION, header(&location));
    response
}

/// Returns the page of an error.
pub(super) fn failed(error: &io::Error) -> Response {
    let (status, title) = match error.kind() {
        io::ErrorKind::NotFound => (StatusCode::NOT_FOUND, "Not found"),
        io::ErrorKind::InvalidInput => (StatusCode::BAD_REQUEST, "Not possible"),
        _ => (StatusCode::INTERNAL_SERVER_ERROR, "Error"),
    };
    let main = html! {
        p.error { (error) }
        p { a href="/" { "Back to the list" } }
    };
    let mut response = html_page(document(title, &main));
    *response.status_mut() = status;
    response
}

pub(super) fn refused(why: &str) -> Response {
    text(StatusCode::FORBIDDEN, format!("Refused: {why}.\n"))
}

pub(super) fn wrong_method() -> Response {
    let refusal = "Refused: this address can only be read.\n".to_owned();
    let mut response = text(StatusCode::METHOD_NOT_ALLOWED, refusal);
    response.headers_mut().insert(ALLOW, header("GET, HEAD"));
    response
}

fn text(status: StatusCode, text: String) -> Response {
    let mut response = file(None, Body::bytes(text));
    *response.status_mut() = status;
    response
}

fn typed(body: Body, kind: &str, policy: &str) -> Response {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, header(&format!("{kind}; charset=utf-8")));
    headers.insert(X_CONTENT_TYPE_OPTIONS, header("nosniff"));
    // A page on another port of this host has the cookie, and must not load the script with the token.
    headers.insert("cross-origin-resource-policy", header("same-origin"));
    headers.insert(CONTENT_SECURITY_POLICY, header(policy));
    response
}

fn header(value: &str) -> HeaderValue {
    HeaderValue::from_str(value).expect("addresses are encoded, and the rest is ASCII")
}
