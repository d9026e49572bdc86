//! Endless message loops take little time, and the shortcuts behind that make no run valid.

use std::io;
use std::time::Duration;

use glomer_engine::internal::drivers::in_process;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::problem::ProblemKind;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::Test;
use glomer_test::faults::plan::Plan;
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::{Hosting, Lab, Nodes, Purpose};
use glomer_test::internal::judge::Trial;
use glomer_test::internal::judge::recording::{Logs, Recording};
use glomer_test::verdict::Validity;
use glomer_test::workloads::Echo as Echoes;
use glomer_test_support::{Sandbox, with_clock_protocol};

use crate::GLOMER;

/// What a node does with its 70th request.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Flaw {
    None,
    WrongReply,
    NoReply,
}

/// Each of the first requests starts a token that circles for ever.
#[derive(Debug)]
struct Tokens {
    tokens: u64,
    flaw: Flaw,
    requests: u64,
}

#[handler("echo", reply = "echo")]
async fn echo(state: &Shared<Tokens>, cx: &Context, echo: String) -> String {
    let (number, flaw) = state.with(|state| {
        state.requests += 1;
        if state.requests <= state.tokens {
            token(state, cx, state.requests);
        }
        (state.requests, state.flaw)
    });
    match (number, flaw) {
        (70, Flaw::WrongReply) => String::new(),
        (70, Flaw::NoReply) => std::future::pending().await,
        _ => echo,
    }
}

#[handler("token")]
fn token(_: &Tokens, cx: &Context, number: u64) {
    cx.peers().for_each(|peer| cx.send(peer, Token { number }));
}

fn program(tokens: u64, flaw: Flaw) -> Program {
    Program::with(move |_| Tokens {
        tokens,
        flaw,
        requests: 0,
    })
}

fn plan(interval: Duration, delays_idle_loops: bool) -> Plan {
    let mut plan = Plan {
        interval: Some(interval),
        time_limit: secs(20),
        ..Plan::new(Echoes, 2)
    };
    plan.experiment.delays_idle_loops = delays_idle_loops;
    plan
}

fn circle(tokens: u64, interval: Duration, delays_idle_loops: bool) -> Run {
    in_process::run(plan(interval, delays_idle_loops), ms(2), |_| {
        program(tokens, Flaw::None)
    })
}

#[test]
fn only_loops_that_outnumber_the_links_are_delayed() {
    for (tokens, is_delayed) in [(2, false), (5, true)] {
        let [fast, delayed] = [false, true].map(|delays| circle(tokens, ms(100), delays));
        assert!(fast.journal.total() > 100_000, "{}", fast.journal.total());
        assert_eq!(delayed.epilogue.shortcuts.delayed_idle_loops, is_delayed);
        if is_delayed {
            assert!(delayed.journal.total() < 60_000);
        } else {
            assert_eq!(delayed.journal.events(), fast.journal.events());
        }
    }
}

#[test]
fn the_delay_hides_no_storm() {
    let run = circle(u64::MAX, ms(20), true);
    assert!(run.epilogue.shortcuts.delayed_idle_loops);
    let kind = run.problem.map(|problem| problem.kind);
    assert!(matches!(kind, Some(ProblemKind::Storm { .. })), "{kind:?}");
}

struct Circling {
    tokens: u64,
    flaw: Flaw,
}

impl Nodes for Circling {
    fn hosting(&self, _: &Trial) -> Hosting {
        Hosting::InProcess
    }

    fn run(&self, _: &Case, plan: Plan, _: Purpose<'_>) -> io::Result<Recording> {
        Ok(Recording {
            run: in_process::run(plan.clone(), ms(2), |_| program(self.tokens, self.flaw)),
            plan,
            logs: Logs::default(),
            took: Duration::ZERO,
            original: None,
        })
    }
}

#[test]
fn a_run_keeps_the_delay_only_if_a_costly_loop_is_its_only_flaw_and_is_then_unknown() {
    for (tokens, flaw, keeps_delay) in [
        (25, Flaw::None, true),
        (5, Flaw::None, false),
        (5, Flaw::WrongReply, false),
        (5, Flaw::NoReply, false),
    ] {
        let nodes = Circling { tokens, flaw };
        let run = |delays| {
            let plan = plan(ms(100), delays);
            Lab::new(&nodes)
                .run(Case::default(), plan, Purpose::Page)
                .unwrap()
        };
        let reported = run(true);
        if keeps_delay {
            assert_eq!(reported.validity(), Validity::Unknown);
            assert!(reported.has_failed());
        } else {
            let fast = run(false);
            assert_eq!(reported.validity(), fast.validity(), "{flaw:?}");
            assert!(
                reported.run.journal.events() == fast.run.journal.events(),
                "{flaw:?}"
            );
        }
    }
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_loop_around_a_cycle_makes_a_challenge_unknown() {
        let sandbox = Sandbox::new(GLOMER);
        sandbox.script(&with_clock_protocol(include_str!("../../nodes/loops.py")));
        let (code, text) =
            sandbox.glomer("challenge 3b --clock virtual --seed 1 --bin node.py -- ring");
        assert_eq!(code, Some(2), "{text}");
        assert!(
            text.contains("loops without end") && text.contains("not done yet"),
            "{text}"
        );
        sandbox.expect("explain store/latest", 2, "loops without end");
        let messages = sandbox.results()["net"]["all"]["msg-count"].as_u64();
        assert!(messages.unwrap() < 150_000, "{messages:?}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_missing_reply_is_not_shrunk_if_a_loop_makes_its_run_costly() {
        for (tokens, shrinks) in [(0, true), (45, false)] {
            let test = Test::new(Echoes)
                .nodes(2)
                .concurrency(8)
                .rate(50.0)
                .time_limit(secs(25));
            let test = test.latency(Latency::constant(ms(0))).turn_latency(ms(2));
            let test = test.shrink(ms(100)).seeds([1]);
            let tests = test.run_programs(|_| program(tokens, Flaw::NoReply));
            let text = tests.refused().unwrap().to_string();
            assert_eq!(tests.smallest().is_some(), shrinks, "{text}");
            assert_eq!(
                text.contains("Not shrunk: the message loop"),
                !shrinks,
                "{text}"
            );
        }
    }
}
