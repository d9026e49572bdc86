//! A network link on this host, which can be slow or down.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// Returns an address that forwards to `to`, with this delay in each direction.
pub fn delayed(to: &str, delay: Duration) -> String {
    Link::new(to, delay).address
}

/// Forwards the connections to an address.
pub struct Link {
    pub address: String,
    /// The open connections, or `None` while the link is down.
    open: Arc<Mutex<Option<Vec<TcpStream>>>>,
}

impl Link {
    /// Forwards to `to`, with this delay in each direction.
    pub fn new(to: &str, delay: Duration) -> Link {
        let to = to.trim_start_matches("nats://").to_owned();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let link = Link {
            address: listener.local_addr().unwrap().to_string(),
            open: Arc::new(Mutex::new(Some(Vec::new()))),
        };
        let open = link.open.clone();
        thread::spawn(move || {
            for near in listener.incoming().flatten() {
                if let Some(open) = &mut *open.lock().unwrap()
                    && let Ok(far) = TcpStream::connect(&to)
                {
                    open.extend([&near, &far].map(|end| end.try_clone().unwrap()));
                    forward(near.try_clone().unwrap(), far.try_clone().unwrap(), delay);
                    forward(far, near, delay);
                }
            }
        });
        link
    }

    /// Closes all connections, and each new one until [`restore`](Self::restore).
    pub fn cut(&self) {
        for end in self.open.lock().unwrap().take().into_iter().flatten() {
            let _ = end.shutdown(Shutdown::Both);
        }
    }

    pub fn restore(&self) {
        self.open.lock().unwrap().get_or_insert_default();
    }
}

fn forward(mut from: TcpStream, mut to: TcpStream, delay: Duration) {
    let (sender, in_flight) = mpsc::channel();
    thread::spawn(move || {
        let mut buffer = [0; 1 << 16];
        while let Ok(count @ 1..) = from.read(&mut buffer) {
            let _ = sender.send((Instant::now() + delay, buffer[..count].to_vec()));
        }
    });
    thread::spawn(move || {
        let _ = to.set_nodelay(true);
        for (due, bytes) in in_flight {
            thread::sleep(due.saturating_duration_since(Instant::now()));
            if to.write_all(&bytes).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Both);
    });
}
