//! The objects that a history can be checked as: registers, sets, counters, transactions, logs,
//! queues, locks, and banks.
//!
//! An [`Object`] has a name and checks recorded histories:
//!
//! ```
//! use glomer_checkers::history::History;
//! use glomer_checkers::objects::{Expected, Object};
//! use glomer_checkers::verdict::Validity;
//!
//! let history: History = "
//!     {:process 0, :type :invoke, :f :write, :value 1}
//!     {:process 0, :type :ok,     :f :write, :value 1}
//!     {:process 1, :type :invoke, :f :read,  :value nil}
//!     {:process 1, :type :ok,     :f :read,  :value 3}"
//!     .parse()?;
//! let verdict = Object::named("lin-kv")?.check(&history, &Expected::default());
//! assert_eq!(verdict.validity(), Validity::False);
//! assert_eq!(verdict.reasons()[0].headline(), "no order of operations explains read 3");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub(crate) mod add_or_read;
pub(crate) mod bank;
pub(crate) mod broadcast;
pub(crate) mod counters;
mod expected;
pub(crate) mod guess;
pub(crate) mod ids;
pub(crate) mod inconclusive;
pub(crate) mod independent;
mod initial_values;
mod keyed;
pub(crate) mod locks;
pub(crate) mod logs;
mod multi_register;
mod nil_reads;
pub(crate) mod question;
pub(crate) mod queues;
pub(crate) mod registers;
pub(crate) mod sets;
pub(crate) mod transactions;

use std::fmt;

use self::initial_values::with_initial_values;
use self::keyed::each_key;
use crate::checker::txn::RegisterSearch;
use crate::checker::{self, ConsistencyModel, Delivery, ListOp, RegisterOp};
use crate::edn::Edn;
use crate::history::History;
use crate::history::notation::{NotedOp, NotedOutput};
use crate::history::typed::TypedHistory;
use crate::verdict::{Validity, Verdict};

pub use add_or_read::AddOrRead;
pub(crate) use bank::transfers;
pub use broadcast::BroadcastOp;
pub(crate) use broadcast::broadcast;
pub(crate) use counters::counter;
pub use expected::{Expected, NilRead};
pub(crate) use guess::advice;
pub use guess::{guess, is_known_function};
pub use ids::Generate;
pub(crate) use ids::unique_ids;
pub(crate) use inconclusive::nothing;
pub(crate) use locks::{fenced_lock, mutex};
pub(crate) use logs::logs;
pub use logs::{LogsOp, LogsOutput};
pub use multi_register::multi_register;
pub(crate) use queues::queues;
pub use registers::{Function, KeyedOp, KeyedOutput, registers, with_key};
pub(crate) use sets::set;
pub use transactions::{NotedMop, Txn};

/// A kind of object that histories can be checked as.
#[derive(Clone, Copy)]
pub struct Object {
    name: &'static str,
    /// The names in other tools.
    others: &'static [&'static str],
    about: &'static str,
    check: fn(&History, &Expected) -> Verdict,
    meaning: fn(&str) -> Option<&'static str>,
    keys: Keys,
    models: Models,
    start: Start,
}

/// Where a history has the keys of an object. The values of all but registers may also be pairs of a key and a value.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Keys {
    Nowhere,
    /// The checker gets one history for each key.
    Split,
    /// The checker reads the keys of the operations.
    Read,
    /// The checker also reads the pairs.
    OfRegisters,
}

/// What [`Expected::consistency_models`] means for an object.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Models {
    Ignored,
    Given,
    OfRegisters,
    OfLongFork,
    /// Only `linearizable` has an effect: it checks the order.
    OfQueue,
}

/// With what an object begins.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    Empty,
    Zero,
    /// With [`Expected::bank`].
    Balances,
    /// With [`Expected::initial_value`].
    Given,
    /// The same, or with [unknown values](Expected::unknown_initial_values).
    GivenOrUnknown,
}

/// The defaults of [`OBJECTS`].
const PLAIN: Object = Object {
    name: "",
    others: &[],
    about: "",
    check: |_, _| nothing(),
    meaning: |_| None,
    keys: Keys::Nowhere,
    models: Models::Ignored,
    start: Start::Empty,
};

impl fmt::Debug for Object {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Object").field(&self.name).finish()
    }
}

/// Reads a recorded history in the types of its operations, and checks it.
fn typed<Op: NotedOp, Output: NotedOutput>(
    record: &History,
    check: impl FnOnce(&TypedHistory<Op, Output>) -> Verdict,
) -> Verdict {
    match TypedHistory::read(record) {
        Ok(mut history) => {
            history.is_literal = record.is_literal();
            check(&history)
        }
        Err(error) => Verdict::unknown(error),
    }
}

fn rw_register(record: &History, expected: &Expected, models: &[ConsistencyModel]) -> Verdict {
    type Registers = Txn<RegisterOp<Edn, Edn>>;
    with_initial_values(record, expected, models, |record, initial| {
        let search = checker::txn::search_registers(record, initial, models);
        if let Some(verdict) = search.as_ref().and_then(RegisterSearch::verdict) {
            return verdict;
        }
        typed::<Registers, _>(record, |history| {
            let search = search.expect("the search reads each transaction that `Txn` reads");
            search.describe(history)
        })
    })
}

const OBJECTS: [Object; 16] = [
    Object {
        name: "lin-kv",
        others: &["register", "cas-register"],
        about: "A register, or a map of them; linearizable",
        check: |record, expected| {
            typed(record, |history| {
                registers::foreign_registers(history, record, expected)
            })
        },
        keys: Keys::OfRegisters,
        models: Models::OfRegisters,
        start: Start::GivenOrUnknown,
        ..PLAIN
    },
    Object {
        name: "txn-list-append",
        others: &["list-append"],
        about: "Transactions over lists that grow",
        check: |record, expected| {
            if checker::txn::are_clean_lists(record, &expected.consistency_models) {
                return Verdict::new(true);
            }
            typed(
                record,
                |history: &TypedHistory<Txn<ListOp<Edn, Edn>>, _>| {
                    checker::txn::describe_lists(history, &expected.consistency_models)
                },
            )
        },
        meaning: checker::txn::meaning,
        models: Models::Given,
        ..PLAIN
    },
    Object {
        name: "txn-rw-register",
        others: &["rw-register"],
        about: "Transactions over registers",
        check: |record, expected| rw_register(record, expected, &expected.consistency_models),
        meaning: checker::txn::meaning,
        models: Models::Given,
        start: Start::GivenOrUnknown,
        ..PLAIN
    },
    Object {
        name: "long-fork",
        about: "Transactions over registers; no two reads disagree about the order of writes",
        check: |record, expected| rw_register(record, expected, &expected.long_fork_models()),
        meaning: checker::txn::meaning,
        models: Models::OfLongFork,
        start: Start::GivenOrUnknown,
        ..PLAIN
    },
    Object {
        name: "multi-register",
        about: "Transactions over registers, whose values may repeat; linearizable",
        check: |record, expected| {
            typed(record, |history| {
                multi_register::as_expected(history, expected)
            })
        },
        start: Start::Given,
        ..PLAIN
    },
    Object {
        name: "g-set",
        others: &["set", "set-full"],
        about: "A set that only grows; no element is lost",
        check: |record, _| each_key(record, &|record| typed(record, set)),
        meaning: checker::set_full::meaning,
        keys: Keys::Split,
        ..PLAIN
    },
    Object {
        name: "g-counter",
        about: "A counter that grows",
        check: |record, _| each_key(record, &|record| typed(record, counter)),
        meaning: checker::counter::meaning,
        keys: Keys::Split,
        start: Start::Zero,
        ..PLAIN
    },
    Object {
        name: "pn-counter",
        others: &["counter"],
        about: "A counter that grows and shrinks",
        check: |record, _| each_key(record, &|record| typed(record, counter)),
        meaning: checker::counter::meaning,
        keys: Keys::Split,
        start: Start::Zero,
        ..PLAIN
    },
    Object {
        name: "broadcast",
        about: "Values spread to every node; none is lost",
        check: |record, _| typed(record, broadcast),
        meaning: checker::set_full::meaning,
        ..PLAIN
    },
    Object {
        name: "unique-ids",
        about: "Identifiers; no two are the same",
        check: |record, _| typed(record, unique_ids),
        ..PLAIN
    },
    Object {
        name: "kafka",
        about: "Append-only logs; nothing is lost or out of order",
        check: |record, _| typed(record, logs),
        meaning: checker::kafka::meaning,
        ..PLAIN
    },
    Object {
        name: "bank",
        about: "Transfers between accounts; the total stays the same",
        check: |record, expected| typed(record, |history| transfers(history, expected.bank)),
        meaning: checker::bank::meaning,
        start: Start::Balances,
        ..PLAIN
    },
    Object {
        name: "queue",
        about: "A queue; each element comes out once, in any order",
        check: |record, expected| {
            each_key(record, &|record| {
                if expected.needs_queue_order() {
                    typed(record, queues::linearizable_queue)
                } else {
                    typed(record, |history| queues(history, Delivery::ExactlyOnce))
                }
            })
        },
        meaning: checker::queue::meaning,
        keys: Keys::Split,
        models: Models::OfQueue,
        ..PLAIN
    },
    Object {
        name: "total-queue",
        about: "A queue; each element comes out at least once, in any order",
        check: |record, _| {
            each_key(record, &|record| {
                typed(record, |history| queues(history, Delivery::AtLeastOnce))
            })
        },
        meaning: checker::queue::meaning,
        keys: Keys::Split,
        ..PLAIN
    },
    Object {
        name: "mutex",
        others: &["lock"],
        about: "Locks with one holder at a time",
        check: |record, _| typed(record, mutex),
        keys: Keys::Read,
        ..PLAIN
    },
    Object {
        name: "fenced-lock",
        others: &["fenced-mutex"],
        about: "Locks that give each holder a greater token",
        check: |record, _| typed(record, fenced_lock),
        keys: Keys::Read,
        ..PLAIN
    },
];

impl Object {
    /// Returns all objects.
    pub fn all() -> &'static [Object] {
        &OBJECTS
    }

    /// Returns the object with this name. Also accepts the names of Jepsen and `elle-cli`.
    ///
    /// # Errors
    /// Returns an error that lists all names, if no object has this one.
    pub fn named(name: &str) -> Result<Object, String> {
        let mut objects = OBJECTS.iter();
        let found = objects.find(|object| object.name == name || object.others.contains(&name));
        found.copied().ok_or_else(|| {
            let names: Vec<&str> = OBJECTS.iter().map(|object| object.name).collect();
            format!(
                "unknown object `{name}`, expected one of: {}",
                names.join(", ")
            )
        })
    }

    /// Returns the name.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the names in other tools.
    pub fn other_names(&self) -> &'static [&'static str] {
        self.others
    }

    /// Returns a description in one line.
    pub fn about(&self) -> &'static str {
        self.about
    }

    /// Checks a history. If it is of another object, the verdict is unknown and names the likely
    /// one.
    pub fn check(&self, history: &History, expected: &Expected) -> Verdict {
        if history.client_ops().next().is_none() {
            return nothing();
        }
        if let Some(question) = independent::other_key(history) {
            return question::ask(&question);
        }
        let check = |history: &History| (self.check)(history, expected);
        let split = (self.keys != Keys::OfRegisters).then(|| independent::split(history));
        let verdict = match split.flatten() {
            Some(split) => each_key(&split, &check),
            None => check(history),
        };
        if expected.nil_reads == Some(NilRead::Unknown)
            && verdict.validity() == Validity::True
            && self.has_nil_reads()
            && !nil_reads::has_other_reads(history)
        {
            return Verdict::inconclusive("no read has a result, so the history is inconclusive");
        }
        advice(self.name, history, verdict)
    }

    /// Returns whether the check depends on [`Expected::consistency_models`].
    pub fn has_models(&self) -> bool {
        self.models != Models::Ignored
    }

    /// Returns whether the check depends on [`Expected::initial_value`].
    pub fn has_initial_value(&self) -> bool {
        matches!(self.start, Start::Given | Start::GivenOrUnknown)
    }

    /// Returns whether the check depends on [`Expected::unknown_initial_values`].
    pub fn has_unknown_initial_values(&self) -> bool {
        self.start == Start::GivenOrUnknown
    }

    /// Returns whether the check depends on [`Expected::nil_reads`].
    pub fn has_nil_reads(&self) -> bool {
        self.is_register() || self.start == Start::Given
    }

    #[doc(hidden)]
    pub fn is_counter(&self) -> bool {
        self.start == Start::Zero
    }

    #[doc(hidden)]
    pub fn is_bank(&self) -> bool {
        self.start == Start::Balances
    }

    #[doc(hidden)]
    pub fn is_queue_with_order(&self) -> bool {
        self.models == Models::OfQueue
    }

    #[doc(hidden)]
    pub fn is_register(&self) -> bool {
        self.keys == Keys::OfRegisters
    }

    /// Returns whether a history has one such object for each key.
    pub fn has_keys(&self, history: &History) -> bool {
        if !self.is_register() && independent::has_pairs(history) {
            return true;
        }
        match self.keys {
            Keys::Nowhere => false,
            Keys::Split => keyed::has_keys(history),
            Keys::Read | Keys::OfRegisters => history
                .client_ops()
                .any(|op| op.key().is_some_and(|key| !key.is_nil())),
        }
    }

    /// Counts the keys of which a read returned a value that no operation wrote. Such registers may not
    /// have been empty at the start.
    pub fn keys_with_unwritten_reads(&self, history: &History) -> usize {
        match self.keys {
            Keys::OfRegisters => TypedHistory::read(history)
                .map_or(0, |history| registers::keys_with_unwritten_reads(&history)),
            _ if self.has_unknown_initial_values() => match independent::split(history) {
                Some(split) => (keyed::by_key(&split).into_values())
                    .map(|part| {
                        initial_values::unwritten(&part.into_iter().cloned().collect()).len()
                    })
                    .sum(),
                None => initial_values::unwritten(history).len(),
            },
            _ => 0,
        }
    }

    /// Describes in one line what [`check`](Object::check) requires of a history.
    pub fn model(&self, history: &History, expected: &Expected) -> String {
        let names = |models: &[ConsistencyModel]| {
            let names: Vec<&str> = models.iter().map(|model| model.name()).collect();
            names.join(", ")
        };
        let mut model = match self.models {
            Models::OfRegisters if expected.needs_linearizability() => "linearizable".to_owned(),
            Models::OfLongFork => names(&expected.long_fork_models()),
            Models::OfQueue if expected.needs_queue_order() => {
                "a linearizable queue; each element comes out once, first in, first out".to_owned()
            }
            Models::Given | Models::OfRegisters => names(&expected.consistency_models),
            Models::Ignored | Models::OfQueue => self.about[..1].to_lowercase() + &self.about[1..],
        };
        if self.has_keys(history) {
            model += "; one object for each key";
        } else if !self.is_register() && history.client_ops().any(|op| op.key().is_some()) {
            model += "; one object for all keys";
        }
        match &expected.initial_value {
            _ if !self.has_initial_value() => model,
            _ if expected.unknown_initial_values => model + "; registers begin with any value",
            Edn::Nil => model + "; registers begin empty",
            value => format!("{model}; registers begin with {value}"),
        }
    }

    /// Returns the meaning of a figure or an anomaly.
    pub fn meaning(&self, name: &str) -> Option<&'static str> {
        (self.meaning)(name)
    }
}
