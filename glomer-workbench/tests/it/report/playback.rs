//! The playback of a run, in a real browser.

use std::fs;

use serde_json::json;

use super::browser::run_scripts;
use super::page::why_seven_is_lost;
use super::sample::{Net, Parts, Report, journal};

#[test]
fn a_value_can_be_followed_from_node_to_node() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        for (ms, id, value) in [(1000, 1, 7), (4000, 4, 8)] {
            let request = format!(r#"{{"type":"broadcast","message":{value},"msg_id":{id}}}"#);
            net.send((ms, id), ("c9", "n0"), &request);
            net.recv((ms + 1, id), ("c9", "n0"), &request);
            // This count is also 8, but it is not a value.
            let gossip = format!(r#"{{"type":"gossip","message":{value},"count":8}}"#);
            net.send((ms + 2, id + 1), ("n0", "n1"), &gossip);
            match value {
                7 => net.recv((ms + 3, id + 1), ("n0", "n1"), &gossip),
                _ => net.lose((ms + 3, id + 1), ("n0", "n1"), &gossip),
            }
        }
        parts.journal = net.0;
    });
    let script = "const said = await until(() => /node/.test(find('.followed output').value) && find('.followed output').value);
        return [said, all('.way .name').map((it) => it.textContent), all('.way .said').map((it) => it.textContent), all('.delivery.dropped').length]";
    let visits = ["#follow-7", "#follow-8", "#follow-99"].map(|at| (&report, at, script));
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    assert_eq!(
        results,
        [
            json!([
                "all 2 nodes learned of it",
                ["n0", "n1"],
                ["1.001 s, from c9", "1.003 s, from n0"],
                0
            ]),
            json!([
                "1 of 2 nodes learned of it; n1 never did",
                ["n0", "n1"],
                ["4.001 s, from c9", "never; 1 dropped"],
                1
            ]),
            json!([
                "no message to a node has the value 99",
                ["n0", "n1"],
                ["never", "never"],
                0
            ]),
        ]
    );
}

/// Nodes can have any names. Only clients and services have names of their own.
#[test]
fn nodes_with_other_names_are_nodes() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        let request = r#"{"type":"broadcast","message":7,"msg_id":1}"#;
        net.send((1000, 1), ("c9", "cat"), request);
        net.recv((1001, 1), ("c9", "cat"), request);
        let gossip = r#"{"type":"gossip","message":7}"#;
        net.send((1002, 2), ("cat", "beta"), gossip);
        net.lose((1003, 2), ("cat", "beta"), gossip);
        let read = r#"{"type":"read","key":"x","msg_id":5}"#;
        net.send((1004, 3), ("beta", "lin-kv"), read);
        net.recv((1005, 3), ("beta", "lin-kv"), read);
        parts.journal = net.0;
    });
    let script = "const said = await until(() => /node/.test(find('.followed output').value) && find('.followed output').value);
        await until(() => find('.lamport .aside'));
        const names = (kind) => all(`.stage .${kind} title`).map((it) => it.textContent);
        const classes = all('.lamport .message').map((it) => it.getAttribute('class'));
        return [said, names('node'), names('service'), all('.lamport .name').map((it) => it.textContent), classes]";
    let Some(results) = run_scripts(&[(&report, "#follow-7", script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            "1 of 2 nodes learned of it; beta never did",
            ["beta", "cat"],
            ["lin-kv"],
            ["c9", "beta", "cat", "lin-kv"],
            [
                "message client here",
                "message server lost",
                "message server aside"
            ]
        ])]
    );
}

#[test]
fn a_lost_message_ends_at_the_row_of_its_receiver() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        let request = r#"{"type":"broadcast","message":7,"msg_id":1}"#;
        net.send((1000, 1), ("c9", "n0"), request);
        net.recv((1001, 1), ("c9", "n0"), request);
        let gossip = r#"{"type":"gossip","message":7}"#;
        for (id, node) in [(2, "n1"), (3, "n2"), (4, "n3"), (5, "n4")] {
            net.send((1002, id), ("n0", node), gossip);
            match node {
                "n4" => net.lose((1003, id), ("n0", node), gossip),
                _ => net.recv((1003, id), ("n0", node), gossip),
            }
        }
        parts.journal = net.0;
    });
    let script = "await until(() => find('.delivery.dropped'));
        const [, y] = /^M\\S+ (\\S+?)l/.exec(find('.delivery.dropped path:last-child').getAttribute('d'));
        const far = (row) => Math.abs(row.getAttribute('y') - 8 - y);
        return all('.way .name').sort((a, b) => far(a) - far(b))[0].textContent";
    let Some(results) = run_scripts(&[(&report, "#follow-7", script)]) else {
        return;
    };
    assert_eq!(results, [json!("n4")]);
}

#[test]
fn the_playback_plays_steps_and_jumps_to_moments() {
    let report = Report::with(why_seven_is_lost);
    let step = "const now = () => find('.now').value;
        await until(() => /event 4/.test(now()));
        const opened = now();
        find('[name=on]').click();
        await until(() => /event 5/.test(now()));
        find('[name=back]').click();
        await until(() => /event 4/.test(now()));
        await until(() => window.location.hash === '#moment-4');
        return opened";
    let play = "const now = () => find('.now').value;
        await until(() => /event/.test(now()));
        await until(() => find('.way'));
        find('.follow input').value = '';
        find('.follow').requestSubmit();
        find('[name=speed]').value = 64;
        find('[name=play]').click();
        await until(() => /event 9/.test(now()));
        return [find('[name=play]').textContent, all('.flight').length > 0, find('.lamport .here').dataset.end]";
    let sentence = "await until(() => /operation 0/.test(find('.now').value));
        const sentences = all('.because .moment');
        sentences.at(-1).click();
        await until(() => /operation 10/.test(find('.now').value));
        return sentences.length";
    let visits = [
        (&report, "#moment-4", step),
        (&report, "#moment-0", play),
        (&report, "", sentence),
    ];
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    assert_eq!(
        results,
        [
            json!("1.004 s · event 4 of 10"),
            json!(["Play", true, "9"]),
            json!(2)
        ]
    );
}

/// Opens at the message that was lost, with its value already followed.
#[test]
fn the_playback_of_a_lost_value_shows_how_it_got_lost() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        let request = r#"{"type":"broadcast","message":7,"msg_id":1}"#;
        net.send((1000, 1), ("c0", "n0"), request);
        net.recv((1001, 1), ("c0", "n0"), request);
        let gossip = r#"{"type":"gossip","message":7}"#;
        net.send((3000, 2), ("n0", "n1"), gossip);
        net.lose((3001, 2), ("n0", "n1"), gossip);
        parts.journal = net.0;
        why_seven_is_lost(parts);
    });
    let script = "await until(() => /learned/.test(find('.followed output').value));
        const seen = () => [find('.now').value, find('.flight.cited text').textContent];
        const opened = [find('.follow input').value, find('.followed output').value, ...seen()];
        const sentence = all('.because').find((it) => /dropped the message/.test(it.textContent));
        find('[name=back]').click();
        await until(() => /event 1/.test(find('.now').value));
        sentence.querySelector('a').click();
        await until(() => /event 2/.test(find('.now').value));
        return [...opened, sentence.querySelector('a').hash]";
    let Some(results) = run_scripts(&[(&report, "", script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            "7",
            "1 of 2 nodes learned of it; n1 never did",
            "3.000 s · event 2 of 4 · partition",
            "gossip message=7",
            "#moment-2"
        ])]
    );
}

#[test]
fn a_button_copies_the_command_that_repeats_the_run() {
    let report = Report::new();
    let script = "const copied = [];
        const clipboard = { writeText: async (text) => copied.push(text) };
        Object.defineProperty(window.navigator, 'clipboard', { value: clipboard, configurable: true });
        const button = find('#overview .replay + button');
        button.click();
        await until(() => button.textContent === 'Copied');
        Object.defineProperty(window.navigator, 'clipboard', { value: undefined });
        button.click();
        await until(() => /Selected/.test(button.textContent));
        return [...copied, `${window.getSelection()}`]";
    let Some(results) = run_scripts(&[(&report, "#overview", script)]) else {
        return;
    };
    let command = "glomer test -w broadcast --seed 4711 -- 'a && b'";
    assert_eq!(results, [json!([command, command])]);
}

#[test]
fn a_message_shows_the_commands_that_change_its_delivery() {
    let report = Report::with(|parts| {
        why_seven_is_lost(parts);
        parts.is_virtual = true;
    });
    let script = "await until(() => /event 8/.test(find('.now').value));
        return all('.changes .replay').map((it) => it.textContent)";
    let Some(results) = run_scripts(&[(&report, "#moment-8", script)]) else {
        return;
    };
    // Event 8 sends the second message from n0 to n1.
    let command = "glomer test -w broadcast --seed 4711";
    let changed = |change| format!("{command} --what-if {change} -- 'a && b'");
    assert_eq!(results, [json!([changed("deliver:n0:n1:2")])]);
}

#[test]
fn the_page_of_a_failed_test_has_commands_for_cargo_test() {
    let report = Report::with(|parts| {
        parts.is_virtual = true;
        parts.replay = "GLOMER_WHAT_IF=drop:n1:n0:1 GLOMER_SEED=7 cargo test loses_seven";
    });
    let script = "await until(() => /event 8/.test(find('.now').value));
        find('.flight').dispatchEvent(new window.MouseEvent('click', { bubbles: true }));
        return find('.changes .replay').textContent";
    let Some(results) = run_scripts(&[(&report, "#moment-8", script)]) else {
        return;
    };
    let command = "GLOMER_WHAT_IF=deliver:n0:n1:2 GLOMER_SEED=7 cargo test loses_seven";
    assert_eq!(results, [json!(command)]);
}

/// `glomer serve` has its secret in a script beside the page.
#[test]
fn a_page_of_the_server_has_a_button_that_runs_the_change() {
    let report = Report::with(|parts| {
        parts.is_virtual = true;
    });
    let file = report.0.path().join("index.html");
    let script = r#"globalThis.links = {"related": [], "token": "secret"}"#;
    fs::write(file.with_file_name("links.js"), script).unwrap();
    let script = "await until(() => /event 8/.test(find('.now').value));
        find('.flight').dispatchEvent(new window.MouseEvent('click', { bubbles: true }));
        const form = find('.changes form');
        return [form.method, form.getAttribute('action'), form.textContent, ...new window.FormData(form).values()]";
    let Some(results) = run_scripts(&[(&report, "#moment-8", script)]) else {
        return;
    };
    let [method, action, run] = ["post", "/what-if", "Run it and compare"];
    let sent = json!([method, action, run, "secret", file, "deliver:n0:n1:2"]);
    assert_eq!(results, [sent]);
}

#[test]
fn a_node_shows_its_last_messages_and_its_log_up_to_the_moment() {
    let report = Report::with(|parts| {
        parts.log = "early\nlate\n".to_owned();
        parts.log_times = "1000000000 6\n1004500000 11\n".to_owned();
    });
    let script = "const of = async (name) => {
            await until(() => /event 4/.test(find('.now').value));
            all('.stage .node').find((it) => it.textContent.startsWith(name))
                .dispatchEvent(new window.MouseEvent('click', { bubbles: true }));
            return find('.log-now').textContent;
        };
        const text = await of('n0');
        const before = [text.includes('early'), text.includes('late')];
        find('[name=on]').click();
        await until(() => find('.log-now').textContent.includes('late'));
        return [...before, all('.node-now li').length > 0]";
    let Some(results) = run_scripts(&[(&report, "#moment-4", script)]) else {
        return;
    };
    assert_eq!(results, [json!([true, false, true])]);
}

/// A run whose messages exceed the size limit of the page.
fn too_many_messages(parts: &mut Parts) {
    let mut net = Net::default();
    let ping = |net: &mut Net, ms: i64, id: u64| {
        net.send((ms, id), ("n1", "n0"), r#"{"type":"ping"}"#);
        net.recv((ms, id), ("n1", "n0"), r#"{"type":"ping"}"#);
    };
    for id in 0..10_000 {
        ping(&mut net, 10 + id / 100, 1_000 + id as u64);
    }
    let request = r#"{"type":"broadcast","message":7,"msg_id":1}"#;
    net.send((1000, 1), ("c10", "n0"), request);
    net.recv((1001, 1), ("c10", "n0"), request);
    net.0.merge(journal().events().iter().skip(4).cloned());
    for id in 0..10_000 {
        ping(&mut net, 4_000 + id / 100, 50_000 + id as u64);
    }
    parts.journal = net.0;
    parts.most_messages = Some(350_000);
    why_seven_is_lost(parts);
}

#[test]
fn a_page_with_too_many_messages_keeps_those_of_the_explanation() {
    let report = Report::with(too_many_messages);
    let film = "const event = () => (/event ([0-9,]+)/.exec(find('.now').value) ?? [])[1];
        const opened = await until(event);
        const at = async (step) => {
            const before = event();
            window.location.hash = `#moment-${step}`;
            await until(() => event() !== before);
            return event();
        };
        return [opened, await at(10000), await at(30000), all('.timeline .gap').length]";
    let diagram = "await until(() => find('.lamport .gap'));
        const search = find('.search input');
        search.value = 'gossip';
        search.dispatchEvent(new window.Event('input', { bubbles: true }));
        const found = await until(() => /message/.test(find('.search output').value) && find('.search output').value);
        const gap = all('.lamport .time').map((it) => it.textContent).find((it) => /page/.test(it));
        return [gap, found, /This page has .*/.exec(find('#messages .note').textContent)[0]]";
    let visits = [(&report, "", film), (&report, "#event-17999", diagram)];
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    let has = "This page has 10,000 of 40,010 network events, to limit its size: those around the \
               messages that explain the verdict, and the first ones.";
    let found = "2 messages, as far as the page has them";
    assert_eq!(
        results,
        [
            // The playback opens where the value was lost. Steps without messages are skipped.
            json!(["20,001", "18,000", "23,999", 2]),
            json!(["14,000 events are not on this page", found, has]),
        ]
    );
    let written = fs::read_dir(report.0.path().join("messages")).unwrap();
    let written = written.map(|file| file.unwrap().metadata().unwrap().len());
    assert!(written.sum::<u64>() < 400_000);
}
