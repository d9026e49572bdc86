//! Measures the time and memory of each checker for histories of a thousand to a million
//! operations. The results are in `benches/README.md`.
//!
//! ```sh
//! cargo bench -p glomer-checkers                      # all
//! cargo bench -p glomer-checkers -- lin-kv 100000     # one checker, up to so many operations
//! ```
//!
//! Each history is checked in a separate process, which reports its processor time and its memory
//! growth. The last measurement is a search among 2,001 operations that no order explains.

use std::env;
use std::fmt::Write;
use std::process::Command;
use std::time::{Duration, Instant};

use glomer_checkers::checker::{Model, sequentially_consistent};
use glomer_checkers::edn::Edn;
use glomer_checkers::history::typed::{self, Operation, Outcome};
use glomer_checkers::history::{History, Op, OpType, Process};
use glomer_checkers::objects::{Expected, Object};
use glomer_checkers::verdict::Validity;
use glomer_runtime::Rng;

const SIZES: [usize; 4] = [1_000, 10_000, 100_000, 1_000_000];
/// The number of concurrent clients.
const CLIENTS: u64 = 10;
/// The name of the search that finds no order.
const NO_ORDER: &str = "sequentially_consistent";
/// Transactions on five registers, of which a third read null from an empty replica.
const NULL_READS: &str = "null-reads";
/// The same, with one write skew at the end.
const WRITE_SKEW: &str = "null-reads-and-write-skew";
/// One register with unique values. 2 % of the writes time out.
const TIMEOUTS: &str = "one-register-with-timeouts";
/// One register with unique values, and a read of a value that nobody wrote.
const UNWRITTEN: &str = "one-register-with-unwritten-read";
/// The time after which larger histories are skipped.
const LONGEST: Duration = Duration::from_secs(60);

/// The checkers, and the consistency model for transactions.
const CHECKERS: [(&str, Option<&str>); 27] = [
    ("lin-kv", None),
    (TIMEOUTS, None),
    (UNWRITTEN, Some("sequential")),
    ("txn-list-append", None),
    ("txn-list-append", Some("serializable")),
    ("txn-list-append", Some("causal")),
    ("txn-list-append", Some("linearizable")),
    ("txn-rw-register", None),
    ("txn-rw-register", Some("serializable")),
    ("txn-rw-register", Some("snapshot-isolation")),
    ("txn-rw-register", Some("prefix")),
    ("txn-rw-register", Some("causal-cerone")),
    ("txn-rw-register", Some("read-atomic")),
    ("txn-rw-register", Some("read-committed")),
    ("txn-rw-register", Some("causal")),
    (NULL_READS, Some("snapshot-isolation")),
    (NULL_READS, Some("strict-serializable")),
    (WRITE_SKEW, Some("snapshot-isolation")),
    (WRITE_SKEW, Some("serializable")),
    ("g-set", None),
    ("counter", None),
    ("unique-ids", None),
    ("kafka", None),
    ("bank", None),
    ("queue", None),
    ("mutex", None),
    ("fenced-lock", None),
];

fn main() {
    let args: Vec<String> = env::args().skip(1).filter(|arg| arg != "--bench").collect();
    if let [flag, object, model, size] = args.as_slice()
        && flag == "--one"
    {
        return one(object, model, size.parse().unwrap());
    }
    // Under `cargo test`, only test that the program runs.
    let is_test =
        args.iter().any(|arg| arg == "--test") || !env::args().any(|arg| arg == "--bench");
    let largest = args.iter().find_map(|arg| arg.parse().ok());
    let largest = largest.unwrap_or(if is_test { 1_000 } else { usize::MAX });
    let names: Vec<&String> = args.iter().filter(|arg| !arg.starts_with('-')).collect();
    let wanted = |object: &str| {
        let mut names = names
            .iter()
            .filter(|name| name.parse::<usize>().is_err())
            .peekable();
        names.peek().is_none() || names.any(|name| *name == object)
    };
    println!("| checker | 1,000 | 10,000 | 100,000 | 1,000,000 |");
    println!("| --- | --- | --- | --- | --- |");
    for (object, model) in CHECKERS.into_iter().filter(|(object, _)| wanted(object)) {
        let mut row = format!("| `{object}`");
        if let Some(model) = model {
            let _ = write!(row, ", {model}");
        }
        let mut last = Duration::ZERO;
        for size in SIZES {
            let started = Instant::now();
            let figures = if size > largest || last > LONGEST {
                "-".to_owned()
            } else {
                measured(object, model, size)
            };
            last = started.elapsed();
            let _ = write!(row, " | {figures}");
        }
        println!("{row} |");
    }
    if wanted(NO_ORDER) {
        let size = if is_test { 8 } else { 2_001 };
        let figures = measured(NO_ORDER, None, size);
        println!("\n`{NO_ORDER}`, {size} operations without an order: {figures}");
    }
}

/// Checks one history in a separate process, and returns the output of the process.
fn measured(object: &str, model: Option<&str>, size: usize) -> String {
    let size = size.to_string();
    let output = Command::new(env::current_exe().unwrap())
        .args(["--one", object, model.unwrap_or_default(), &size])
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{object} {size}: {error}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}

/// A log. A write appends to it, and a read returns all of it.
struct Log;

impl Model for Log {
    type Op = Option<u64>;
    type Output = Vec<u64>;
    type State = Vec<u64>;
    type Key = ();

    fn key(&self, _: &Option<u64>) {}

    fn initial(&self, (): &()) -> Vec<u64> {
        Vec::new()
    }

    fn step(&self, log: &Vec<u64>, op: &Option<u64>, read: Option<&Vec<u64>>) -> Option<Vec<u64>> {
        match op {
            Some(value) => Some([log.as_slice(), &[*value]].concat()),
            None => read.is_none_or(|read| read == log).then(|| log.clone()),
        }
    }
}

/// Searches an order of many appends and a read that no order explains.
fn no_order(appends: u64) {
    let ms = Duration::from_millis;
    let operations = (0..=appends).map(|number| {
        let op = Some(number).filter(|number| *number < appends);
        let operation = Operation::new(number % CLIENTS, op, ms(10 * number));
        operation.ended(ms(10 * number + 5), Outcome::Ok(vec![appends]))
    });
    let history: typed::TypedHistory<Option<u64>, Vec<u64>> = operations.collect();
    measure(|| {
        let verdict = sequentially_consistent(&history, &Log);
        assert_ne!(verdict.validity(), Validity::True);
    });
}

/// Prints the time and memory of a function.
fn measure(work: impl FnOnce()) {
    let memory = status("VmRSS");
    let time = processor_time();
    work();
    let time = processor_time().saturating_sub(time);
    let memory = status("VmHWM").saturating_sub(memory);
    println!("{:.2} s, {} MB", time.as_secs_f64(), memory / 1_000);
}

/// Returns the processor time of this process, which does not include that of others.
fn processor_time() -> Duration {
    let schedule = std::fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
    let time = schedule.split_whitespace().next();
    Duration::from_nanos(time.and_then(|time| time.parse().ok()).unwrap_or_default())
}

/// Checks one history.
fn one(object: &str, model: &str, size: usize) {
    if object == NO_ORDER {
        return no_order(size as u64 - 1);
    }
    let has_null_reads = [NULL_READS, WRITE_SKEW].contains(&object);
    let is_valid = object != UNWRITTEN && (!has_null_reads || model == "snapshot-isolation");
    let (object, history) = if has_null_reads {
        ("txn-rw-register", null_reads(size, object == WRITE_SKEW))
    } else if [TIMEOUTS, UNWRITTEN].contains(&object) {
        ("lin-kv", one_register(size, object == UNWRITTEN))
    } else {
        (object, history(object, size))
    };
    let mut expected = Expected::default();
    if !model.is_empty() {
        expected.consistency_models = vec![model.parse().unwrap()];
    }
    measure(|| {
        let verdict = Object::named(object).unwrap().check(&history, &expected);
        let reasons = verdict.reasons();
        assert_eq!(verdict.validity(), Validity::from(is_valid), "{reasons:?}");
        if object.starts_with("txn") {
            assert!(verdict.warnings().is_empty(), "{:?}", verdict.warnings());
        }
    });
}

/// Returns a memory size of this process, in kB.
fn status(name: &str) -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find(|line| line.starts_with(name));
    let number = line.and_then(|line| line.split_whitespace().nth(1)?.parse().ok());
    number.unwrap_or_default()
}

/// Records the history of a correct system with several concurrent clients and random operations.
struct Recorder {
    ops: Vec<Op>,
    /// The operation of each client in flight, and its result.
    in_flight: Vec<Option<(String, Edn)>>,
}

impl Recorder {
    /// Records an operation. It takes effect at its invocation, and completes later.
    fn operation(&mut self, client: u64, f: &str, asked: Edn, returned: Edn) {
        self.finish(client);
        self.note(client, OpType::Invoke, f, asked);
        self.in_flight[client as usize] = Some((f.to_owned(), returned));
    }

    fn finish(&mut self, client: u64) {
        if let Some((f, returned)) = self.in_flight[client as usize].take() {
            self.note(client, OpType::Ok, &f, returned);
        }
    }

    fn note(&mut self, client: u64, kind: OpType, f: &str, value: Edn) {
        let index = self.ops.len();
        self.ops.push(Op {
            index,
            time: index as i64 * 1_000,
            ..Op::new(kind, Process::Client(client), f, value)
        });
    }
}

fn null_reads(size: usize, has_write_skew: bool) -> History {
    let mut recorder = Recorder {
        ops: Vec::with_capacity(2 * size),
        in_flight: vec![None; 3],
    };
    let mop =
        |f, key: usize, value: Option<usize>| Edn::vector([Edn::kw(f), key.into(), value.into()]);
    for number in 0..size {
        let client = number % 3;
        let round = number / 3;
        let (f, asked, returned) = match client {
            0 => ("w", Some(round), Some(round)),
            1 => ("r", None, Some(round)),
            _ => ("r", None, None),
        };
        let [asked, returned] =
            [asked, returned].map(|value| Edn::vector([mop(f, round % 5, value)]));
        recorder.operation(client as u64, "txn", asked, returned);
        recorder.finish(client as u64);
    }
    if has_write_skew {
        for client in [0, 1] {
            let txn = Edn::vector([mop("r", 5 + client, None), mop("w", 6 - client, Some(1))]);
            recorder.operation(client as u64, "txn", txn.clone(), txn);
        }
        recorder.finish(0);
        recorder.finish(1);
    }
    History(recorder.ops)
}

fn one_register(size: usize, has_unwritten_read: bool) -> History {
    let rng = Rng::seeded(1);
    let mut recorder = Recorder {
        ops: Vec::with_capacity(2 * size),
        in_flight: vec![None; CLIENTS as usize],
    };
    let mut value = Edn::Nil;
    for number in 0..size {
        let client = rng.below(CLIENTS);
        if has_unwritten_read && number == size / 2 {
            recorder.operation(client, "read", Edn::Nil, Edn::Int(-1));
        } else if number > 0 && rng.chance(0.5) {
            recorder.operation(client, "read", Edn::Nil, value.clone());
        } else {
            value = number.into();
            if !has_unwritten_read && rng.chance(0.02) {
                recorder.note(
                    CLIENTS + number as u64,
                    OpType::Invoke,
                    "write",
                    value.clone(),
                );
            } else {
                recorder.operation(client, "write", value.clone(), value.clone());
            }
        }
    }
    for client in 0..CLIENTS {
        recorder.finish(client);
    }
    History(recorder.ops)
}

fn history(object: &str, size: usize) -> History {
    let rng = Rng::seeded(1);
    let mut recorder = Recorder {
        ops: Vec::with_capacity(2 * size),
        in_flight: vec![None; CLIENTS as usize],
    };
    let pair = |one: Edn, other: Edn| Edn::vector([one, other]);
    let mut queue = std::collections::VecDeque::new();
    let mut lists: Vec<Vec<Edn>> = Vec::new();
    let mut accounts = [100_i64; 8];
    let mut positions = std::collections::HashMap::new();
    let mut sum = 0_i64;
    let mut set = Vec::new();
    for number in 0..size as i64 {
        let client = rng.below(CLIENTS);
        let mut add = |f, asked, returned| recorder.operation(client, f, asked, returned);
        // Like tests of databases, stop using a key after some operations.
        let key = number / 100;
        let name = Edn::from(key.to_string());
        match object {
            "lin-kv" => {
                let values = &mut lists;
                values.resize(key as usize + 1, vec![Edn::Nil]);
                let value = &mut values[key as usize][0];
                if rng.chance(0.5) {
                    add(
                        "read",
                        pair(key.into(), Edn::Nil),
                        pair(key.into(), value.clone()),
                    );
                } else {
                    *value = rng.below(5).into();
                    let write = pair(key.into(), value.clone());
                    add("write", write.clone(), write);
                }
            }
            "txn-list-append" | "txn-rw-register" => {
                let appends = object == "txn-list-append";
                lists.resize(key as usize + 1, Vec::new());
                let mut asked = Vec::new();
                let mut returned = Vec::new();
                for _ in 0..1 + rng.below(4) {
                    let key = (key - rng.below(4) as i64).max(0);
                    let list = &mut lists[key as usize];
                    let mop = |f, value| Edn::vector([Edn::kw(f), key.into(), value]);
                    if rng.chance(0.4) && (!appends || list.len() < 20) {
                        let value = Edn::Int(4 * number + i64::from(asked.len() as u32));
                        list.push(value.clone());
                        let write = mop(if appends { "append" } else { "w" }, value);
                        asked.push(write.clone());
                        returned.push(write);
                    } else {
                        let read = if appends {
                            Edn::Vector(list.clone())
                        } else {
                            list.last().cloned().unwrap_or_default()
                        };
                        asked.push(mop("r", Edn::Nil));
                        returned.push(mop("r", read));
                    }
                }
                add("txn", Edn::Vector(asked), Edn::Vector(returned));
            }
            "g-set" => {
                // Reads return the whole set, so generate few of them.
                if number % (size as i64 / 100).max(1) == 1 {
                    add("read", Edn::Nil, Edn::Vector(set.clone()));
                } else {
                    set.push(number.into());
                    add("add", number.into(), number.into());
                }
            }
            "counter" => {
                if rng.chance(0.5) {
                    add("read", Edn::Nil, sum.into());
                } else {
                    sum += 1;
                    add("add", 1.into(), 1.into());
                }
            }
            "unique-ids" => add("generate", Edn::Nil, number.into()),
            "kafka" => {
                lists.resize(key as usize + 1, Vec::new());
                let list = &mut lists[key as usize];
                let offset = list.len();
                let at = pair(offset.into(), number.into());
                let send = |sent| Edn::vector([Edn::vector([Edn::kw("send"), name.clone(), sent])]);
                if number % 10 < 8 {
                    list.push(at.clone());
                    add("send", send(number.into()), send(at));
                } else {
                    let asked = Edn::vector([Edn::vector([Edn::kw("poll")])]);
                    // A client continues from its last position.
                    let from = positions.insert((client, key), list.len()).unwrap_or(0);
                    let new = Edn::Vector(list[from..].to_vec());
                    let messages = Edn::Map(vec![(name.clone(), new)]);
                    let polled = Edn::vector([Edn::vector([Edn::kw("poll"), messages])]);
                    add("poll", asked, polled);
                }
            }
            "bank" => {
                if rng.chance(0.5) {
                    let balances = accounts.iter().enumerate();
                    let balances =
                        balances.map(|(account, balance)| (account.into(), (*balance).into()));
                    add("read", Edn::Nil, Edn::Map(balances.collect()));
                } else {
                    let from = rng.below(8) as usize;
                    let to = rng.below(8) as usize;
                    let amount = accounts[from].min(5);
                    accounts[from] -= amount;
                    accounts[to] += amount;
                    let transfer = Edn::map([
                        ("from", Edn::from(from)),
                        ("to", to.into()),
                        ("amount", amount.into()),
                    ]);
                    add("transfer", transfer.clone(), transfer);
                }
            }
            "queue" => match queue.front().cloned() {
                Some(element) if rng.chance(0.5) => {
                    queue.pop_front();
                    add("dequeue", Edn::Nil, element);
                }
                _ => {
                    queue.push_back(Edn::Int(number));
                    add("enqueue", number.into(), number.into());
                }
            },
            // Clients hold the lock one after the other.
            _ => {
                let client = number as u64 / 2 % CLIENTS;
                let fence = if object == "mutex" {
                    Edn::Nil
                } else {
                    number.into()
                };
                let (f, returned) = match number % 2 {
                    0 => ("acquire", fence),
                    _ => ("release", Edn::Nil),
                };
                recorder.operation(client, f, Edn::Nil, returned);
                recorder.finish(client);
            }
        }
    }
    for client in 0..CLIENTS {
        recorder.finish(client);
    }
    if object == "queue" {
        recorder.operation(0, "drain", Edn::Nil, Edn::Vector(queue.into()));
        recorder.finish(0);
    }
    History(recorder.ops)
}
