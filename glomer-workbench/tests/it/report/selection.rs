//! The page selects the message, the value and the lines that a failure is about, in a real browser.

use std::fmt::Write;

use serde_json::{Value, json};

use super::agreement::{CONTRACT, batching, run};
use super::browser::run_scripts;
use super::sample::Report;
use super::screen::{failing, look};

#[test]
fn a_missed_target_opens_at_the_message_with_the_slowest_value() {
    // Many messages reach a node at one instant.
    let node = batching("False").replace(
        r#"send(peer, {"type": "news", "values": values})"#,
        r#"[send(peer, {"type": "news", "values": part}) for part in ([], values)]"#,
    );
    let ran = run(&node, "challenge 3d --seed 1 --no-short-run");
    let script = "await until(() => find('.event pre') && find('.follow input').value);
        const opened = find('.now').value;
        const seen = [JSON.parse(find('.event pre').textContent).values, Number(find('.follow input').value),
            find('.event .tag').textContent, all('.lamport .cited.here').length];
        const address = window.location.hash;
        press('Home');
        await until(() => find('.now').value !== opened && window.location.hash !== address);
        find('.headline a').click();
        await until(() => find('.now').value === opened);
        return seen";
    let Some(seen) = run_scripts(&[(&ran.dir, "", script)]) else {
        return;
    };
    let [values, value, fate, marked] = &seen[0].as_array().unwrap()[..] else {
        unreachable!()
    };
    assert!(values.as_array().unwrap().contains(value), "{seen:?}");
    assert_eq!([fate, marked], [&json!("received"), &json!(1)]);
}

#[test]
fn a_poll_selects_its_own_reply_and_follow_tells_keys_apart() {
    let ran = run(
        CONTRACT,
        "test -w kafka --node-count 1 --time-limit 3 --rate 50 --seed 1",
    );
    let poll = r"all('#history [data-f=poll]').find((it) => /\[\[\d/.test(it.textContent)).click();
        await until(() => find('.operation-now h3'));
        return find('.event h3').firstChild.textContent";
    let follow = "const links = await until(() => find('.followed a') && all('.followed a'));
        const [keys, requests] = [links.map((it) => it.textContent), []];
        for (const { hash, textContent } of links) {
            window.location.hash = hash;
            await until(() => find('.follow input').value === `1 of key ${textContent}` && /learned/.test(find('.followed output').value));
            await until(() => JSON.parse(find('.event pre').textContent).key === textContent);
            requests.push(JSON.parse(find('.event pre').textContent).msg);
        }
        return [keys.length > 1, [...new Set(requests)]]";
    if let Some(seen) = run_scripts(&[
        (&ran.dir, "#history", poll),
        (&ran.dir, "#follow-1", follow),
    ]) {
        assert_eq!(seen, [json!("poll_ok"), json!([true, [1]])]);
    }
}

#[test]
fn a_dead_node_says_that_it_is_down() {
    let report = failing(
        "-w broadcast --node-count 3 --time-limit 6 --rate 20 --nemesis kill --nemesis-interval 1 --seed 1",
    );
    let script =
        "const [{ start, stop, struck: [[node]] }] = JSON.parse(find('#scene').textContent).faults;
        const at = async (time) => {
            const before = find('.now').value;
            window.location.hash = `#time-${time}?node=${node}`;
            await until(() => find('.now').value !== before && find('.node select').value === node);
            return [texts('.inspector .condition')[0], all('.inspector .down').length];
        };
        const seen = [await at(start + 1), await at(-1e12)];
        window.location.hash = `#step-${stop}--${node}`;
        await until(() => find('.now').value.includes('kill'));
        return [...seen, texts('.inspector .condition')[0]]";
    if let Some([seen]) = look(&report, [("", script)]) {
        assert_eq!(seen, json!([["down: killed", 1], ["", 0], ""]));
    }
}

#[test]
fn a_backtrace_leaves_its_message_in_sight() {
    let report = Report::with(|parts| {
        parts.log = "earlier\nthe handler panicked\n".to_owned();
        for frame in 0..100 {
            writeln!(parts.log, "  {frame}: {}", "a::long::name::".repeat(10)).unwrap();
        }
        parts.log_times = format!("0 8\n1001000000 {}\n", parts.log.len());
    });
    let script = "await until(() => find('.log-now mark'));
        const [line, pane] = [find('.log-now mark'), find('.log-now pre')].map((it) => it.getBoundingClientRect());
        return [texts('.log-now mark')[0], line.top >= pane.top - 1, texts('#logs pre')[0].includes('the handler panicked')]";
    let seen: Option<[Value; 1]> = look(&report, [("#time-1001000000?node=n0", script)]);
    if let Some([seen]) = seen {
        assert_eq!(seen, json!(["1.001 s the handler panicked", true, true]));
    }
}
