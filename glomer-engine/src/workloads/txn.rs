//! `txn-list-append` and `txn-rw-register`: transactions over lists and registers.

mod old_keys;
mod readback;

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers_core::checker::{
    ConsistencyModel, ListOp, RegisterOp, list_append, rw_register,
};
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::internal::objects::{NotedMop, Txn};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::{Error, Rng};
use serde_json::json;

use self::readback::TxnReads;
use super::probe_keys::ProbeKeys;
use super::{
    Client, KeyAccess, Markers, OpContext, Operation, Readback, ReplyForm, Setting, Shape,
    TypedHistory, Workload, take,
};

const LIST_TXN_OK: ReplyForm = ReplyForm {
    kind: "txn_ok",
    fields: &[("txn", Shape::ListTxn)],
};
const REGISTER_TXN_OK: ReplyForm = ReplyForm {
    kind: "txn_ok",
    fields: &[("txn", Shape::RegisterTxn)],
};

/// A read or a write within a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MicroOp {
    /// Reads this key.
    Read { key: u64 },
    /// Writes this value to this key.
    Write { key: u64, value: u64 },
}

/// Generates transactions like `elle.txn`: reads and writes, half and half, over a pool of keys.
/// Each key of the pool is twice as likely as the one before it. When a key has had the maximum
/// number of writes, a new key replaces it. The values of a key are 1, 2, 3, ….
#[derive(Clone, Debug, Default)]
pub(super) struct Generator {
    pool: Vec<u64>,
    next_key: u64,
    written: BTreeMap<u64, u64>,
    max_length: u64,
    max_writes: u64,
}

impl Generator {
    pub(super) fn new(setting: &Setting, max_length: usize) -> Generator {
        let keys = setting.key_count.unwrap_or(10) as u64;
        Generator {
            pool: (0..keys).collect(),
            next_key: keys,
            written: BTreeMap::new(),
            max_length: max_length as u64,
            max_writes: setting.max_writes_per_key,
        }
    }

    pub(super) fn transaction(&mut self, rng: &Rng) -> Vec<MicroOp> {
        let length = 1 + rng.below(self.max_length);
        (0..length).map(|_| self.micro_op(rng)).collect()
    }

    fn micro_op(&mut self, rng: &Rng) -> MicroOp {
        loop {
            let write = rng.chance(0.5);
            let index = self.draw_index(rng);
            let key = self.pool[index];
            if !write {
                return MicroOp::Read { key };
            }
            let written = self.written.entry(key).or_default();
            if *written < self.max_writes {
                *written += 1;
                let value = *written;
                return MicroOp::Write { key, value };
            }
            self.written.remove(&key);
            self.pool[index] = self.next_key;
            self.next_key += 1;
        }
    }

    /// Draws an index of the pool: index i with a probability proportional to 2^i.
    fn draw_index(&self, rng: &Rng) -> usize {
        // Halve from the end: the last index gets half of the probability, the one before it half
        // of the rest. What remains after the first index (one of 2^count) is drawn again.
        loop {
            let halves = rng.next_u64().leading_zeros() as usize;
            if halves < self.pool.len() {
                return self.pool.len() - 1 - halves;
            }
        }
    }
}

/// An operation of a transaction, in the form of its workload.
trait FromMicroOp: NotedMop {
    /// Converts a generated operation.
    fn from_micro_op(op: MicroOp) -> Self;

    /// Returns the key of the operation.
    fn key(&self) -> &Edn;

    /// Returns the value that the operation writes.
    fn written(&self) -> Option<&Edn>;

    /// Returns the values that the operation has read.
    fn found(&self) -> &[Edn];
}

impl FromMicroOp for ListOp<Edn, Edn> {
    fn from_micro_op(op: MicroOp) -> Self {
        match op {
            MicroOp::Read { key } => ListOp::Read(key.into(), None),
            MicroOp::Write { key, value } => ListOp::Append(key.into(), value.into()),
        }
    }

    fn key(&self) -> &Edn {
        let (ListOp::Read(key, _) | ListOp::Append(key, _)) = self;
        key
    }

    fn written(&self) -> Option<&Edn> {
        match self {
            ListOp::Append(_, value) => Some(value),
            ListOp::Read(..) => None,
        }
    }

    fn found(&self) -> &[Edn] {
        match self {
            ListOp::Read(_, Some(list)) => list,
            _ => &[],
        }
    }
}

impl FromMicroOp for RegisterOp<Edn, Edn> {
    fn from_micro_op(op: MicroOp) -> Self {
        match op {
            MicroOp::Read { key } => RegisterOp::Read(key.into(), None),
            MicroOp::Write { key, value } => RegisterOp::Write(key.into(), value.into()),
        }
    }

    fn key(&self) -> &Edn {
        let (RegisterOp::Read(key, _) | RegisterOp::Write(key, _)) = self;
        key
    }

    fn written(&self) -> Option<&Edn> {
        match self {
            RegisterOp::Write(_, value) => Some(value),
            RegisterOp::Read(..) => None,
        }
    }

    fn found(&self) -> &[Edn] {
        match self {
            RegisterOp::Read(_, value) => value.as_slice(),
            RegisterOp::Write(..) => &[],
        }
    }
}

/// The common state of both workloads.
#[derive(Clone, Debug, Default)]
struct Transactions {
    generator: Generator,
    models: Vec<ConsistencyModel>,
    /// The kind of an access says whether it writes.
    probes: ProbeKeys<bool>,
    reads_after_writes: bool,
}

impl Transactions {
    fn new(setting: &Setting) -> Transactions {
        Transactions {
            generator: Generator::new(setting, setting.max_txn_length),
            models: setting.consistency_models.clone(),
            probes: ProbeKeys::with_second_keys(setting),
            reads_after_writes: setting.has_few_writes(),
        }
    }

    fn next<Mop: FromMicroOp>(&mut self, rng: &Rng) -> Txn<Mop> {
        let transaction = self.generator.transaction(rng).into_iter();
        Txn(transaction.map(Mop::from_micro_op).collect())
    }

    fn completed<Mop: FromMicroOp>(&mut self, operation: &Operation<Txn<Mop>, Txn<Mop>>) {
        let has_result = operation.output().is_some();
        for mop in &operation.op.0 {
            if let Some(key) = number(mop.key()) {
                let value = mop.written();
                self.probes
                    .note(operation.process, (key, value.is_some()), value, has_result);
                if value.is_some() && has_result {
                    self.probes.note_change(key, false);
                }
            }
        }
    }

    fn read_after<Mop: FromMicroOp>(&self, write: &Txn<Mop>) -> Option<Txn<Mop>> {
        if !self.reads_after_writes {
            return None;
        }
        let written = write.0.iter().filter(|mop| mop.written().is_some());
        let keys: BTreeSet<u64> = written.filter_map(|mop| number(mop.key())).collect();
        let reads = keys.into_iter().map(|key| MicroOp::Read { key });
        Some(Txn(reads.map(Mop::from_micro_op).collect()))
    }

    fn probe<Mop: FromMicroOp>(&mut self, node: usize, done: usize) -> Option<Txn<Mop>> {
        let probes = &mut self.probes;
        let accesses = match (probes.previous(), probes.second_key(node), done) {
            (Some(key), _, 0) => vec![(key, false)],
            (Some(_), _, _) => vec![probes.next(node, done - 1, &[true])?],
            (None, Some(key), 0) if self.generator.max_length > 1 => {
                let first = probes.next(node, done, &[true])?;
                // Nodes may treat a transaction that begins or ends with a read as one without writes.
                match self.generator.max_length {
                    ..4 => vec![first, (key, true)],
                    _ => vec![(first.0, false), first, (key, true), (key, false)],
                }
            }
            // Nodes may rely on transactions of one operation, so the second key gets its own.
            (None, Some(key), 1) if self.generator.max_length == 1 => vec![(key, true)],
            (None, Some(_), 2..) if self.generator.max_length == 1 => {
                vec![probes.next(node, done - 1, &[true])?]
            }
            (None, ..) => vec![probes.next(node, done, &[true])?],
        };

        let mops = accesses.into_iter().map(|(key, is_write)| {
            let op = if is_write {
                let value = number(&probes.new_value())?;
                MicroOp::Write { key, value }
            } else {
                MicroOp::Read { key }
            };
            Some(Mop::from_micro_op(op))
        });
        mops.collect::<Option<_>>().map(Txn)
    }
}

fn number(value: &Edn) -> Option<u64> {
    u64::try_from(value.as_int()?).ok()
}

async fn perform<Mop: NotedMop>(
    client: &Client,
    txn: &Txn<Mop>,
    form: &ReplyForm,
) -> Result<Txn<Mop>, Error> {
    let body = json!({"type": "txn", "txn": txn.to_edn().to_json()});
    let mut reply = client.ask(body, form).await?;
    match take(&mut reply, "txn") {
        Edn::Nil => Ok(Txn(Vec::new())),
        // The required form of the reply allows nothing else.
        txn => Txn::of(&txn).map_err(Error::crash),
    }
}

/// `txn-list-append`: a write appends an element to a list.
#[derive(Clone, Debug, Default)]
pub struct TxnListAppend(Transactions);

/// `txn-rw-register`: a write replaces the value of a register.
#[derive(Clone, Debug, Default)]
pub struct TxnRwRegister(Transactions);

macro_rules! transactions {
    ($workload:ident, $name:literal, $about:literal, $mop:ident, $form:ident, $check:ident) => {
        impl Workload for $workload {
            const NAME: &'static str = $name;
            const ABOUT: &'static str = $about;
            const STALE_READS_MATTER: bool = true;
            type Op = Txn<$mop<Edn, Edn>>;
            /// The transaction with the values that it read.
            type Output = Self::Op;
            type Session = ();

            fn begin(&mut self, setting: &Setting) {
                self.0 = Transactions::new(setting);
            }

            fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Self::Op> {
                Some(self.0.next(cx.rng))
            }

            async fn perform(
                _: &mut (),
                client: &Client,
                txn: &Self::Op,
            ) -> Result<Self::Op, Error> {
                perform(client, txn, &$form).await
            }

            fn completed(&mut self, operation: &Operation<Self::Op, Self::Op>) {
                self.0.completed(operation);
            }

            fn probe(&mut self, node: usize, done: usize) -> Option<Self::Op> {
                self.0.probe(node, done)
            }

            fn repeat_probes(&mut self, rng: &Rng) {
                self.0.probes.repeat(rng);
            }

            fn readback(setting: &Setting) -> Option<Box<dyn Readback<Self::Op, Self::Op>>> {
                Some(Box::new(TxnReads::new(setting)))
            }

            fn is_write(txn: &Self::Op) -> bool {
                txn.0.iter().any(|mop| mop.written().is_some())
            }

            fn read_after(&self, write: &Self::Op) -> Option<Self::Op> {
                self.0.read_after(write)
            }

            fn keeps_clients(&self) -> bool {
                true
            }

            fn check(&self, history: &TypedHistory<Self::Op, Self::Op>) -> Verdict {
                $check(history, &self.0.models)
            }

            fn keys_of(txn: &Self::Op) -> Vec<Edn> {
                let key = |mop: &$mop<Edn, Edn>| mop.note().as_seq()?.get(1).cloned();
                txn.0.iter().filter_map(key).collect()
            }

            fn key_accesses(txn: &Self::Op, output: Option<&Self::Op>) -> Vec<KeyAccess> {
                let accesses = output.unwrap_or(txn).0.iter().map(|mop| KeyAccess {
                    key: mop.key().clone(),
                    written: mop.written().cloned(),
                    read: (output.is_some() && mop.written().is_none())
                        .then(|| mop.found().to_vec()),
                });
                accesses.collect()
            }

            fn mark_request(body: &mut serde_json::Value, markers: &Markers) {
                let mops = body.get_mut("txn").and_then(|txn| txn.as_array_mut());
                for mop in mops.into_iter().flatten() {
                    markers.mark(mop, Some("/1"), "/2");
                }
            }

            /// Keys are numbers, too.
            fn value_fields() -> &'static [&'static str] {
                &["txn.txn.*.2", "txn_ok.txn.*.2"]
            }

            fn meaning(name: &str) -> Option<&'static str> {
                glomer_checkers_core::internal::txn::meaning(name)
            }

            fn depends_on(setting: &Setting) -> Vec<(&'static str, String)> {
                let models = setting.consistency_models.iter();
                let models: Vec<&str> = models.map(|model| model.name()).collect();
                vec![("consistency-models", models.join(", "))]
            }
        }
    };
}

transactions!(
    TxnListAppend,
    "txn-list-append",
    "Transactions over lists that grow",
    ListOp,
    LIST_TXN_OK,
    list_append
);
transactions!(
    TxnRwRegister,
    "txn-rw-register",
    "Transactions over registers",
    RegisterOp,
    REGISTER_TXN_OK,
    rw_register
);

#[cfg(test)]
mod tests {
    use super::*;

    fn generator(max_length: usize) -> Generator {
        Generator {
            pool: (0..10).collect(),
            next_key: 10,
            written: BTreeMap::new(),
            max_length: max_length as u64,
            max_writes: 16,
        }
    }

    #[test]
    fn values_are_unique_and_ascend_and_keys_are_replaced() {
        let rng = Rng::seeded(1);
        let mut generator = generator(4);
        let mut last: BTreeMap<u64, u64> = BTreeMap::new();
        let mut reads = 0;
        let mut writes = 0;
        for _ in 0..5_000 {
            let transaction = generator.transaction(&rng);
            assert!((1..=4).contains(&transaction.len()));
            for op in transaction {
                match op {
                    MicroOp::Read { .. } => reads += 1,
                    MicroOp::Write { key, value } => {
                        writes += 1;
                        let previous = last.insert(key, value).unwrap_or(0);
                        assert_eq!(value, previous + 1);
                        assert!(value <= 16);
                    }
                }
            }
        }
        assert!(last.len() > 100);
        assert!((reads as f64 / writes as f64 - 1.0).abs() < 0.1);
    }

    #[test]
    fn later_indices_are_twice_as_likely() {
        let rng = Rng::seeded(2);
        let generator = generator(1);
        let mut counts = [0_u32; 10];
        for _ in 0..100_000 {
            counts[generator.draw_index(&rng)] += 1;
        }
        for (one, next) in counts[4..].iter().zip(&counts[5..]) {
            let factor = f64::from(*next) / f64::from(*one);
            assert!((1.8..2.2).contains(&factor), "{counts:?}");
        }
        assert!(counts[0] > 50, "{counts:?}");
    }
}
