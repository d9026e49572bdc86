//! A node whose handlers wait for threads and start timers without delay. It has no `#[every]`
//! function.

use std::io::Read;
use std::net::TcpStream;
use std::time::Duration;

use futures_channel::oneshot;
use glomer_runtime::prelude::*;

#[derive(Default)]
struct State;

#[handler("echo", reply = "echo")]
fn echo(_: &State, echo: String) -> String {
    if std::env::args().any(|arg| arg == "blocking") {
        std::thread::sleep(Duration::from_millis(100));
    }
    echo
}

/// Waits for a thread that reads everything from a local port.
#[handler("read_elsewhere", reply = "text")]
async fn read_elsewhere(_: &Shared<State>, port: u16) -> Result<String, Error> {
    let (sender, receiver) = oneshot::channel();
    std::thread::spawn(move || {
        let mut text = String::new();
        let read = TcpStream::connect(("127.0.0.1", port))
            .and_then(|mut stream| stream.read_to_string(&mut text));
        // The receiver is gone if the input has ended.
        let _ = sender.send(read.map(|_| text));
    });
    let gone = |_| Error::crash("the thread has panicked");
    Ok(receiver.await.map_err(gone)??)
}

#[handler("again")]
fn again(_: &State, cx: &Context) {
    cx.after(Duration::ZERO, Again {});
}

#[handler("hasty")]
async fn hasty(_: &Shared<State>, cx: &Context) {
    let echo = || Echo {
        echo: String::new(),
    };
    while cx.rpc("n2", echo()).timeout(Duration::ZERO).await.is_err() {}
}

#[handler("drowsy")]
async fn drowsy(_: &Shared<State>, cx: &Context) {
    loop {
        cx.sleep(Duration::ZERO).await;
    }
}

pub fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}
