//! A stored schedule replays in the order in which it was recorded.

use std::fs;
use std::path::Path;

use glomer_test_support::{Sandbox, stderr};

use crate::{GLOMER, bin};

/// The options with which the schedules were recorded. The first two runs differ only in their order. The
/// third also has tail latency, and shuffles its links after each pause.
const OPTIONS: &str = "--latency 100 --recovery-time 1 --schedule schedule.json";

#[test]
fn a_schedule_of_each_version_gives_its_stored_history() {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("stored/order");
    let histories = ["schedule-1", "schedule-4", "schedule-11"].map(|name| {
        let sandbox = Sandbox::new(GLOMER);
        let stored = stored.join(name);
        let file = "schedule.json";
        fs::copy(stored.join(file), sandbox.dir().join(file)).unwrap();
        let output = sandbox.test(Path::new(bin("flood")), OPTIONS);
        assert!(output.status.success(), "{}", stderr(&output));
        let history = fs::read_to_string(stored.join("history.edn")).unwrap();
        assert_eq!(sandbox.kept("history.edn"), history, "{name}");
        history
    });
    assert_ne!(histories[0], histories[1]);
}
