//! The cluster of `chat.rs` in madsim, over UDP.

#[cfg(madsim)]
mod chat;

#[cfg(not(madsim))]
fn main() {
    panic!("madsim simulates only if it is built with RUSTFLAGS=--cfg=madsim");
}

#[cfg(madsim)]
fn main() {
    use std::net::SocketAddr;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::time::Duration;

    use madsim::net::UdpSocket;
    use madsim::runtime::Runtime;
    use madsim::time::{interval, sleep};
    use serde::{Deserialize, Serialize};

    use chat::{MEAN_LATENCY, NODES, PERIOD};

    #[derive(Serialize, Deserialize)]
    struct Chat<'a> {
        r#type: &'a str,
        number: u64,
    }

    static HANDLED: AtomicU64 = AtomicU64::new(0);

    let address = |node: usize| SocketAddr::from(([10, 0, 0, (node % NODES) as u8 + 1], 9000));
    let mut config = madsim::Config::default();
    config.net.send_latency = Duration::ZERO..MEAN_LATENCY * 2;
    let runtime: Runtime = Runtime::with_seed_and_config(0, config);
    for node in 0..NODES {
        let own = address(node);
        let next = address(node + 1);
        runtime
            .create_node()
            .ip(own.ip())
            .build()
            .spawn(async move {
                let socket: Arc<UdpSocket> = Arc::new(UdpSocket::bind(own).await.unwrap());
                let receiver: Arc<UdpSocket> = Arc::clone(&socket);
                madsim::task::spawn(async move {
                    let mut buffer: [u8; 64] = [0; 64];
                    loop {
                        let (length, _) = receiver.recv_from(&mut buffer).await.unwrap();
                        let chat: Chat = serde_json::from_slice(&buffer[..length]).unwrap();
                        HANDLED.fetch_add(u64::from(chat.r#type == "chat"), Ordering::Relaxed);
                    }
                });
                let mut ticks = interval(PERIOD);
                for number in 1..=u64::MAX {
                    ticks.tick().await;
                    let r#type: &str = "chat";
                    let line: Vec<u8> = serde_json::to_vec(&Chat { r#type, number }).unwrap();
                    socket.send_to(next, &line).await.unwrap();
                }
            });
    }
    runtime.block_on(async { sleep(chat::duration()).await });
    println!("{}", HANDLED.load(Ordering::Relaxed));
}
