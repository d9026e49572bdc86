//! A node that opens `/dev/stderr` again may erase its errors. Other systems than Linux only duplicate the descriptor.
#![cfg(target_os = "linux")]

use glomer_test_support::has_tracer;

use super::real_time::{ECHO, echo_node};
use crate::disks::crashes::glomer;

fn assert_caveat_unless_appended(clock: &str) {
    // The log never looks shorter: it is overwritten once, within the first turn, by a longer line.
    let sandbox = echo_node(
        r"if count == 0: os.write(2, b'one\n'); open('/dev/stderr', sys.argv[1], 0).write(b'second\n')",
    );
    for (mode, log) in [
        ("wb", "second\n"),
        ("r+b", "second\n"),
        ("ab", "one\nsecond\n"),
    ] {
        let (code, text) = glomer(&sandbox, &format!("{ECHO} --clock {clock}"), mode);
        assert_eq!(code, Some(0), "{text}");
        assert_eq!(sandbox.kept("node-logs/n0.log"), log);
        let has_caveat = text.contains("Valid, but n0 overwrote its log");
        assert_eq!(has_caveat, mode != "ab", "{text}");
    }
}

#[test]
fn an_overwritten_log_is_a_caveat_under_the_tracer() {
    if has_tracer() {
        assert_caveat_unless_appended("virtual");
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_overwritten_log_is_a_caveat_in_real_time() {
        assert_caveat_unless_appended("real");
    }
}
