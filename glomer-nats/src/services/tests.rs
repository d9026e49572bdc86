//! Tests the stores on a log with all faults of JetStream. It answers late or never, returns
//! outdated records, and accepts an append after the client has given up.

#[allow(unreachable_pub, reason = "the test program has this file, too")]
#[path = "../../tests/it/support/registers.rs"]
mod registers;

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use self::registers::{Answer, Clients, Op, answered, check};
use glomer_checkers_core::history::typed::TypedHistory;
use glomer_runtime::Rng;
use glomer_runtime::sim::service::{Flavour, KvRequest};
use tokio::time::sleep;

use super::linear::Linear;
use super::log::{Appended, LoadError, Log, Record};
use super::tso::Timestamps;

/// The probability of each fault.
#[derive(Clone, Copy)]
struct FaultRates {
    stale: f64,
    refused: f64,
    unknown: f64,
}

#[derive(Clone)]
struct Unreliable {
    rates: FaultRates,
    rng: Arc<Mutex<Rng>>,
    log: Arc<Mutex<Written>>,
}

#[derive(Default)]
struct Written {
    last: u64,
    records: HashMap<String, Vec<Record>>,
}

impl Written {
    fn append(&mut self, key: &str, expected: Option<u64>, record: &Record) -> Appended {
        let records = self.records.entry(key.to_owned()).or_default();
        let latest = records.last().map_or(0, |record| record.sequence);
        if expected.is_some_and(|expected| expected != latest) {
            return Appended::Conflict(Some(latest));
        }
        self.last += 1;
        records.push(Record {
            sequence: self.last,
            ..record.clone()
        });
        Appended::At(self.last)
    }
}

impl Unreliable {
    fn new(seed: u64, rates: FaultRates) -> Unreliable {
        Unreliable {
            rates,
            rng: Arc::new(Mutex::new(Rng::seeded(seed))),
            log: Arc::default(),
        }
    }

    fn chance(&self, p: f64) -> bool {
        self.rng.lock().unwrap().chance(p)
    }

    fn below(&self, bound: u64) -> u64 {
        self.rng.lock().unwrap().below(bound)
    }

    async fn delay(&self) {
        let micros = self.below(3_000);
        sleep(Duration::from_micros(micros)).await;
    }
}

impl Log for Unreliable {
    async fn load(&self, key: &str) -> Result<Record, LoadError> {
        self.delay().await;
        if self.chance(self.rates.refused) {
            return Err(LoadError::Unavailable("nobody is there".to_owned()));
        }
        let stale = self.chance(self.rates.stale);
        let found = {
            let log = self.log.lock().unwrap();
            let records = log.records.get(key).map_or(&[][..], Vec::as_slice);
            let at = if stale {
                self.below(records.len() as u64 + 1) as usize
            } else {
                records.len()
            };
            records[..at].last().cloned()
        };
        self.delay().await;
        Ok(found.unwrap_or_else(Record::absent))
    }

    async fn append(&self, key: &str, expected: Option<u64>, record: &Record) -> Appended {
        self.delay().await;
        if self.chance(self.rates.refused) {
            return Appended::Refused("nobody is there".to_owned());
        }
        let unknown = self.chance(self.rates.unknown);
        if unknown && self.chance(0.5) {
            // The append is in flight, and may arrive after all clients have given up.
            if self.chance(0.7) {
                let log = Arc::clone(&self.log);
                let key = key.to_owned();
                let record = record.clone();
                let on_its_way = Duration::from_millis(self.below(300));
                tokio::spawn(async move {
                    sleep(on_its_way).await;
                    log.lock().unwrap().append(&key, expected, &record);
                });
            }
            return Appended::Unknown("no acknowledgement".to_owned());
        }
        let appended = self.log.lock().unwrap().append(key, expected, record);
        self.delay().await;
        if unknown {
            return Appended::Unknown("no acknowledgement".to_owned());
        }
        appended
    }

    fn max_value(&self) -> usize {
        100
    }
}

/// Runs a future in virtual time. The same seed gives the same run.
fn simulate<F: Future>(run: F) -> F::Output {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build().unwrap();
    runtime.block_on(run)
}

/// Returns the history of clients of two instances on such a log. With `plain_reads`, some clients
/// read the log directly.
fn clients(seed: u64, plain_reads: bool) -> TypedHistory<Op, Answer> {
    let rng = Rng::seeded(seed);
    let rates = FaultRates {
        stale: rng.unit() * 0.5,
        refused: rng.unit() * 0.2,
        unknown: rng.unit() * 0.3,
    };
    simulate(async {
        let log = Unreliable::new(seed, rates);
        let timeout = Duration::from_millis(100);
        let store = |n| Linear::new(log.clone(), format!("instance {n}"), timeout);
        let instances = [store(0), store(1)];
        let clients = Clients {
            count: 6,
            keys: 2,
            more: |asked| asked < 12,
        };
        let ask = move |client: u64, body: String| {
            let instance = Arc::clone(&instances[client as usize % 2]);
            let log = log.clone();
            async move {
                let request = KvRequest::read(&body).unwrap().unwrap();
                if plain_reads && body.contains("read") {
                    let record = log.load(request.key().text()).await.ok()?;
                    return Some(request.apply(record.value.as_ref(), Flavour::Usual).reply);
                }
                Some(instance.ask(request).await)
            }
        };
        clients.ask(rng, ask).await
    })
}

#[test]
fn whatever_the_log_does_the_store_is_linearizable() {
    let seeds = 50;
    let mut all = 0;
    for seed in 0..seeds {
        let history = clients(seed, false);
        all += answered(&history);
        if let Err(reason) = check(&history) {
            panic!("seed {seed}: {reason}\n{history:#?}");
        }
    }
    // Most requests must succeed, so that the test proves something.
    let asked = seeds as usize * 6 * 12;
    assert!(all > asked / 2, "{all} of {asked} requests were answered");
}

#[test]
fn plain_reads_of_the_log_are_not() {
    let wrong = |seed: &u64| check(&clients(*seed, true)).is_err();
    assert!((0..10).filter(wrong).count() > 5);
}

#[test]
fn a_log_that_works_answers_all_that_is_asked() {
    let fine = FaultRates {
        stale: 0.3,
        refused: 0.0,
        unknown: 0.0,
    };
    let (history, appends) = simulate(async {
        let log = Unreliable::new(1, fine);
        let store = Linear::new(
            log.clone(),
            "the only one".to_owned(),
            Duration::from_secs(1),
        );
        let clients = Clients {
            count: 50,
            keys: 1,
            more: |asked| asked < 10,
        };
        let ask = move |_, body: String| {
            let store = Arc::clone(&store);
            async move {
                let request = KvRequest::read(&body).unwrap().unwrap();
                Some(store.ask(request).await)
            }
        };
        let history = clients.ask(Rng::seeded(1), ask).await;
        let appends = log.log.lock().unwrap().last;
        (history, appends)
    });
    assert_eq!(answered(&history), 500);
    check(&history).unwrap();
    // Concurrent requests share a round.
    assert!(appends < 100, "{appends} appends for 500 requests");
}

#[test]
fn no_timestamp_repeats_or_decreases() {
    for seed in 0..50 {
        let rates = FaultRates {
            stale: 0.0,
            refused: 0.2,
            unknown: 0.3,
        };
        let stamps = simulate(async {
            let log = Unreliable::new(seed, rates);
            let oracle = Timestamps::new(log, Duration::from_millis(500));
            let mut stamps = Vec::new();
            for _ in 0..50 {
                let reply: serde_json::Value = serde_json::from_str(&oracle.next().await).unwrap();
                stamps.extend(reply["ts"].as_u64());
            }
            stamps
        });
        assert!(stamps.len() > 40, "seed {seed}: {stamps:?}");
        assert!(stamps.is_sorted_by(|a, b| a < b), "seed {seed}: {stamps:?}");
    }
}

/// A log whose first load panics.
struct Broken {
    log: Unreliable,
    is_broken: AtomicBool,
}

impl Log for Broken {
    async fn load(&self, key: &str) -> Result<Record, LoadError> {
        assert!(!self.is_broken.swap(false, Ordering::Relaxed), "broken");
        self.log.load(key).await
    }

    async fn append(&self, key: &str, expected: Option<u64>, record: &Record) -> Appended {
        self.log.append(key, expected, record).await
    }

    fn max_value(&self) -> usize {
        self.log.max_value()
    }
}

#[test]
fn a_key_is_served_again_after_its_task_failed() {
    let fine = FaultRates {
        stale: 0.0,
        refused: 0.0,
        unknown: 0.0,
    };
    let replies = simulate(async {
        let log = Broken {
            log: Unreliable::new(1, fine),
            is_broken: AtomicBool::new(true),
        };
        let store = Linear::new(log, "the only one".to_owned(), Duration::from_secs(1));
        let ask = || {
            let request = KvRequest::read(r#"{"type": "read", "key": 1}"#);
            store.ask(request.unwrap().unwrap())
        };
        // The second request waits for the task of the first one.
        let (first, second) = tokio::join!(ask(), ask());
        [first, second, ask().await]
    });
    let codes = [13, 13, 20].map(|code| format!(r#""code":{code},"#));
    for (reply, code) in replies.iter().zip(codes) {
        assert!(reply.contains(&code), "{replies:?}");
    }
}

#[test]
fn a_value_that_no_record_can_hold_is_refused_and_nothing_else() {
    let fine = FaultRates {
        stale: 0.0,
        refused: 0.0,
        unknown: 0.0,
    };
    let replies = simulate(async {
        let log = Unreliable::new(1, fine);
        let store = Linear::new(log, "the only one".to_owned(), Duration::from_secs(1));
        let ask = |body: String| {
            let request = KvRequest::read(&body).unwrap().unwrap();
            store.ask(request)
        };
        let long = "x".repeat(200);
        tokio::join!(
            ask(r#"{"type": "write", "key": 1, "value": 1}"#.to_owned()),
            ask(format!(
                r#"{{"type": "write", "key": 1, "value": "{long}"}}"#
            )),
            ask(r#"{"type": "cas", "key": 1, "from": 1, "to": 2}"#.to_owned()),
            ask(format!(
                r#"{{"type": "read", "key": "{}"}}"#,
                "x".repeat(5_000)
            )),
        )
    });
    assert_eq!(replies.0, r#"{"type":"write_ok"}"#);
    assert_eq!(
        replies.1,
        r#"{"code":12,"text":"the value has 202 bytes, but the server's max_payload permits only 100: raise it and restart the server, or store shorter values","type":"error"}"#
    );
    assert_eq!(replies.2, r#"{"type":"cas_ok"}"#);
    assert!(replies.3.contains(r#""code":12"#), "{}", replies.3);
}
