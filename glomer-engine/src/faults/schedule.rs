//! Schedules: the operations and faults of a run, in a file that can be replayed, edited and
//! shrunk.
//!
//! Each run has its schedule beside its results, as `schedule.json`:
//!
//! ```json
//! {
//!   "version": 12,
//!   "keeps-order": true,
//!   "workload": "broadcast",
//!   "seed": 7,
//!   "nodes": ["n0", "n1", "n2"],
//!   "concurrency": 3,
//!   "time-limit": 20.0,
//!   "arguments": ["test", "-w", "broadcast", "--bin", "node", "--node-count", "3"],
//!   "operations": [
//!     {"thread":0,"at":0.0,"f":"broadcast","value":"1"},
//!     {"thread":1,"at":0.413,"f":"read","value":"nil"}
//!   ],
//!   "faults": [
//!     {"fault":"partition","value":":one","begin":0.0,"end":4.409,"effects":[{"partition":{"n0":["n1","n2"],"n1":["n0"],"n2":["n0"]}}]}
//!   ]
//! }
//! ```
//!
//! Times are in seconds since the first operation was due. An operation starts at its time, or when
//! its thread has completed the one before it. Thread `t` belongs to node `t` modulo the number of
//! nodes that serve clients. `f`, `value` and, for further keys, `extra` are those of `history.edn`, with values in
//! EDN.
//!
//! The effects of a fault apply when it begins, and its end undoes them. A fault without an `end` lasts until the
//! end of the run, which ends all faults. Everything else, such as latencies and the random numbers of nodes,
//! follows from the seed. The schedule does not contain the final phase, which follows from the
//! workload. The file of a smallest run also has `"shrunk": true`.
//!
//! For replicas, the operation `named-edit` has the edit as a JSON string, and `edit` has only a seed. A wrong value in
//! `arguments` is an error.
//!
//! A fault named `trigger` marks an acknowledged write, from which all later times count. Shrinking removes a
//! trigger together with its write. The manual's page "Formats of stored data" has the other entries and the versions.

pub(crate) mod check;
pub(crate) mod codec;
pub(crate) mod file;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::sim::{Health, Latency};
use serde::{Deserialize, Serialize};

use self::file::ScheduleFile;
use crate::workloads::Notation;

/// The operations and faults of a run, with its seed. See the [module](self).
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(from = "ScheduleFile")]
pub struct Schedule {
    /// Name of the workload.
    pub workload: String,
    /// Random seed, from which everything else follows.
    pub seed: u64,
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// Number of threads that perform operations.
    pub concurrency: usize,
    /// Duration of the load phase.
    pub time_limit: Duration,
    /// Arguments of the command that created the schedule, if one did. Flags may follow that say how the schedule
    /// replays: `--keeps-order`, `--shuffles-links` and `--draws-by-count`. Keep these if you replace the arguments.
    pub arguments: Vec<String>,
    /// Operations, ordered by their times.
    pub operations: Vec<Planned>,
    /// Faults, ordered by the times at which they begin.
    pub faults: Vec<PlannedFault>,
}

/// An operation of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Planned {
    /// The thread that performs the operation.
    #[serde(deserialize_with = "integer::deserialize")]
    pub thread: usize,
    /// Time at which the operation starts, unless the thread is busy.
    #[serde(with = "seconds")]
    pub at: Duration,
    /// Function of the operation.
    pub f: String,
    /// Value of the operation.
    #[serde(with = "edn")]
    pub value: Edn,
    /// Further keys of the operation in the history.
    #[serde(default, with = "named_edn", skip_serializing_if = "Vec::is_empty")]
    pub extra: Vec<(String, Edn)>,
}

/// A fault of a [`Schedule`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedFault {
    /// Name of the fault, as `--nemesis` takes it.
    pub fault: String,
    /// Target of the fault, as in the history.
    #[serde(with = "edn")]
    pub value: Edn,
    /// Time at which the fault begins.
    #[serde(with = "seconds")]
    pub begin: Duration,
    /// Time at which the fault ends; `None` for the end of the run.
    #[serde(
        default,
        with = "maybe_seconds",
        skip_serializing_if = "Option::is_none"
    )]
    pub end: Option<Duration>,
    /// Effects that apply when the fault begins.
    pub effects: Vec<NamedEffect>,
}

/// An [`Effect`](super::Effect) with the names of nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NamedEffect {
    /// Each node drops the messages of the nodes listed for it.
    Partition(BTreeMap<String, BTreeSet<String>>),
    /// Ends the partition of this fault.
    Heal,
    /// Kills a node.
    Kill(String),
    /// Starts a node.
    Start(String),
    /// Kills a node and erases its disk.
    Wipe(String),
    /// Pauses a node.
    Pause(String),
    /// Resumes a node.
    Resume(String),
    /// Loses messages between nodes with this probability.
    Loss(f64),
    /// Delivers messages between nodes twice with this probability.
    Duplicate(f64),
    /// Sets the latency of messages between nodes.
    Latency(Latency),
    /// Multiplies the latency of messages between nodes.
    Slow(f64),
    /// Makes a node's clock run at this multiple of real speed.
    Rate(String, f64),
    /// Moves a node's clock ahead by this number of seconds.
    Leap(String, f64),
    /// Sets whether a node's disk works, fails or lies.
    DiskHealth(String, Health),
    /// Sets how long a node's disk takes to make writes durable.
    DiskLatency(String, Latency),
}

impl Planned {
    /// Returns the operation as the history notes it.
    #[doc(hidden)]
    pub fn notation(&self) -> Notation {
        Notation {
            f: self.f.clone(),
            value: self.value.clone(),
            extra: self.extra.clone(),
        }
    }
}

fn time(seconds: f64) -> Result<Duration, String> {
    Duration::try_from_secs_f64(seconds)
        .map_err(|_| format!("{seconds:?} is not a time; use seconds from 0 upwards"))
}

/// An integer that is not negative.
mod integer {
    use std::fmt;

    use serde::de::{Deserializer, Error, Visitor};

    struct IntegerVisitor;

    impl Visitor<'_> for IntegerVisitor {
        type Value = u64;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "an integer from 0 to {}", u64::MAX)
        }

        fn visit_u64<E: Error>(self, number: u64) -> Result<u64, E> {
            Ok(number)
        }
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>, T: TryFrom<u64>>(
        input: D,
    ) -> Result<T, D::Error> {
        let number = input.deserialize_u64(IntegerVisitor)?;
        T::try_from(number).map_err(|_| D::Error::custom(format!("{number} is too large")))
    }
}

/// A duration as a number of seconds.
mod seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(time: &Duration, output: S) -> Result<S::Ok, S::Error> {
        output.serialize_f64(time.as_secs_f64())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Duration, D::Error> {
        super::time(f64::deserialize(input)?).map_err(de::Error::custom)
    }
}

/// An optional duration as a number of seconds.
mod maybe_seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

    pub(super) fn serialize<S: Serializer>(
        time: &Option<Duration>,
        output: S,
    ) -> Result<S::Ok, S::Error> {
        time.map(|time| time.as_secs_f64()).serialize(output)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Option<Duration>, D::Error> {
        let seconds = Option::<f64>::deserialize(input)?;
        seconds
            .map(super::time)
            .transpose()
            .map_err(de::Error::custom)
    }
}

/// A value as EDN text.
mod edn {
    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::workloads::text::excerpt;

    pub(super) fn serialize<S: Serializer>(value: &Edn, output: S) -> Result<S::Ok, S::Error> {
        output.collect_str(value)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Edn, D::Error> {
        parsed(&String::deserialize(input)?)
    }

    pub(super) fn parsed<E: de::Error>(text: &str) -> Result<Edn, E> {
        Edn::parse(text).map_err(|error| {
            let text = excerpt(text.as_bytes());
            E::custom(format!("the value {text:?} is not EDN: {error}"))
        })
    }
}

/// Named values as EDN strings.
mod named_edn {
    use std::collections::BTreeMap;

    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(
        values: &[(String, Edn)],
        output: S,
    ) -> Result<S::Ok, S::Error> {
        output.collect_map(values.iter().map(|(name, value)| (name, value.to_string())))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Vec<(String, Edn)>, D::Error> {
        let texts = BTreeMap::<String, String>::deserialize(input)?;
        let texts = texts.into_iter();
        texts
            .map(|(name, text)| Ok((name, super::edn::parsed(&text)?)))
            .collect()
    }
}
