//! Handles the requests of a service, from its start to its end.

use std::time::Duration;

use async_nats::Message;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::Result;
use crate::inbound::Inbound;

/// The number of requests that a service handles at once. More wait in the subscription.
const AT_ONCE: usize = 1024;

/// The end of a service.
#[derive(Debug)]
pub(super) struct Stopped {
    /// The number of requests that the service had to answer after it began to stop.
    pub(super) remaining: usize,
    /// Whether the server has confirmed that it sends no more requests, and all have been answered.
    pub(super) is_confirmed: bool,
}

/// Handles requests, each in a task, until it must stop. Then handles those that have arrived,
/// for at most `grace`.
///
/// # Errors
/// If the connection is closed for good, or one of the tasks fails: a service that answers no more
/// must not seem to run.
pub(super) async fn serve_requests<F>(
    mut requests: Inbound,
    mut stop: watch::Receiver<bool>,
    grace: Duration,
    answer: impl Fn(Message) -> F,
) -> Result<Stopped>
where
    F: Future<Output = ()> + Send + 'static,
{
    let mut tasks = JoinSet::new();
    let mut done = Ok(());
    while done.is_ok() {
        tokio::select! {
            Some(answered) = tasks.join_next() => done = answered,
            request = requests.next(), if tasks.len() < AT_ONCE => {
                let request = request.ok_or("the connection to NATS is closed")?;
                tasks.spawn(answer(request));
            }
            _ = stop.wait_for(|stop| *stop) => break,
        }
    }
    let rest = requests.leave(|request| {
        tasks.spawn(answer(request));
    });
    let is_confirmed = rest.await?;
    let remaining = tasks.len();
    let finish = async {
        while let Some(task) = tasks.join_next().await {
            if done.is_ok() {
                done = task;
            }
        }
    };
    // Without a connection, the client queues some replies, and the others would wait forever.
    let in_time = timeout(grace, finish).await.is_ok();
    done?;
    Ok(Stopped {
        remaining,
        is_confirmed: is_confirmed && in_time,
    })
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::sync::Arc;
    use std::thread;

    use super::*;
    use crate::nats::{Nats, RefusalSender};

    /// Connects to a server that answers each subscription with a message.
    async fn connect() -> Nats {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            let info = r#"INFO {"server_id": "x", "version": "2.15.1", "max_payload": 1048576}"#;
            write!(stream, "{info}\r\n").unwrap();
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
        let client = async_nats::connect(address).await.unwrap();
        Nats::new(client, RefusalSender::default(), Arc::default())
    }

    async fn serve<F>(nats: &Nats, answer: impl Fn(Message) -> F) -> Result<Stopped>
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let requests = Inbound::open(nats, "requests".to_owned(), "group");
        let (_stop, stopped) = watch::channel(false);
        serve_requests(
            requests.await.unwrap(),
            stopped,
            Duration::from_secs(60),
            answer,
        )
        .await
    }

    #[tokio::test]
    async fn a_service_ends_with_an_error_when_a_request_breaks_it() {
        let nats = connect().await;
        let served = serve(&nats, |_| async { panic!("broken") }).await;
        let error = served.unwrap_err().to_string();
        assert!(error.contains("broken"), "{error}");
    }

    #[tokio::test]
    async fn a_service_ends_with_an_error_when_its_connection_does() {
        let nats = connect().await;
        let drained = nats.client.clone();
        let answer = move |_| {
            let client = drained.clone();
            async move { client.drain().await.unwrap() }
        };
        let error = serve(&nats, answer).await.unwrap_err().to_string();
        assert!(error.contains("is closed"), "{error}");
    }
}
