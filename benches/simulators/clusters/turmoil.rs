//! The cluster of `chat.rs` in turmoil, over UDP, with its default tick of 1 ms.

mod chat;

use std::net::{IpAddr, Ipv4Addr};
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Deserialize, Serialize};
use turmoil::net::UdpSocket;

use chat::{MEAN_LATENCY, NODES, PERIOD};

const PORT: u16 = 9000;

static HANDLED: AtomicU64 = AtomicU64::new(0);

#[derive(Serialize, Deserialize)]
struct Chat<'a> {
    r#type: &'a str,
    number: u64,
}

async fn chat(node: usize) -> turmoil::Result {
    let next: IpAddr = turmoil::lookup(format!("n{}", (node + 1) % NODES));
    let socket: Rc<UdpSocket> = Rc::new(UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?);
    let receiver: Rc<UdpSocket> = Rc::clone(&socket);
    tokio::task::spawn_local(async move {
        let mut buffer: [u8; 64] = [0; 64];
        loop {
            let (length, _) = receiver.recv_from(&mut buffer).await.unwrap();
            let chat: Chat = serde_json::from_slice(&buffer[..length]).unwrap();
            HANDLED.fetch_add(u64::from(chat.r#type == "chat"), Ordering::Relaxed);
        }
    });
    let mut ticks = tokio::time::interval(PERIOD);
    for number in 1..=u64::MAX {
        ticks.tick().await;
        let r#type: &str = "chat";
        let line: Vec<u8> = serde_json::to_vec(&Chat { r#type, number })?;
        socket.send_to(&line, (next, PORT)).await?;
    }
    Ok(())
}

fn main() -> turmoil::Result {
    let mut sim: turmoil::Sim = turmoil::Builder::new()
        .max_message_latency(MEAN_LATENCY * 2)
        .simulation_duration(chat::duration() * 2)
        .rng_seed(0)
        .build();
    for node in 0..NODES {
        sim.host(format!("n{node}"), move || chat(node));
    }
    while sim.elapsed() < chat::duration() {
        sim.step()?;
    }
    println!("{}", HANDLED.load(Ordering::Relaxed));
    Ok(())
}
