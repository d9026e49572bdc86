//! Operations beside those of `lin-kv`.

use glomer_test::prelude::*;
use glomer_test::workloads::{Extended, LinKv};
use libraries::front::{Compact, Lead};

/// Returns `lin-kv` in which this share of the operations are chores.
pub(crate) fn lin_kv_with_chores(share: f64) -> impl Workload {
    Extended::new(LinKv::default(), Chores, share)
}

#[derive(Clone)]
struct Chores;

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Chore {
    Compact,
    Lead,
}

impl Workload for Chores {
    const NAME: &'static str = "lin-kv-with-chores";
    const ABOUT: &'static str = "Registers whose nodes compact their logs and take the lead";
    type Op = Chore;
    type Output = ();
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Chore> {
        Some(if cx.rng.chance(0.75) {
            Chore::Compact
        } else {
            Chore::Lead
        })
    }

    async fn perform(_: &mut (), client: &Client, chore: &Chore) -> Result<(), Error> {
        match chore {
            Chore::Compact => client.call(Compact {}).await,
            Chore::Lead => client.call(Lead {}).await,
        }
    }

    /// Chores guarantee nothing. They must not disturb the registers.
    fn check(&self, _: &TypedHistory<Chore, ()>) -> Verdict {
        Verdict::new(true)
    }
}
