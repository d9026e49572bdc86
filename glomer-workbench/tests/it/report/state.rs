//! The states of nodes in the playback, in a real browser.

use serde_json::json;

use super::browser::run_scripts;
use super::sample::Report;

/// Clicks a node.
const CHOOSE: &str =
    "const choose = (name) => all('.stage .node').find((it) => it.textContent.startsWith(name))
        .dispatchEvent(new window.MouseEvent('click', { bubbles: true }));
    const state = (selector) => all('.state-now ' + selector).map((it) => it.textContent);
    await until(() => /event/.test(find('.now').value));";

#[test]
fn the_selected_node_shows_its_state_and_the_last_change() {
    let report = Report::with(|parts| {
        parts.states = r#"states("n0",[[999000000,0,0,"Node { messages: {1} }"],[1004500000,19,19,", 7"],[1006000000,0,25,""]],null,1)"#.to_owned();
    });
    let script = format!(
        "{CHOOSE}
        choose('n0');
        await until(() => state('pre').length);
        const seen = [[state('h3'), state('pre'), state('mark')]];
        find('[name=on]').click();
        await until(() => state('mark').length);
        seen.push([state('h3'), state('pre'), state('mark')]);
        find('[name=on]').click();
        await until(() => !state('pre').length);
        find('[name=back]').click();
        await until(() => state('pre').length);
        choose('n1');
        return [...seen, state('pre')]"
    );
    let Some(results) = run_scripts(&[(&report, "#moment-4", &script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            [
                ["State, changed at 999.0 ms"],
                ["Node { messages: {1} }"],
                []
            ],
            [
                ["State, changed at 1.004 s"],
                ["Node { messages: {1, 7} }"],
                ["7"]
            ],
            [],
        ])]
    );
}

#[test]
fn a_long_state_has_lines_and_shows_removed_values() {
    let before = r#"Node { log: [Entry { term: 1, text: \"a{\" }, Entry { term: 1, text: \"b\" }], waiting: {4, 5}, role: Follower }"#;
    let now = r#"Node { log: [Entry { term: 1, text: \"a{\" }, Entry { term: 2, text: \"b\" }], waiting: {5}, role: Leader { votes: 3 } }"#;
    let report = Report::with(|parts| {
        let length = before.len() - before.matches('\\').count();
        parts.states = format!(
            r#"states("n0",[[0,0,0,"{before}"],[1000000000,0,{length},"{now}"]],1002000000,1)"#
        );
    });
    let script = format!(
        "{CHOOSE}
        choose('n0');
        await until(() => state('mark').length);
        return [state('pre')[0].split('\\n'), state('mark'), state('del'), find('.state-now').lastChild.textContent]"
    );
    let Some(results) = run_scripts(&[(&report, "#moment-4", &script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            [
                "Node {",
                "  log: [",
                "    Entry { term: 1, text: \"a{\" },",
                "    Entry { term: 2, text: \"b\" }",
                "  ],",
                "  waiting: {5, 4},",
                "  role: Leader { votes: 3 }",
                "}"
            ],
            ["2", "role: Leader { votes: 3 }"],
            ["4"],
            "Too large to be kept: what changed after 1.002 s is left out."
        ])]
    );
}

#[test]
fn the_page_rejects_states_of_a_newer_version() {
    let report = Report::with(|parts| {
        parts.states = r#"states("n0",{},null,2)"#.to_owned();
    });
    let script = format!(
        "{CHOOSE}
        choose('n0');
        return until(() => find('.state-now').textContent)"
    );
    let Some(results) = run_scripts(&[(&report, "#moment-4", &script)]) else {
        return;
    };
    let refusal = "messages/n0.states.js is of version 2; this page reads version 1.";
    assert_eq!(results, [json!(refusal)]);
}
