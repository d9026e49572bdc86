//! The first screen of a failing run, in a real browser with 1280 × 800 pixels.

use std::fmt::Write;
use std::fs;
use std::process::Command;

use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::engine::journal::Journal;
use glomer_test::history::History;
use glomer_test::internal::checks::verdicts::check_history;
use glomer_test::internal::explanation::Explanation;
use glomer_test::workloads::{LinKv, Setting};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::browser::{fits, run_scripts};
use super::sample::{Net, Report};
use crate::GLOMER;

/// Defines `isSeen(element)`, `texts(selector)`, and `unseen(...selectors)`. The last one returns the
/// selectors whose first element is missing, outside the window, or scrolled out of its pane.
pub(super) const SEEN: &str = "const isSeen = (element) => {
        const box = element?.getBoundingClientRect();
        if (!box?.width || !box.height) return false;
        for (let pane = element.parentElement; pane; pane = pane.parentElement) {
            if (pane !== page.documentElement && window.getComputedStyle(pane).overflowY === 'visible') continue;
            const room = pane.getBoundingClientRect();
            if (box.top < room.top - 1 || box.bottom > room.bottom + 1 || box.left < room.left - 1 || box.right > room.right + 1) return false;
        }
        return box.bottom <= 800 && box.right <= 1280;
    };
    const unseen = (...selectors) => [
        ...selectors.filter((it) => !isSeen(find(it))),
        ...(page.documentElement.scrollHeight > 800 || window.scrollY > 0 ? ['the page scrolls'] : []),
    ];
    const texts = (selector) => all(selector).map((it) => it.textContent);";

/// Runs scripts that may use [`SEEN`], each in a new page.
pub(super) fn look<const N: usize>(
    report: &Report,
    scripts: [(&str, &str); N],
) -> Option<[Value; N]> {
    let scripts = scripts.map(|(at, script)| (at, format!("{SEEN}\n{script}")));
    let visits = scripts
        .each_ref()
        .map(|(at, script)| (report, *at, script.as_str()));
    Some(run_scripts(&visits)?.try_into().unwrap())
}

/// Runs a failing test of `one_try.py`, and returns its folder.
pub(super) fn failing(options: &str) -> Report {
    failing_run(&format!(
        "--bin tests/nodes/one_try.py --no-shrink {options}"
    ))
}

/// Runs a failing test of `glomer` in virtual time, and returns its folder.
pub(super) fn failing_run(options: &str) -> Report {
    let store = TempDir::new().unwrap();
    let run = TempDir::new().unwrap();
    let output = Command::new(GLOMER)
        .args("test --clock virtual --store".split(' '))
        .arg(store.path())
        .args(options.split_whitespace())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let latest = fs::canonicalize(store.path().join("latest")).unwrap();
    fs::rename(latest, run.path()).unwrap();
    Report(run)
}

#[test]
fn a_lost_value_fits_one_screen_whose_panes_follow_one_moment() {
    let report = failing(
        "-w broadcast --node-count 3 --time-limit 3 --rate 4 --latency 20 --nemesis partition \
                          --nemesis-interval 1 --seed 1",
    );
    let first = "await until(() => find('.state-now mark') && find('.way'));
        return [
            unseen('.headline', '.because.current', '.timeline .fault', '.timeline .ok', '.timeline .cursor',
                '.lamport .message.cited.lost.here', '.event pre', '.state-now mark', '.log-now mark', '.way .never'),
            /dropped/.test(texts('.because.current')),
            [texts('.headline'), texts('.event pre'), texts('.state-now mark'), texts('.log-now mark')]
                .map((it) => it.at(-1).match(/\\d+/g).at(-1) === find('.follow input').value),
        ]";
    let moves = "await until(() => find('.state-now mark'));
        const panes = () => [find('.timeline .cursor').getAttribute('transform'), find('.lamport .cursor').getAttribute('y'),
            find('.event').textContent, find('.node h2').textContent];
        const after = async (act) => {
            const [before, now] = [panes(), find('.now').value];
            act();
            await until(() => find('.now').value !== now && isSeen(find('.lamport .cursor')));
            return panes().map((it, i) => it !== before[i]);
        };
        const [, ...toEnd] = await after(() => press('ArrowRight', true));
        const tag = texts('.event .tag');
        const [, ...step] = await after(() => press('ArrowLeft'));
        const [hasMoved] = await after(() => all('.because').findLast((it) => /lacks it/.test(it.textContent)).click());
        const lacking = /from (n\\d)/.exec(texts('.because.current'))[1];
        const read = [texts('.operation-now h3'), texts('.event h3'), texts('.node h2')[0] === lacking];
        await after(() => seek(0));
        return [[hasMoved, ...toEnd], tag, step.slice(0, 2), read, /-\\d[\\d.]* m?s/.test(page.body.innerText)]";
    let tabs = "const shown = [];
        for (const tab of all('nav a')) {
            tab.click();
            await until(() => tab.ariaCurrent);
            shown.push([tab.textContent, ...all('.sections > section').filter((it) => it.offsetHeight).map(({ id }) => id), ...unseen('.headline', '.timeline')].join(' '));
        }
        find('.because a').click();
        await until(() => find('.panes:not(.wide)'));
        return shown";
    let address = "press('ArrowRight');
        await until(() => window.location.hash.startsWith('#moment-4'));
        return [window.location.hash, unseen('.stage .node')]";
    let visits = [
        ("", first),
        ("", moves),
        ("", tabs),
        ("#moment-3?tab=film", address),
    ];
    let Some([first, moves, tabs, address]) = look(&report, visits) else {
        return;
    };
    assert_eq!(first, json!([[], true, [true, true, true, true]]));
    let read = json!([["readok"], ["read_okreceived"], true]);
    assert_eq!(
        moves,
        json!([
            [true, true, true, true],
            ["dropped"],
            [true, true],
            read,
            false
        ])
    );
    assert_eq!(
        tabs,
        json!([
            "Messages messages",
            "Operations operations messages",
            "Film film",
            "History history",
            "Overview overview",
            "Plots latency rate",
            "Faults faults",
            "Results results",
            "Node logs logs"
        ])
    );
    assert_eq!(address, json!(["#moment-4?tab=film", []]));
}

#[test]
fn a_run_that_is_not_linearizable_shows_the_conflict_and_its_messages() {
    let options = "-w lin-kv --node-count 2 --concurrency 4 --time-limit 2 \
                   --rate 20 --latency 300 --delivery in-turn --seed 3";
    let script = "return [
        unseen('.headline', '.because.current', '.timeline .cursor', '.operation.conflict', '.operation.cited',
            '.lamport .cursor', '.operation-now', '.event pre', '.state-now pre', '.log-now pre'),
        texts('.event .tag'),
        texts('.because.current')[0].includes(`on ${texts('.node h2')} (operation ${find('.operation.conflict').dataset.index})`),
    ]";
    let Some([seen]) = look(&failing(options), [("", script)]) else {
        return;
    };
    assert_eq!(seen, json!([[], ["received"], true]));
}

/// Returns the page of a history without messages. After this number of correct writes, a read of key 1
/// returns an overwritten value.
pub(super) fn stale_read(writes: usize) -> Report {
    let before = (0..writes).map(|i| (i % 3, "write", i % 2, i.to_string()));
    let conflict = [
        (0, "write", 1, "70000"),
        (1, "write", 1, "70001"),
        (1, "write", 0, "5"),
        (2, "read", 1, "70000"),
        (0, "write", 1, "70002"),
    ];
    let conflict = conflict.map(|(process, f, key, value)| (process, f, key, value.to_owned()));
    let mut history = String::new();
    for (i, (process, f, key, value)) in before.chain(conflict).enumerate() {
        let argument = if f == "read" { "nil" } else { &value };
        for (index, kind, value) in [(2 * i, "invoke", argument), (2 * i + 1, "ok", &value)] {
            let op = format!(":type :{kind}, :process {process}, :f :{f}, :value [{key} {value}]");
            writeln!(history, "{{:index {index}, :time {index}000000, {op}}}").unwrap();
        }
    }
    Report::with(|parts| {
        parts.workload = AnyWorkload::new(LinKv::default());
        let read = History::from_edn(&history).unwrap();
        let checked = check_history(&parts.workload, &Setting::new(1), &read, None);
        parts.why = Explanation::of_history(checked.by_importance());
        parts.history = history;
        parts.journal = Journal::default();
    })
}

#[test]
fn a_history_without_messages_shows_its_conflict_as_bars() {
    let first = "return [
        unseen('.headline', '.because.current', '.timeline .cursor', '.timeline .cited', '.operation.conflict',
            '.operations .link', '.operation-now .facts', 'tr.selected td'),
        all('.operation.cited').map(isSeen), texts('.operation.conflict text'), texts('.operation.cited text'),
        texts('.processes div'), texts('nav a').slice(0, 2), texts('.operation-now dd'),
    ]";
    let keys = "const after = async (act) => {
            const now = find('.now').value;
            act();
            await until(() => find('.now').value !== now);
            return [find('.now').value, find('tr.selected').id];
        };
        const ofKey = await after(() => press('ArrowLeft'));
        find('.only-key input').click();
        return [ofKey, await after(() => press('ArrowRight')), await after(() => find('#op-2').cells[0].click())]";
    let report = stale_read(10);
    let Some([first, keys]) = look(&report, [("", first), ("", keys)]) else {
        return;
    };
    assert_eq!(
        first,
        json!([
            [],
            [true, true],
            ["read → 70000"],
            ["write 70000", "write 70001"],
            ["process 0", "process 1", "process 2"],
            ["Operations", "History"],
            ["1", "70000"]
        ])
    );
    assert_eq!(
        keys,
        json!([
            ["22.0 ms · operation 22", "op-22"],
            ["24.0 ms · operation 24", "op-24"],
            ["2.00 ms · operation 2", "op-2"]
        ])
    );
    fits(&report.0.path().join("index.html"));
}

#[test]
fn a_late_conflict_has_its_neighbours_and_the_time_line_has_all_operations() {
    let script = "const { width } = find('.timeline .ok').getBBox();
        return [unseen('.operation.conflict'), texts('.operation text').slice(-5), Math.round(100 * width / find('.timeline .track').getBBox().width)]";
    let Some([seen]) = look(&stale_read(11_000), [("", script)]) else {
        return;
    };
    let last = [
        "write 10999",
        "write 70000",
        "write 70001",
        "read → 70000",
        "write 70002",
    ];
    assert_eq!(seen, json!([[], last, 100]));
}

#[test]
fn no_arrow_of_the_diagram_strikes_through_a_label() {
    let report = failing(
        "-w broadcast --node-count 5 --time-limit 2 --rate 8 --latency 90 --nemesis partition --nemesis-interval 1 --seed 1",
    );
    // The line of an arrow is on top at a point unless something opaque and later covers it.
    let script = "const shapes = all('.lamport .message > :is(path:not(.reach), rect)');
        const covers = (shape, point) => shape.tagName === 'rect' && shape.isPointInFill(point);
        let [crossed, struck] = [0, 0];
        for (const label of all('.lamport .message text')) {
            const { x, y, width, height } = label.getBBox();
            const points = Array.from({ length: width / 2 }, (_, i) => new window.DOMPoint(x + 2 * i, y + height / 2));
            const near = shapes.filter((it) => { const box = it.getBBox(); return box.y < y + height && y < box.y + box.height; });
            const isLine = (shape, point) => shape.tagName === 'path' && shape.isPointInStroke(point);
            const onLines = points.filter((point) => near.some((it) => isLine(it, point)));
            crossed += onLines.length > 0;
            struck += onLines.some((point) => near.findLast((it) => isLine(it, point) || covers(it, point)).tagName === 'path');
        }
        return [crossed > 10, struck]";
    let Some([seen]) = look(&report, [("", script)]) else {
        return;
    };
    assert_eq!(seen, json!([true, 0]));
}

#[test]
fn labels_of_the_film_cover_no_node() {
    let report = Report::with(|parts| {
        let mut net = Net::default();
        let body = r#"{"type":"append_entries","entries":[1,2,3,4,5]}"#;
        let ways = (0..5).flat_map(|src| [1, 2].map(|far| [src, (src + far) % 5]));
        for (id, way) in (0..).zip(ways) {
            let [src, dest] = way.map(|node| format!("n{node}"));
            net.send((id - 5, id as u64), (&src, &dest), body);
            net.recv((id - 4, id as u64), (&src, &dest), body);
        }
        parts.journal = net.0;
    });
    let script = "const boxes = (selector) => all(selector).map((it) => it.getBoundingClientRect());
        const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
        const first = find('.now').value;
        let [labels, covering] = [0, 0];
        for (let step = 1; step < 20; step++) {
            labels += boxes('.flight text').length;
            covering += boxes('.flight text').filter((label) => boxes('.stage .node circle').some((node) => overlap(label, node))).length;
            press('ArrowRight');
            await until(() => find('.now').value.includes(`event ${step} `));
        }
        return [first, labels, covering]";
    let Some([seen]) = look(&report, [("#film", script)]) else {
        return;
    };
    assert_eq!(seen, json!(["start-up · event 0 of 20", 10, 0]));
}
