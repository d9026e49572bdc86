//! The HTTP server, with its limits and timeouts.
//!
//! A connection has one request, and a thread to itself. So the site may block while it builds a page,
//! reads a file or replays a run.

use std::convert::Infallible;
use std::io::{self, Cursor, Read};
use std::net::{TcpListener, TcpStream};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::thread;
use std::time::Duration;

use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::StatusCode;
use hyper::body::{Body as _, Bytes, Frame, Incoming, SizeHint};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::time::timeout;
use tokio_io_timeout::TimeoutStream;

/// Number of connections that the server handles at the same time. Others wait.
const CONNECTIONS: usize = 64;
/// Maximum size of the headers of a request, and of its body.
const MAX_BYTES: usize = 64 << 10;
/// Time limit for the headers of a request, and for its body.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a client may read nothing of its response.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);
/// Time after a failure to accept a connection, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Size of the pieces in which the server reads the body of a response.
const CHUNK_BYTES: u64 = 64 << 10;

/// A request with its whole body.
pub(super) type Request = hyper::Request<Vec<u8>>;
pub(super) type Response = hyper::Response<Body>;

type Site<'a> = &'a (dyn Fn(&Request) -> Response + Sync);

/// Answers requests until the process ends.
pub(super) fn serve(listener: &TcpListener, site: Site<'_>) {
    thread::scope(|scope| {
        for _ in 0..CONNECTIONS {
            scope.spawn(|| {
                for stream in listener.incoming() {
                    if stream.and_then(|stream| handle(stream, site)).is_err() {
                        thread::sleep(ACCEPT_PAUSE);
                    }
                }
            });
        }
    });
}

fn handle(stream: TcpStream, site: Site<'_>) -> io::Result<()> {
    stream.set_nonblocking(true)?;
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build()?.block_on(async {
        let mut stream = TimeoutStream::new(tokio::net::TcpStream::from_std(stream)?);
        stream.set_write_timeout(Some(WRITE_TIMEOUT));
        let service = service_fn(async |request| Ok::<_, Infallible>(respond(request, site).await));
        // An error concerns only this client, which may have closed the connection.
        let _ = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(REQUEST_TIMEOUT)
            .max_header_size(MAX_BYTES)
            .keep_alive(false)
            .half_close(true)
            .title_case_headers(true)
            .serve_connection(TokioIo::new(Box::pin(stream)), service)
            .await;
        Ok(())
    })
}

async fn respond(request: hyper::Request<Incoming>, site: Site<'_>) -> Response {
    let (head, body) = request.into_parts();
    let status = match timeout(REQUEST_TIMEOUT, read_body(body)).await {
        Ok(Ok(body)) => return site(&Request::from_parts(head, body)),
        Ok(Err(status)) => status,
        Err(_) => StatusCode::REQUEST_TIMEOUT,
    };
    let text = format!(
        "Refused: the body of a request must be complete within {} s, and have at most {} KiB.\n",
        REQUEST_TIMEOUT.as_secs(),
        MAX_BYTES >> 10
    );
    let mut response = Response::new(Body::bytes(text));
    *response.status_mut() = status;
    response
}

async fn read_body(body: Incoming) -> Result<Vec<u8>, StatusCode> {
    // An announced length is refused before the body arrives.
    if body.size_hint().lower() > MAX_BYTES as u64 {
        return Err(StatusCode::PAYLOAD_TOO_LARGE);
    }
    match Limited::new(body, MAX_BYTES).collect().await {
        Ok(body) => Ok(body.to_bytes().into()),
        Err(error) if error.is::<LengthLimitError>() => Err(StatusCode::PAYLOAD_TOO_LARGE),
        Err(_) => Err(StatusCode::BAD_REQUEST),
    }
}

/// The body of a response, which the server reads only as fast as the client does.
pub(super) struct Body {
    content: Box<dyn Read>,
    remaining: u64,
}

impl Body {
    /// Returns the first `len` bytes of `content` as a body.
    pub(super) fn new(content: impl Read + 'static, len: u64) -> Body {
        Body {
            content: Box::new(content),
            remaining: len,
        }
    }

    pub(super) fn bytes(bytes: impl AsRef<[u8]> + 'static) -> Body {
        let len = bytes.as_ref().len() as u64;
        Body::new(Cursor::new(bytes), len)
    }
}

impl hyper::body::Body for Body {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let len = self.remaining.min(CHUNK_BYTES);
        if len == 0 {
            return Poll::Ready(None);
        }
        self.remaining -= len;
        let mut chunk = vec![0; len as usize];
        let read = self.content.read_exact(&mut chunk);
        Poll::Ready(Some(read.map(|()| Frame::data(chunk.into()))))
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.remaining)
    }
}
