//! The zoom of the time line, in a real browser.

use serde_json::json;

use super::sample::Report;
use super::screen::{failing, look, stale_read};

/// Defines `ticks()`, which returns the first and the last label of the axis, and `place(share)`, which
/// returns the coordinate of a share of its width.
const AXIS: &str = "const ticks = () => [0, -1].map((i) => texts('.timeline .time').at(i));
    const place = (share) => { const { left, width } = find('.timeline .track').getBoundingClientRect(); return left + share * width; };
    const drag = (selector, from, to) => [['pointerdown', from], ['pointermove', to], ['pointerup', to]].forEach(([type, share]) =>
        find(selector).dispatchEvent(new window.PointerEvent(type, { clientX: place(share), bubbles: true })));";

#[test]
fn buttons_keys_the_wheel_and_a_drag_choose_the_part_in_sight() {
    let script = format!(
        "{AXIS}
        const wheel = (more) => find('.timeline').dispatchEvent(new window.WheelEvent('wheel', {{ clientX: place(0.5), ...more }}));
        const acts = [
            () => {{}},
            () => find('[name=in]').click(),
            () => press('-'),
            () => wheel({{ deltaY: -300 }}),
            () => press('0'),
            () => drag('.timeline .axis', 0.405, 0.295),
            () => drag('.timeline .strip', 0.3, 0.75),
            () => find('[name=whole]').click(),
        ];
        return acts.map((act) => (act(), [...ticks(), all('.timeline .fault').length, all('.timeline .strip').length].join()))"
    );
    let follows = format!(
        "{AXIS}
        drag('.timeline .axis', 0.295, 0.405);
        seek(0.04);
        await until(() => find('.now').value.startsWith('3.000 s'));
        const stays = ticks();
        press('Home');
        await until(() => find('.now').value.startsWith('1.000 s'));
        return [stays, ticks()]"
    );
    let Some([parts, follows]) = look(&Report::new(), [("#moment-0", &script), ("", &follows)])
    else {
        return;
    };
    let whole = "0 s,10 s,1,0";
    let expected = [
        whole,
        "0.5 s,5.5 s,1,1",
        whole,
        "3.8 s,6.2 s,1,1",
        whole,
        "3 s,4 s,1,1",
        "7 s,8 s,0,1",
        whole,
    ];
    assert_eq!(parts, json!(expected));
    assert_eq!(follows, json!([["3 s", "4 s"], ["0.5 s", "1.5 s"]]));
}

#[test]
fn a_run_that_is_mostly_recovery_opens_zoomed_to_its_operations() {
    let report = failing(
        "-w broadcast --node-count 3 --time-limit 1 --rate 20 --latency 20 --nemesis partition \
         --nemesis-interval 1 --seed 1",
    );
    let script = format!(
        "{AXIS}
        const share = () => find('.timeline .ok').getBBox().width / find('.timeline .track').getBBox().width;
        const opened = [parseFloat(ticks()[1]) < 2, share() > 0.7, unseen('.timeline .strip .part', '.timeline .marks .cited')];
        all('.because').findLast((it) => /final read/.test(it.textContent)).click();
        await until(() => find('.operation-now h3'));
        return [...opened, parseFloat(ticks()[0]) > 9]"
    );
    let shared = format!(
        "{AXIS} await until(() => parseFloat(find('.now').value) > 9); return parseFloat(ticks()[0]) > 9"
    );
    let Some(seen) = look(&report, [("", &script), ("#time-10000000000", &shared)]) else {
        return;
    };
    assert_eq!(seen, [json!([true, true, [], true]), json!(true)]);
}

#[test]
fn a_part_of_a_long_run_has_a_bar_for_each_operation() {
    let script = format!(
        "{AXIS}
        const shapes = () => find('.timeline .ok').getAttribute('d').split('M').length - 1;
        const columns = shapes();
        drag('.timeline .axis', 0.5, 0.51);
        return [columns, Math.round(shapes() / 10)]"
    );
    let Some([seen]) = look(&stale_read(2_000), [("", &script)]) else {
        return;
    };
    assert_eq!(seen, json!([300, 2]));
}
