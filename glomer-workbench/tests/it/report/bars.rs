//! The keys, labels, clients and colours of operations, in a real browser.

use serde_json::json;
use tempfile::TempDir;

use super::sample::{Net, Report};
use super::screen::{failing, look};
use crate::check::command::check;

/// Returns the page of a log that is not valid.
fn page_of(log: &str, options: &[&str]) -> Report {
    let dir = TempDir::new().unwrap();
    let arguments = [options, &["--report", dir.path().to_str().unwrap(), "-"]].concat();
    let output = check(&arguments, log);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    Report(dir)
}

#[test]
fn the_page_of_a_log_has_its_keys_and_its_clients() {
    let log = r#"
        {"client": 0, "op": "write", "key": "x", "value": 5, "start": 1, "end": 2}
        {"client": 7, "op": "write", "key": "x", "value": 6, "start": 3, "end": 4}
        {"client": 7, "op": "write", "key": "y", "value": 5, "start": 5, "end": 6}
        {"client": 0, "op": "read", "key": "x", "value": 5, "start": 7, "end": 8}"#;
    let script = "const one = [texts('.operation text'), texts('.only-key'), texts('.operation-now dd')[0], texts('td.key')];
        const clients = [texts('.processes div'), texts('#history td[title]'), texts('.operation-now p')[0].split(',')[0],
            /process [0-9]/.test(find('main').textContent)];
        find('.only-key input').click();
        return [one, clients, texts('.operation text')[2]]";
    let Some([seen]) = look(&page_of(log, &[]), [("", script)]) else {
        return;
    };
    let x = r#""x""#;
    let y = r#""y""#;
    let one = json!([
        ["write 5", "write 6", "read 5"],
        [format!("Only key {x}")],
        x,
        [x, x, y, x]
    ]);
    let clients = json!([
        ["client 0", "client 7"],
        ["client 0", "client 7", "client 7", "client 0"],
        "Operation 6 of client 0",
        false
    ]);
    assert_eq!(seen, json!([one, clients, format!("key {y}: write 5")]));
}

#[test]
fn the_bar_of_a_transaction_has_the_results_that_conflict() {
    let history = "
        {:type :invoke, :process 0, :f :txn, :value [[:append 1 10] [:append 2 20]]}
        {:type :ok, :process 0, :f :txn, :value [[:append 1 10] [:append 2 20]]}
        {:type :invoke, :process 1, :f :txn, :value [[:r 8 nil] [:r 9 nil] [:r 1 nil] [:r 2 nil]]}
        {:type :ok, :process 1, :f :txn, :value [[:r 8 nil] [:r 9 nil] [:r 1 [10]] [:r 2 nil]]}";
    let script = "const sentence = all('.because').find((it) => it.textContent.startsWith('But '));
        const opened = find('.now').value;
        sentence.click();
        await until(() => find('.now').value !== opened);
        return [texts('.operation text'), sentence.matches('.current')]";
    let report = page_of(history, &["-w", "txn-list-append"]);
    let Some([seen]) = look(&report, [("", script)]) else {
        return;
    };
    let labels = ["append 1 10, append 2 20", "…, r 1 [10], r 2 nil"];
    assert_eq!(seen, json!([labels, true]));
}

#[test]
fn a_client_has_the_name_of_its_lane_and_a_failure_has_one_colour() {
    let options = "-w lin-kv --node-count 2 --concurrency 4 --time-limit 2 --rate 20 --latency 300 --delivery in-turn --seed 3";
    let script = "const isOfClient = [];
        const style = (selector, name) => window.getComputedStyle(find(selector)).getPropertyValue(name);
        const probe = page.body.appendChild(Object.assign(page.createElement('i'), { id: 'probe' }));
        probe.style.color = style('.operation.fail', '--outcome');
        const reds = [style('#probe', 'color'), style('.timeline .fail', 'fill'), style('#history span.fail', 'color')];
        const isApart = !reds.includes(style('.operation.conflict rect', 'stroke'));
        const lanes = texts('.processes div').every((it) => texts('.names .client').includes(it));
        for (const row of all('#history tbody tr').slice(0, 12)) {
            row.cells[0].click();
            await until(() => texts('.operation-now p')[0].startsWith(`Operation ${row.cells[0].textContent} `));
            const client = row.cells[2].textContent;
            isOfClient.push(texts('.operation-now p')[0].includes(` of ${client},`) && texts('.event p')[0].includes(`→ ${client},`));
        }
        return [
            lanes, isOfClient.every(Boolean),
            /process [0-9]/.test(find('main').textContent), new Set(reds).size, isApart,
        ]";
    let Some([seen]) = look(&failing(options), [("", script)]) else {
        return;
    };
    assert_eq!(seen, json!([true, true, false, 1, true]));
}

#[test]
fn processes_that_begin_together_or_after_a_timeout_have_their_own_clients() {
    let report = Report::with(|parts| {
        parts.history = "
            {:time 0, :type :invoke, :process 1, :f :read}
            {:time 0, :type :invoke, :process 0, :f :read}
            {:time 5000000, :type :info, :process 0, :f :read}
            {:time 5000000, :type :info, :process 1, :f :read}
            {:time 5000000, :type :invoke, :process 2, :f :read}
            {:time 5000000, :type :invoke, :process 3, :f :read}"
            .to_owned();
        let mut net = Net::default();
        let requests = [
            (0, "c1", "topology"),
            (0, "c2", "read"),
            (0, "c3", "read"),
            (5, "c4", "read"),
            (5, "c2", "read"),
            (5, "c5", "init"),
        ];
        for (id, (ms, client, kind)) in (0..).zip(requests) {
            net.send((ms, id), (client, "n0"), &format!(r#"{{"type":"{kind}"}}"#));
        }
        parts.journal = net.0;
    });
    let Some([seen]) = look(&report, [("", "return texts('#history td[title]')")]) else {
        return;
    };
    assert_eq!(seen, json!(["c2", "c3", "c4", "c2"]));
}
