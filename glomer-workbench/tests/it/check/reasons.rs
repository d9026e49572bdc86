//! The reasons of `glomer check` cite the right operations, and say where Glomer is stricter than Jepsen.

use crate::check::command::{check, text};
use crate::check::logs::{INVALID, VALID, expect};
use crate::check::questions::edn;

fn reason(history: &str) -> String {
    let output = check(&["-"], history);
    assert_eq!(output.status.code(), Some(INVALID), "{output:?}");
    text(&output.stderr)
        .split_once("Why: ")
        .unwrap()
        .1
        .to_owned()
}

#[test]
fn a_bank_is_cited_where_its_total_changes() {
    let bank = |balances: [&str; 5]| {
        let reads = balances.map(|balances| format!("read nil -> {{{balances}}}"));
        let mut operations = vec!["transfer {:from :a :to :b :amount 1}"];
        operations.extend(reads.iter().map(String::as_str));
        edn(&operations)
    };
    let [whole, less] = [":a 50 :b 50", ":a 50 :b 46"];
    let lost = bank([whole, whole, less, less, less]);
    let why = reason(&lost);
    assert!(why.starts_with("the total changed from 100 to 96"), "{why}");
    let cited =
        ["lines 3 and 4", "lines 5 and 6", "lines 7 and 8"].map(|lines| why.contains(lines));
    assert_eq!(cited, [false, true, true], "{why}");
    expect(
        &lost,
        "--total-amount 96",
        INVALID,
        "a total of 100 instead of 96",
    );

    for (balances, words) in [
        (
            [whole, ":a 50", whole, whole, whole],
            "has account b, but another (lines 5 and 6",
        ),
        (
            [":b 50", whole, whole, whole, whole],
            "has account a, but another (lines 3 and 4",
        ),
        (
            [":a 50 :b nil", whole, whole, whole, whole],
            "no balance for account b",
        ),
    ] {
        expect(&bank(balances), "", INVALID, words);
    }
}

#[test]
fn the_only_addition_that_fits_is_named() {
    for mark in ["", " :final? true"] {
        let history =
            |third: &str| edn(&["add 1", "add 2", third, &format!("read nil{mark} -> 3")]);
        let why = reason(&history("add 3"));
        assert!(why.contains("it is that of 3 (lines 5 and 6"), "{why}");
        let why = reason(&history("add 2"));
        assert!(!why.contains("If one addition"), "{why}");
    }
}

#[test]
fn a_stricter_verdict_says_so_and_names_the_option() {
    let stale_nil = edn(&["write [0 1]", "read [0 nil] -> [0 1]", "read [0 nil]"]);
    expect(&stale_nil, "", INVALID, "stricter than Knossos");
    expect(&stale_nil, "", INVALID, "`--nil-reads unknown`");
    expect(&stale_nil, "--nil-reads unknown", VALID, "");

    let back = edn(&["add 1 => :info", "read nil -> 1", "read nil -> 0"]);
    expect(&back, "", INVALID, "`:final? true`");
    let between = edn(&["add 2 => :info", "read nil -> 1"]);
    for history in [back, between] {
        expect(&history, "", INVALID, "stricter than Jepsen");
    }

    for wrong_for_all in [
        edn(&["add 1", "read nil -> 0"]),
        edn(&["write 1", "write 2", "read nil -> 1"]),
    ] {
        assert!(!reason(&wrong_for_all).contains("stricter"));
    }
}

#[test]
fn a_register_is_refuted_without_trying_all_sequential_orders() {
    let history = |last: [&str; 2]| {
        let entry = |process, kind, f, value: &str| {
            format!("{{:process {process} :type :{kind} :f :{f} :value {value}}}\n")
        };
        let writes = (0..200).map(|value| (value % 10, "write", value.to_string()));
        let reads = [3, 4].into_iter().zip(last);
        let reads = reads.map(|(process, value)| (process, "read", value.to_owned()));
        let operations = writes.chain(reads).map(|(process, f, value)| {
            entry(process, "invoke", f, &value) + &entry(process, "ok", f, &value)
        });
        operations.collect::<String>()
    };
    let first_of_its_process = history(["199", "199"])
        + &edn(&["read nil -> 4711"])
            .replace(":index 0 :process 0", ":process 11")
            .replace(":index 1 :process 0", ":process 11");
    expect(
        &first_of_its_process,
        "--consistency-models sequential",
        INVALID,
        "`--unknown-initial-values`",
    );
    for (last, words) in [
        (["199", "4711"], "no operation wrote 4711"),
        (
            ["183", "199"],
            "write 193 (lines 387 and 388, process 3), then read 183",
        ),
        (["194", "193"], "then read 194"),
    ] {
        expect(
            &history(last),
            "--consistency-models sequential",
            INVALID,
            words,
        );
    }
}
