//! A server with an INFO of its own.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

/// Starts a server that accepts a connection, and returns its address. It sends one message to each
/// subscription.
pub fn fake_server(info: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = listener.local_addr().unwrap().to_string();
    let info = format!("INFO {info}\r\n");
    thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(info.as_bytes()).unwrap();
        let lines = BufReader::new(stream.try_clone().unwrap()).lines();
        for line in lines.map_while(Result::ok) {
            let words: Vec<&str> = line.split(' ').collect();
            let answer = match words[..] {
                ["PING"] => "PONG\r\n".to_owned(),
                ["SUB", subject, .., id] => format!("MSG {subject} {id} 0\r\n\r\n"),
                _ => continue,
            };
            // The client may have closed the connection.
            let _ = stream.write_all(answer.as_bytes());
        }
    });
    url
}
