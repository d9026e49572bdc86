//! The page on a laptop with 1366 × 650 pixels, in a real browser.

use serde_json::json;

use super::browser::{run_scripts, run_scripts_in};
use super::sample::Report;
use super::screen::failing;

#[test]
fn a_long_explanation_opens_at_its_headline_and_leaves_room_to_follow() {
    let report = failing(
        "-w broadcast --node-count 5 --time-limit 6 --rate 4 --nemesis kill --nemesis-interval 1 --seed 1",
    );
    let script = "await until(() => find('.way'));
        return [Boolean(find('.trail > :nth-child(9)')), Boolean(find('.trail .current')), find('#why').scrollTop, find('#follow').offsetHeight >= 150]";
    if let Some(seen) = run_scripts_in((1366, 650), &[(&report, "", script)]) {
        assert_eq!(seen, [json!([true, true, 0, true])]);
    }
}

#[test]
fn the_film_says_that_it_hides_messages_and_can_show_them() {
    let report = Report::new();
    let script = "const filter = await until(() => find('.only-followed:not([hidden])'));
        await until(() => find('.way') && !find('.flight'));
        filter.click();
        await until(() => find('.flight'));
        return filter.textContent";
    if let Some(seen) = run_scripts(&[(&report, "#moment-4?tab=film&follow=7", script)]) {
        assert_eq!(seen, ["Show only messages with 7"]);
    }
}

#[test]
fn an_address_that_is_pasted_into_an_open_page_keeps_its_node_and_its_value() {
    let report = Report::new();
    let script = "window.location.hash = '#moment-3?follow=7&node=n0';
        await until(() => window.history.state || find('.way'));
        return [find('.follow input').value, find('.inspector .node select').value]";
    if let Some(seen) = run_scripts(&[(&report, "", script)]) {
        assert_eq!(seen, [json!(["7", "n0"])]);
    }
}
