//! `glomer-nats services`: Maelstrom's services for the nodes of a cluster, stored in JetStream.
//!
//! `seq-kv`, `lin-kv`, `lww-kv` and `lin-tso` take the same requests as Maelstrom's services, and
//! send the same replies and error codes. Each service of a cluster has a stream of JetStream, and
//! keeps nothing else. So any number of instances may run at once, on any machines: they are one
//! queue group, and each request goes to one of them. An instance that is killed loses the requests
//! that it had taken. An instance that gets SIGTERM answers them first. The
//! [deployment](crate::deployment) page says what a rolling restart guarantees.
//!
//! ```sh
//! glomer-nats services --server nats://10.0.0.1,nats://10.0.0.2,nats://10.0.0.3 --cluster shop --create-streams
//! glomer-nats call lin-kv '{"type": "write", "key": "x", "value": 7}' --cluster shop
//! ```
//!
//! Give `--create-streams` only at the first start. Without it, the services refuse to start if a stream is
//! missing, because an empty one would give out the same locks and timestamps again.
//!
//! # Consistency
//!
//! | service | guarantee | how |
//! | --- | --- | --- |
//! | `lin-kv` | linearizable | Every request, reads included, appends to the stream on condition that the key's latest record is still the one that the answer was computed from. |
//! | `seq-kv` | linearizable, which is more than sequentially consistent | The same: an instance without state cannot know what a client has seen, so it never returns a stale value. |
//! | `lww-kv` | The last writer wins. Reads may return old values, and concurrent `cas` may both succeed. | Any replica of the stream answers a read. A write appends without a condition, and so does a `cas` after its read. |
//! | `lin-tso` | linearizable: a timestamp is greater than all those returned before the request. Some are never returned. | The timestamp is the sequence number of an empty record. |
//!
//! A plain read of JetStream is not linearizable. Any replica of the stream answers a direct get,
//! and may be behind. The server that believes to be the stream's leader answers other gets,
//! without asking the rest. So a service trusts a value only after the leader has accepted a
//! conditional append on top of it, which needs a majority of the replicas. This costs a round trip
//! and a small write on each replica. All requests for a key that arrive during an append share the
//! next one. A read of a key that was never written leaves an empty record.
//!
//! # Replies
//!
//! | reply | meaning |
//! | --- | --- |
//! | `read_ok`, `write_ok`, `cas_ok`, `ts_ok` | Done, and stored by a majority of the stream's replicas. |
//! | error 20, 22 | As with Maelstrom: the key does not exist, or has another value. As certain as `read_ok`. |
//! | error 10, 12 | The service does not know the request, or cannot read it. Or its key or value is too long: a key may take 1 KiB of a subject, and a value must fit into the server's `max_payload` with 1 KiB to spare. |
//! | error 11 | Not done, and it will not be: the stream could not be reached in time, has no room, holds a record of a newer version, or is closed to the user of the services. Ask again. Or the stream has [lost writes](#lost-writes). |
//! | error 0 | Unknown: the append was sent, and no acknowledgement came in time. It may be done, or be done later, or never. |
//! | error 13 | Unknown: the service failed while it handled the request. Or the write is stored, but revealed that the stream has [lost writes](#lost-writes). |
//!
//! The service retries an append that was not acknowledged, under the same condition. Only one of
//! the two can be accepted, and the stream shows which. Error 0 remains for what this does not
//! settle within `--timeout`.
//!
//! # Which nats-server
//!
//! No command connects to a server before 2.15.1. Even with `sync_interval: always`, it replaces files without a sync
//! when it compacts them, and so loses acknowledged writes if the machine fails at that moment.
//!
//! Before 2.15.4, a server syncs a new file, but not its folder. That suffices on ext4, XFS and btrfs. On any other
//! file system, run 2.15.4 or later.
//!
//! # What JetStream does not guarantee
//!
//! - By default, JetStream acknowledges a write before it is on disk, and syncs every two minutes.
//!   When several servers lose power together, or one does while another is slow, acknowledged
//!   writes are lost. The [deployment](crate::deployment) page sets `sync_interval: always`.
//! - A damaged data file on one server can lose acknowledged writes of the whole stream.
//! - With fewer than three replicas, a stream does not survive the loss of a server.
//!
//! Jepsen's [analysis of NATS 2.12.1](https://jepsen.io/analyses/nats-2.12.1) describes all three.
//! The server's [documentation](https://docs.nats.io/nats-concepts/jetstream/streams) explains
//! streams.
//!
//! Without `--allow-data-loss`, the services also refuse to start on a stream that deletes values by age or when it
//! is full, or that does not keep them on disk. They cannot see a server's `sync_interval`.
//!
//! # Lost writes
//!
//! The services look at their streams every 2 s, and check the position of each append. If a stream is gone or has
//! gone back to an earlier record, its service logs what it knows to be lost, and answers with error 11. Otherwise, it
//! could give one lock to two clients, or repeat a timestamp.
//!
//! An instance that notices that a stream has gone back sets `glomer-loss` in the stream's metadata. So the other
//! instances refuse requests within 2 s, too, and a restart changes nothing. To continue, stop all instances. Then do
//! one of these:
//!
//! | way out | effect |
//! | --- | --- |
//! | Restore the newest data of the servers. | The restored streams have no mark. |
//! | Start the services once with `--allow-data-loss`. | They remove the mark, and serve what is left. While they have this option, they only log a loss. |
//! | If a stream is gone, start them once with `--create-streams`. | Its service begins empty. |
//!
//! - A write that the damaged stream has stored while the service noticed the loss gets error 13. If you accept the
//!   loss, that write takes effect.
//! - An instance notices only the loss of records that it has written or seen since it started. So nobody notices
//!   an older copy that is restored while no instance runs.

mod jetstream;
mod key;
mod linear;
mod log;
mod loss;
mod lww;
mod options;
mod record;
mod reply;
mod retries;
mod serve;
#[cfg(test)]
mod tests;
mod tso;

use std::borrow::Cow;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use async_nats::{Client, Message};
use glomer_runtime::sim::service::{KvRequest, in_reply_to};
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use self::jetstream::{API, JetStreamLog, Read};
use self::key::escaped;
use self::linear::Linear;
use self::loss::ServiceStream;
use self::lww::LastWrite;
pub(crate) use self::options::Options;
use self::reply::error;
use self::serve::Stopped;
use self::tso::Timestamps;
use crate::cluster_args::ClusterArgs;
use crate::inbound::Inbound;
use crate::nats::{CLOSE_TIMEOUT, Nats, Refusals};
use crate::subject::SERVICES;
use crate::{Cluster, Result};

/// The queue group of all instances.
const GROUP: &str = "glomer-services";

/// The minimum time between two warnings that the server refuses a message.
const WARNING_PAUSE: Duration = Duration::from_secs(1);

/// The options of `glomer-nats services`.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    options: Options,

    #[command(flatten)]
    target: ClusterArgs,
}

/// The name of the connections in the list of a server.
const CONNECTION: &str = "glomer-nats services";

/// Runs the services until a signal ends the process.
pub(crate) async fn run(args: Args) -> Result<ExitCode> {
    let cluster = args.target.cluster();
    let nats = args.target.server.connect(CONNECTION).await?;
    let mut services = Services::start(&nats, &cluster, &args.options).await?;
    let mut signal = pin!(crate::signals::wait());
    tracing::info!(
        "the services of the cluster {} run: {}",
        cluster.name(),
        SERVICES.join(", ")
    );

    let done = loop {
        let nats = services.nats.clone();
        let successor = tokio::select! {
            signal = &mut signal => break signal,
            error = services.failed() => break Err(error),
            successor = successor(&nats, &args) => successor,
        };
        let stopped = std::mem::replace(&mut services, successor).stop().await;
        // This fails only if the connection is closed or lost already.
        let _ = timeout(CLOSE_TIMEOUT, nats.client.drain()).await;
        if stopped.is_err() {
            break stopped;
        }
        let server = services.nats.client.server_info().server_name;
        tracing::info!("the services have moved to the server {server}");
    };

    // Always reply to the remaining requests.
    done.and(services.stop().await).map(|()| ExitCode::SUCCESS)
}

/// Waits until the server announces its end, and starts the services on another server. The old
/// connection works meanwhile, so it can end without losing requests.
async fn successor(nats: &Nats, args: &Args) -> Services {
    loop {
        nats.lame_duck.notified().await;
        let start = async {
            // A server in lame duck mode accepts no connections.
            let other = args.target.server.connect_again(nats, CONNECTION).await?;
            let options = Options {
                create_streams: false,
                ..args.options.clone()
            };
            Services::start(&other, &args.target.cluster(), &options).await
        };
        match start.await {
            Ok(services) => return services,
            Err(error) => tracing::warn!(
                "the services cannot move to another server, so requests in flight may be lost \
                 when this one ends: {error}"
            ),
        }
    }
}

/// Returns the name of a service's stream.
fn stream(cluster: &Cluster, service: &str) -> String {
    format!("glomer-{}-{service}", escaped(cluster.name().as_str()))
}

/// Returns the streams of a cluster's services that contain values.
pub(crate) async fn streams_with_data(
    nats: &Nats,
    cluster: &Cluster,
) -> Vec<async_nats::jetstream::stream::Stream> {
    let context = async_nats::jetstream::new(nats.client.clone());
    let mut streams = Vec::new();
    for name in SERVICES.into_iter().filter(|name| *name != "lin-tso") {
        let stream = context.get_stream(stream(cluster, name));
        // The stream does not exist if the service never ran.
        if let Ok(Ok(stream)) = nats.unless_refused(API, stream).await
            && stream.cached_info().state.messages > 0
        {
            streams.push(stream);
        }
    }
    streams
}

/// Running services.
#[derive(Debug)]
pub(crate) struct Services {
    nats: Nats,
    refusals: Refusals,
    stop: watch::Sender<bool>,
    serving: JoinSet<Result<Stopped>>,
    _watching: JoinSet<()>,
}

impl Services {
    /// Starts the services, and returns when all of them accept requests.
    pub(crate) async fn start(
        nats: &Nats,
        cluster: &Cluster,
        options: &Options,
    ) -> Result<Services> {
        let client = &nats.client;
        let refusals = nats.refusals();
        let (stop, stopped) = watch::channel(false);
        let mut serving = JoinSet::new();
        let grace = Duration::from_millis(options.timeout).saturating_add(CLOSE_TIMEOUT);
        let mut watching = JoinSet::new();
        for name in SERVICES {
            let stream = ServiceStream::new(name, stream(cluster, name), options.allow_data_loss);
            let stream = Arc::new(stream);
            let read = match name {
                "lww-kv" => Read::AnyReplica,
                _ => Read::Leader,
            };
            let subject = cluster.store(name);
            let log =
                JetStreamLog::open(nats.clone(), stream.clone(), subject, read, options).await?;
            watching.spawn(stream.watch(nats.clone(), cluster.store(name)));
            let service = Service::new(name, log, client, options);
            let serve = Arc::new(RunningService {
                client: client.clone(),
                cluster: cluster.clone(),
                name,
                service,
            });
            let requests = Inbound::open(nats, cluster.node(name)?, GROUP).await?;
            let answer = move |request| Arc::clone(&serve).handle(request);
            serving.spawn(serve::serve_requests(
                requests,
                stopped.clone(),
                grace,
                answer,
            ));
        }
        nats.round_trip().await?;
        Ok(Services {
            nats: nats.clone(),
            refusals,
            stop,
            serving,
            _watching: watching,
        })
    }

    /// Waits until a service fails, and returns the error.
    pub(crate) async fn failed(&mut self) -> Box<dyn std::error::Error + Send + Sync> {
        let mut next_warning = Instant::now();
        loop {
            let refusal = tokio::select! {
                refusal = self.refusals.next() => refusal,
                ended = self.serving.join_next() => return match ended {
                    Some(Ok(Err(error))) => error,
                    Some(Err(panic)) => panic.into(),
                    Some(Ok(Ok(_))) | None => "a service has ended".into(),
                },
            };
            if !refusal.is_publish() {
                return format!("a service cannot receive requests: {refusal}").into();
            }
            if next_warning <= Instant::now() {
                tracing::warn!("a message of a service was dropped: {refusal}");
                next_warning = Instant::now() + WARNING_PAUSE;
            }
        }
    }

    /// Stops accepting requests. Returns when the arrived requests are answered, and the server has
    /// the answers. Warns if the server does not confirm that.
    ///
    /// # Errors
    /// Returns an error if a request could not be handled.
    pub(crate) async fn stop(mut self) -> Result<()> {
        let connects = self.nats.connects();
        // The services may have ended with the connection.
        let _ = self.stop.send(true);
        let mut done = Ok(());
        let mut remaining = 0;
        let mut is_confirmed = true;
        while let Some(served) = self.serving.join_next().await {
            match served.map_err(Into::into).flatten() {
                Ok(stopped) => {
                    remaining += stopped.remaining;
                    is_confirmed &= stopped.is_confirmed;
                }
                Err(error) => done = done.and(Err(error)),
            }
        }
        // Only replies are worth the wait for a new connection.
        let is_flushed = (remaining > 0 || self.nats.is_connected())
            && matches!(
                timeout(CLOSE_TIMEOUT, self.nats.round_trip()).await,
                Ok(Ok(()))
            );
        if !(is_confirmed && is_flushed && self.nats.connects() == connects) {
            tracing::warn!(
                "the server did not confirm the end of the services: their last {remaining} replies \
                 may be lost, and so may requests and replies that were in flight"
            );
        }
        done
    }
}

enum Service {
    Linear(Arc<Linear<JetStreamLog>>),
    LastWrite(LastWrite<JetStreamLog>),
    Timestamps(Timestamps<JetStreamLog>),
}

impl Service {
    fn new(name: &str, log: JetStreamLog, client: &Client, options: &Options) -> Service {
        let timeout = Duration::from_millis(options.timeout);
        match name {
            "lww-kv" => Service::LastWrite(LastWrite::new(log, timeout)),
            "lin-tso" => Service::Timestamps(Timestamps::new(log, timeout)),
            // The name of an inbox is unique.
            _ => Service::Linear(Linear::new(log, client.new_inbox(), timeout)),
        }
    }

    /// Returns the body of the reply to a request, without `in_reply_to`.
    async fn ask(&self, name: &str, body: &str) -> String {
        let kind = match serde_json::from_str::<Kind<'_>>(body) {
            Ok(Kind { kind }) => kind,
            Err(reason) => return error(12, &format!("not a message body: {reason}")),
        };
        let unknown = |known| {
            error(
                10,
                &format!("{name} does not support `{kind}`, only {known}"),
            )
        };
        match (self, KvRequest::read(body)) {
            (Service::Timestamps(oracle), _) if kind == "ts" => oracle.next().await,
            (Service::Timestamps(_), _) => unknown("ts"),
            (_, None) => unknown("read, write and cas"),
            (_, Some(Err(reply))) => reply,
            (Service::Linear(store), Some(Ok(request))) => store.ask(request).await,
            (Service::LastWrite(store), Some(Ok(request))) => store.ask(&request).await,
        }
    }
}

#[derive(Deserialize)]
struct Kind<'a> {
    #[serde(borrow, rename = "type")]
    kind: Cow<'a, str>,
}

/// A message, as nodes send it.
#[derive(Deserialize)]
struct Envelope<'a> {
    #[serde(borrow)]
    src: Cow<'a, str>,
    #[serde(borrow)]
    body: &'a RawValue,
}

/// A running service, and what it needs to reply.
struct RunningService {
    client: Client,
    cluster: Cluster,
    name: &'static str,
    service: Service,
}

impl RunningService {
    /// Handles a request, and publishes the reply.
    async fn handle(self: Arc<Self>, request: Message) {
        let answered = match request.reply {
            Some(reply) => {
                let body = String::from_utf8_lossy(&request.payload);
                let answer = self.answer(&body).await;
                self.client.publish(reply, answer.into()).await
            }
            None => {
                let message: Envelope<'_> = match serde_json::from_slice(&request.payload) {
                    Ok(message) => message,
                    Err(error) => {
                        tracing::warn!("{} received an invalid message: {error}", self.name);
                        return;
                    }
                };
                let subject = match self.cluster.node(&message.src) {
                    Ok(subject) => subject,
                    Err(error) => {
                        tracing::warn!("{} cannot reply: {error}", self.name);
                        return;
                    }
                };
                let body = self.answer(message.body.get()).await;
                let name = self.name;
                let dest = json!(message.src);
                let line = format!(r#"{{"src":"{name}","dest":{dest},"body":{body}}}"#);
                self.client.publish(subject, line.into()).await
            }
        };
        if let Err(error) = answered {
            tracing::warn!("a reply of {} is lost: {error}", self.name);
        }
    }

    async fn answer(&self, body: &str) -> String {
        let reply = self.service.ask(self.name, body).await;
        in_reply_to(body, &reply).unwrap_or(reply)
    }
}
