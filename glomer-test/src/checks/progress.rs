//! Liveness checks: finds nodes that are late or stuck after the faults have ended.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, Process};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::Stuck;
use glomer_engine::internal::{Answer, SettingExt};
use glomer_runtime::Error;

use super::finding::Finding;

/// Returns the findings of late and stuck nodes, and of a check of the states that did not hold in the end.
pub(super) fn findings(run: &Run, plan: &Plan) -> Vec<Finding> {
    let epilogue = &run.epilogue;
    let mut findings = Vec::new();
    findings.extend(run.unsettled.clone().map(Finding::Unsettled));
    findings.extend(stuck_nodes(run, plan));
    findings.extend(epilogue.first_isolated.clone().map(Finding::NotReplicated));
    // If the user set a recovery time, a late value violates a guarantee, and the checker reports it.
    if plan.given_recovery_time().is_none() {
        findings.extend(epilogue.late.clone().map(Finding::Late));
    }
    findings
}

/// Returns the finding for a node that a probe's write never reached.
pub(crate) fn missed_replication(run: &Run, plan: &Plan) -> Option<Finding> {
    let epilogue = &run.epilogue;
    if epilogue.isolated == 0 || !epilogue.stuck.is_empty() || run.problem.is_some() {
        return None;
    }
    let symptom = Symptom::new(epilogue.first_isolated.as_ref()?, run, plan)?;
    Some(Finding::MissedReplication(Box::new(symptom)))
}

#[derive(Clone, Copy)]
struct Request<'a> {
    invoked: &'a Op,
    completed: Option<&'a Op>,
    is_served: bool,
}

impl Request<'_> {
    fn answer(&self) -> Answer {
        Answer::new(self.invoked, self.completed)
    }

    /// Returns whether a fault was active when the request began, or began before it ended.
    fn overlaps_fault(&self, run: &Run) -> bool {
        let start = self.invoked.time;
        let end = self.completed.map_or(i64::MAX, |op| op.time);
        run.journal
            .faults()
            .iter()
            .any(|fault| fault.covers(start) || (start..=end).contains(&fault.start))
    }
}

/// Returns the requests of the clients that belong to a node.
fn requests<'a>(run: &'a Run, plan: &Plan, node: &str) -> Vec<Request<'a>> {
    let cast = plan.setting.cast();
    let is_of_node =
        |op: &Op| matches!(op.process, Process::Client(client) if cast.node(client) == Some(node));
    // What a node served after a failed failover says nothing about its symptom.
    let healed = run
        .epilogue
        .failed_failover()
        .and_then(|failover| failover.healed);
    let counts = |op: &Op| is_of_node(op) && healed.is_none_or(|healed| op.time < healed);
    let pairs = run.pairs().into_iter().filter(|(op, _)| counts(op));
    let requests = pairs.filter_map(|(invoked, completed)| {
        let answer = plan.workload.answer(invoked, completed);
        (answer != Answer::NotAsked).then_some(Request {
            invoked,
            completed,
            is_served: answer.is_result(),
        })
    });
    requests.collect()
}

/// What shows that a node is stuck.
#[derive(Clone, Debug)]
pub struct Symptom {
    /// The node that got the last try.
    pub(crate) node: String,
    /// The node that the client belongs to.
    pub(crate) home: String,
    pub(crate) scope: Scope,
    /// The operations that ended as the last try did, since the node last served one in the scope.
    pub(crate) alike: Vec<Op>,
    /// If the last try timed out: the earlier timeouts of its function that no fault excuses. A node may hang on one
    /// key long before it hangs on all.
    pub(crate) earlier: Vec<Op>,
    /// Number of tries in the epilogue, and the time of the first one in ns.
    pub(crate) tries: usize,
    pub(crate) first_try: i64,
    /// The last try, and its error unless it timed out.
    pub(crate) last: Op,
    pub(crate) error: Option<Edn>,
    /// The code of that error if most tries got it, unless it says that the node waits for others.
    pub(crate) refusal: Option<u32>,
    /// When the run gave up the last try, if its client never did.
    pub(crate) given_up: Option<i64>,
    /// The write that each try lacked, as in [`Stuck`].
    pub(crate) lacks: Option<String>,
    pub(crate) writes: Vec<usize>,
    pub(crate) has_unique_value: bool,
}

/// What a node is stuck on.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Scope {
    Node,
    Function(String),
    Key(Edn),
    Write,
}

impl Symptom {
    pub(crate) fn name_of_all(symptoms: &[Symptom]) -> &'static str {
        if symptoms.iter().all(|symptom| symptom.scope == Scope::Write) {
            "a node did not show a write"
        } else {
            "a node made no progress"
        }
    }

    /// Returns the index of the first operation that shows the symptom.
    pub(crate) fn start(&self) -> usize {
        self.alike.first().unwrap_or(&self.last).index
    }

    /// Returns the time of the first operation that may show it.
    pub(crate) fn since(&self) -> i64 {
        let first = self.earlier.iter().chain(&self.alike).next();
        first.unwrap_or(&self.last).time
    }

    fn new(stuck: &Stuck, run: &Run, plan: &Plan) -> Option<Symptom> {
        let cast = plan.setting.cast();
        let tries = &stuck.tries;
        let mut requests = requests(run, plan, &stuck.node);
        let find = |index: usize| {
            requests
                .iter()
                .copied()
                .find(|request| request.invoked.index == index)
        };
        let first_try = find(*tries.first()?)?;
        let last_try = find(*tries.last()?)?;
        let node = cast.node_of(last_try.invoked, last_try.completed)?;
        // What other nodes did for the client says nothing about this one.
        requests.retain(|request| {
            tries.contains(&request.invoked.index)
                || cast.node_of(request.invoked, request.completed) == Some(node)
        });
        let stall = Stall {
            run,
            plan,
            requests,
            first_try: first_try.invoked,
            last_try,
        };

        let scope = if stuck.lacks.is_some() {
            Scope::Write
        } else {
            stall.scope()
        };
        let start = stall.start(&scope).index;
        let answer = last_try.answer();
        let reply = if answer == Answer::Timeout {
            None
        } else {
            last_try.completed
        };
        // After passed probes, or with constant loss, an earlier timeout says nothing.
        let may_hang = reply.is_none() && !run.epilogue.had_outage() && plan.p_loss.is_none();

        let mut alike = Vec::new();
        let mut earlier = Vec::new();
        for request in &stall.requests {
            if request.answer() != answer {
                continue;
            }
            let op = request.invoked;
            if op.index >= start {
                if stall.is_in(&scope, op) {
                    alike.push(op.clone());
                }
            } else if may_hang && op.f == last_try.invoked.f && !request.overlaps_fault(run) {
                earlier.push(op.clone());
            }
        }
        let given_up = if answer == Answer::Unfinished {
            reply.map(|op| op.time)
        } else {
            None
        };
        Some(Symptom {
            node: node.to_owned(),
            home: stuck.node.clone(),
            scope,
            alike,
            earlier,
            tries: tries.len(),
            first_try: first_try.invoked.time,
            last: last_try.invoked.clone(),
            error: reply.and_then(|op| op.error.clone()),
            refusal: reply.and_then(Answer::code).filter(|code| {
                let of_tries = stall
                    .requests
                    .iter()
                    .filter(|request| tries.contains(&request.invoked.index));
                let refused = of_tries
                    .filter(|request| request.completed.and_then(Answer::code) == Some(*code));
                stuck.lacks.is_none()
                    && refused.count() * 2 > tries.len()
                    && ![Error::TIMEOUT, Error::TEMPORARILY_UNAVAILABLE].contains(code)
            }),
            given_up,
            lacks: stuck.lacks.clone(),
            writes: stuck.writes.clone(),
            has_unique_value: stuck.has_unique_value,
        })
    }
}

/// The requests to a stuck node, which show what it is stuck on, and since when.
struct Stall<'a> {
    run: &'a Run,
    plan: &'a Plan,
    requests: Vec<Request<'a>>,
    /// The first and the last try of the probe that failed.
    first_try: &'a Op,
    last_try: Request<'a>,
}

impl<'a> Stall<'a> {
    /// Returns the narrowest scope outside which the node still served requests.
    fn scope(&self) -> Scope {
        let last = self.last_try.invoked;
        // The key failed before the probes, and probes of the same function succeeded.
        if let Some(key) = self.plan.workload.keys_of(last).first() {
            let scope = Scope::Key(key.clone());
            if !self.is_probe(self.start(&scope))
                && self.served().any(|op| op.f == last.f && self.is_probe(op))
            {
                return scope;
            }
        }
        // Another function succeeded after this one began to fail, or in a probe.
        let scope = Scope::Function(last.f.clone());
        let start = self.start(&scope).index;
        if self
            .served()
            .any(|op| op.f != last.f && (op.index > start || self.is_probe(op)))
        {
            return scope;
        }
        Scope::Node
    }

    /// Returns the first request in a scope after the last one that the node served in it.
    fn start(&self, scope: &Scope) -> &'a Op {
        // A read that lacks a write was served, so only the tries show the symptom.
        if *scope == Scope::Write {
            return self.first_try;
        }
        let last = self.last_try.invoked.index;
        self.requests
            .iter()
            .rev()
            .filter(|request| request.invoked.index <= last && self.is_in(scope, request.invoked))
            .take_while(|request| !request.is_served)
            .last()
            .map_or(self.first_try, |request| request.invoked)
    }

    fn is_in(&self, scope: &Scope, op: &Op) -> bool {
        let has_function = op.f == self.last_try.invoked.f;
        match scope {
            Scope::Node => true,
            Scope::Function(_) | Scope::Write => has_function,
            Scope::Key(key) => has_function && self.plan.workload.keys_of(op).contains(key),
        }
    }

    fn is_probe(&self, op: &Op) -> bool {
        self.run.epilogue.last_change() < Some(op.time)
    }

    fn served(&self) -> impl Iterator<Item = &'a Op> {
        self.requests
            .iter()
            .filter(|request| request.is_served)
            .map(|request| request.invoked)
    }
}

fn stuck_nodes(run: &Run, plan: &Plan) -> Option<Finding> {
    let stuck = &run.epilogue.stuck;
    let in_order = plan
        .setting
        .nodes
        .iter()
        .filter_map(|node| stuck.iter().find(|stuck| stuck.node == *node));
    let mut symptoms: Vec<Symptom> = Vec::new();
    for symptom in in_order.filter_map(|stuck| Symptom::new(stuck, run, plan)) {
        // Several clients may wait for one node.
        match symptoms.iter_mut().find(|other| other.node == symptom.node) {
            Some(other) if symptom.start() < other.start() => *other = symptom,
            Some(_) => {}
            None => symptoms.push(symptom),
        }
    }
    if symptoms.is_empty() {
        return None;
    }
    if let Some(failover) = run.epilogue.failed_failover().cloned() {
        return Some(Finding::NoFailover { failover, symptoms });
    }
    Some(Finding::Stuck {
        symptoms,
        requires_progress: plan.setting.requires_progress,
    })
}
