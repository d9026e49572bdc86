//! The diagram of messages.

use std::collections::HashMap;

use glomer_engine::internal::engine::journal::Journal;
use roxmltree::{Document, Node};
use serde_json::{Value, json};

use super::browser::run_scripts;
use super::page::why_seven_is_lost;
use super::sample::{HOSTILE, Net, Report};

/// An arrow of the diagram.
struct Arrow {
    class: String,
    tooltip: String,
    label: Option<String>,
    label_y: Option<f64>,
    /// The coordinates of the path: first the line, then the arrowhead or cross.
    path: Vec<f64>,
}

impl Arrow {
    fn start(&self) -> (f64, f64) {
        (self.path[0], self.path[1])
    }

    fn end(&self) -> (f64, f64) {
        (self.path[2], self.path[3])
    }
}

fn of(journal: Journal) -> Report {
    Report::with(|parts| parts.journal = journal)
}

fn has_class(node: &Node<'_, '_>, class: &str) -> bool {
    node.attribute("class")
        .is_some_and(|all| all.split(' ').any(|one| one == class))
}

fn text(node: Node<'_, '_>) -> String {
    node.text().unwrap_or_default().to_string()
}

fn arrows(svg: &Document<'_>) -> Vec<Arrow> {
    let child = |node: Node<'_, '_>, tag: &str| {
        node.children()
            .find(|child| child.has_tag_name(("http://www.w3.org/2000/svg", tag)))
            .map(text)
    };
    svg.descendants()
        .filter(|node| has_class(node, "message"))
        .map(|node| {
            let path = node
                .children()
                .find_map(|child| child.attribute("d"))
                .unwrap();
            Arrow {
                class: node.attribute("class").unwrap().to_string(),
                tooltip: child(node, "title").unwrap(),
                label: child(node, "text"),
                label_y: (node.children().filter(|child| child.has_tag_name("text")))
                    .find_map(|child| child.attribute("y")?.parse().ok()),
                path: path
                    .split(['M', 'L', 'C', ' '])
                    .filter(|number| !number.is_empty())
                    .map(|number| number.parse().unwrap())
                    .collect(),
            }
        })
        .collect()
}

fn arrow<'a>(arrows: &'a [Arrow], tooltip: &str) -> &'a Arrow {
    let found: Vec<&Arrow> = arrows
        .iter()
        .filter(|arrow| arrow.tooltip.contains(tooltip))
        .collect();
    assert_eq!(found.len(), 1, "arrows whose tooltip has {tooltip:?}");
    found[0]
}

/// Returns the names of the columns with their x coordinates.
fn columns(svg: &Document<'_>) -> Vec<(String, f64)> {
    svg.descendants()
        .filter(|node| has_class(node, "name"))
        .map(|node| (text(node), node.attribute("x").unwrap().parse().unwrap()))
        .collect()
}

/// A report and the checks of its diagram.
type Case = (fn() -> Report, fn(&Document<'_>));

#[test]
fn the_diagram_shows_each_kind_of_run_correctly() {
    let cases: [Case; 11] = [
        (
            all_kinds_of_participants,
            columns_have_the_order_of_maelstrom,
        ),
        (Report::new, a_message_is_an_arrow_from_sender_to_receiver),
        (duplicated, each_copy_of_a_message_has_its_own_arrow),
        (to_itself, a_message_to_the_sender_is_a_curve),
        (forbidden, characters_that_xml_forbids_are_replaced),
        (labels, labels_show_as_many_fields_as_fit),
        (race, each_label_has_the_row_of_its_message),
        (long_bodies, a_truncated_body_is_marked),
        (Report::new, the_time_of_a_fault_is_shaded),
        (simultaneous_faults, names_of_faults_do_not_overlap),
        (only_init, init_is_shown_if_there_are_no_other_messages),
    ];
    let reports = cases.map(|(run, _)| run());
    let visits = reports
        .each_ref()
        .map(|report| (report, "", "return saved()"));
    let Some(saved) = run_scripts(&visits) else {
        return;
    };
    for ((_, check), svg) in cases.iter().zip(saved) {
        check(&Document::parse(svg.as_str().unwrap()).unwrap());
    }
}

fn all_kinds_of_participants() -> Report {
    let mut net = Net::default();
    let all_kinds_of_participants = ["seq-kv", "n10", "c11", "n2", "lin-kv", "c3"];
    for (id, src) in all_kinds_of_participants.into_iter().enumerate() {
        net.send((0, id as u64), (src, "n2"), r#"{"type":"a"}"#);
    }
    of(net.0)
}

fn columns_have_the_order_of_maelstrom(svg: &Document<'_>) {
    let columns = columns(svg);
    let names: Vec<&str> = columns.iter().map(|(name, _)| name.as_str()).collect();
    assert_eq!(names, ["c3", "c11", "n2", "n10", "lin-kv", "seq-kv"]);
    assert!(columns.is_sorted_by(|a, b| a.1 < b.1), "{columns:?}");
}

fn a_message_is_an_arrow_from_sender_to_receiver(svg: &Document<'_>) {
    let x: HashMap<String, f64> = columns(svg).into_iter().collect();
    let arrows = arrows(svg);
    assert_eq!(arrows.len(), 5, "one per message, without init");
    let ways = [
        ("c10 → n0", ["c10", "n0"], "message client"),
        ("n0 → n1, sent at 1.002 s", ["n0", "n1"], "message server"),
        ("n1 → lin-kv", ["n1", "lin-kv"], "message server"),
        ("lin-kv → n1", ["lin-kv", "n1"], "message error"),
    ];
    let mut above = 0.0;
    for (tooltip, [src, dest], class) in ways {
        let arrow = arrow(&arrows, tooltip);
        assert_eq!(arrow.class, class, "{tooltip}");
        let ends = (arrow.start().0, arrow.end().0);
        assert_eq!(ends, (x[src], x[dest]), "{tooltip}");
        assert!(
            above < arrow.start().1,
            "{tooltip} begins below the previous arrow"
        );
        assert!(arrow.start().1 < arrow.end().1, "{tooltip} points down");
        // An arrowhead has three points.
        assert_eq!(arrow.path.len(), 2 * (2 + 3), "{tooltip}");
        above = arrow.end().1;
    }
    assert!(arrow(&arrows, "c10 → n0").tooltip.ends_with(HOSTILE));
    assert!(
        arrow(&arrows, "c10 → n0")
            .tooltip
            .contains("received 1.00 ms later")
    );

    let lost = arrow(&arrows, "dropped by a partition");
    assert_eq!(lost.class, "message server lost");
    assert!(
        x["n0"] < lost.end().0 && lost.end().0 < x["n1"],
        "{:?}",
        lost.path
    );
    // Four more points: the two strokes of a cross.
    assert_eq!(lost.path.len(), 2 * (2 + 4));
}

fn duplicated() -> Report {
    let mut net = Net::default();
    let body = r#"{"type":"gossip"}"#;
    net.send((1, 1), ("n0", "n1"), body);
    net.recv((2, 1), ("n0", "n1"), body);
    net.recv((5, 1), ("n0", "n1"), body);
    net.send((6, 2), ("n1", "n0"), body);
    of(net.0)
}

fn each_copy_of_a_message_has_its_own_arrow(svg: &Document<'_>) {
    let arrows = arrows(svg);
    let classes: Vec<&str> = arrows.iter().map(|arrow| arrow.class.as_str()).collect();
    assert_eq!(
        classes,
        ["message server", "message server", "message server beyond"]
    );
    assert_eq!(arrows[0].start(), arrows[1].start());
    assert!(arrows[0].end().1 < arrows[1].end().1);
    assert!(arrows[2].tooltip.contains("still in flight at the end"));
}

fn to_itself() -> Report {
    let mut net = Net::default();
    net.send((1, 1), ("n0", "n0"), r#"{"type":"note"}"#);
    net.recv((2, 1), ("n0", "n0"), r#"{"type":"note"}"#);
    of(net.0)
}

fn a_message_to_the_sender_is_a_curve(svg: &Document<'_>) {
    let x = columns(svg)[0].1;
    let arrows = arrows(svg);
    // Start, two control points to the right of the column, end.
    let [start, first_control, _, second_control, _, end] =
        [0, 2, 3, 4, 5, 6].map(|i| arrows[0].path[i]);
    assert_eq!((start, end), (x, x));
    assert!(first_control > x && second_control > x);
}

fn forbidden() -> Report {
    let mut net = Net::default();
    net.send((1, 1), ("n0", "n\u{1}\u{ffff}"), "{\"type\":\"a\u{fffe}\"}");
    of(net.0)
}

fn characters_that_xml_forbids_are_replaced(svg: &Document<'_>) {
    let tooltip = &arrows(svg)[0].tooltip;
    assert!(tooltip.contains("n\u{fffd}\u{fffd}"), "{tooltip}");
}

fn labels() -> Report {
    let mut net = Net::default();
    for n in 0..30 {
        net.send((n, n as u64), (&format!("n{n}"), "n0"), r#"{"type":"n"}"#);
    }
    let mut say = |at: i64, way, body| {
        net.send((at, at as u64), way, body);
        net.recv((at + 1, at as u64), way, body);
    };
    let body = r#"{"type":"replicate","entries":[1,2,3],"msg_id":3}"#;
    say(40, ("n0", "n29"), body);
    say(42, ("n1", "n2"), body);
    let error = r#"{"type":"error","code":14,"text":"not now","in_reply_to":3}"#;
    say(44, ("n29", "n0"), error);
    let digits = r#"{"type":"read_ok","value": [31691265005705735037417580545, 0.1]}"#;
    say(46, ("n0", "n29"), digits);
    let nested = r#"{"in_reply_to":4,"value":{"a":[{"b":",:{"}]},"type":"read_ok","key":"\"k"}"#;
    say(48, ("n0", "n29"), nested);
    of(net.0)
}

fn labels_show_as_many_fields_as_fit(svg: &Document<'_>) {
    let arrows = arrows(svg);
    let label = |tooltip| arrow(&arrows, tooltip).label.as_deref();
    assert_eq!(label("sent at 40.0 ms"), Some("replicate entries=[1,2,3]"));
    assert_eq!(
        label("sent at 42.0 ms"),
        Some("replicate entries=[1,2,3]"),
        "a label may be longer than its arrow"
    );
    assert_eq!(label("sent at 44.0 ms"), Some("error not now"));
    assert_eq!(
        label("sent at 46.0 ms"),
        Some("read_ok value=[31691265005705735037417580545,0.1]"),
        "every digit"
    );
    assert_eq!(
        label("sent at 48.0 ms"),
        Some(r#"read_ok value={"a":[{"b":",:{"}]} key="\"k""#)
    );
}

fn race() -> Report {
    let mut net = Net::default();
    let body = r#"{"type":"race"}"#;
    net.send((0, 1), ("n0", "n1"), body);
    net.send((1, 2), ("n0", "n1"), body);
    net.recv((2, 2), ("n0", "n1"), body);
    net.recv((3, 1), ("n0", "n1"), body);
    net.send((4, 3), ("n0", "n1"), body);
    net.recv((5, 3), ("n0", "n1"), body);
    of(net.0)
}

fn each_label_has_the_row_of_its_message(svg: &Document<'_>) {
    let arrows = arrows(svg);
    assert_eq!(arrows.len(), 3);
    for arrow in &arrows {
        assert_eq!(arrow.label.as_deref(), Some("race"));
        assert!((arrow.start().1 - arrow.label_y.unwrap()).abs() < 5.0);
    }
    let is_apart = |two: &[Arrow]| two[1].start().1 - two[0].start().1 >= 14.0;
    assert!(arrows.windows(2).all(is_apart), "one overtakes another");
}

/// Forty long bodies, and one that exceeds the limit of stored bodies.
fn long_bodies() -> Report {
    let mut net = Net::default();
    for id in 0..=40 {
        let bytes = if id == 40 {
            Journal::WHOLE_BYTES
        } else {
            100_000
        };
        let text = "x".repeat(bytes);
        let body = format!(r#"{{"type":"read_ok","id":{id},"messages":"{text}"}}"#);
        net.send((id as i64, id), ("n0", "n1"), &body);
    }
    of(net.0)
}

fn a_truncated_body_is_marked(svg: &Document<'_>) {
    let arrows = arrows(svg);
    let [whole, cut] = [0, 40].map(|id| arrow(&arrows, &format!("\"id\":{id},")));
    assert!(whole.tooltip.ends_with("xxx…"), "{}", whole.tooltip);
    assert!(whole.tooltip.len() < 1_500);
    assert!(
        cut.tooltip.ends_with("… (33554472 bytes)"),
        "{}",
        cut.tooltip
    );
    assert_eq!(cut.label.as_deref(), Some("read_ok id=40"));
}

fn the_time_of_a_fault_is_shaded(svg: &Document<'_>) {
    let bands: Vec<Node<'_, '_>> = svg
        .descendants()
        .filter(|node| has_class(node, "fault"))
        .collect();
    assert_eq!(bands.len(), 1);
    let number = |name| bands[0].attribute(name).unwrap().parse::<f64>().unwrap();
    let top = number("y");
    let bottom = number("y") + number("height");
    let arrows = arrows(svg);
    let before = arrow(&arrows, "lin-kv → n1").end().1;
    let lost = arrow(&arrows, "dropped");
    assert!(before < top && top < lost.start().1 && lost.end().1 < bottom);
}

fn simultaneous_faults() -> Report {
    let begins = |index: usize, kind: &str| {
        format!(
            "{{:index {index}, :time 2000000000, :type :info, :process :nemesis, :f :{kind}, :value nil}}\n"
        )
    };
    Report::with(|parts| {
        parts.history = ["start-partition", "start-loss", "pause"]
            .into_iter()
            .enumerate()
            .flat_map(|(i, kind)| [begins(2 * i, kind), begins(2 * i + 1, kind)])
            .collect();
    })
}

fn names_of_faults_do_not_overlap(svg: &Document<'_>) {
    let names = svg
        .descendants()
        .filter(|node| has_class(node, "fault-name"));
    let places: Vec<(String, f64)> = names
        .map(|name| (text(name), name.attribute("y").unwrap().parse().unwrap()))
        .collect();
    let kinds: Vec<&str> = places.iter().map(|(kind, _)| kind.as_str()).collect();
    assert_eq!(kinds, ["partition", "loss", "pause"]);
    assert!(places.windows(2).all(|two| two[1].1 - two[0].1 >= 14.0));
}

fn only_init() -> Report {
    let mut net = Net::default();
    let init = r#"{"type":"init","node_id":"n0","node_ids":["n0"],"msg_id":1}"#;
    net.send((0, 0), ("c0", "n0"), init);
    net.recv((1, 0), ("c0", "n0"), init);
    of(net.0)
}

fn init_is_shown_if_there_are_no_other_messages(svg: &Document<'_>) {
    assert_eq!(arrows(svg).len(), 1);
}

/// A run with twelve clients, whose messages fill three files. `n0` sends message `id` to `n1` at
/// `id` ms, and `n1` receives it at once. Exceptions: message 10 arrives last, and every 500th
/// message is a client request.
fn long() -> Report {
    let mut net = Net::default();
    for id in 0..2_500 {
        let at = (id, id as u64);
        let client = format!("c{}", id / 500 + 1);
        let way = if id % 500 == 0 {
            (client.as_str(), "n0")
        } else {
            ("n0", "n1")
        };
        let body = format!(r#"{{"type":"gossip","values":[{id}],"msg_id":{}}}"#, id % 7);
        net.send(at, way, &body);
        if id != 10 {
            net.recv(at, way, &body);
        }
    }
    for client in 6..=12 {
        let way = (format!("c{client}"), "n1");
        net.send(
            (2_600, 2_600 + client),
            (&way.0, way.1),
            r#"{"type":"read"}"#,
        );
    }
    net.recv(
        (3_000, 10),
        ("n0", "n1"),
        r#"{"type":"gossip","values":[10],"msg_id":3}"#,
    );
    of(net.0)
}

#[test]
fn the_page_rejects_message_files_of_another_version() {
    let reports = ["],4)", "],2)"].map(|end| {
        let report = long();
        let part = report.file("messages/1.js").replace("],3)", end);
        std::fs::write(report.0.path().join("messages/1.js"), part).unwrap();
        report
    });
    let script = "const here = () => find('.event').textContent;
        await until(() => here().includes('event 2,500') || here().includes('version'));
        return here().replace(/^.*?(messages.1)/, '$1');";
    let visits = reports
        .each_ref()
        .map(|report| (report, "#event-2500", script));
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    let refusal = "messages/1.js is written by another version of Glomer. \
        Put back the folder messages that came with this page.";
    assert_eq!(results, [refusal, refusal]);
}

#[test]
fn the_diagram_knows_what_became_of_each_message() {
    let cases = [
        ("[2510,9]", "received", "", "received 5.00 ms later"),
        (
            "[2510,9]",
            "partition",
            "lost",
            "dropped by a partition 5.00 ms",
        ),
        (
            "[2510,9]",
            "down",
            "lost",
            "lost, since the receiver was down 5.00",
        ),
        ("null", "not received", "lost", "never received"),
        (
            "[2510,9]",
            "in flight",
            "",
            "still in flight at the end, 5.00 ms",
        ),
    ];
    let reports = cases.map(|(end, fate, ..)| {
        let end = end.replace('9', "9000000");
        let arrows = format!(r#"[[7,[12,13],[2500,4000000],{end},"{fate}",null,1]]"#);
        let part = format!("part(1,{},3)", json!([arrows, "{}"]));
        let report = long();
        std::fs::write(report.0.path().join("messages/1.js"), part).unwrap();
        report
    });
    let script = "await until(() => find('.event p')?.textContent.includes('event 2,500'));
        return [find('.message.here').getAttribute('class'), find('.event p').textContent]";
    let visits = reports
        .each_ref()
        .map(|report| (report, "#event-2500", script));
    let Some(results) = run_scripts(&visits) else {
        return;
    };
    for ((_, fate, class, said), result) in cases.iter().zip(results) {
        let [classes, text] = [0, 1].map(|index| result[index].as_str().unwrap());
        assert_eq!(
            classes.contains("lost"),
            *class == "lost",
            "{fate}: {classes}"
        );
        assert!(text.contains(said), "{fate}: {text}");
    }
}

#[test]
fn all_clients_share_a_lane_on_a_narrow_page() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        for (id, client) in [(1, "c1"), (2, "c2")] {
            net.send((1, id), (client, "n0"), r#"{"type":"read"}"#);
        }
        parts.journal = net.0;
    });
    let script = "const frame = window.parent.document.createElement('iframe');
        Object.assign(frame, { src: window.location.href, width: 400 });
        window.parent.document.body.append(frame);
        const names = (page) => [...page.querySelectorAll('.lamport .name')].map((it) => it.textContent);
        const narrow = await until(() => frame.contentDocument.querySelector('.lamport .name') && names(frame.contentDocument));
        frame.remove();
        return [names(page), narrow]";
    let Some(results) = run_scripts(&[(&report, "", script)]) else {
        return;
    };
    assert_eq!(results, [json!([["c1", "c2", "n0"], ["clients", "n0"]])]);
}

#[test]
fn the_diagram_is_accessible_by_keyboard() {
    let report = long();
    let script = "const lanes = () => all('.lanes button');
        find('#messages .menu').open = true;
        const stops = lanes().filter((it) => it.tabIndex === 0).length;
        lanes()[0].focus();
        lanes()[0].dispatchEvent(new window.KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true, cancelable: true }));
        const next = lanes().indexOf(page.activeElement);
        const search = find('.search input');
        search.value = 'msg_id 3';
        search.dispatchEvent(new window.Event('input', { bubbles: true }));
        await until(() => /^[0-9,]+ message/.test(find('.search output').value));
        const before = find('.now').value;
        find('.search').requestSubmit();
        await until(() => find('.message.found.here'));
        return [stops, next, before, find('.now').value]";
    let Some(results) = run_scripts(&[(&report, "", script)]) else {
        return;
    };
    assert_eq!(
        results,
        [json!([
            1,
            1,
            "0 ms · event 0 of 5,007",
            "3.00 ms · event 6 of 5,007"
        ])]
    );
}

mod slow {
    use super::*;

    /// Checks the time line, the keys, the search and the lanes of the diagram.
    #[test]
    #[ignore = "slow"]
    fn a_long_run_can_be_navigated() {
        let report = long();
        for part in [1, 2] {
            let part = report.file(&format!("messages/{part}.js"));
            assert!(part.len() < 300_000, "{} bytes", part.len());
        }
        let shown = "const shown = () => find('.window output').value;
        const tooltip = (text) => all('.message title').find((it) => it.textContent.includes(text));
        const here = () => find('.event p')?.textContent ?? '';
        const search = find('.search input');
        const count = () => find('.search output').value;
        const enter = async (text) => {
            search.value = text;
            search.dispatchEvent(new window.Event('input', {bubbles: true}));
            await until(() => /^[0-9,]+ message/.test(count()));
            return count();
        };";
        let scripts = [
        // The time line moves to a part of the run that the page has not loaded.
        ("", "const first = shown();
            seek(0.195);
            await until(() => shown() !== first);
            const slid = shown();
            all('.window > button')[1].click();
            await until(() => shown() !== slid);
            const next = shown();
            all('.window > button')[0].click();
            await until(() => shown() === slid);
            return [first, slid, next, all('.message').length];"),
        // The arrow keys move from event to event, past the edge of the window. With Shift, they
        // follow a message.
        ("#event-20", "await until(() => here());
            const jumped = here();
            press('ArrowRight', true);
            await until(() => here().includes('event 5,006'));
            await until(() => /5,006 of/.test(shown()));
            const end = [shown(), find('.message.here').getAttribute('class')];
            press('ArrowLeft', true);
            await until(() => here().includes('event 20.'));
            press('End');
            await until(() => here().includes('event 5,006'));
            press('Home');
            await until(() => here().includes('event 0.'));
            for (let i = 0; i < 260; i++) {
                press('ArrowDown');
                await until(() => here().includes(`event ${i + 1}.`));
            }
            await until(() => window.location.hash === '#moment-260');
            return [jumped, ...end, shown()];"),
        // A search marks messages in the whole run, and the key N jumps to them.
        ("", "const many = await enter('msg_id 3');
            const marked = all('.message.found').length;
            const one = await enter('2400');
            press('n');
            await until(() => find('.message.found.here'));
            const body = find('.event pre').textContent.replace(/\\s/g, '');
            return [many, marked, one, body, all('.message.found').length, all('.timeline .found').length];"),
        // Many clients share a lane until the user unfolds it. Lanes can be hidden.
        ("", "const lanes = () => all('.names span').map((it) => it.textContent).join(' ');
            const choose = async (text) => {
                const before = lanes();
                all('.lanes button').find((it) => it.textContent === text).click();
                await until(() => lanes() !== before);
                return lanes();
            };
            const folded = lanes();
            const unfolded = await choose('12 clients in one lane');
            await choose('n1');
            const messages = all('.message title').map((it) => it.textContent.split(',')[0]);
            const none = await choose('none');
            const said = shown();
            // A link to an event shows hidden lanes again.
            window.location.hash = '#event-20';
            await until(() => lanes());
            return [folded, unfolded, messages, none, said, lanes()];"),
    ];
        let scripts = scripts.map(|(at, script)| (at, format!("{shown} {script}")));
        let mut visits: Vec<(&Report, &str, &str)> = (scripts.iter())
            .map(|(at, script)| (&report, *at, script.as_str()))
            .collect();
        // The explanation links to its messages, which are marked.
        let lost = Report::with(why_seven_is_lost);
        let script = "find('.reason a[href^=\"#event\"]').click();
        await until(() => /event 0/.test(find('.now').value) && find('.lamport .here'));
        const marked = ['.lamport .cited', '.timeline .marks .cited'].map((it) => all(it).length);
        await until(() => window.location.hash === '#moment-0');
        return [...marked, JSON.parse(find('.event pre').textContent)];";
        visits.push((&lost, "", script));
        // Long bodies make the files of messages shorter, and the search says which bodies are
        // truncated.
        let heavy = long_bodies();
        let script = format!(
            "{shown} const found = await enter('39');
        press('n');
        await until(() => here().includes('event 39'));
        const whole = find('.event pre').textContent.length;
        await enter('40');
        press('n');
        await until(() => here().includes('event 40'));
        return [found, whole, find('.event pre').textContent.length, shown()];"
        );
        visits.push((&heavy, "", &script));
        assert!(heavy.file("index.html").len() < 2 << 20);
        let Some(results) = run_scripts(&visits) else {
            return;
        };
        let [slider, keys, search, lanes, reason, heavy] = <[Value; 6]>::try_from(results).unwrap();
        let window = |[first, last]: [&str; 2]| format!("events {first} to {last} of 5,007");
        assert_eq!(
            slider,
            json!([
                window(["0", "249"]),
                window(["3,839", "4,088"]),
                window(["4,089", "4,338"]),
                125
            ])
        );
        let ten = "n0 → n1, sent at 10.0 ms, received 2.990 s later. Message 10 from n0 to n1, #10 of the run, event 20.";
        assert_eq!(
            keys,
            json!([
                ten,
                window(["4,757", "5,006"]),
                "message server beyond here",
                window(["182", "431"]),
            ])
        );
        let body = r#"{"type":"gossip","values":[2400],"msg_id":6}"#;
        let [many, one] = ["357 messages", "1 message"];
        assert_eq!(search, json!([many, 18, one, body, 1, 1]));
        let all = "c1 c2 c3 c4 c5 c6 c7 c8 c9 c10 c11 c12 n0 n1";
        let without_n1: Vec<String> = (1..=5).map(|client| format!("c{client} → n0")).collect();
        assert_eq!(
            lanes,
            json!(["clients n0 n1", all, without_n1, "", "no messages", "n0 n1"])
        );
        let found = "1 message; of 1 long one only the beginning is kept";
        let whole = "events 0 to 40 of 41";
        assert_eq!(heavy, json!([found, 100_040, 530, whole]));
        let hostile: Value = serde_json::from_str(HOSTILE).unwrap();
        assert_eq!(reason, json!([1, 1, hostile]));
    }
}
