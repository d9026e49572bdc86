//! Searches for a case in which Glomer breaks one of its laws. README.md lists the laws and the commands.

mod case;
mod catalogue;
mod child;
mod coverage;
mod folder;
mod law;
mod nats;
mod one_run;
mod page;
mod phrases;
mod replicas;
mod search;
mod shortcuts;
mod small;
mod steps;
mod stored;
mod symmetry;
mod tally;
mod terminal;
mod test_line;

use search::Scope;

/// The name of the following test, which also runs the `Test` of a case in a child process.
const SEARCH: &str = "laws::no_seed_breaks_a_law";

#[test]
fn no_seed_breaks_a_law() {
    match child::seed() {
        Some(seed) => child::run(seed),
        None => search::run(Scope::from_environment()),
    }
}

mod slow {
    mod laws {
        use super::super::*;

        #[test]
        #[ignore = "slow"]
        fn the_fixed_seeds_break_no_law_and_use_each_check() {
            search::run(Scope::Fixed);
        }
    }
}
