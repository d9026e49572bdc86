//! `lin-kv`: a linearizable map of registers.

mod few_writes;

use std::collections::BTreeSet;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::objects::{self, Function, KeyedOp as Op, KeyedOutput};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::{Error, Rng};
use serde_json::json;

use self::few_writes::FewWrites;
use super::answer::lacking_data;
use super::probe_keys::ProbeKeys;
use super::{
    Client, Errors, KeyAccess, Markers, OpContext, Operation, ReplyForm, Setting, Shape, Threads,
    TypedHistory, Workload, take,
};

const READ_OK: ReplyForm = ReplyForm {
    kind: "read_ok",
    fields: &[("value", Shape::Any)],
};
const WRITE_OK: ReplyForm = ReplyForm {
    kind: "write_ok",
    fields: &[],
};
const CAS_OK: ReplyForm = ReplyForm {
    kind: "cas_ok",
    fields: &[],
};

/// Maximum number of processes that use a key before another key replaces it. The time to search
/// for a linear order grows with this number.
const PROCESS_LIMIT: usize = 20;

/// Number of operations on a short-lived key.
const OPERATION_LIMIT: u64 = 20;

/// Linearizable registers, which groups of clients read and write.
///
/// Each group has two threads for each node, and two keys of its own. It uses one of them as long as
/// possible, which shows values that come back or get lost late. The other key changes after 20
/// operations, so that nodes have many keys. Every thread reads, writes numbers below 5, and
/// compares-and-sets them: three, one and two of six operations.
///
/// If a key may get at most four [writes](Setting::max_writes_per_key), they have distinct values, and the
/// other nodes are asked for the key right after each acknowledgement.
///
/// (In Jepsen's `linearizable-register`, a group has one key at a time, and half of the threads only
/// read. That hides nodes that confuse keys, or that show clients their own old writes.)
#[derive(Clone, Debug, Default)]
pub struct LinKv {
    /// The keys of each group: the long-lived and the short-lived one.
    groups: Vec<[Key; 2]>,
    /// Number of threads in a group.
    size: usize,
    next_key: u64,
    /// Replaces the keys of the groups.
    few_writes: Option<FewWrites>,
    timeout: Duration,
    probes: ProbeKeys<Access>,
    /// Whether a repeated round of probes ends with `cas` instead of `write`. Either may forget the disk.
    ends_with_cas: bool,
}

/// The kinds of operations. A read comes first, because a write may repair what a key lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    Read,
    Cas,
    Write,
}

/// A key in use.
#[derive(Clone, Debug, Default)]
struct Key {
    key: u64,
    /// Number of operations so far.
    operations: u64,
    processes: BTreeSet<u64>,
    /// The latest known value.
    value: Edn,
}

impl LinKv {
    pub(crate) fn usual_timeout(setting: &Setting) -> Duration {
        (10 * setting.latency).max(Duration::from_secs(1))
    }

    fn new_key(&mut self) -> Key {
        self.next_key += 1;
        Key {
            key: self.next_key - 1,
            ..Key::default()
        }
    }

    /// Returns a probe of a repeated round, which begins with a read of `previous` and ends with a change.
    fn repeated_probe(&self, node: usize, done: usize, previous: u64) -> Option<Op> {
        let new = self.probes.new_key(node);
        let (key, f) = match done {
            0 => (previous, Function::Read),
            1 => (new, Function::Write(Edn::Int(1))),
            2 => (new, Function::Cas(Edn::Int(1), Edn::Int(2))),
            3 if !self.ends_with_cas => (new, Function::Write(Edn::Int(3))),
            _ => return None,
        };
        Some(Op { key: key.into(), f })
    }

    /// Returns the next free thread of a group.
    fn free_thread(&self, threads: &Threads, group: usize) -> Option<usize> {
        threads.next_free_in(group * self.size..(group + 1) * self.size)
    }
}

impl Workload for LinKv {
    const NAME: &'static str = "lin-kv";
    const ABOUT: &'static str = "A map whose keys are linearizable registers";
    const STALE_READS_MATTER: bool = true;
    type Op = Op;
    type Output = KeyedOutput;
    type Session = ();

    fn can_run(setting: &Setting) -> Result<(), String> {
        let concurrency = setting.concurrency;
        let size = 2 * setting.client_nodes().len();
        if concurrency.is_multiple_of(size) {
            return Ok(());
        }
        Err(format!(
            "lin-kv needs two clients for each node, or a multiple of that: {size}, {}, …, not \
             {concurrency}",
            2 * size
        ))
    }

    fn begin(&mut self, setting: &Setting) {
        let size = 2 * setting.client_nodes().len();
        *self = LinKv {
            size,
            timeout: LinKv::usual_timeout(setting),
            probes: ProbeKeys::new(setting),
            few_writes: setting
                .has_few_writes()
                .then(|| FewWrites::new(setting.max_writes_per_key)),
            ..LinKv::default()
        };
        for _ in 0..setting.concurrency / size {
            let keys = [self.new_key(), self.new_key()];
            self.groups.push(keys);
        }
    }

    fn thread(&mut self, threads: &Threads, rng: &Rng) -> Option<usize> {
        let groups = 0..self.groups.len();
        let free = groups.filter_map(|group| self.free_thread(threads, group));
        let free: Vec<usize> = free.collect();
        rng.choose(&free).copied()
    }

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        if let Some(few_writes) = &mut self.few_writes {
            return Some(few_writes.next(cx.rng));
        }
        let group = cx.thread / self.size;
        let is_short = cx.rng.chance(0.5);
        let slot = usize::from(is_short);
        let key = &mut self.groups[group][slot];
        key.processes.insert(cx.process);
        let is_used_up = is_short && key.operations >= OPERATION_LIMIT
            || key.processes.len() > PROCESS_LIMIT.max(self.size);
        if is_used_up {
            self.groups[group][slot] = self.new_key();
        }
        let key = &mut self.groups[group][slot];
        key.processes.insert(cx.process);
        key.operations += 1;

        let [one, other] = [(); 2].map(|()| Edn::from(cx.rng.below(5)));
        let f = match cx.rng.below(6) {
            0..3 => Function::Read,
            3 => Function::Write(one),
            // Random values alone would rarely match, and some short runs would have no success.
            4 if !key.value.is_nil() => Function::Cas(key.value.clone(), other),
            _ => Function::Cas(one, other),
        };
        Some(Op {
            key: key.key.into(),
            f,
        })
    }

    fn completed(&mut self, operation: &Operation<Op, KeyedOutput>) {
        let Operation {
            op, process, error, ..
        } = operation;
        let code = error.as_ref().and_then(lacking_data);
        let has_result =
            operation.output().is_some() || code.is_some_and(|code| Self::examines_error(op, code));
        let access = match op.f {
            Function::Write(_) => Access::Write,
            Function::Cas(..) => Access::Cas,
            _ => Access::Read,
        };
        if let Some(key) = op.key.as_int().and_then(|key| u64::try_from(key).ok()) {
            self.probes.note(*process, (key, access), None, has_result);
            if operation.output().is_some() {
                self.probes.note_change(key, Access::Read);
            }
        }
        if let Some(few_writes) = &mut self.few_writes {
            return few_writes.completed(operation);
        }
        let Some(output) = operation.output() else {
            return;
        };
        let keys = self.groups.iter_mut().flatten();
        for key in keys.filter(|key| Edn::from(key.key) == output.key) {
            key.value = match &operation.op.f {
                Function::Cas(_, to) => to.clone(),
                _ => output.value.clone(),
            };
        }
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<KeyedOutput, Error> {
        let key = op.key.to_json();
        let value = match &op.f {
            Function::Read | Function::Get => {
                let body = json!({"type": "read", "key": key});
                let mut reply = client.ask(body, &READ_OK).await?;
                take(&mut reply, "value")
            }
            Function::Append(_) | Function::Add(_) => {
                return Err(Error::not_supported(
                    "clients of lin-kv cannot append or add",
                ));
            }
            Function::Write(value) => {
                let body = json!({"type": "write", "key": key, "value": value.to_json()});
                client.ask(body, &WRITE_OK).await?;
                value.clone()
            }
            Function::Cas(from, to) => {
                let from_json = from.to_json();
                let to_json = to.to_json();
                let body = json!({"type": "cas", "key": key, "from": from_json, "to": to_json});
                client.ask(body, &CAS_OK).await?;
                Edn::vector([from.clone(), to.clone()])
            }
        };
        let key = op.key.clone();
        Ok(KeyedOutput { key, value })
    }

    /// A node performs a write, two `cas` and a read on a new key.
    /// The first `cas` keeps the value, so it must succeed even if it is retried.
    fn probe(&mut self, node: usize, done: usize) -> Option<Op> {
        if let Some(previous) = self.probes.previous() {
            return self.repeated_probe(node, done, previous);
        }
        let first = [
            Access::Write,
            Access::Cas,
            Access::Cas,
            Access::Read,
            Access::Cas,
        ];
        // The node must refuse the last `cas`. Only runs with few writes may have had no such one.
        let count = first.len() - usize::from(self.few_writes.is_none());
        let (key, access) = self.probes.next(node, done, &first[..count])?;
        let f = match access {
            Access::Read => Function::Read,
            Access::Cas if done == 1 => Function::Cas(Edn::Int(1), Edn::Int(1)),
            Access::Cas => Function::Cas(Edn::Int(1), Edn::Int(2)),
            Access::Write => Function::Write(Edn::Int(1)),
        };
        Some(Op { key: key.into(), f })
    }

    fn repeat_probes(&mut self, rng: &Rng) {
        self.probes.repeat(rng);
        self.ends_with_cas = rng.chance(0.5);
    }

    fn examines_error(op: &Op, code: u32) -> bool {
        matches!(
            (&op.f, code),
            (Function::Read | Function::Cas(..), 20) | (Function::Cas(..), 22)
        )
    }

    fn keeps_clients(&self) -> bool {
        true
    }

    fn timeout(&self) -> Duration {
        self.timeout
    }

    fn errors(op: &Op) -> Errors {
        match op.f {
            Function::Read | Function::Get => Errors::Harmless,
            Function::Write(_) | Function::Append(_) | Function::Add(_) | Function::Cas(..) => {
                Errors::Definite
            }
        }
    }

    fn read_after(&self, write: &Op) -> Option<Op> {
        self.few_writes.is_some().then(|| Op {
            key: write.key.clone(),
            f: Function::Read,
        })
    }

    fn key_accesses(op: &Op, output: Option<&KeyedOutput>) -> Vec<KeyAccess> {
        let (written, read) = match &op.f {
            Function::Write(value) => (Some(value.clone()), None),
            Function::Cas(from, to) => (Some(to.clone()), Some(vec![from.clone()])),
            _ => (
                None,
                Some(Vec::from_iter(output.map(|output| output.value.clone()))),
            ),
        };
        let key = op.key.clone();
        vec![KeyAccess { key, written, read }]
    }

    fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
        for value in ["/value", "/from", "/to"] {
            markers.mark(body, Some("/key"), value);
        }
    }

    fn keys_of(op: &Op) -> Vec<Edn> {
        vec![op.key.clone()]
    }

    fn check(&self, history: &TypedHistory<Op, KeyedOutput>) -> Verdict {
        objects::registers(history)
    }

    /// Keys are numbers, too.
    fn value_fields() -> &'static [&'static str] {
        &["read", "read_ok.value", "write.value", "cas.from", "cas.to"]
    }

    fn meaning(name: &str) -> Option<&'static str> {
        Some(match name {
            "configs" => {
                "the possible values of the register, and the operations in flight, where no linear order was left"
            }
            "final-paths" => {
                "the last linear orders that the checker tried, with the value of the register after each operation"
            }
            "op" => {
                "the first operation that fits into no linear order with the operations before it"
            }
            "previous-ok" => "the last successful operation before `op`",
            _ => return None,
        })
    }
}
