//! The HTTP server of the metrics, with its limits. It never reads the body of a request.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

use hyper::Response;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use prometheus_client::encoding::text::encode;
use prometheus_client::registry::Registry;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

/// The maximum number of connections. A new one ends the oldest, so stalled clients block nobody.
const MAX_CONNECTIONS: usize = 64;

/// The maximum size of the headers of a request.
const MAX_HEADER_BYTES: usize = 64 << 10;

/// The time limit for a connection.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The time after a failure to accept a connection, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Starts the server, and returns its address. It has a thread to itself, so that it answers even
/// while a handler blocks the node.
pub(super) fn start(address: SocketAddr, registry: Registry) -> io::Result<SocketAddr> {
    let listener = std::net::TcpListener::bind(address)?;
    let address = listener.local_addr()?;
    listener.set_nonblocking(true)?;
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build()?;
    let listener = {
        let _context = runtime.enter();
        TcpListener::from_std(listener)?
    };
    thread::spawn(move || runtime.block_on(accept(listener, Arc::new(registry))));
    Ok(address)
}

async fn accept(listener: TcpListener, registry: Arc<Registry>) {
    let mut connections: VecDeque<JoinHandle<()>> = VecDeque::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        connections.retain(|connection| !connection.is_finished());
        if connections.len() >= MAX_CONNECTIONS
            && let Some(oldest) = connections.pop_front()
        {
            oldest.abort();
            // The socket closes only when the task has ended.
            let _ = oldest.await;
        }
        connections.push_back(tokio::spawn(answer(stream, Arc::clone(&registry))));
    }
}

async fn answer(stream: TcpStream, registry: Arc<Registry>) {
    let service = service_fn(|_| ready(Ok::<_, Infallible>(page(&registry))));
    let connection = http1::Builder::new()
        .max_header_size(MAX_HEADER_BYTES)
        .keep_alive(false)
        .half_close(true)
        .title_case_headers(true)
        .serve_connection(TokioIo::new(stream), service);
    // An error concerns only this client, which may have closed the connection.
    let _ = timeout(TIMEOUT, connection).await;
}

fn page(registry: &Registry) -> Response<String> {
    let mut text = String::new();
    encode(&mut text, registry).expect("a string takes all that is written");
    let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    let mut response = Response::new(text);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}
