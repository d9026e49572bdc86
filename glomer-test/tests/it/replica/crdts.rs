//! Correct CRDTs for each order of delivery, and their versions with a planted bug.

use std::collections::{BTreeMap, BTreeSet};

use glomer_test::replica::{Order, Replica, Rng};

pub const ANY: u8 = 0;
pub const BY_SENDER: u8 = 1;
pub const CAUSAL: u8 = 2;

const fn order(number: u8) -> Order {
    [Order::Any, Order::BySender, Order::Causal][number as usize]
}

/// A counter that needs each update once.
pub struct Counter<const ORDER: u8>(u64);

impl<const ORDER: u8> Replica for Counter<ORDER> {
    type Update = u64;
    type Value = u64;
    const ORDER: Order = order(ORDER);

    fn new(_: u64) -> Self {
        Counter(0)
    }

    fn edit(&mut self, rng: &Rng) -> u64 {
        let amount = rng.range(1..100);
        self.0 += amount;
        amount
    }

    fn apply(&mut self, amount: u64) {
        self.0 += amount;
    }

    fn value(&self) -> u64 {
        self.0
    }
}

/// The last status of each replica. It tolerates copies, and needs the updates of a replica in their order.
pub struct Statuses<const ORDER: u8> {
    id: u64,
    seen: BTreeSet<u64>,
    last: BTreeMap<u64, u64>,
}

impl<const ORDER: u8> Replica for Statuses<ORDER> {
    type Update = (u64, u64);
    type Value = BTreeMap<u64, u64>;
    const ORDER: Order = order(ORDER);

    fn new(id: u64) -> Self {
        let (seen, last) = Default::default();
        Statuses { id, seen, last }
    }

    fn edit(&mut self, rng: &Rng) -> (u64, u64) {
        let update = (self.id, rng.next_u64());
        self.apply(update);
        update
    }

    fn apply(&mut self, (id, status): (u64, u64)) {
        if self.seen.insert(status) {
            self.last.insert(id, status);
        }
    }

    fn value(&self) -> Self::Value {
        self.last.clone()
    }
}

/// A list of each replica. It shows an entry that arrives too early only if the one before it is there, so
/// its value depends on the order for as long as an entry is missing.
pub struct Lazy {
    next: Dot,
    entries: BTreeSet<Dot>,
    shown: BTreeSet<Dot>,
}

impl Replica for Lazy {
    type Update = Dot;
    type Value = BTreeSet<Dot>;

    fn new(id: u64) -> Self {
        let (entries, shown) = Default::default();
        let next = (id, 0);
        Lazy {
            next,
            entries,
            shown,
        }
    }

    fn edit(&mut self, _: &Rng) -> Dot {
        self.next.1 += 1;
        self.apply(self.next);
        self.next
    }

    fn apply(&mut self, (id, number): Dot) {
        if self.entries.contains(&(id, number - 1)) {
            self.shown.insert((id, number));
        }
        self.entries.insert((id, number));
        let all = (1..).map(|number| (id, number));
        self.shown
            .extend(all.take_while(|dot| self.entries.contains(dot)));
    }

    fn value(&self) -> Self::Value {
        self.shown.clone()
    }
}

/// The id of a replica, and the number of its edit.
type Dot = (u64, u64);

/// A set without tombstones. It needs each addition before its removal, and ids that no replica has had.
pub struct Set<const ORDER: u8> {
    next: Dot,
    elements: BTreeMap<Dot, u64>,
}

impl<const ORDER: u8> Replica for Set<ORDER> {
    /// Adds an element, or removes one.
    type Update = (Dot, Option<u64>);
    type Value = BTreeSet<u64>;
    const ORDER: Order = order(ORDER);

    fn new(id: u64) -> Self {
        let next = (id, 0);
        let elements = BTreeMap::new();
        Set { next, elements }
    }

    fn edit(&mut self, rng: &Rng) -> Self::Update {
        self.next.1 += 1;
        let update = match self.elements.keys().last() {
            Some(dot) if rng.chance(0.4) => (*dot, None),
            _ => (self.next, Some(rng.below(1_000))),
        };
        self.apply(update);
        update
    }

    fn apply(&mut self, (dot, element): Self::Update) {
        match element {
            Some(element) => assert_eq!(self.elements.insert(dot, element), None),
            None => drop(self.elements.remove(&dot)),
        }
    }

    fn value(&self) -> Self::Value {
        self.elements.values().copied().collect()
    }
}

pub const CORRECT: u8 = 0;
pub const TIES: u8 = 1;
pub const SAVE_LOSES_A_KEY: u8 = 2;
pub const SAVE_LOSES_TOMBSTONES: u8 = 3;
pub const SYNC_OMITS_TOMBSTONES: u8 = 4;
pub const PANICS: u8 = 5;
pub const HIDES_ITS_VALUE: u8 = 6;
/// Not a mistake: a sync may bring only a part.
pub const SYNCS_ONE_KEY: u8 = 7;

/// The version of a write, and its value unless it removes the key.
type Write = ((u64, u64), Option<u64>);
type Writes = BTreeMap<u64, Write>;

/// A map in which the last write wins. It can save, load and sync.
pub struct Map<const MISTAKE: u8, const ORDER: u8 = ANY> {
    id: u64,
    writes: Writes,
}

impl<const MISTAKE: u8, const ORDER: u8> Replica for Map<MISTAKE, ORDER> {
    type Update = Writes;
    type Value = BTreeMap<u64, u64>;
    const ORDER: Order = order(ORDER);

    fn new(id: u64) -> Self {
        let writes = Writes::new();
        Map { id, writes }
    }

    fn edit(&mut self, rng: &Rng) -> Writes {
        let key = rng.below(3);
        let count = self.writes.get(&key).map_or(0, |(version, _)| version.0);
        let version = (count + 1, if MISTAKE == TIES { 0 } else { self.id });
        let write = (version, rng.chance(0.7).then(|| rng.below(100)));
        self.writes.insert(key, write);
        Writes::from([(key, write)])
    }

    fn apply(&mut self, writes: Writes) {
        for (key, write) in writes {
            let known = self.writes.entry(key).or_insert(write);
            assert!(MISTAKE != PANICS || known.0 <= write.0, "an old write");
            if known.0 < write.0 {
                *known = write;
            }
        }
    }

    fn value(&self) -> Self::Value {
        if MISTAKE == HIDES_ITS_VALUE {
            return Self::Value::default();
        }
        self.writes
            .iter()
            .filter_map(|(key, write)| Some((*key, write.1?)))
            .collect()
    }

    fn save(&self) -> Option<Vec<u8>> {
        let mut writes = self.writes.clone();
        writes.retain(|key, _| MISTAKE != SAVE_LOSES_A_KEY || *key != 2);
        writes.retain(|_, write| MISTAKE != SAVE_LOSES_TOMBSTONES || write.1.is_some());
        Some(serde_json::to_vec(&writes).unwrap())
    }

    fn load(id: u64, saved: &[u8]) -> Self {
        let writes = serde_json::from_slice(saved).unwrap();
        Map { id, writes }
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        Some(serde_json::to_vec(&self.writes).unwrap())
    }

    fn sync_reply(&self, request: &[u8]) -> Writes {
        let known: Writes = serde_json::from_slice(request).unwrap();
        let mut writes = self.writes.clone();
        writes.retain(|key, write| known.get(key).is_none_or(|known| known.0 < write.0));
        writes.retain(|_, write| MISTAKE != SYNC_OMITS_TOMBSTONES || write.1.is_some());
        let most = if MISTAKE == SYNCS_ONE_KEY { 1 } else { 3 };
        writes.into_iter().take(most).collect()
    }
}

pub const NO_LOAD: u8 = 0;
pub const NO_SYNC_REPLY: u8 = 1;
pub const NO_JSON: u8 = 2;
pub const NO_EMPTY_SAVE: u8 = 3;
pub const NO_EMPTY_SYNC: u8 = 4;

/// A set that only grows, with an incomplete implementation of the trait.
pub struct Incomplete<const LACK: u8>(BTreeMap<Dot, ()>);

impl<const LACK: u8> Replica for Incomplete<LACK> {
    type Update = (Dot, BTreeMap<Dot, ()>);
    type Value = usize;

    fn new(_: u64) -> Self {
        Incomplete(BTreeMap::new())
    }

    fn edit(&mut self, rng: &Rng) -> Self::Update {
        let dot = (rng.next_u64(), 0);
        self.0.insert(dot, ());
        // The keys of a JSON object cannot be pairs.
        let extra = (LACK == NO_JSON).then_some((dot, ()));
        (dot, extra.into_iter().collect())
    }

    fn apply(&mut self, (dot, _): Self::Update) {
        self.0.insert(dot, ());
    }

    fn value(&self) -> usize {
        self.0.len()
    }

    fn save(&self) -> Option<Vec<u8>> {
        (LACK == NO_LOAD || LACK == NO_EMPTY_SAVE && !self.0.is_empty()).then(Vec::new)
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        (LACK == NO_SYNC_REPLY || LACK == NO_EMPTY_SYNC && !self.0.is_empty()).then(Vec::new)
    }
}

/// A register that all edits set to a value that JSON loses: infinity, or else NaN.
pub struct Float<const IS_INFINITE: bool>(Option<f64>);

impl<const IS_INFINITE: bool> Replica for Float<IS_INFINITE> {
    type Update = Option<f64>;
    type Value = Option<f64>;

    fn new(_: u64) -> Self {
        Float(None)
    }

    fn edit(&mut self, _: &Rng) -> Option<f64> {
        self.0 = Some(if IS_INFINITE { f64::INFINITY } else { f64::NAN });
        self.0
    }

    fn apply(&mut self, update: Option<f64>) {
        self.0 = self.0.or(update);
    }

    fn value(&self) -> Option<f64> {
        self.0
    }
}
