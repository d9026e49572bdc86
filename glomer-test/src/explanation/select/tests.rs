use glomer_checkers_core::history::History;
use glomer_checkers_core::internal::Prominence::{Detail, Main};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{EventKind, Journal};
use glomer_engine::internal::engine::stderr::LogLine;
use glomer_engine::workloads::Echo;

use super::*;
use crate::explanation::experiments::RestartChanges;
use crate::explanation::facts::{StaleRead, Suspect};
use crate::explanation::index::traffic::Traffic;

/// Returns a run with these messages, numbered from 0.
fn run_with(bodies: &[&str]) -> Run {
    let mut journal = Journal::default();
    for (id, body) in (0..).zip(bodies) {
        journal.record(
            0,
            EventKind::Send,
            id,
            &"n0".into(),
            &"n1".into(),
            &(*body).into(),
        );
    }
    Run::recorded(History::default(), journal)
}

fn stale(message: u64, key: &str) -> Fact<'static> {
    Fact::StaleRead(StaleRead {
        message,
        node: "n0".into(),
        time: 0,
        key: key.into(),
        returned: None,
        latest: Edn::Nil,
    })
}

fn restart(node: &str, field: &str) -> RestartChanges {
    RestartChanges {
        node: node.into(),
        time: 0,
        function: None,
        fields: vec![(field.into(), Default::default())],
        left_out: 0,
    }
}

fn identity<'a>(fact: &Fact<'a>) -> impl PartialEq + std::fmt::Debug + use<'a> {
    let restart = match fact {
        Fact::RestartChanges(restart) => Some(restart.node.clone()),
        _ => None,
    };
    (discriminant(fact), fact.subjects(), restart)
}

#[test]
fn each_rule_selects_its_facts() {
    let run = run_with(&[
        r#"{"type":"cas","key":1}"#,
        r#"{"type":"join"}"#,
        r#"{"type":"error","code":22}"#,
        r#"{"type":"error","code":0}"#,
        r#"{"type":"read"}"#,
    ]);
    let traffic = Traffic::new(&run, &Plan::of(AnyWorkload::new(Echo), 1), |_| true);
    let [cas, join, refusal, timeout] = [0, 1, 2, 3].map(|id| &traffic.messages[id]);
    let passed_on = |error| Fact::PassedOn { call: cas, error };
    let refused = || Fact::Repeated {
        requests: vec![cas],
        reply: Some(refusal),
    };
    let polled = || Fact::Repeated {
        requests: vec![&traffic.messages[4]],
        reply: Some(refusal),
    };
    let in_vain = || Fact::Repeated {
        requests: vec![join],
        reply: None,
    };
    let last = |unanswered| Fact::LastEvent {
        message: cas,
        unanswered,
        until: 0,
    };
    let copy = |message| {
        Fact::Suspect(Suspect::Copy {
            message,
            times: [0, 1],
        })
    };
    let restarts = [
        restart("n0", "term"),
        restart("n1", "term"),
        restart("n2", "peers"),
    ];
    let restarted = |index| Fact::RestartChanges(&restarts[index]);
    let line = LogLine {
        text: "oh".into(),
        since: 0,
        until: None,
        recurs: false,
    };
    let logged = || Fact::LogAfterWrite("n0".into(), vec![&line]);

    // The rule, the harmless cause, the confirmed cause, the candidates, and the indices of the selected ones.
    #[rustfmt::skip]
    let table = [
        ("a harmless stale read is a detail", Some(Cause::StaleReads), None, vec![stale(0, "log/7"), Fact::FreshReads], vec![(0, Detail)]),
        ("a confirmed one has advice", None, Some(Cause::StaleReads), vec![stale(0, "root"), Fact::FreshReads], vec![(0, Main), (1, Main)]),
        ("without an experiment, the candidates are listed", None, None, vec![stale(0, "n0"), stale(1, "n1"), Fact::FreshReads], vec![(0, Main), (1, Main)]),
        ("a suspect needs its experiment", None, Some(Cause::Message(1)), vec![copy(cas), copy(join)], vec![(1, Main)]),
        ("a passed-on error leads", None, None, vec![passed_on(refusal), in_vain(), last(None)], vec![(0, Main), (1, Detail), (2, Detail)]),
        ("but not over a repeated reply", None, None, vec![passed_on(refusal), refused()], vec![(0, Main), (1, Main)]),
        ("a timeout is a symptom", None, None, vec![passed_on(timeout), in_vain(), last(None)], vec![(0, Detail), (1, Main), (2, Main)]),
        ("a repeated refusal clears the handler that waits", None, None, vec![refused(), last(None)], vec![(0, Main), (1, Detail)]),
        ("but not its unanswered call", None, None, vec![refused(), last(Some(join))], vec![(0, Main), (1, Main)]),
        ("and a poll does not", None, None, vec![polled(), last(None)], vec![(0, Main), (1, Main)]),
        ("a cause hides no state", None, None, vec![passed_on(refusal), Fact::States(vec![], 2)], vec![(0, Main), (1, Main)]),
        ("a type repeats once", None, None, vec![refused(), refused()], vec![(0, Main)]),
        ("a peer's restart adds new fields", None, None, vec![restarted(0), restarted(1), restarted(2)], vec![(0, Main), (2, Main)]),
        ("a line appears once", None, None, vec![logged(), Fact::LastLine("n1", "oh")], vec![(0, Main)]),
    ];
    for (rule, harmless, cause, candidates, expected) in table {
        let experiments = Experiments {
            causes: Vec::from_iter(cause),
            harmless: Vec::from_iter(harmless),
            ..Experiments::default()
        };
        let expected = expected
            .iter()
            .map(|&(index, prominence)| (identity(&candidates[index]), prominence));
        let expected = Vec::from_iter(expected);

        let selected = select(candidates, &experiments);
        let selected = selected
            .iter()
            .map(|(fact, prominence)| (identity(fact), *prominence));
        assert_eq!(Vec::from_iter(selected), expected, "{rule}");
    }
}
