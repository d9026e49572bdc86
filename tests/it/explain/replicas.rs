//! The commands on the folder of a test of replicas.

use std::env;

use crate::or_set;
use glomer_runtime::sim::ms;
use glomer_test::Test;
use glomer_test_support::Sandbox;

use super::stored_runs::{explained, read, stored};
use crate::GLOMER;

#[test]
fn the_commands_show_the_calls_of_replicas_and_advise_a_test() {
    type Wrong = or_set::OrSet<{ or_set::LOSES_ADDITION }>;
    let run = |test: Test| {
        test.shrink(ms(1))
            .run_replicas_with::<Wrong, _>(or_set::draw)
    };
    let folder = stored(run(Test::replicas()));
    let text: String = explained(&folder);
    assert!(or_set::calls_in(&text).contains(".value()"), "{text}");
    assert!(!text.contains("src/replica"), "{text}");
    for text in [text, read(&folder, "explained/index.html")] {
        assert!(text.contains(".apply(u"), "{text}");
        assert!(!text.contains("lacks the workload"), "{text}");
    }
    let (_, text) = Sandbox::new(GLOMER).glomer(&["shrink", folder.to_str().unwrap()]);
    let (_, rest) = text
        .split_once("`Test::replicas().schedule_file(\"")
        .expect(&text);
    let (file, _) = rest.split_once('"').unwrap();
    assert!(
        run(Test::replicas().schedule_file(file))
            .refused()
            .is_some()
    );
}

#[test]
fn a_replay_warns_if_the_checks_skip_its_last_value() {
    // The test starts itself, to read its standard error.
    if let Ok(calls) = env::var("REPLAYED_CALLS") {
        return glomer_test::replica::replay::<or_set::OrSet<{ or_set::RIGHT }>, _>(&calls);
    }
    let start: &str = r#"
        n0 = new(0)
        n1 = new(1)
        u1 = n0.edit({"Add":1})
        u2 = n0.edit({"Add":2})
        n1.apply(u2)
    "#;
    for (end, warns) in [("", true), ("n1.value()", true), ("n0.value()", false)] {
        let output = glomer_test_support::again()
            .arg("--nocapture")
            .env("REPLAYED_CALLS", format!("{start}{end}"))
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{text}");
        assert_eq!(text.contains("checks no value"), warns, "{end}: {text}");
    }
}
