//! An attribute cannot see the `impl` around it. `docs/how-to/troubleshooting.md` has a row for this.

use glomer_runtime::prelude::*;

struct State;

impl State {
    #[handler("wake")]
    fn wake(_: &State) {}
}

fn main() {}
