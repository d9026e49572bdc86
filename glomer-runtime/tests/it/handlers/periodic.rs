//! Periods, jitter and errors of periodic functions.

use std::time::Duration;

use glomer_runtime::sim::{ms, secs};
use glomer_runtime::{Node, prelude::*};

use crate::support::{log, start};

/// Runs the node's timers, and returns their first times in ms.
fn times<S>(node: &mut Node<S>, count: usize) -> Vec<u128> {
    let next = || {
        let due = node.deadline().unwrap();
        node.tick(due);
        due.as_millis()
    };
    std::iter::repeat_with(next).take(count).collect()
}

const HEARTBEAT: Duration = Duration::from_millis(50);

#[derive(Default)]
struct Constant(u32);

#[every(HEARTBEAT)]
fn beat(state: &mut Constant) {
    state.0 += 1;
}

#[test]
fn a_period_may_be_a_constant() {
    let mut node = start::<Constant>();
    assert_eq!(times(&mut node, 3), [50, 100, 150]);
    assert_eq!(node.state(|state| state.0), Some(3));
}

#[derive(Default)]
struct Slowing {
    interval: Duration,
}

#[handlers]
impl Slowing {
    #[handler("init")]
    fn init(&mut self) {
        self.interval = ms(10);
    }

    #[every(self.interval)]
    fn slow_down(&mut self) {
        self.interval *= 2;
    }
}

#[test]
fn a_period_is_read_from_the_state_after_init_and_after_each_run() {
    let mut node = start::<Slowing>();
    assert_eq!(times(&mut node, 3), [10, 30, 70]);
    assert_eq!(node.longest_period(), ms(80));
    assert_eq!(log(&mut node), "");
}

#[derive(Default)]
struct Unset(Duration);

#[every(unset.0)]
async fn spin(unset: &Shared<Unset>) {
    unset.read(|_| ());
}

#[test]
fn a_period_of_zero_gets_one_warning_and_lets_time_pass() {
    let mut node = start::<Unset>();
    assert_eq!(times(&mut node, 2), [100, 200]);
    assert_eq!(log(&mut node).matches("is zero").count(), 1);
}

#[derive(Default)]
struct Jittery;

#[every("100ms", jitter = HEARTBEAT)]
fn shake(_: &Jittery) {}

#[test]
fn jitter_lengthens_each_period_by_a_seeded_random_time() {
    let runs = times(&mut start::<Jittery>(), 200);
    let gaps = || runs.windows(2).map(|pair| pair[1] - pair[0]);
    assert!((100..105).contains(&gaps().min().unwrap()), "{runs:?}");
    assert!((145..=150).contains(&gaps().max().unwrap()), "{runs:?}");
    assert_eq!(times(&mut start::<Jittery>(), 200), runs);
}

#[derive(Default)]
struct Failing;

#[every("1s")]
fn fail(_: &Failing) -> Result<(), Error> {
    Err(Error::abort("now"))
}

#[every("2s")]
async fn fail_later(_: &Shared<Failing>, cx: &Context) -> std::io::Result<()> {
    cx.sleep(ms(1)).await;
    Err(std::io::Error::other("later"))
}

#[test]
fn the_error_of_a_periodic_function_is_logged_and_it_runs_again() {
    let mut node = start::<Failing>();
    times(&mut node, 3);
    assert_eq!(node.deadline(), Some(secs(3)));
    let now = format!("error 14 in `fail` at {}:96: now\n", file!());
    let later = format!("error 13 in `fail_later` at {}:101: later\n", file!());
    assert_eq!(log(&mut node), format!("{now}{now}{later}"));
}
