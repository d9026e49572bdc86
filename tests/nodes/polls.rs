//! An echo node without Glomer, which a test builds with `rustc` alone. Its main thread polls channels and never
//! sleeps. With the argument `panics`, each request also starts a thread that panics.

use std::sync::mpsc::channel;
use std::{env, io, thread};

/// Returns the JSON of a number, or of a string without quotes in it.
fn value<'a>(message: &'a str, key: &str) -> Option<&'a str> {
    let (_, rest) = message.split_once(&format!("\"{key}\":"))?;
    let end = match rest.strip_prefix('"') {
        Some(string) => string.find('"')? + 2,
        None => rest.find([',', '}'])?,
    };
    Some(&rest[..end])
}

fn reply(request: &str) -> Option<String> {
    let body = match value(request, "echo") {
        Some(echo) => format!(r#""type":"echo_ok","echo":{echo}"#),
        None => r#""type":"init_ok""#.to_owned(),
    };
    let [src, dest, id] = ["dest", "src", "msg_id"].map(|key| value(request, key).unwrap());
    Some(format!(
        r#"{{"src":{src},"dest":{dest},"body":{{{body},"in_reply_to":{id}}}}}"#
    ))
}

fn main() {
    let (senders, inboxes): (Vec<_>, Vec<_>) = (0..12).map(|_| channel::<String>()).unzip();
    thread::spawn(move || {
        for (line, sender) in io::stdin().lines().zip(senders.iter().cycle()) {
            sender.send(line.unwrap()).unwrap();
        }
    });
    loop {
        for request in inboxes.iter().filter_map(|inbox| inbox.try_recv().ok()) {
            if env::args().any(|arg| arg == "panics") {
                let _ = thread::spawn(|| panic!("the helper broke")).join();
            }
            println!("{}", reply(&request).unwrap());
        }
    }
}
