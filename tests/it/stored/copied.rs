//! A store whose links became folders, as in an artifact of GitHub.

use std::process::Command;

use super::stores::{WHOLE, unpack};

#[test]
fn a_store_without_links_takes_new_runs_and_lists_each_run_once() {
    let sandbox = unpack(WHOLE[1]);
    let test = |store: &str| {
        let test = format!(
            "test -w broadcast --clock virtual --bin planted --node-count 2 --time-limit 1 --seed 1 \
             --store {store} -- broadcast-does-not-retry mended"
        );
        sandbox.expect(&test, 0, "");
    };
    test("first");
    let mut copy = Command::new("cp");
    copy.args(["-RL", "first", "copy"])
        .current_dir(sandbox.path(""));
    assert!(copy.status().unwrap().success());
    let server = sandbox.serve("copy");
    let listed = || server.get("/").matches("class=\"run\"").count();
    assert_eq!(listed(), 1);

    test("copy");
    assert!(sandbox.path("copy/latest").is_symlink());
    assert_eq!(listed(), 2);

    // The folder that was `latest` may be the only copy of its run.
    std::fs::remove_dir_all(sandbox.path("copy/broadcast")).unwrap();
    assert_eq!(listed(), 1);
}
