//! A stored run keeps the rules that it had, and a replay gets today's.

use glomer_test_support::in_one_line;

use super::stores::unpack;

const STORE: &str = "844cf0d6/lenient";

#[test]
fn a_run_that_passed_under_lenient_rules_keeps_its_closing_line() {
    let sandbox = unpack(STORE);
    for (run, closing) in [
        ("stuck", "Valid, but n0 is stuck [stuck]."),
        ("panic", "Valid, but n0 reported 4 errors [node-error]."),
        ("dropped", "Valid, but 1 request never got a reply"),
        (
            "forgotten",
            "Valid, but n0 is still missing a write [missing-write].",
        ),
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

#[test]
fn a_run_keeps_the_verdict_that_its_role_or_its_challenge_gave_it() {
    let sandbox = unpack("81f6c302/runs");
    for (run, expected) in [
        ("no-operation", 0),
        ("refused", 1),
        ("replay", 0),
        ("dropped", 1),
    ] {
        for command in ["explain", "check"] {
            let (code, text) = sandbox.glomer(&format!("{command} store/{run}"));
            assert_eq!(code, Some(expected), "{command} {run}: {text}");
        }
    }
}

#[test]
fn a_schedule_denies_what_it_recorded() {
    let sandbox = unpack("81f6c302/runs");
    sandbox.write(
        "17.json",
        include_str!("../../stored/version-17/schedule.json"),
    );
    let drops = "reply['id'] = body['msg_id']\n        if body['msg_id'] == 3: continue";
    sandbox.executable("node.py", &crate::verdicts::node(drops));
    for schedule in ["store/dropped/schedule.json", "17.json"] {
        let (code, text) = sandbox.glomer(&format!(
            "test --bin ./node.py --no-shrink --schedule {schedule}"
        ));
        assert_eq!(code, Some(1), "{text}");
        assert_eq!(sandbox.results()["findings"][0], "unanswered");
    }
}
