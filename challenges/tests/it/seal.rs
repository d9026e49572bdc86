//! The application and Raft both have a log `log`. The application's write must be refused,
//! in whichever file its code is.

use challenges::raft::Raft;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, secs};

use super::stored::Sum;

mod other_file;

/// The same code as `other_file::audit`.
fn audit(cx: &Context, text: &str) {
    cx.disk().append("log", text);
}

#[derive(Default, Parts)]
struct App(#[part] Raft<Sum>);

#[handler("add", reply = "sum")]
async fn add(app: &Shared<App>, cx: &Context, delta: u64) -> Result<u64, Error> {
    Raft::change(&app.as_part(), cx, delta, secs(1)).await
}

#[handler("login")]
fn login(_: &App, cx: &Context, is_moved: bool) {
    if is_moved {
        other_file::audit(cx, "login");
    } else {
        audit(cx, "login");
    }
}

fn raft_keeps_its_data(is_moved: bool) {
    let mut cluster = Cluster::<App>::new(1).seed(1).tolerate_panics().start();
    cluster.run_for(secs(3));
    assert_eq!(cluster.call("n0", Add { delta: 5 }), Ok(5));
    cluster.call("n0", Login { is_moved }).unwrap_err();

    cluster.restart("n0");
    cluster.run_for(secs(5));
    assert_eq!(cluster.call("n0", Add { delta: 1 }), Ok(6));
}

#[test]
fn control_with_the_helper_in_this_file() {
    raft_keeps_its_data(false);
}

#[test]
fn with_the_helper_in_another_file() {
    raft_keeps_its_data(true);
}
