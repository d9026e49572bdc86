//! The steps of a failure and their changes, in a real browser.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Turn, secs};
use glomer_test::{Test, workloads};
use serde_json::{Value, json};

use super::browser::run_scripts;
use super::failed_turn::{explained, report_of};
use super::screen::SEEN;

#[derive(Debug, Default)]
struct Tally {
    age: u64,
    count: u64,
}

#[handler("echo", reply = "echo", message = Count)]
fn count(tally: &mut Tally, echo: Value) -> Value {
    tally.count += 1;
    echo
}

/// Sends nothing, so the diagram has no event for it.
#[every("2500ms")]
fn grow(tally: &mut Tally) {
    tally.age += 1;
}

#[every("3s")]
fn forget(tally: &mut Tally) {
    tally.count = 0;
}

fn keeps_two(most: &mut u64, turn: &Turn<'_, Tally>) {
    *most = turn.state.count.max(*most);
    assert!(*most < 2 || turn.state.count > 0, "forgot two");
}

#[test]
fn each_listed_step_opens_with_its_changes_and_a_field_lists_its_steps() {
    let report = report_of(|| {
        let test = Test::new(workloads::Echo).nodes(1).rate(20.0).seeds([1]);
        let test = test.time_limit(secs(4)).always(keeps_two);
        test.run::<Tally>().assert_valid();
    });
    let script = r"const rows = [];
        for (const row of all('#why .trail .because')) {
            const name = row.textContent.split(/[ :,]+/)[3];
            row.querySelector('a').click();
            await until(() => row.classList.contains('current') && texts('.changed-now h3')[0]?.startsWith(`Changed by ${name}`));
            await until(() => row.textContent.includes(texts('.changed-now li')[0]));
            rows.push([find('.event h3')?.firstChild.textContent ?? null, ...texts('.changed-now li')]);
        }

        find('.changed-now button').click();
        const changes = all('.changed-by li').map((it) => it.childNodes[1].textContent.trim());
        all('.changed-by a')[1].click();
        await until(() => find('.changed-by .current') === all('.changed-by li')[1]);
        return [rows, changes, texts('.changed-now li')]";

    for report in [explained(&report), report] {
        let smallest = report.0.path().join("smallest");
        let script = format!("{SEEN}\n{script}");
        let Some(seen) = run_scripts(&[(&smallest, "", &script)]) else {
            return;
        };
        let rows = json!([
            ["echo", "count 0 → 1"],
            ["echo", "count 1 → 2"],
            [null, "age 0 → 1"],
            ["timer", "count 2 → 0"],
        ]);
        let changes = json!(["0 → 1", "1 → 2", "2 → 0"]);
        assert_eq!(seen, [json!([rows, changes, ["count 1 → 2"]])]);
    }
}
