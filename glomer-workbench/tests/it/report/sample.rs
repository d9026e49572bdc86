//! A small run that covers every part of a report.

use std::fs;
use std::sync::Arc;

use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::node_errors::NodeErrors;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};
use glomer_runtime::sim::Dropped;
use glomer_test::Results;
use glomer_test::Run;
use glomer_test::checker::Validity;
use glomer_test::edn::Edn;
use glomer_test::faults::Faults;
use glomer_test::history::History;
use glomer_test::internal::checks::verdicts::Verdicts;
use glomer_test::internal::explanation::Explanation;
use glomer_test::internal::judge::Ending;
use glomer_test::verdict::Verdict;
use glomer_test::workloads::{Broadcast, Setting};
use glomer_workbench::internal::command::stored::upgrade;
use glomer_workbench::internal::report::{self, ReportInput};
use tempfile::TempDir;

/// Ten seconds: a partition from 2 s to 6 s, an operation of each outcome.
pub(crate) const HISTORY: &str = r#"
{:index 0, :time 1000000000, :type :invoke, :process 0, :f :broadcast, :value 7}
{:index 1, :time 1010000000, :type :ok, :process 0, :f :broadcast, :value 7}
{:index 2, :time 2000000000, :type :info, :process :nemesis, :f :start-partition, :value :one}
{:index 3, :time 2001000000, :type :info, :process :nemesis, :f :start-partition, :value [:isolated {"n1" #{"n0"}}]}
{:index 4, :time 3000000000, :type :invoke, :process 1, :f :read, :value nil}
{:index 5, :time 3100000000, :type :fail, :process 1, :f :read, :value nil, :error [:unavailable "cut <b>off</b>"]}
{:index 6, :time 4000000000, :type :invoke, :process 0, :f :broadcast, :value 8}
{:index 7, :time 5000000000, :type :info, :process 0, :f :broadcast, :value 8, :error :net-timeout}
{:index 8, :time 6000000000, :type :info, :process :nemesis, :f :stop-partition, :value nil}
{:index 9, :time 6001000000, :type :info, :process :nemesis, :f :stop-partition, :value :network-healed}
{:index 10, :time 9990000000, :type :invoke, :process 1, :f :read, :value nil, :final? true}
{:index 11, :time 10000000000, :type :ok, :process 1, :f :read, :value [7 8], :final? true}
"#;

pub(crate) const RESULTS: &str = r#"
{:stats {:valid? true, :count 4, :by-f {:read {:valid? true, :count 2}}},
 :net {:all {:msg-count 6}, :valid? true},
 :workload {:valid? false, :lost-count 1, :lost (7), :stale-count 0, :stable-latencies {0 0, 0.5 12, 1 40}},
 :valid? false}
"#;

/// A message body with characters that HTML and XML must escape.
pub(crate) const HOSTILE: &str = r#"{"type":"broadcast","message":"\"<script>document.title = 'owned'</script>\" & ]]>","msg_id":1}"#;

/// Builds a journal from the events of messages.
#[derive(Default)]
pub(crate) struct Net(pub(crate) Journal);

impl Net {
    pub(crate) fn record(
        &mut self,
        kind: EventKind,
        (ms, id): (i64, u64),
        way: (&str, &str),
        body: &str,
    ) {
        let [src, dest, body]: [Arc<str>; 3] = [way.0.into(), way.1.into(), body.into()];
        self.0.record(NetEvent::new(
            ms * 1_000_000,
            kind,
            id,
            [&src, &dest, &body].map(Arc::clone),
        ));
    }

    pub(crate) fn send(&mut self, at: (i64, u64), way: (&str, &str), body: &str) {
        self.record(EventKind::Send, at, way, body);
    }

    pub(crate) fn recv(&mut self, at: (i64, u64), way: (&str, &str), body: &str) {
        self.record(EventKind::Recv, at, way, body);
    }

    pub(crate) fn lose(&mut self, at: (i64, u64), way: (&str, &str), body: &str) {
        self.record(EventKind::Drop(Dropped::Partition), at, way, body);
    }
}

/// Returns the journal of the run in [`HISTORY`].
pub(crate) fn journal() -> Journal {
    let mut net = Net::default();
    let init = r#"{"type":"init","node_id":"n0","node_ids":["n0","n1"],"msg_id":1}"#;
    net.send((1, 0), ("c9", "n0"), init);
    net.recv((2, 0), ("c9", "n0"), init);
    net.send((1000, 1), ("c10", "n0"), HOSTILE);
    net.recv((1001, 1), ("c10", "n0"), HOSTILE);
    let gossip = r#"{"type":"gossip","message":7}"#;
    net.send((1002, 2), ("n0", "n1"), gossip);
    net.recv((1003, 2), ("n0", "n1"), gossip);
    let read = r#"{"type":"read","key":"x","msg_id":5}"#;
    net.send((1004, 3), ("n1", "lin-kv"), read);
    net.recv((1005, 3), ("n1", "lin-kv"), read);
    let error = r#"{"type":"error","code":20,"text":"no such key","in_reply_to":5}"#;
    net.send((1006, 4), ("lin-kv", "n1"), error);
    net.recv((1007, 4), ("lin-kv", "n1"), error);
    let lost = r#"{"type":"gossip","message":8}"#;
    net.send((3000, 5), ("n0", "n1"), lost);
    net.lose((3001, 5), ("n0", "n1"), lost);
    net.0
}

/// Returns a run whose faults and requests follow from its history, like those of another tool.
pub(crate) fn recorded(history: &str, journal: Journal, nemesis: &Faults) -> Run {
    let mut run = Run::recorded(History::from_edn(history).unwrap(), journal);
    let mut setting = Setting::new(1);
    setting.concurrency = 0;
    upgrade::add_causes(&mut run, nemesis, &setting);
    run
}

/// Returns the explanation of a run of a workload, and its journal.
pub(crate) fn explained(
    run: Run,
    workload: &AnyWorkload,
    setting: Setting,
) -> (Explanation, Journal) {
    use glomer_test::internal::{case::Case, inquiry::Inquiry, judge::Trial, report};
    let plan = glomer_engine::faults::plan::Plan {
        setting,
        ..glomer_engine::faults::plan::Plan::of(workload.clone(), 1)
    };
    let report = report::Report::new(Inquiry::new(Trial::new(Case::default(), plan, run)));
    (report.results.why, report.inquiry.trial.run.journal)
}

/// A report in a temporary directory.
pub(crate) struct Report(pub(crate) TempDir);

impl AsRef<std::path::Path> for Report {
    fn as_ref(&self) -> &std::path::Path {
        self.0.path()
    }
}

impl Report {
    /// Creates a report of [`HISTORY`], [`RESULTS`] and [`journal`], with the changes that `change`
    /// makes.
    pub(crate) fn with(change: impl FnOnce(&mut Parts)) -> Self {
        let options = [("node-count", "2"), ("bin", "a<b")];
        let mut parts = Parts {
            options: options
                .map(|(name, value)| (name.into(), value.into()))
                .into(),
            workload: AnyWorkload::new(Broadcast::default()),
            replay: "glomer test -w broadcast --seed 4711 -- 'a && b'",
            history: HISTORY.to_string(),
            probes: History::default(),
            results: RESULTS.to_string(),
            journal: journal(),
            nemesis: Faults::built_in(),
            why: Explanation::default(),
            verdict: Verdict::new(false).figure(
                "stable-latencies",
                Edn::parse("{0 0, 0.5 12, 1 40}").unwrap(),
            ),
            messages_per_operation: Some(2.25),
            warnings: Vec::new(),
            node_errors: NodeErrors::default(),
            unrepeatable: None,
            is_virtual: false,
            problem: None,
            log_times: String::new(),
            states: String::new(),
            most_messages: None,
            log: "first\n\u{1b}[31mlast <line>\u{1b}[0m\n".to_string(),
        };
        change(&mut parts);
        let dir = TempDir::new().unwrap();
        fs::create_dir(dir.path().join("node-logs")).unwrap();
        fs::write(dir.path().join("node-logs/n0.log"), &parts.log).unwrap();
        if !parts.log_times.is_empty() {
            fs::write(dir.path().join("node-logs/n0.times"), &parts.log_times).unwrap();
        }
        if !parts.states.is_empty() {
            fs::write(dir.path().join("node-logs/n0.states.js"), &parts.states).unwrap();
        }
        let map = Edn::parse(&parts.results).unwrap();
        let checked = Verdicts::of_workload(parts.verdict);
        let mut results =
            Results::of_history(&History::default(), &checked, parts.why, parts.warnings);
        results.validity = Validity::of(&map).unwrap();
        results.messages_per_operation = parts.messages_per_operation;
        results.map = map;
        fs::write(dir.path().join("results.edn"), &parts.results).unwrap();
        let recorded = recorded(&parts.history, parts.journal, &parts.nemesis);
        let run = ReportInput {
            options: &parts.options,
            probes: &parts.probes,
            seed: 4711,
            replay: parts.replay,
            problem: parts.problem.clone(),
            node_errors: &parts.node_errors,
            unrepeatable: parts.unrepeatable,
            ending: if parts.problem.is_some() {
                Ending::Broken
            } else {
                Ending::of(None, results.validity)
            },
            nodes: &["n0".into(), "n1".into()],
            is_virtual: parts.is_virtual,
            ..ReportInput::new(&parts.workload, &recorded, &results)
        };
        match parts.most_messages {
            Some(most) => report::write_within(most, dir.path(), &run).unwrap(),
            None => report::write(dir.path(), &run).unwrap(),
        }
        Self(dir)
    }

    pub(crate) fn new() -> Self {
        Self::with(|_| {})
    }

    /// Returns the text of a file of the report.
    pub(crate) fn file(&self, name: &str) -> String {
        fs::read_to_string(self.0.path().join(name)).unwrap()
    }
}

/// The parts of the run that a test can change.
pub(crate) struct Parts {
    pub(crate) options: Vec<(String, String)>,
    pub(crate) workload: AnyWorkload,
    pub(crate) replay: &'static str,
    pub(crate) history: String,
    pub(crate) probes: History,
    pub(crate) results: String,
    pub(crate) journal: Journal,
    pub(crate) nemesis: Faults,
    pub(crate) is_virtual: bool,
    pub(crate) why: Explanation,
    /// The results of the workload's checker.
    pub(crate) verdict: Verdict,
    pub(crate) messages_per_operation: Option<f64>,
    pub(crate) warnings: Vec<String>,
    pub(crate) node_errors: NodeErrors,
    pub(crate) unrepeatable: Option<&'static str>,
    pub(crate) problem: Option<String>,
    pub(crate) log: String,
    /// The times of the lines in the log, if known.
    pub(crate) log_times: String,
    /// The content of the file with the states of n0, if any.
    pub(crate) states: String,
    /// Maximum size of the files with messages, if it is not the default.
    pub(crate) most_messages: Option<u64>,
}
