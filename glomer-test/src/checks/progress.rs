//! Liveness checks: finds nodes that are late or stuck after the faults have ended.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, Process};
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::Stuck;
use glomer_engine::internal::{Answer, SettingExt};

use crate::judge::finding::Finding;

/// Returns the findings of late and stuck nodes, and of a check of the states that did not hold in the end.
pub(super) fn findings(run: &Run, plan: &Plan) -> impl Iterator<Item = Finding> {
    let unsettled = run.unsettled.clone().map(Finding::Unsettled);
    // If the user set a recovery time, a late value violates a guarantee.
    let tolerated = if plan.given_recovery_time().is_none() {
        run.epilogue.late.as_ref()
    } else {
        None
    };
    [
        unsettled,
        stuck_nodes(run, plan),
        run.epilogue
            .first_isolated
            .clone()
            .map(Finding::NotReplicated),
        tolerated.cloned().map(Finding::Late),
    ]
    .into_iter()
    .flatten()
}

struct Request<'a> {
    invoked: &'a Op,
    completed: Option<&'a Op>,
    is_served: bool,
}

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

    fn new(stuck: &Stuck, run: &Run, plan: &Plan) -> Option<Symptom> {
        let cast = plan.setting.cast();
        let tries = &stuck.tries;
        let mut requests = requests(run, plan, &stuck.node);
        let last_try = requests
            .iter()
            .find(|request| Some(&request.invoked.index) == tries.last())?;
        let node = cast.node_of(last_try.invoked, last_try.completed)?;
        // What other nodes did for the client says nothing about this one.
        requests.retain(|request| {
            tries.contains(&request.invoked.index)
                || cast.node_of(request.invoked, request.completed) == Some(node)
        });
        let find = |index: &usize| {
            requests
                .iter()
                .find(|request| request.invoked.index == *index)
        };
        let begun = find(tries.first()?)?.invoked;
        let end = find(tries.last()?)?;
        let last = end.invoked;
        let f = &end.invoked.f;
        let keys = plan.workload.keys_of(last);
        let has_key = |op: &Op| {
            op.f == *f
                && keys
                    .first()
                    .is_some_and(|key| plan.workload.keys_of(op).contains(key))
        };
        // Each scope with the first request after the last one that the node served in it.
        let since = |is_meant: &dyn Fn(&Op) -> bool| {
            let meant = requests
                .iter()
                .rev()
                .filter(|request| request.invoked.index <= last.index && is_meant(request.invoked));
            meant
                .take_while(|request| !request.is_served)
                .last()
                .map_or(begun, |request| request.invoked)
        };
        let is_probe = |op: &Op| run.epilogue.last_change() < Some(op.time);
        let serves = |is_meant: &dyn Fn(&Op) -> bool| {
            requests
                .iter()
                .any(|request| request.is_served && is_meant(request.invoked))
        };
        let of_function = since(&|op| op.f == *f);
        let of_key = since(&has_key);
        let (scope, first) = match keys.first() {
            _ if stuck.lacks.is_some() => (Scope::Write, begun),
            Some(key) if !is_probe(of_key) && serves(&|op| op.f == *f && is_probe(op)) => {
                (Scope::Key(key.clone()), of_key)
            }
            _ if serves(&|op| op.f != *f && (op.index > of_function.index || is_probe(op))) => {
                (Scope::Function(f.clone()), of_function)
            }
            _ => (Scope::Node, since(&|_| true)),
        };
        let replied = if Answer::new(last, end.completed) == Answer::Timeout {
            None
        } else {
            end.completed
        };
        let ending = |request: &Request<'_>| Answer::new(request.invoked, request.completed);
        let alike = requests
            .iter()
            .filter(|request| ending(request) == ending(end));
        let (before, streak): (Vec<_>, Vec<_>) =
            alike.partition(|request| request.invoked.index < first.index);
        let alike = streak
            .into_iter()
            .map(|request| request.invoked)
            .filter(|op| match scope {
                Scope::Node => true,
                Scope::Key(_) => has_key(op),
                Scope::Function(_) | Scope::Write => op.f == *f,
            });
        // After passed probes, or with constant loss, an earlier timeout says nothing.
        let may_hang = replied.is_none() && !run.epilogue.had_outage() && plan.p_loss.is_none();
        let earlier = before.into_iter().filter(|request| {
            let times = request.invoked.time..=request.completed.map_or(i64::MAX, |op| op.time);
            let mut faults = run.journal.faults().iter();
            may_hang
                && request.invoked.f == *f
                && !faults.any(|fault| fault.covers(*times.start()) || times.contains(&fault.start))
        });
        Some(Symptom {
            alike: alike.cloned().collect(),
            earlier: earlier.map(|request| request.invoked.clone()).collect(),
            node: node.to_owned(),
            home: stuck.node.clone(),
            scope,
            tries: tries.len(),
            first_try: begun.time,
            last: last.clone(),
            error: replied.and_then(|request| request.error.clone()),
            given_up: if ending(end) == Answer::Unfinished {
                replied.map(|op| op.time)
            } else {
                None
            },
            lacks: stuck.lacks.clone(),
            writes: stuck.writes.clone(),
            has_unique_value: stuck.has_unique_value,
        })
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
    match run.epilogue.failed_failover().cloned() {
        _ if symptoms.is_empty() => None,
        Some(failover) => Some(Finding::NoFailover { failover, symptoms }),
        None => Some(Finding::Stuck {
            symptoms,
            requires_progress: plan.setting.requires_progress,
        }),
    }
}
