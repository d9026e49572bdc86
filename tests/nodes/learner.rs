//! Nodes with the first bugs of a learner.

use glomer_runtime::sim::Program;

/// Returns the program of the node with this bug.
pub fn program(bug: &str, node: usize) -> Program {
    match (bug, node) {
        ("never-forwards", _) => Program::of::<alone::State>(),
        ("skeleton", _) => Program::of::<skeleton::State>(),
        ("wrong-field", _) => Program::of::<wrong_field::State>(),
        ("never-creates", _) => Program::of::<counter::State>(),
        ("stores-nothing", _) => Program::of::<forgetful::State>(),
        ("two-roles", 0) => Program::of::<coordinator::State>(),
        ("two-roles", _) => Program::of::<wrong_field::State>(),
        _ => panic!("no bug is called {bug}"),
    }
}

mod alone {
    use std::collections::HashSet;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State(HashSet<u64>);

    #[handler("topology")]
    fn topology(_: &State) {}

    #[handler("broadcast")]
    fn broadcast(state: &mut State, message: u64) {
        state.0.insert(message);
    }

    #[handler("read", reply = "messages")]
    fn read(state: &State) -> &HashSet<u64> {
        &state.0
    }
}

#[expect(clippy::todo, reason = "a skeleton has them")]
mod skeleton {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("topology")]
    fn topology(_: &State) {}

    #[handler("broadcast")]
    fn broadcast(_: &State) {
        todo!("keep the value")
    }

    #[handler("read", reply = "messages")]
    fn read(_: &State) -> Vec<u64> {
        todo!("return all values")
    }
}

mod wrong_field {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("echo", reply = "text")]
    fn echo(_: &State, echo: String) -> String {
        echo
    }
}

mod counter {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handler("add")]
    async fn add(_: &Shared<State>, cx: &Context, delta: u64) -> Result<(), Error> {
        loop {
            let sum: u64 = cx.seq_kv().read_or("sum", 0).await?;
            if cx.seq_kv().cas("sum", sum, sum + delta).await.is_ok() {
                return Ok(());
            }
        }
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<State>, cx: &Context) -> Result<u64, Error> {
        cx.seq_kv().read_or("sum", 0).await
    }
}

mod forgetful {
    use glomer_runtime::prelude::*;
    use serde_json::Value;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handlers]
    impl State {
        #[handler("txn", reply = "txn")]
        fn txn(&self, txn: Value) -> Value {
            txn
        }
    }
}

mod coordinator {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State(u64);

    #[handlers]
    impl State {
        #[handler("generate", reply = "id")]
        fn generate(&mut self) -> u64 {
            self.0 += 1;
            self.0
        }
    }
}
