//! Handlers from `macro_rules!`, whose fragments are invisible groups of tokens.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, ms};

#[derive(Default)]
pub(crate) struct Total(u64);

macro_rules! function {
    ($wire:expr, $($option:meta),*; $vis:vis $name:ident($($parameter:pat => $Type:ty),*) -> $Reply:ty $body:block) => {
        #[handler($wire, $($option),*)]
        $vis fn $name($($parameter: $Type),*) -> $Reply $body
    };
}

macro_rules! query {
    ($wire:literal, $name:ident, $Message:ident, |$state:ident| $body:block) => {
        function!($wire, reply = "value", message = $Message; $name($state => &Total) -> u64 $body);
    };
}

query!("total", total, ReadTotal, |total| { total.0 });
function!("raise", reply = "value"; pub(crate) raise(total => &mut Total, by => u64) -> Result<u64, Error> {
    total.0 += by;
    Ok(total.0)
});

macro_rules! task {
    (|$state:ident, $cx:ident| $body:expr) => {
        #[handler("raise_later")]
        async fn raise_later($state: &Shared<Total>, $cx: &Context) {
            $body;
        }
    };
}

task!(|state, cx| cx.spawn_with(state, async |state, _| state.with(|total| total.0 += 10)));

macro_rules! methods {
    ($State:ty, $period:literal, |$this:ident| $body:block, $factor:expr, $($item:item)*) => {
        #[handlers]
        impl $State {
            $($item)*

            #[every($period)]
            fn tick(&mut $this) $body

            #[handler("scaled", reply = "value")]
            fn scaled(&self, cx: &Context) -> usize {
                $factor * cx.node_ids().len()
            }
        }
    };
}

methods! {
    Total, "1s", |self| { self.0 += Self::STEP }, 1 + 2,
    /// The growth in a second.
    const STEP: u64 = 100;
    #[handler("clear_total")]
    fn clear_total(&mut self) { self.0 = 0 }
}

#[test]
fn each_part_of_a_function_may_be_a_fragment() {
    let mut cluster = Cluster::<Total>::new(1).start();
    assert_eq!(cluster.call("n0", Raise { by: 3 }), Ok(3));
    cluster.call("n0", RaiseLater {}).unwrap();
    assert_eq!(cluster.call("n0", ReadTotal {}), Ok(13));
}

#[test]
fn methods_may_be_fragments_and_expressions_keep_their_precedence() {
    let mut cluster = Cluster::<Total>::new(2).start();
    cluster.run_for(ms(1_500));
    cluster.call("n0", ClearTotal {}).unwrap();
    cluster.run_for(ms(1_000));
    assert_eq!(cluster.call("n0", ReadTotal {}), Ok(100));
    assert_eq!(cluster.call("n0", Scaled {}), Ok(6));
}
