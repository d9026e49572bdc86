//! `glomer serve` over real connections.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// A server that ends with the test.
#[derive(Debug)]
pub struct Server {
    /// The process.
    pub child: Child,
    /// The host and the port.
    pub address: String,
    /// The query of the printed URL, which has the secret.
    pub query: String,
}

impl Server {
    /// Starts a command `glomer serve` on a free port.
    pub fn start(serve: &mut Command) -> Server {
        let serve = serve.args(["--port", "0"]).stdout(Stdio::piped());
        let mut child = serve.spawn().unwrap();
        let mut line = String::new();
        let output = child.stdout.take().unwrap();
        BufReader::new(output).read_line(&mut line).unwrap();
        let url = line.split(' ').next().unwrap();
        let (address, query) = url["http://".len()..].split_once("/?").unwrap();
        Server {
            child,
            address: address.to_owned(),
            query: query.to_owned(),
        }
    }

    /// Returns the line of headers that a browser sends once it has opened the printed URL.
    pub fn cookie(&self) -> String {
        let port = self.address.rsplit(':').next().unwrap();
        let name = format!("glomer-serve-{port}");
        format!("Cookie: {}\r\n", self.query.replace("token", &name))
    }

    /// Returns the response for a page.
    pub fn get(&self, path: &str) -> String {
        self.ask(&format!("GET {path}"), "", "")
    }

    /// Returns the secret that a page of the server puts into its forms.
    pub fn token(&self) -> String {
        let script = self.get("/links.js");
        let (_, rest) = script.split_once("\"token\":\"").expect(&script);
        rest.split('"').next().unwrap().to_owned()
    }

    /// Sends a form as a page of the server does.
    pub fn post(&self, path: &str, form: &str) -> String {
        let headers = format!("Host: {0}\r\nOrigin: http://{0}\r\n", self.address);
        self.ask(&format!("POST {path}"), &headers, form)
    }

    /// Sends a request with these lines of headers, and returns the response.
    pub fn ask(&self, request: &str, headers: &str, body: &str) -> String {
        self.ask_without_cookie(request, &(self.cookie() + headers), body)
    }

    /// The same as another user of the machine.
    pub fn ask_without_cookie(&self, request: &str, headers: &str, body: &str) -> String {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        // A server that does not answer must not stop the tests.
        stream
            .set_read_timeout(Some(Duration::from_secs(60)))
            .unwrap();
        let mut head = format!("{request} HTTP/1.0\r\n{headers}");
        if !body.is_empty() {
            head += &format!("Content-Length: {}\r\n", body.len());
        }
        write!(stream, "{head}\r\n{body}").unwrap();

        let mut response = Vec::new();
        stream.read_to_end(&mut response).unwrap();
        String::from_utf8_lossy(&response).into_owned()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}
