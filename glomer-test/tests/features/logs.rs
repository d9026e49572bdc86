//! The lines of `log` and `tracing` reach the log of their node. Loggers belong to a process, so each test starts one.

use std::fs;
use std::path::Path;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use glomer_test::{Test, workloads};

#[derive(Default)]
struct Forgetful;

#[handler("topology")]
fn topology(_: &Forgetful) {}

#[handler("broadcast")]
fn broadcast(_: &Forgetful, cx: &Context, message: u64) {
    cx.log(format_args!("by cx {message}"));
    log::debug!("by log {message}");
    tracing::info!(value = message, "by tracing");
}

#[handler("read", reply = "messages")]
fn read(_: &Forgetful) -> Vec<u64> {
    Vec::new()
}

struct Own;

impl log::Log for Own {
    fn enabled(&self, _: &log::Metadata<'_>) -> bool {
        true
    }

    fn log(&self, record: &log::Record<'_>) {
        eprintln!("own logger: {}", record.args());
    }

    fn flush(&self) {}
}

fn output(test: &str, seed: Option<&str>) -> String {
    let output = glomer_test_support::child(test)
        .arg("--nocapture")
        .envs(seed.map(|seed| ("GLOMER_SEED", seed)))
        .output();
    String::from_utf8(output.unwrap().stderr).unwrap()
}

#[test]
fn the_lines_are_in_the_stored_log_and_with_a_seed_between_the_messages() {
    let lines = [
        "by cx ",
        "DEBUG features::logs: by log ",
        "INFO features::logs: by tracing value=",
    ];
    let text: String = output("fails", None);
    let folder = text
        .lines()
        .find_map(|line| line.strip_prefix("For a report, run: glomer explain "));
    let folder = Path::new(folder.expect(&text).trim_matches('\''));
    let log: String = fs::read_to_string(folder.join("node-logs/n0.log")).unwrap();
    for line in lines {
        assert!(log.contains(line) && !text.contains(line), "{log}{text}");
    }

    let text: String = output("fails", Some("0"));
    let (_, rest) = text.split_once("broadcast message=").expect(&text);
    let (between, _) = rest.split_once("broadcast_ok").expect(&text);
    for line in lines {
        assert!(between.contains(&format!("n0: {line}")), "{text}");
        assert_eq!(text.matches(line).count(), 1, "{text}");
    }
}

#[test]
fn the_logger_of_the_user_keeps_its_lines() {
    let text: String = output("fails_with_a_logger", Some("0"));
    assert!(text.contains("own logger: by log "), "{text}");
    assert!(
        text.contains("n0: INFO features::logs: by tracing"),
        "{text}"
    );
}

mod child {
    use super::*;

    #[test]
    #[ignore = "child"]
    fn fails() {
        let test: Test = Test::new(workloads::Broadcast::default()).nodes(1);
        test.rate(10.0)
            .time_limit(secs(2))
            .run::<Forgetful>()
            .assert_valid();
    }

    #[test]
    #[ignore = "child"]
    fn fails_with_a_logger() {
        log::set_logger(&Own).unwrap();
        log::set_max_level(log::LevelFilter::Debug);
        fails();
    }
}
