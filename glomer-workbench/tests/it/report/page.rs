//! The content of `index.html`.

use std::borrow::Cow;

use std::time::Duration;

use glomer_engine::internal::{AnyWorkload, Workloads};
use glomer_runtime::Rng;
use glomer_runtime::sim::{Crash, CrashCause, NodeStep};
use glomer_test::faults::plan::Plan;
use glomer_test::faults::{Fault, Kill, Strike};
use glomer_test::verdict::{Validity, Verdict};
use glomer_test::workloads::{Setting, TxnListAppend};
use glomer_workbench::internal::drivers::{Run, Timing};
use scraper::{ElementRef, Html, Selector};
use serde_json::json;

use super::sample::{Parts, Report};
use super::screen::look;

fn all<'a>(page: &'a Html, selector: &str) -> Vec<ElementRef<'a>> {
    page.select(&Selector::parse(selector).unwrap()).collect()
}

fn text(element: &ElementRef<'_>) -> String {
    element
        .text()
        .collect::<Vec<_>>()
        .join("")
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

pub(super) fn texts(page: &Html, selector: &str) -> Vec<String> {
    all(page, selector).iter().map(text).collect()
}

pub(super) fn page(report: &Report) -> Html {
    Html::parse_document(&report.file("index.html"))
}

#[test]
fn the_verdict_its_reasons_and_the_messages_come_first() {
    let page = page(&Report::new());
    let sections = all(&page, "section:not([hidden])");
    let sections: Vec<&str> = sections
        .iter()
        .map(|section| section.attr("id").unwrap())
        .collect();
    assert_eq!(sections, ["time", "why", "follow", "messages", "selected"]);
    assert_eq!(texts(&page, "h1"), ["broadcast invalid"]);
    assert_eq!(texts(&page, ".closing"), ["Analysis invalid!"]);
    assert_eq!(texts(&page, ".problem p"), [":workload is not valid:"]);
    let facts = texts(&page, ".facts dt")
        .into_iter()
        .zip(texts(&page, ".facts dd"));
    let facts: Vec<String> = facts.map(|(name, fact)| format!("{name} {fact}")).collect();
    assert_eq!(
        facts,
        [
            ":lost-count 1",
            ":lost (7)",
            ":stable-latencies {0 0, 0.5 12, 1 40}"
        ],
        "nothing that is 0 or true"
    );
    assert_eq!(
        texts(&page, ".meanings b"),
        ["lost", "stable-latencies"],
        "figures that need an explanation"
    );
}

#[test]
fn a_problem_names_its_place_in_the_results_and_its_anomalies() {
    let page = page(&Report::with(|parts| {
        parts.workload = AnyWorkload::new(TxnListAppend::default());
        parts.results = "{:stats {:valid? true, :by-f {:crash {:valid? false, :count 5}}},
            :workload {:valid? false, :results {3 {:valid? false, :op {:f :read}},
                                                4 {:valid? true, :op {:f :read}}}},
            :txn {:valid? false, :anomaly-types (:G1a :G-single-item-realtime)},
            :valid? false}"
            .to_string();
    }));
    assert_eq!(
        texts(&page, ".problem p"),
        [":workload :results 3 is not valid:", ":txn is not valid:"],
        "only the innermost invalid parts"
    );
    assert_eq!(
        texts(&page, ".meanings li"),
        [
            "G1a: a read saw the write of a transaction that failed (aborted read).",
            "G-single-item-realtime: transactions form a cycle through one read of an \
             overwritten value (read skew), given that one ended before another began.",
        ],
        "the workload has no description of :op"
    );
}

/// Changes the last read so that it misses value 7, and updates the results.
pub(crate) fn why_seven_is_lost(parts: &mut Parts) {
    let end = parts.history.find("{:index 10").unwrap();
    parts.history.truncate(end);
    parts.history += "{:index 10, :time 9990000000, :type :invoke, :process 1, :f :read}
        {:index 11, :time 10000000000, :type :ok, :process 1, :f :read, :value [8]}";
    let setting = Setting::new(2);
    let run = Run {
        timing: Timing::Virtual {
            turn_latency: Duration::ZERO,
            turns: 0,
            unrepeatable: None,
        },
        ..super::sample::recorded(
            &parts.history,
            std::mem::take(&mut parts.journal),
            &parts.nemesis,
        )
    };
    (parts.why, parts.journal) = super::sample::explained(run, &parts.workload, setting);
}

#[test]
fn the_explanation_comes_before_the_figures_and_links_to_the_operations() {
    let page = page(&Report::with(why_seven_is_lost));
    assert_eq!(texts(&page, ".reason b"), ["value 7 is lost."]);
    assert_eq!(
        texts(&page, ".reason .because"),
        [
            "n0 acknowledged it at 1.010 s (operation 0), and no read ever returned it.",
            "The read from n1 at 9.990 s (operation 10) lacks it.",
        ]
    );
    let links = all(&page, ".reason a");
    let links = links.iter().map(|link| link.attr("href").unwrap());
    let links: Vec<&str> = links.collect();
    assert_eq!(
        links,
        ["#op-0", "#op-0", "#op-10", "#op-10", "#event-0"],
        "the moment of a sentence, and its operation"
    );
    assert_eq!(all(&page, "#op-0, #op-10").len(), 2);
    assert_eq!(texts(&page, "#messages .legend li:has(.cited)"), ["in Why"]);
    let figures = texts(&page, ".problem details p");
    assert_eq!(figures, [":workload is not valid:"]);
}

#[test]
fn each_workload_describes_the_names_in_its_results() {
    let workloads = Workloads::default();
    for (workload, name, meaning) in [
        ("broadcast", "lost", "missing from the last reads"),
        ("g-set", "stale", "present again at the end"),
        ("unique-ids", "duplicated", "more than once"),
        ("g-counter", "acceptable", "ranges of correct final reads"),
        ("pn-counter", "acceptable", "ranges of correct final reads"),
        ("lin-kv", "op", "fits into no linear order"),
        ("kafka", "unseen", "in no poll"),
        ("kafka", "G1c-realtime", "given that one ended"),
        ("txn-list-append", "incompatible-order", "disagree"),
        (
            "txn-list-append",
            "G0-process",
            "dirty write), given the order",
        ),
        ("txn-rw-register", "G2-item", "write skew)"),
    ] {
        let said = workloads.get(workload).unwrap().meaning(name);
        assert!(
            said.is_some_and(|said| said.contains(meaning)),
            "{workload} says of {name}: {said:?}"
        );
    }
    for workload in workloads.iter() {
        assert_eq!(workload.meaning("count"), None, "{workload}");
    }
}

#[test]
fn a_valid_run_has_no_problems_and_an_aborted_run_has_one() {
    let valid = page(&Report::with(|parts| {
        parts.results = "{:valid? true}".to_string()
    }));
    assert_eq!(texts(&valid, "h1"), ["broadcast valid"]);
    assert_eq!(texts(&valid, ".closing"), ["Everything looks good!"]);
    assert!(all(&valid, ".problem").is_empty());

    let cut = page(&Report::with(|parts| {
        parts.results = "{:valid? :unknown}".to_string();
        parts.problem = Some("n1 wrote no JSON: <oops>".to_string());
    }));
    assert_eq!(texts(&cut, "h1"), ["broadcast not completed"]);
    assert_eq!(texts(&cut, ".problem pre"), ["n1 wrote no JSON: <oops>"]);
}

#[test]
fn a_run_that_cannot_be_repeated_has_no_command() {
    let has_command = |page: &Html| texts(page, "h2").contains(&"Reproduce this run".to_owned());
    assert!(has_command(&page(&Report::new())));
    let other = page(&Report::with(|parts| {
        parts.unrepeatable = Some("n1 differs");
    }));
    assert!(!has_command(&other));
    let headings = texts(&other, "h2");
    assert!(headings.contains(&"This run cannot be reproduced".to_owned()));
    assert!(texts(&other, "p").contains(&"n1 differs".to_owned()));
}

#[test]
fn the_page_has_figures_options_and_the_command_with_the_seed() {
    let page = page(&Report::new());
    let tiles: Vec<String> = texts(&page, ".tiles div");
    for tile in [
        "operations4",
        "of them final1",
        "ok50.0 %",
        "messages6",
        "server messages per op2.25",
        "median stable latency12.0 ms",
        "max stable latency40.0 ms",
        "run time10.000 s",
    ] {
        assert!(tiles.contains(&tile.to_string()), "{tile} in {tiles:?}");
    }
    assert_eq!(texts(&page, ".figures tbody th"), ["broadcast", "read"]);
    let broadcast = [
        "2", "1", "1", "0", "1.000 s", "1.000 s", "1.000 s", "1.000 s",
    ];
    let read = [
        "2", "1", "0", "1", "100.0 ms", "100.0 ms", "100.0 ms", "100.0 ms",
    ];
    assert_eq!(
        texts(&page, ".figures tbody td"),
        [broadcast, read].concat()
    );
    assert_eq!(
        texts(&page, ".options div"),
        ["node-count2", "bina<b", "seed4711"]
    );
    assert_eq!(
        texts(&page, ".replay"),
        ["glomer test -w broadcast --seed 4711 -- 'a && b'"]
    );
}

/// Some fonts have no faces, and no symbols beyond the list that all systems share.
#[test]
fn the_page_has_only_characters_of_common_fonts() {
    let html = Report::new().file("index.html");
    let is_common = |c: &char| *c <= 'ÿ' || "–…‹›←↑→↓".contains(*c);
    let others: String = html.chars().filter(|c| !is_common(c)).collect();
    assert_eq!(others, "");
}

#[test]
fn the_page_contains_the_plots() {
    let report = Report::new();
    let html = report.file("index.html");
    for file in ["latency.svg", "rate.svg"] {
        assert!(html.contains(&report.file(file)), "{file}");
    }
}

#[test]
fn the_page_loads_nothing_and_escapes_values() {
    let report = Report::with(|parts| {
        parts.problem = Some("</pre><script>document.title = 'owned'</script>".to_string());
        parts.log = "</pre><script>document.title = 'owned'</script>\n".to_string();
        let value = r#""</td><script>document.title = 'owned'</script>""#;
        parts.history = format!(
            "{{:time 1, :type :invoke, :process 0, :f :<u>, :value {value}}}
             {{:time 2, :type :info, :process :nemesis, :f :start-<i>, :value {value}}}"
        );
        parts.results = format!("{{:valid? false, :workload {{:valid? false, :lost [{value}]}}}}");
    });
    let page = page(&report);
    assert_eq!(
        all(&page, "script").len(),
        5,
        "the scripts of the page, its links, and its data"
    );
    assert_eq!(texts(&page, "title"), ["broadcast: not completed · glomer"]);
    assert!(all(&page, "u, i, td script").is_empty());
    let loading = all(
        &page,
        "[src]:not([src='links.js']), link, img, iframe, object, form[action]",
    );
    assert!(loading.is_empty(), "{loading:?}");
    for link in all(&page, "a") {
        let href = link.attr("href").unwrap();
        assert!(
            !href.contains(':') && !href.starts_with("//"),
            "{href} leads outside"
        );
    }
    assert!(texts(&page, "#logs pre")[0].contains("document.title"));
}

#[test]
fn faults_are_listed_with_their_time_and_effect() {
    let page = page(&Report::new());
    assert_eq!(
        texts(&page, "#faults tbody td, #faults tbody th"),
        [
            "partition",
            "2.000 s",
            "6.001 s",
            "n1 drops messages from n0"
        ]
    );
    let first = all(&page, "#faults a")[0].attr("href");
    assert_eq!(first, Some("#event-8"), "the first event during the fault");
}

#[test]
fn faults_of_clocks_links_and_processes_have_words_and_appear_in_the_film() {
    let report = Report::with(|parts| {
        let faults = [
            ("hold", r#"[:held {"n0" #{"n1"}, "n1" #{"n0"}}]"#),
            ("power-loss", r#"{"n1" :killed}"#),
            ("time-jump", r#"{"n1" {:offset-ms -1500}}"#),
            ("skew", r#"{"n0" {:rate 0.3861}, "n1" {:leap-ms 250}}"#),
            ("late-copy", "0.5"),
        ];
        let entry = |(kind, value)| {
            format!(
                "{{:time 2000000000, :type :info, :process :nemesis, :f :start-{kind}, :value {value}}}"
            )
        };
        parts.history = faults.map(entry).concat();
        let mut crash = Crash::new(CrashCause::PowerLoss);
        crash.after = Some(NodeStep::Write("db".into()));
        parts.journal.add_crash(2_000_000_000, "n1".into(), crash);
    });
    let page = page(&report);
    let effects = [
        "messages from n0 to n1, and back, are held",
        "n1 killed",
        "n1's wall clock is 1.500 s behind",
        "n0's clock runs at 0.39 times the real speed; n1's clock leaps 0.250 s ahead",
        "each message with probability 0.5",
    ];
    assert_eq!(texts(&page, "#history td.value"), effects);
    let listed = texts(&page, "#faults .effect");
    assert_eq!(listed.len(), effects.len());
    for (listed, effect) in listed.iter().zip(effects) {
        assert!(listed.starts_with(effect), "{listed}");
    }
    assert_eq!(
        texts(&page, "#faults .effect div"),
        ["n1 lost power right after its write to `db`"]
    );

    let script =
        "return [texts('.cuts title'), all('.cuts path').length, texts('.stage .down .condition')]";
    let Some([film]) = look(&report, [("#time-3000000000?tab=film", script)]) else {
        return;
    };
    let links = ["Messages between n0 and n1 are held"];
    assert_eq!(film, json!([links, 0, ["killed, time-jump, skew"]]));
}

#[test]
fn backticks_stay_as_they_are() {
    let warning = r#"Its `<i>` got "a\"`b`" and ``, then `"` and `c`, then `<u>."#;
    let page = page(&Report::with(|parts| parts.warnings = vec![warning.into()]));
    assert_eq!(texts(&page, ".warning p"), [warning]);
}

#[test]
fn a_restarted_fault_ends_where_the_new_one_begins() {
    let page = page(&Report::with(|parts| {
        let op = |ms, f, value| {
            format!("{{:time {ms}000000, :type :info, :process :nemesis, :f {f}, :value {value}}}")
        };
        parts.history = [
            op(10, ":start-partition", ":one"),
            op(20, ":start-partition", "[:isolated 1]"),
            op(30, ":start-partition", ":majority"),
            op(40, ":start-partition", "[:isolated 2]"),
        ]
        .concat();
    }));
    assert_eq!(
        texts(&page, "#faults tbody td"),
        [
            "10.0 ms",
            "30.0 ms",
            "[:isolated 1]",
            "30.0 ms",
            "the end",
            "[:isolated 2]"
        ]
    );
    let link = all(&page, "#faults a")[0].attr("href");
    assert_eq!(link, Some("#time-10000000"), "a fault without events");
}

#[test]
fn a_custom_fault_is_listed_by_its_name() {
    #[derive(Debug)]
    struct Fire;
    impl Fault for Fire {
        fn name(&self) -> &str {
            "fire"
        }
        fn about(&self) -> &str {
            "the first node burns"
        }
        fn functions(&self) -> (Cow<'_, str>, Cow<'_, str>) {
            ("kindle".into(), "quench".into())
        }
        fn begin(&self, _: &Plan, _: &Rng) -> Strike {
            unreachable!("nothing runs here")
        }
        fn end(&self, _: &Plan) -> Strike {
            unreachable!("nothing runs here")
        }
    }
    let page = page(&Report::with(|parts| {
        let op = |ms, f| {
            format!("{{:time {ms}000000, :type :info, :process :nemesis, :f {f}, :value nil}}")
        };
        let ops = [
            (10, ":kindle"),
            (20, ":kindle"),
            (30, ":quench"),
            (40, ":quench"),
        ];
        parts.history = ops.map(|(ms, f)| op(ms, f)).concat();
        parts.nemesis = (Kill, Fire).into();
    }));
    assert_eq!(
        texts(&page, "#faults tbody td, #faults tbody th"),
        ["fire", "10.0 ms", "40.0 ms", ""]
    );
}

#[test]
fn errors_of_nodes_are_shown_for_valid_runs_too() {
    let page = page(&Report::with(|parts| {
        parts.results = "{:valid? true}".to_string();
        for _ in 0..1200 {
            parts.node_errors.report("n1", "`put` at <main>.rs:9: no");
        }
    }));
    assert!(texts(&page, ".problem h2").contains(&"Errors of nodes".to_string()));
    assert_eq!(
        texts(&page, ".problem .cause > *"),
        [
            "n1, 1,200×: `put` at <main>.rs:9",
            "`put` at <main>.rs:9: no"
        ]
    );
}

#[test]
fn the_history_has_a_row_per_operation() {
    let page = page(&Report::new());
    let rows: Vec<Vec<String>> = all(&page, "#history tbody tr")
        .iter()
        .map(|row| {
            row.select(&Selector::parse("td").unwrap())
                .map(|cell| text(&cell))
                .collect()
        })
        .collect();
    assert_eq!(
        rows.len(),
        4 + 4,
        "operations of clients and of the nemesis"
    );
    assert_eq!(
        rows[0],
        ["0", "1.000 s", "c10", "broadcast", "7", "ok", "10.0 ms"]
    );
    assert_eq!(
        rows[3],
        [
            "4",
            "3.000 s",
            "process 1",
            "read",
            r#"[:unavailable "cut <b>off</b>"]"#,
            "fail",
            "100.0 ms"
        ]
    );
    assert_eq!(
        rows[7],
        [
            "10",
            "9.990 s",
            "process 1",
            "read",
            "→ [7 8]",
            "ok",
            "10.0 ms"
        ]
    );
}

#[test]
fn a_long_history_is_truncated_with_a_note() {
    let report = Report::with(|parts| {
        parts.history = (0..5_000)
            .map(|i| format!("{{:time {i}, :type :invoke, :process {i}, :f :read}}\n"))
            .collect();
    });
    let page = page(&report);
    assert_eq!(all(&page, "#history tbody tr").len(), 2_000);
    assert_eq!(
        texts(&page, "#history .note"),
        ["The first 2,000 of 5,000 rows. All are in history.edn."]
    );
}

#[test]
fn a_truncated_history_keeps_operations_that_the_results_name() {
    let op = |index: usize| {
        format!(
            "{{:index {index}, :time 1, :type :ok, :process 1, :f :read, :value [{index}], \
             :error nil}}"
        )
    };
    let report = Report::with(|parts| {
        parts.history = (0..5_000)
            .map(|i| {
                let kind = ["invoke", "ok"][i % 2];
                format!("{{:time {i}, :type :{kind}, :process 1, :f :read, :value [{i}]}}\n")
            })
            .collect();
        parts.results = format!(
            "{{:workload {{:valid? false, :anomaly-types (:G1a),
                           :anomalies {{:G1a ({{:op {} :writer {}}})}}}}, :valid? false}}",
            op(4_997),
            op(1),
        );
    });
    let page = page(&report);
    assert_eq!(
        texts(&page, "#history .note"),
        [
            "The first 2,000 of 2,500 rows, and 1 that the results name. \
          All are in history.edn."
        ]
    );
    for link in all(&page, ".facts .op a") {
        let link = link.attr("href").unwrap();
        assert_eq!(texts(&page, &format!("tr:has({link})")).len(), 1, "{link}");
    }
    assert_eq!(all(&page, ".facts .op a").len(), 2);
}

#[test]
fn results_can_be_folded_and_mark_false_values() {
    let report = Report::with(|parts| {
        let lost: Vec<String> = (0..1_000).map(|i| i.to_string()).collect();
        parts.results = format!(
            "{{:workload {{:valid? false, :lost ({})}}, :valid? false}}",
            lost.join(" ")
        );
    });
    let page = page(&report);
    assert_eq!(
        texts(&page, "#results details > summary"),
        [":workload {…} 2", ":lost (…) 1,000"]
    );
    let open: Vec<bool> = all(&page, "#results details")
        .iter()
        .map(|d| d.attr("open").is_some())
        .collect();
    assert_eq!(open, [true, false], "large results start folded");
    assert_eq!(
        texts(&page, "#results .more"),
        ["… and 600 more in results.edn"]
    );
    assert_eq!(all(&page, "#results .false").len(), 2);
}

#[test]
fn node_logs_show_their_last_lines_and_link_to_the_file() {
    let report = Report::with(|parts| {
        let lines: String = (0..10_000)
            .map(|i| format!("\u{1b}[2mline {i}\u{1b}[0m\n"))
            .collect();
        parts.log = lines;
    });
    let page = page(&report);
    let links: Vec<&str> = all(&page, "#logs a")
        .iter()
        .map(|link| link.attr("href").unwrap())
        .collect();
    assert_eq!(links, ["node-logs/n0.log"], "n1 never started");
    let tail = all(&page, "#logs pre")[0].text().collect::<String>();
    let lines: Vec<&str> = tail.lines().collect();
    assert_eq!(lines.len(), 40);
    assert_eq!((lines[0], lines[39]), ("line 9960", "line 9999"));
}

#[test]
fn a_run_without_operations_has_a_complete_report() {
    let report = Report::with(|parts| {
        parts.history.clear();
        parts.journal = Default::default();
        parts.results = "{:valid? :unknown}".to_string();
        parts.verdict = Verdict::new(Validity::Unknown);
        parts.messages_per_operation = None;
        parts.problem = Some("n0 did not answer init".to_string());
    });
    let page = page(&report);
    assert_eq!(texts(&page, ".problem pre"), ["n0 did not answer init"]);
    assert_eq!(
        texts(&page, ".closing"),
        ["The run could not be completed."]
    );
    assert_eq!(
        texts(&page, ".tiles div"),
        ["operations0", "messages0", "run time0 ms"]
    );
    assert_eq!(texts(&page, "nav a"), ["Overview", "Results", "Node logs"]);
}

#[test]
fn anomalies_are_shown_with_their_operations() {
    let op = |index: usize, value: &str| {
        format!(
            "#jepsen.history.Op{{:index {index}, :time 5000000, :type :ok, :process 1, :f :read, \
             :value {value}, :error nil}}"
        )
    };
    let first = op(11, "[7 8]");
    let second = op(1, "7");
    let g1a = format!("{{:op {first}, :writer {second}}} ").repeat(5);
    let cycle = format!("{{:cycle [{}]}}", format!("{second} ").repeat(7));
    let page = page(&Report::with(|parts| {
        parts.results = format!(
            "{{:workload {{:valid? false, :anomaly-types (:G1a :G0),
                           :anomalies {{:G1a ({g1a}), :G0 ({cycle})}}}}, :valid? false}}"
        );
    }));
    let ops = texts(&page, ".facts .op");
    // Two of five pieces of evidence, and the cycle as a whole.
    assert_eq!(ops.len(), 2 * 2 + 7, "{ops:?}");
    assert_eq!(ops[0], "#11 process 1 ok read [7 8]");
    assert_eq!(
        texts(&page, ".facts .more"),
        ["… and 3 more in results.edn"]
    );
    assert!(all(&page, ".facts details:not([open])").is_empty());
    // An operation links to its line of the history.
    let link = all(&page, ".facts .op a")[0].attr("href").unwrap();
    let lines = texts(&page, &format!("tr:has({link})"));
    assert_eq!(lines.len(), 1);
    assert!(lines[0].contains("[7 8]"), "{lines:?}");
}

#[test]
fn warnings_are_shown_for_valid_runs_too() {
    let page = page(&Report::with(|parts| {
        parts.results = "{:valid? true}".to_owned();
        parts.warnings = vec!["n1 wrote <b>as</b> c1".to_owned()];
    }));
    assert_eq!(texts(&page, ".problem p"), ["n1 wrote <b>as</b> c1"]);
}
