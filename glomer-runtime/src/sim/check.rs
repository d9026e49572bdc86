//! Runs one test with many seeds.

use super::changes::WHAT_IF_VARIABLE;
use super::idle_faults::Effects;
use super::search::find_first;
use crate::hooks::StateBudget;
use crate::panic;
use std::sync::{Mutex, PoisonError};
use std::{env, thread};

/// The environment variable that makes [`check`] run one seed only.
const SEED_VARIABLE: &str = "GLOMER_SEED";

/// Returns how much of the states of nodes a test records: all if the user asked for a single seed.
pub fn state_budget() -> StateBudget {
    match env::var_os(SEED_VARIABLE) {
        Some(_) => StateBudget::FULL,
        None => StateBudget::SMALL,
    }
}

/// Runs a test with each seed, on all cores. If the test fails for some seed, the function fails
/// like the smallest of them, and prints the command that runs only this seed.
///
/// If the environment variable `GLOMER_SEED` is a number, the function runs only that seed.
///
/// The function tries the seeds in the given order, and may skip those after a failing one. So give
/// them in ascending order. It prints a warning for each fault that had an effect with none of the seeds.
///
/// ```
/// use glomer_runtime::sim::{Cluster, check};
///
/// # #[derive(Default)]
/// # struct State;
/// # #[glomer_runtime::handler("echo", reply = "echo")]
/// # fn echo(_: &State, echo: u64) -> u64 { echo }
/// check(0..100, |seed| {
///     let cluster = Cluster::<State>::new(3).seed(seed).start();
///     assert_eq!(cluster.log().count(), 0);
/// });
/// ```
///
/// # Panics
/// If the test panics for a seed, if a call such as `drop_next` matches a message with no seed, if there are no seeds, or if `GLOMER_SEED` is not a number.
#[track_caller]
pub fn check<I>(seeds: I, test: impl Fn(u64) + Sync)
where
    I: IntoIterator<Item = u64, IntoIter: Send>,
{
    if let Some(seed) = chosen_seed() {
        return test(seed);
    }
    let mut seeds = seeds.into_iter().peekable();
    assert!(
        seeds.peek().is_some(),
        "`check` got no seeds, so the test would not run; give it a range such as 0..100"
    );

    let effects = Mutex::new(Effects::default());
    let failed = find_seed(seeds, |seed| {
        let report = panic::catch(|| test(seed)).err();
        let mut effects = effects.lock().unwrap_or_else(PoisonError::into_inner);
        effects.add(Effects::take());
        report
    });
    let Some((seed, report)) = failed else {
        let effects = effects.into_inner().unwrap_or_else(PoisonError::into_inner);
        return effects.report("in all seeds, ");
    };

    eprintln!(
        "seed {seed} fails, and none before it; to run it alone:\n    {}",
        command_for(seed)
    );
    // Run the test again on this thread, so that the test harness gets its panic and its trace.
    test(seed);
    panic!(
        "seed {seed} failed the first time ({report}) and passed the second, so the test is not \
         deterministic; look for random numbers of the system (`thread_rng`, `getrandom`), clocks, \
         threads, and iteration over a HashMap or HashSet (use BTreeMap or BTreeSet)"
    );
}

/// Runs an assertion without printing its panic, for searches in which many runs may fail.
///
/// # Errors
/// If the assertion panics: its message, and its source location.
pub fn catch_failure(assertion: impl FnOnce()) -> Result<(), (String, String)> {
    panic::catch_parts(assertion)
}

/// Returns the seed in the environment variable.
#[track_caller]
pub fn chosen_seed() -> Option<u64> {
    match env::var(SEED_VARIABLE) {
        Ok(text) => {
            let seed = text.trim().parse();
            Some(seed.unwrap_or_else(|_| {
                panic!("{SEED_VARIABLE}={text}: not a seed; give a number such as 42")
            }))
        }
        Err(env::VarError::NotPresent) => None,
        Err(error) => panic!("{SEED_VARIABLE}: {error}"),
    }
}

/// Returns the command that runs only this seed of the current test. The command needs the name of
/// the test, which `cargo test` gives to its thread.
pub fn command_for(seed: u64) -> String {
    let thread = thread::current();
    let name = thread.name().filter(|name| *name != "main").unwrap_or("");
    let changes = match env::var(WHAT_IF_VARIABLE) {
        Ok(changes) => format!("{WHAT_IF_VARIABLE}={} ", quoted(&changes.replace(' ', ""))),
        Err(_) => String::new(),
    };
    // Without the package, the command may run no test at the top of a workspace.
    let package = match env::var("CARGO_PKG_NAME") {
        Ok(package) => format!("-p {package} "),
        Err(_) => String::new(),
    };
    let runs_ignored = env::args_os().any(|arg| arg == "--ignored" || arg == "--include-ignored");
    let ignored = if runs_ignored {
        " -- --include-ignored"
    } else {
        ""
    };
    let name = quoted(name);
    format!("{changes}{SEED_VARIABLE}={seed} cargo test {package}{name}{ignored}")
}

/// Quotes a string as one shell word, unless the string is empty.
fn quoted(text: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "_-.,:/@+".contains(c);
    if text.chars().all(is_plain) {
        text.to_owned()
    } else {
        format!("'{}'", text.replace('\'', r"'\''"))
    }
}

/// Calls `look` with each seed, on all cores, and returns the first `Some` by order of seeds.
/// [`check`] uses it to find panics.
///
/// If the environment variable `GLOMER_SEED` is a number, the function tries only that seed. It
/// tries the seeds in the given order, and may skip those after a success. So give them in
/// ascending order.
///
/// ```
/// use glomer_runtime::Rng;
/// use glomer_runtime::sim::find_seed;
///
/// let six = find_seed(0.., |seed| (Rng::seeded(seed).below(6) == 5).then_some("a six"));
/// assert!(matches!(six, Some((_, "a six"))));
/// ```
///
/// # Panics
/// If `GLOMER_SEED` is not a number, or if `look` panics.
#[track_caller]
pub fn find_seed<I, T: Send>(seeds: I, look: impl Fn(u64) -> Option<T> + Sync) -> Option<(u64, T)>
where
    I: IntoIterator<Item = u64, IntoIter: Send>,
{
    match chosen_seed() {
        Some(seed) => look(seed).map(|found| (seed, found)),
        None => find_first(seeds, look),
    }
}
