use std::sync::Arc;

use glomer_checkers_core::history::History;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::journal::{EventKind, Journal, NetEvent};
use glomer_engine::workloads::Echo;

use super::*;
use crate::explanation::experiments::{Cause, RestartChanges};
use crate::explanation::facts::Evidence;
use crate::trace::Trace;

/// Returns a run with the messages 0 and 1.
fn run_with_two_messages() -> Run {
    let mut journal = Journal::default();
    for id in 0..2 {
        let body = r#"{"type":"join"}"#.into();
        journal.record(NetEvent::new(
            0,
            EventKind::Send,
            id,
            [&"n0".into(), &"n1".into(), &body].map(Arc::clone),
        ));
    }
    Run::recorded(History::default(), journal)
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

fn identity(fact: &Fact<'_>) -> (Option<Cause>, Option<String>) {
    match fact {
        Fact::Evidence(_) => (None, None),
        Fact::Suspect(Suspect::RestartChanges(restart)) => (None, Some(restart.node.clone())),
        Fact::Suspect(suspect) => (Some(suspect.cause()), None),
    }
}

#[test]
fn each_rule_selects_its_facts() {
    let run = run_with_two_messages();
    let trace = Trace::new(&run, &Plan::of(AnyWorkload::new(Echo), 1), |_| true);
    let copy = |index: usize| {
        Fact::Suspect(Suspect::Copy {
            message: &trace.messages[index],
            times: [0, 1],
        })
    };
    let stale = || Fact::Suspect(Suspect::StaleReads(Vec::new()));
    let states = || Fact::Evidence(Evidence::States(Vec::new(), 2));
    let restarts = [
        restart("n0", "term"),
        restart("n1", "term"),
        restart("n2", "peers"),
    ];
    let restarted = |index| Fact::Suspect(Suspect::RestartChanges(&restarts[index]));

    // The rule, the confirmed cause, the candidates, and the indices of the selected ones.
    #[rustfmt::skip]
    let table = [
        ("only evidence needs no experiment", None, vec![stale(), copy(0), restarted(0), states()], vec![3]),
        ("a cause hides no evidence", Some(Cause::StaleReads), vec![states(), stale(), copy(0)], vec![0, 1]),
        ("a suspect needs its own experiment", Some(Cause::Message(1)), vec![copy(0), copy(1)], vec![1]),
        ("a peer's restart adds new fields", Some(Cause::EachFault), vec![restarted(0), restarted(1), restarted(2)], vec![0, 2]),
    ];
    for (rule, cause, candidates, expected) in table {
        let experiments = Experiments {
            causes: Vec::from_iter(cause),
            ..Experiments::default()
        };
        let expected: Vec<_> = expected
            .iter()
            .map(|&index: &usize| identity(&candidates[index]))
            .collect();
        let selected: Vec<_> = facts(candidates, &experiments)
            .iter()
            .map(identity)
            .collect();
        assert_eq!(selected, expected, "{rule}");
    }
}
