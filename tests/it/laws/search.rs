//! Runs the cases of many seeds, and reports the broken laws.

use std::collections::BTreeMap;
use std::env;
use std::fmt::Display;
use std::num::NonZero;
use std::ops::Range;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use crate::laws::case::{Case, Way};
use crate::laws::folder::CaseFolder;
use crate::laws::tally::{Check, EXPECTED_FAILURES, Tally};
use crate::laws::{SEARCH, law, nats, replicas, shortcuts, symmetry};

/// The seeds that together draw each option, and give each check something to examine.
pub(crate) const FIXED_SEEDS: Range<u64> = 0..250;

/// The seeds of `.ci/run`.
const FIRST_SEEDS: Range<u64> = 0..30;

/// The seeds that a search runs.
pub(crate) enum Scope {
    First,
    Fixed,
    /// Those of `LAWS_SEEDS`.
    Given(Range<u64>),
    /// New seeds, for the time of `LAWS_MINUTES`.
    New(Duration),
}

impl Scope {
    pub(crate) fn from_environment() -> Scope {
        let seeds = variable("LAWS_SEEDS", "a seed or a range such as 0..100", |text| {
            let range: Range<u64> = match text.split_once("..") {
                Some((first, end)) => first.parse().ok()?..end.parse().ok()?,
                None => text.parse().ok()?..text.parse::<u64>().ok()?.checked_add(1)?,
            };
            (!range.is_empty()).then_some(range)
        });
        let time = variable("LAWS_MINUTES", "a number above 0", |text| {
            let time = Duration::try_from_secs_f64(60.0 * text.parse::<f64>().ok()?).ok()?;
            (!time.is_zero()).then_some(time)
        });
        match (seeds, time) {
            (Some(_), Some(_)) => panic!("LAWS_SEEDS and LAWS_MINUTES are both set; unset one"),
            (Some(seeds), None) => Scope::Given(seeds),
            (None, Some(time)) => Scope::New(time),
            (None, None) => Scope::First,
        }
    }

    fn seeds(&self) -> Range<u64> {
        match self {
            Scope::First => FIRST_SEEDS,
            Scope::Fixed => FIXED_SEEDS,
            Scope::Given(seeds) => seeds.clone(),
            Scope::New(_) => SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64..u64::MAX,
        }
    }

    /// Real time is slow, and its runs do not repeat.
    fn includes_real_time(&self) -> bool {
        matches!(self, Scope::Given(_) | Scope::New(_))
    }
}

/// Returns the value of an environment variable, if it is set.
fn variable<T>(name: &str, expected: &str, parse: fn(&str) -> Option<T>) -> Option<T> {
    let text: String = env::var(name).ok()?;
    Some(parse(&text).unwrap_or_else(|| panic!("{name} must be {expected}, but is {text:?}")))
}

/// The results of all cases.
#[derive(Default)]
struct Totals {
    cases: u64,
    checked: BTreeMap<Check, u64>,
    /// The seeds that broke each check.
    broken: BTreeMap<Check, Vec<u64>>,
}

impl Totals {
    /// Adds the results of a case, and prints the first failure of each check.
    fn add(&mut self, seed: u64, case: &dyn Display, tally: Tally, shows_expected: bool) {
        self.cases += 1;
        for (check, count) in tally.checked {
            *self.checked.entry(check).or_default() += count;
        }
        for (check, evidence) in tally.broken {
            let seeds = self.broken.entry(check).or_default();
            if seeds.is_empty() && (shows_expected || !is_expected(check)) {
                println!("\n{}\n{case}\n{evidence}", headline(check, seed));
            }
            seeds.push(seed);
            seeds.sort_unstable();
        }
    }

    fn print(&self) {
        println!("\nlaw  check                       examined  broken by seeds");
        for check in Check::ALL {
            let checked = self.checked.get(check).unwrap_or(&0);
            let seeds = self.broken.get(check).map_or(String::new(), |seeds| {
                format!("{}: {:?}", seeds.len(), &seeds[..seeds.len().min(8)])
            });
            let name = format!("{check:?}");
            println!("{:>3}  {name:<27} {checked:>8}  {seeds}", check.law());
        }
    }

    /// Returns what fails the search.
    fn failures(&self, scope: &Scope) -> Vec<String> {
        let broken = self
            .broken
            .iter()
            .filter(|(check, _)| !is_expected(**check));
        let mut failures: Vec<String> = broken
            .map(|(check, seeds)| headline(*check, seeds[0]))
            .collect();
        if !matches!(scope, Scope::Fixed) {
            return failures;
        }
        for check in Check::ALL {
            if !self.checked.contains_key(check) && !check.needs_real_time() {
                failures.push(format!(
                    "{check:?} examined nothing. If Glomer's words changed, change tests/it/laws/terminal.rs."
                ));
            } else if is_expected(*check) && !self.broken.contains_key(check) {
                failures.push(format!(
                    "{check:?} holds now. Remove it from EXPECTED_FAILURES in tests/it/laws/tally.rs."
                ));
            }
        }
        failures
    }
}

fn is_expected(check: Check) -> bool {
    EXPECTED_FAILURES
        .iter()
        .any(|(expected, _)| *expected == check)
}

fn headline(check: Check, seed: u64) -> String {
    format!(
        "Seed {seed} breaks law {} ({check:?}): {}\n  LAWS_SEEDS={seed} cargo test-all {SEARCH}",
        check.law(),
        check.sentence_of_law(),
    )
}

fn check_case(case: &Case, keeps_files: bool) -> Tally {
    let sandbox = CaseFolder::new(case, keeps_files);
    let mut tally = Tally::default();
    if keeps_files {
        println!("{case}\nIts files stay in {}", sandbox.path().display());
    }
    let ended = panic::catch_unwind(AssertUnwindSafe(|| law::check(case, &sandbox, &mut tally)));
    tally.check(Check::CaseEnds, ended.is_ok(), || {
        let last = sandbox.outcomes().last().map(|outcome| outcome.shown());
        format!(
            "The panic is above. Last command:\n{}",
            last.unwrap_or_default()
        )
    });
    tally
}

/// Runs the seeds of a scope, on `LAWS_JOBS` threads or on all cores.
///
/// # Panics
/// If a seed breaks a law, or if the fixed seeds leave a check unused.
pub(crate) fn run(scope: Scope) {
    let began = Instant::now();
    let jobs = variable("LAWS_JOBS", "a number above 0", |text| text.parse().ok());
    let jobs: usize = (jobs.or(thread::available_parallelism().ok())).map_or(1, NonZero::get);
    let all = scope.seeds();
    match scope {
        Scope::New(time) => println!("Seeds from {} on, for {time:.0?}", all.start),
        _ => println!("Seeds {all:?}"),
    }
    let is_single = all.end - all.start == 1;
    let seeds = Mutex::new(all.clone());
    let totals = Mutex::new(Totals::default());
    let next = || match scope {
        Scope::New(time) if began.elapsed() >= time => None,
        _ => seeds.lock().unwrap().next(),
    };
    let work = || {
        for case in std::iter::from_fn(next).map(Case::draw) {
            let own_draws = [
                replicas::check(case.seed),
                symmetry::check(case.seed),
                shortcuts::check(case.seed),
            ];
            for (words, tally) in own_draws.into_iter().flatten() {
                totals
                    .lock()
                    .unwrap()
                    .add(case.seed, &words, tally, is_single);
            }
            if case.way != Way::BothClocks || scope.includes_real_time() {
                let tally = check_case(&case, is_single);
                totals
                    .lock()
                    .unwrap()
                    .add(case.seed, &case, tally, is_single);
            }
            if scope.includes_real_time()
                && let Some(case) = nats::draw(&case)
            {
                let tally = check_case(&case, is_single);
                totals
                    .lock()
                    .unwrap()
                    .add(case.seed, &case, tally, is_single);
            }
        }
    };
    thread::scope(|threads| (0..jobs).for_each(|_| drop(threads.spawn(work))));
    let totals = totals.into_inner().unwrap();
    totals.print();
    let cases = totals.cases;
    let first = all.start;
    let time = began.elapsed();
    println!("{cases} cases from seed {first} on, in {time:.0?}");
    assert!(cases > 0, "the search ran no case");
    let failures = totals.failures(&scope);
    assert!(failures.is_empty(), "\n{}", failures.join("\n"));
}
