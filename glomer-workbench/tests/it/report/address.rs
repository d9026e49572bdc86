//! The address of a page holds its whole selection, and the page has what an address names.

use std::fmt::Write;

use glomer_engine::internal::engine::journal::EventKind;
use glomer_runtime::sim::Dropped;
use serde_json::json;

use super::browser::run_scripts;
use super::sample::Report;

const VIEW: &str = "const view = () => [find('nav [aria-current]').hash, find('.now').value, find('.follow input').value,
    find('.inspector .node select').value, find('.filter [name=f]').value].join();";

#[test]
fn back_and_a_reload_restore_the_view() {
    let report = Report::new();
    let script = format!(
        "{VIEW}
        const {{ location, history }} = window;
        const views = [view()];
        const remember = async (part) => {{
            await until(() => history.state && location.hash.includes(part));
            views.push(view());
        }};
        find('nav [href=\"#history\"]').click();
        await remember('?tab=history');
        find('nav [href=\"#film\"]').click();
        await remember('?tab=film');
        for (const earlier of [views[1], views[0]]) {{
            history.back();
            await until(() => view() === earlier);
        }}

        find('nav [href=\"#history\"]').click();
        await remember('?tab=history');
        find('#history [data-f=read]').click();
        await remember('#op-');
        const set = (selector, value) => Object.assign(find(selector), {{ value }}).dispatchEvent(new window.Event('input', {{ bubbles: true }}));
        set('.filter [name=f]', 'read');
        set('.inspector .node select', 'n1');
        await remember('node=n1');
        return [location.hash, view(), new Set(views).size]"
    );
    let Some(first) = run_scripts(&[(&report, "", &script)]) else {
        return;
    };
    assert_eq!(first[0][2], 5, "{first:?}");
    let address = first[0][0].as_str().unwrap();
    let reload = format!("{VIEW} return view()");
    let again = run_scripts(&[(&report, address, &reload)]).unwrap();
    assert_eq!(again[0], first[0][1], "{address}");
}

#[test]
fn an_unknown_operation_or_value_opens_the_usual_moment_with_a_note() {
    let report = Report::new();
    let usual = "return find('.now').value";
    let noted = "return [await until(() => find('.notice').textContent), find('.now').value]";
    let visits = [
        ("", usual),
        ("#op-999", noted),
        ("#follow-4%2", noted),
        ("#op-x", noted),
    ];
    let Some(results) = run_scripts(&visits.map(|(address, script)| (&report, address, script)))
    else {
        return;
    };
    for (result, what) in results[1..]
        .iter()
        .zip(["operation 999", "value 4%2", "operation x"])
    {
        assert!(result[0].as_str().unwrap().contains(what), "{result}");
        assert_eq!(result[1], results[0]);
    }
}

/// Returns a report with this number of broadcasts, one in each ms. The first one takes 42 ms.
fn broadcasts(count: usize) -> Report {
    Report::with(|parts| {
        parts.history.clear();
        parts.journal = Default::default();
        for value in 0..count {
            let op = format!(":process {}, :f :broadcast, :value {value}", value % 5);
            let begin = (100 + value) * 1_000_000 - if value == 0 { 41_500_000 } else { 0 };
            let end = (100 + value) * 1_000_000 + 500_000;
            for (index, time, kind) in [(2 * value, begin, "invoke"), (2 * value + 1, end, "ok")] {
                let _ = writeln!(
                    parts.history,
                    "{{:index {index}, :time {time}, :type :{kind}, {op}}}"
                );
            }
        }
    })
}

#[test]
fn the_operations_of_a_long_run_are_all_there() {
    let report = broadcasts(14_000);
    let script = "await until(() => find('.bars [data-index=\"26000\"]'));
        return [find('.now').value, all('.bars .operation').length, find('.lack').textContent]";
    let Some(results) = run_scripts(&[(&report, "#op-26000", script)]) else {
        return;
    };
    assert_eq!(results, [json!(["13.100 s · operation 26000", 120, ""])]);
}

#[test]
fn the_filter_matches_only_values() {
    let report = broadcasts(500);
    let script = "return all('#history tbody tr:not([hidden]) .value').map((it) => it.textContent)";
    if let Some(results) = run_scripts(&[(&report, "#history?text=42", script)]) {
        assert_eq!(results, [json!(["42"])]);
    }
}

#[test]
fn only_changes_with_an_effect_are_offered() {
    let report = Report::with(|parts| {
        let mut net = super::sample::Net::default();
        let [cut, down] = [Dropped::Partition, Dropped::Down].map(EventKind::Drop);
        for (id, end) in [(0, cut), (1, down), (2, EventKind::Recv)] {
            let at = 1_000 * (id as i64 + 1);
            net.send((at, id), ("n0", "n1"), "{}");
            net.record(end, (at + 1, id), ("n0", "n1"), "{}");
        }
        parts.journal = net.0;
        parts.is_virtual = true;
    });
    let script = "await until(() => find('.event pre'));
        return all('.changes p').map((it) => it.textContent)";
    let visits = ["#moment-1", "#moment-3", "#moment-5"].map(|address| (&report, address, script));
    if let Some(results) = run_scripts(&visits) {
        let received = json!(["What if it had been lost?", "What if it had been 1 s late?"]);
        assert_eq!(
            results,
            [json!(["What if it had arrived?"]), json!([]), received]
        );
    }
}
