//! Nodes with the first bugs of a learner.

use glomer_runtime::sim::Program;

/// Returns the program of the node with this bug.
pub fn program(bug: &str, node: usize) -> Program {
    match (bug, node) {
        ("never-forwards", _) => Program::of::<alone::State>(),
        ("skeleton", _) => Program::of::<skeleton::State>(),
        ("wrong-field", _) => Program::of::<wrong_field::State>(),
        ("never-creates", _) => Program::of::<counter::State>(),
        ("overwrites", _) => Program::of::<overwriter::State>(),
        ("refuses", _) => Program::of::<refuser::State>(),
        ("polls-no-pairs", _) => Program::of::<log::State>(),
        ("sleeps", _) => Program::of::<sleepy::State>(),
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

mod overwriter {
    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handlers]
    impl State {
        #[handler("add")]
        async fn add(_: &Shared<Self>, cx: &Context, delta: u64) -> Result<(), Error> {
            // This lost update comes first, and is harmless.
            let additions: u64 = cx.lin_kv().read_or("additions", 0).await?;
            cx.lin_kv().write("additions", additions + 1).await?;

            let sum: u64 = cx.lin_kv().read_or("sum", 0).await?;
            cx.lin_kv().write("sum", sum + delta).await
        }

        #[handler("read", reply = "value")]
        async fn read(_: &Shared<Self>, cx: &Context) -> Result<u64, Error> {
            cx.lin_kv().read_or("sum", 0).await
        }
    }
}

mod refuser {
    use std::collections::HashMap;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State(HashMap<u64, u64>);

    #[handlers]
    impl State {
        #[handler("generate", reply = "id")]
        fn generate(&mut self) -> Result<u64, Error> {
            self.0.extend((0..8).map(|key| (key, key)));
            println!("the table is full");
            Err(Error::abort("not written yet"))
        }
    }
}

mod log {
    use std::collections::BTreeMap;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State(BTreeMap<String, Vec<u64>>);

    #[handlers]
    impl State {
        #[handler("send", reply = "offset")]
        fn send(&mut self, key: String, msg: u64) -> usize {
            let log = self.0.entry(key).or_default();
            log.push(msg);
            log.len() - 1
        }

        #[handler("poll", reply = "msgs")]
        fn poll(&self, offsets: BTreeMap<String, usize>) -> BTreeMap<String, Vec<u64>> {
            let mut logs = self.0.clone();
            logs.retain(|key, _| offsets.contains_key(key));
            logs
        }

        #[handler("commit_offsets")]
        fn commit_offsets(&self) {}

        #[handler("list_committed_offsets", reply = "offsets")]
        fn list_committed_offsets(&self) -> BTreeMap<String, usize> {
            BTreeMap::new()
        }
    }
}

mod sleepy {
    use std::time::Duration;

    use glomer_runtime::prelude::*;

    #[derive(Debug, Default)]
    pub(super) struct State;

    #[handlers]
    impl State {
        #[handler("echo", reply = "echo")]
        fn echo(&self, echo: String) -> String {
            std::thread::sleep(Duration::from_millis(1));
            echo
        }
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
