//! Linearizable registers. Each node forwards the requests to the service `lin-kv`.
//!
//! To store the registers on the nodes themselves, replace these calls with a consensus protocol.

use glomer_runtime::prelude::*;
use serde_json::Value;

#[derive(Debug, Default)]
struct State;

#[handler("read", reply = "value")]
async fn read(_: &Shared<State>, cx: &Context, key: Value) -> Result<Value, Error> {
    cx.lin_kv().read(key).await
}

#[handler("write")]
async fn write(_: &Shared<State>, cx: &Context, key: Value, value: Value) -> Result<(), Error> {
    cx.lin_kv().write(key, value).await
}

#[handler("cas")]
async fn cas(
    _: &Shared<State>,
    cx: &Context,
    key: Value,
    from: Value,
    to: Value,
) -> Result<(), Error> {
    cx.lin_kv().cas(key, from, to).await
}

fn main() -> std::process::ExitCode {
    glomer_runtime::run::<State>()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use glomer_test::Test;
    use glomer_test::faults::Partition;
    use glomer_test::workloads::LinKv;

    #[test]
    fn holds_under_faults() {
        Test::new(LinKv::default())
            // Some bugs show much sooner on three nodes, and others need five.
            .nodes(3)
            .concurrency(6)
            .rate(20.0)
            .time_limit(Duration::from_secs(20))
            // The service would apply the copy of a request again. A consensus protocol should survive
            // `glomer_test::faults::all()`.
            .nemesis(Partition)
            .seeds(0..20)
            .run::<super::State>()
            .assert_valid();
    }
}
