//! Timers that fall due while an `init` handler waits.

use glomer_runtime::sim::{Cluster, ms, secs};
use glomer_runtime::{Timer, prelude::*};

#[derive(Default)]
struct Alarms {
    rung: Vec<u64>,
    third: Option<Timer>,
}

#[handler("init")]
async fn init(state: &Shared<Alarms>, cx: &Context) {
    let [first, second, third, fourth] =
        [1, 2, 3, 4].map(|number| cx.timer(ms(number), Ring { number }));
    cx.sleep(ms(20)).await;
    drop(first);
    second.keep();
    state.with(|state| state.third = Some(third));
    fourth.keep();
}

#[handler("ring", from = self)]
fn ring(state: &mut Alarms, number: u64) {
    state.rung.push(number);
    state.third = None;
}

#[test]
fn a_due_timer_stays_silent_if_it_is_dropped_during_init_or_after_it() {
    let mut cluster = Cluster::<Alarms>::new(1).start();
    cluster.run_for(secs(1));
    assert_eq!(cluster.state("n0", |state| state.rung.clone()), [2, 4]);
}
