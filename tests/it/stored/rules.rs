//! A stored run keeps the rules that it had, and a replay gets today's.

use glomer_test_support::in_one_line;

use super::stores::unpack;

const STORE: &str = "844cf0d6/lenient";

#[test]
fn a_run_that_passed_under_lenient_rules_keeps_its_closing_line() {
    let sandbox = unpack(STORE);
    for (run, closing) in [
        ("stuck", "Valid, but n0 is stuck."),
        ("panic", "Valid, but n0 reported 4 errors."),
        ("dropped", "Valid, but 1 request never got a reply"),
        ("forgotten", "Valid, but n0 is still missing a write."),
        ("rejected", "Valid, but 1 operation failed as malformed"),
        ("dirty", "Valid, but two transactions both wrote"),
        ("garbage", "Everything looks good!"),
    ] {
        let (code, text) = sandbox.glomer(&format!("explain store/{run}"));
        assert_eq!(code, Some(0), "{run}: {text}");
        assert!(in_one_line(&text).contains(closing), "{run}: {text}");
        let (code, text) = sandbox.glomer(&format!("check store/{run}"));
        assert_eq!(code, Some(0), "{run}: {text}");
    }
}

#[test]
fn its_replay_fails() {
    let sandbox = unpack(STORE);
    sandbox.executable(
        "node.py",
        &crate::verdicts::node("if body['msg_id'] == 2: continue"),
    );
    let replay = "test --bin ./node.py --no-shrink --schedule store/dropped/schedule.json";
    sandbox.expect(replay, 1, "never got a reply");
}
