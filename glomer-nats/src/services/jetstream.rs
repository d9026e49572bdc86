//! Stores the log of a service in a stream of JetStream.
//!
//! Each key is a subject, of which the stream keeps the last message. An append publishes a message
//! with `Nats-Expected-Last-Subject-Sequence`. The leader of the stream checks this condition. Its
//! acknowledgement means that a majority of the stream's replicas has the message.

use super::log::{Appended, LoadError, Log, Record};
use super::record;
use async_nats::jetstream::context::{Context, CreateStreamError, CreateStreamErrorKind};
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::response::Response;
use async_nats::jetstream::stream::{
    Config, DirectGetErrorKind, DiscardPolicy, Info, PersistenceMode, RawMessageErrorKind,
    RetentionPolicy, StorageType, Stream,
};
use async_nats::jetstream::{self, message::StreamMessage};
use async_nats::jetstream::{Error as JetStreamError, ErrorCode};
use async_nats::{Request, RequestErrorKind, header};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

use super::loss::ServiceStream;
use super::options::Options;
use super::retries::Retries;
use crate::nats::{Nats, Refusal};

/// The space for the headers of a record within `max_payload`, in bytes.
const HEADERS: usize = 1024;

/// The time limit for one request to the server.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The prefix of the subjects for requests to JetStream.
pub(super) const API: &str = "$JS.API";

/// The server that answers a request for the latest record of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Read {
    /// The server that believes to be the leader of the stream.
    Leader,
    /// Any replica of the stream, which may be behind.
    AnyReplica,
}

pub(super) struct JetStreamLog {
    nats: Nats,
    stream: Stream<()>,
    subject: String,
    read: Read,
    /// The prefix of the subjects for reads.
    reads: String,
    watched: Arc<ServiceStream>,
}

impl JetStreamLog {
    /// Opens the log whose keys are subjects below `subject`.
    pub(super) async fn open(
        nats: Nats,
        watched: Arc<ServiceStream>,
        subject: String,
        read: Read,
        options: &Options,
    ) -> Result<JetStreamLog, String> {
        let name = watched.name.clone();
        let mut context = jetstream::new(nats.client.clone());
        context.set_timeout(TIMEOUT);
        let config = Config {
            name: name.clone(),
            description: Some("kept by glomer-nats services".to_owned()),
            subjects: vec![format!("{subject}.>")],
            max_messages_per_subject: 1,
            max_bytes: options.max_bytes.unwrap_or_default(),
            // A full stream must refuse new values instead of deleting others.
            discard: DiscardPolicy::New,
            storage: StorageType::File,
            allow_direct: read == Read::AnyReplica,
            ..Config::default()
        };
        let found = open_stream(&nats, &context, config, options).await?;
        check(&found.config, options)?;
        let reads = match read {
            Read::Leader => format!("{API}.STREAM.MSG.GET.{name}"),
            Read::AnyReplica => format!("{API}.DIRECT.GET.{name}"),
        };
        let stream = context.get_stream_no_info(&name).await;
        watched.reported(&context, &found).await;
        Ok(JetStreamLog {
            nats,
            stream: stream.map_err(|error| error.to_string())?,
            subject,
            read,
            reads,
            watched,
        })
    }

    async fn last(&self, subject: &str) -> Result<Option<StreamMessage>, String> {
        match self.read {
            Read::Leader => match self.stream.get_last_raw_message_by_subject(subject).await {
                Ok(message) => Ok(Some(message)),
                Err(error) if error.kind() == RawMessageErrorKind::NoMessageFound => Ok(None),
                Err(error) => Err(error.to_string()),
            },
            Read::AnyReplica => match self.stream.direct_get_last_for_subject(subject).await {
                Ok(message) => Ok(Some(message)),
                Err(error) if error.kind() == DirectGetErrorKind::NotFound => Ok(None),
                Err(error) => Err(error.to_string()),
            },
        }
    }
}

/// Returns the stream with the name in `config`. The rest of `config` is for a new stream.
async fn open_stream(
    nats: &Nats,
    context: &Context,
    mut config: Config,
    options: &Options,
) -> Result<Info, String> {
    let replicas = options.replicas;
    let name = config.name.clone();
    config.num_replicas = replicas.map_or(REPLICAS, usize::from);
    // A new cluster has no leader yet.
    let mut retries = Retries::until(Instant::now() + START);
    let mut waits = false;
    loop {
        let opened = async {
            match context.request(format!("STREAM.INFO.{name}"), &()).await? {
                Response::Ok(info) => Ok(Some(info)),
                Response::Err { error } if error.code() == 404 => {
                    if !options.create_streams {
                        return Ok(None);
                    }
                    let stream = context.create_stream(&config).await?;
                    tracing::info!("created the empty stream {name}");
                    Ok(Some(stream.cached_info().clone()))
                }
                Response::Err { error } => Err(CreateStreamError::from(error)),
            }
        };
        let opened = nats.unless_refused(API, opened).await;
        let opened = opened.map_err(|refusal| format!("cannot open the stream {name}: {refusal}"));
        let error = match opened? {
            Ok(info) => return info.ok_or_else(|| no_stream(&name)),
            Err(error) => error,
        };
        let mut way_out = "Does the server run with JetStream (`jetstream {}` in its configuration, or \
                           `-js`)? In a cluster, a majority of the servers must run";
        if let CreateStreamErrorKind::JetStream(error) = error.kind() {
            if error.error_code() == ErrorCode::STREAM_REPLICAS_NOT_SUPPORTED {
                if replicas.is_none() {
                    config.num_replicas = 1;
                    continue;
                }
                return Err(format!(
                    "--replicas {} requires a cluster of servers, but this server is alone: omit \
                     the option, or set it to 1",
                    config.num_replicas
                ));
            }
            if error.error_code() == ErrorCode::CLUSTER_NO_PEERS {
                way_out = "Each replica needs a server with room for it. Start all servers. If the \
                           cluster has only two, add --replicas 2";
            }
            if !is_transient(&error) {
                let advice = advice(&error);
                return Err(format!(
                    "the server refuses the stream {name}: {error}. {advice}"
                ));
            }
        }
        if !waits {
            tracing::warn!("waiting for the stream {name}: {error}. {way_out}");
            waits = true;
        }
        if !retries.wait().await {
            return Err(format!("cannot open the stream {name}: {error}. {way_out}"));
        }
    }
}

fn no_stream(name: &str) -> String {
    format!(
        "the stream {name} does not exist. If the cluster is new, start the services once with \
         --create-streams. Otherwise, check --cluster, and restore the data of the servers: with empty \
         streams, all values would be gone, and lin-tso would repeat its timestamps"
    )
}

/// Returns whether the next attempt may succeed. While servers start, they report errors of their own
/// (5xx), or too few others. Another instance of the services may create the stream first.
fn is_transient(error: &JetStreamError) -> bool {
    match error.error_code() {
        ErrorCode::CLUSTER_NO_PEERS
        | ErrorCode::STREAM_NAME_EXIST
        | ErrorCode::STREAM_TOO_MANY_REQUESTS => true,
        ErrorCode::JETSTREAM_NOT_ENABLED_FOR_ACCOUNT
        | ErrorCode::STORAGE_RESOURCES_EXCEEDED
        | ErrorCode::STREAM_INVALID_CONFIG => false,
        _ => error.code() >= 500,
    }
}

/// Returns what to do about an error that does not pass.
fn advice(error: &JetStreamError) -> &'static str {
    match error.error_code() {
        ErrorCode::STREAM_MAX_BYTES_REQUIRED => "Set the size with --max-bytes",
        ErrorCode::STREAM_MAX_STREAM_BYTES_EXCEEDED => "Set a smaller size with --max-bytes",
        ErrorCode::STORAGE_RESOURCES_EXCEEDED => {
            "Set a smaller size with --max-bytes, or give the account more storage. It must have \
             room for four streams and all their replicas"
        }
        ErrorCode::MAXIMUM_STREAMS_LIMIT => {
            "The services of a cluster need four streams: raise the limit of the account"
        }
        ErrorCode::NO_LIMITS => "Set a number of replicas that the account permits with --replicas",
        ErrorCode::JETSTREAM_NOT_ENABLED_FOR_ACCOUNT => {
            "Enable JetStream for the account in the configuration of the server"
        }
        _ => "Change the configuration of the account or of the server",
    }
}

/// Compares the configuration of a stream with the options.
fn check(stream: &Config, options: &Options) -> Result<(), String> {
    let Config { name, .. } = stream;
    let has = stream.num_replicas;
    if let Some(asked) = options.replicas.map(usize::from)
        && has != asked
    {
        return Err(format!(
            "the stream {name} exists with {has} replicas, not {asked}: omit --replicas, or change \
             the stream first with `nats stream edit {name} --replicas {asked}`"
        ));
    }
    let has = stream.max_bytes;
    if let Some(asked) = options.max_bytes
        && has != asked
    {
        let has = match has {
            ..=0 => "without a maximum size".to_owned(),
            has => format!("with a maximum size of {has} bytes"),
        };
        return Err(format!(
            "the stream {name} exists {has}, not {asked}: omit --max-bytes, or change the stream \
             first with `nats stream edit {name} --max-bytes {asked} --discard new`"
        ));
    }
    if let Some(risk) = risk(stream) {
        options.check_risk(&format!("the stream {name} {risk}"))?;
    }
    Ok(())
}

/// Returns how a stream can lose acknowledged writes, and the way out.
fn risk(stream: &Config) -> Option<String> {
    let name = &stream.name;
    let has_limit = stream.max_bytes > 0 || stream.max_messages > 0;
    if has_limit && stream.discard == DiscardPolicy::Old {
        return Some(format!(
            "deletes old values when it is full: change it with `nats stream edit {name} --discard new`"
        ));
    }
    if !stream.max_age.is_zero() {
        return Some(format!(
            "deletes values after {:?}: change it with `nats stream edit {name} --max-age 0`",
            stream.max_age
        ));
    }
    let is_durable = stream.storage == StorageType::File
        && stream.retention == RetentionPolicy::Limits
        && stream.persist_mode != Some(PersistenceMode::Async);
    (!is_durable).then(|| {
        "does not keep all acknowledged values on disk: replace it by a stream with file storage, the \
         retention `limits` and the default persistence mode"
            .to_owned()
    })
}

/// The time limit for the creation of a stream.
const START: Duration = Duration::from_secs(20);

/// The default number of replicas in a cluster of servers. A cluster of two looks like one whose third server has
/// not started yet, so only the operator may choose fewer.
const REPLICAS: usize = 3;

/// The error of a server (since 2.12) for an append while another one to the same key is in flight.
/// Others answer [`ErrorCode::STREAM_WRONG_LAST_SEQUENCE`].
const WRONG_LAST_SEQUENCE_CONSTANT: u64 = 10_164;

impl Log for JetStreamLog {
    async fn load(&self, key: &str) -> Result<Record, LoadError> {
        let subject = format!("{}.{key}", self.subject);
        let last = self.last(&subject);
        let last = self.nats.unless_refused(&self.reads, last).await;
        if let Some(why) = self.watched.refusal() {
            return Err(LoadError::Unreadable(why));
        }
        match last.map_err(|refusal| LoadError::Unreadable(no_access(&refusal)))? {
            Ok(Some(message)) => record::decode(&message).map_err(LoadError::Unreadable),
            Ok(None) => Ok(Record::absent()),
            Err(why) => Err(LoadError::Unavailable(why)),
        }
    }

    async fn append(&self, key: &str, expected: Option<u64>, record: &Record) -> Appended {
        if let Some(why) = self.watched.refusal() {
            return Appended::Forbidden(why);
        }
        let (mut headers, payload) = record::encode(record);
        if let Some(sequence) = expected {
            headers.insert(
                header::NATS_EXPECTED_LAST_SUBJECT_SEQUENCE,
                sequence.to_string(),
            );
        }
        let request = Request::new()
            .headers(headers)
            .payload(payload)
            .timeout(Some(TIMEOUT));
        let subject = format!("{}.{key}", self.subject);
        let known = self.watched.known();
        let answer = self.nats.client.send_request(subject.clone(), request);
        let answer = match self.nats.unless_refused(&subject, answer).await {
            Ok(Ok(answer)) => answer,
            Err(refusal) if refusal.is_publish() => {
                return Appended::Forbidden(no_access(&refusal));
            }
            // The server may have stored the record, and cannot say so.
            Err(refusal) => return Appended::Unknown(no_access(&refusal)),
            Ok(Err(error)) => {
                return match error.kind() {
                    RequestErrorKind::NoResponders => {
                        Appended::Refused("the stream has no leader, or does not exist".to_owned())
                    }
                    RequestErrorKind::MaxPayloadExceeded | RequestErrorKind::InvalidSubject => {
                        Appended::Refused(error.to_string())
                    }
                    RequestErrorKind::TimedOut => Appended::Unknown(format!(
                        "the stream did not acknowledge within {TIMEOUT:?}"
                    )),
                    RequestErrorKind::Other => Appended::Unknown(error.to_string()),
                };
            }
        };
        match serde_json::from_slice::<Response<PublishAck>>(&answer.payload) {
            Ok(Response::Ok(ack)) => {
                self.watched.appended(known, ack.sequence);
                let loss = self.watched.loss();
                loss.map_or(Appended::At(ack.sequence), Appended::AfterLoss)
            }
            Ok(Response::Err { error }) => refusal(&error),
            Err(error) => Appended::Unknown(format!("the stream's answer cannot be read: {error}")),
        }
    }

    fn max_value(&self) -> usize {
        self.nats.client.max_payload().saturating_sub(HEADERS)
    }
}

/// The errors, besides conflicts, with which the server guarantees that it has stored nothing.
const REFUSALS: [ErrorCode; 2] = [
    ErrorCode::INSUFFICIENT_RESOURCES,
    ErrorCode::ACCOUNT_RESOURCES_EXCEEDED,
];

/// Those with which it will refuse the record again.
const FORBIDDEN: [ErrorCode; 3] = [
    ErrorCode::STREAM_MESSAGE_EXCEEDS_MAXIMUM,
    ErrorCode::STREAM_HEADER_EXCEEDS_MAXIMUM,
    ErrorCode::STREAM_SEALED,
];

/// Returns whether the stream has reached its maximum size. Other errors of the store have the same
/// code, and an unknown outcome.
fn is_full(error: &JetStreamError) -> bool {
    error.error_code() == ErrorCode::STREAM_STORE_FAILED
        && error.to_string().starts_with("maximum bytes exceeded")
}

/// Returns the error for a request that the server refuses to the service.
fn no_access(refusal: &Refusal) -> String {
    format!("the service has no access to its stream: {refusal}")
}

/// Returns what an error means for the append.
fn refusal(error: &JetStreamError) -> Appended {
    let code = error.error_code();
    if code == ErrorCode::STREAM_WRONG_LAST_SEQUENCE {
        // Only the text contains the sequence: `wrong last sequence: 7`.
        let text = error.to_string();
        let digits = text.split(|c: char| !c.is_ascii_digit());
        Appended::Conflict(digits.filter_map(|digits| digits.parse().ok()).next())
    } else if code.0 == WRONG_LAST_SEQUENCE_CONSTANT {
        Appended::Conflict(None)
    } else if REFUSALS.contains(&code) || is_full(error) {
        Appended::Refused(error.to_string())
    } else if FORBIDDEN.contains(&code) {
        Appended::Forbidden(error.to_string())
    } else {
        Appended::Unknown(error.to_string())
    }
}
