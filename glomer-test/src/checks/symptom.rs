//! Describes a stuck node: what it is stuck on, since when, and how its requests end.
//!
//! The engine records only the *tries*: the operations with which a client repeated a probe until it gave up. The
//! client's earlier requests show whether the node fails everything, one function or one key, and when that began.

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{Op, Process};
use glomer_checkers_core::internal::Name;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::Stuck;
use glomer_engine::internal::request_error::ERROR_CODE;
use glomer_engine::internal::{Answer, SettingExt};
use glomer_runtime::Error;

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
    /// Number of tries in the epilogue, and the time of the first one in ns.
    pub(crate) tries: usize,
    pub(crate) first_try: i64,
    /// The last try, and its error unless it timed out.
    pub(crate) last: Op,
    pub(crate) error: Option<Edn>,
    /// Whether the node replied to it and to most tries with a definite error, as a correct follower may.
    pub(crate) is_refused: bool,
    /// The code of that error if most tries got it, unless it says that the node waits for others.
    pub(crate) refusal: Option<Refusal>,
    /// The name of the finding, if the node rejected that try or replied in the wrong form.
    pub(crate) rejection: Option<Name>,
    /// When the run gave up the last try, if its client never did.
    pub(crate) given_up: Option<i64>,
    /// The write that each try lacked, as in [`Stuck`].
    pub(crate) lacks: Option<String>,
    pub(crate) writes: Vec<usize>,
    pub(crate) has_unique_value: bool,
}

/// The code of an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// `None` if the reply had no number there.
    pub(crate) code: Option<i64>,
    /// Whether the protocol defines it.
    pub(crate) is_defined: bool,
}

impl Refusal {
    fn new(completed: &Op) -> Option<Refusal> {
        let defined = Answer::code(completed).map(i64::from);
        Some(Refusal {
            code: if defined.is_some() {
                defined
            } else {
                completed.extra(ERROR_CODE)?.as_int()
            },
            is_defined: defined.is_some(),
        })
    }
}

/// Returns the name for an operation whose reply was malformed, or whose request the node rejected. A custom workload
/// may expect rejections.
pub(crate) fn name_of_rejection(invoked: &Op, completed: &Op, plan: &Plan) -> Option<Name> {
    if Answer::fault_of_reply(completed).is_some() {
        return Some(Name::MalformedReply);
    }
    let is_rejected = Answer::new(invoked, Some(completed)) == Answer::Rejected;
    (is_rejected && !plan.workload.is_custom()).then_some(Name::Unsupported)
}

/// What a node is stuck on.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Scope {
    Node,
    Function(String),
    Key(Edn),
    /// The node serves requests, but its reads lack a write.
    Write,
}

impl Symptom {
    /// Returns `None` if the history lacks the tries, or does not say which node got them.
    pub(super) fn new(stuck: &Stuck, run: &Run, plan: &Plan) -> Option<Symptom> {
        let log = RequestLog::new(stuck, run, plan)?;
        let scope = log.scope();
        let start = log.start(&scope).index;
        let last = log.last_try;
        let given_up = match last.answer() {
            Answer::Unfinished => last.completed.map(|op| op.time),
            _ => None,
        };
        Some(Symptom {
            node: log.node.clone(),
            home: stuck.node.clone(),
            alike: log.alike(&scope, start),
            scope,
            tries: stuck.tries.len(),
            first_try: log.first_try.time,
            last: last.invoked.clone(),
            error: last.reply().and_then(|op| op.error.clone()),
            is_refused: stuck.lacks.is_none()
                && last.answer() != Answer::Rejected
                && last.completed.is_some_and(Answer::is_definite_error)
                && log.holds_for_most_tries(Answer::is_definite_error),
            refusal: log.refusal(),
            rejection: last
                .completed
                .and_then(|end| name_of_rejection(last.invoked, end, plan)),
            given_up,
            lacks: stuck.lacks.clone(),
            writes: stuck.writes.clone(),
            has_unique_value: stuck.has_unique_value,
        })
    }

    pub(crate) fn name_of_all(symptoms: &[Symptom]) -> Name {
        if let Some(name) = symptoms[0].rejection
            && symptoms.iter().all(|symptom| symptom.rejection.is_some())
        {
            name
        } else if symptoms.iter().all(|symptom| symptom.scope == Scope::Write) {
            Name::MissingWrite
        } else {
            Name::Stuck
        }
    }

    /// Returns the index of the first operation that shows the symptom.
    pub(crate) fn start(&self) -> usize {
        self.alike.first().unwrap_or(&self.last).index
    }

    /// Returns the writes that the node may lack or its first failed operation, and its last try.
    pub(super) fn operations(&self) -> Vec<usize> {
        let mut operations = match self.lacks {
            Some(_) => self.writes.clone(),
            None => vec![self.start()],
        };
        operations.push(self.last.index);
        operations
    }

    /// Returns the time of the first operation that may show it.
    pub(crate) fn since(&self) -> i64 {
        self.alike.first().unwrap_or(&self.last).time
    }
}

#[derive(Clone, Copy)]
struct ClientRequest<'a> {
    invoked: &'a Op,
    completed: Option<&'a Op>,
    /// Whether it got a result, which may be an error that the workload expects.
    is_served: bool,
}

impl<'a> ClientRequest<'a> {
    fn answer(self) -> Answer {
        Answer::new(self.invoked, self.completed)
    }

    /// Returns its completion, unless that is a timeout.
    fn reply(self) -> Option<&'a Op> {
        if self.answer() == Answer::Timeout {
            return None;
        }
        self.completed
    }
}

/// Returns the requests of the clients that belong to a node.
fn client_requests<'a>(home: &str, run: &'a Run, plan: &Plan) -> Vec<ClientRequest<'a>> {
    let cast = plan.setting.cast();
    // What a node served after a failed failover says nothing about its symptom.
    let healed = run
        .epilogue
        .failed_failover()
        .and_then(|failover| failover.healed);

    let mut requests = Vec::new();
    for (invoked, completed) in run.pairs() {
        let Process::Client(process) = invoked.process else {
            continue;
        };
        if cast.node(process) != Some(home) || healed.is_some_and(|healed| invoked.time >= healed) {
            continue;
        }
        let answer = plan.workload.answer(invoked, completed);
        if answer != Answer::NotAsked {
            requests.push(ClientRequest {
                invoked,
                completed,
                is_served: answer.is_result(),
            });
        }
    }
    requests
}

/// The tries of a client, and the other requests that went to the node of its last try.
struct RequestLog<'a> {
    run: &'a Run,
    plan: &'a Plan,
    stuck: &'a Stuck,
    node: String,
    /// Oldest first.
    requests: Vec<ClientRequest<'a>>,
    first_try: &'a Op,
    last_try: ClientRequest<'a>,
}

impl<'a> RequestLog<'a> {
    fn new(stuck: &'a Stuck, run: &'a Run, plan: &'a Plan) -> Option<Self> {
        let mut requests = client_requests(&stuck.node, run, plan);
        let find = |index: &usize| {
            requests
                .iter()
                .copied()
                .find(|request| request.invoked.index == *index)
        };
        let first_try = find(stuck.tries.first()?)?.invoked;
        let last_try = find(stuck.tries.last()?)?;

        // A client may ask other nodes than its own. What these did for it says nothing about the stuck one.
        let cast = plan.setting.cast();
        let node = cast.node_of(last_try.invoked, last_try.completed)?;
        requests.retain(|request| {
            stuck.tries.contains(&request.invoked.index)
                || cast.node_of(request.invoked, request.completed) == Some(node)
        });
        Some(RequestLog {
            run,
            plan,
            stuck,
            node: node.to_owned(),
            requests,
            first_try,
            last_try,
        })
    }

    /// Returns the narrowest scope outside which the node still served requests.
    fn scope(&self) -> Scope {
        if self.stuck.lacks.is_some() {
            return Scope::Write;
        }
        let last = self.last_try.invoked;

        if let Some(key) = self.plan.workload.keys_of(last).first() {
            let scope = Scope::Key(key.clone());
            let failed_before_probes = !self.is_probe(self.start(&scope));
            let serves_other_keys = self.served().any(|op| op.f == last.f && self.is_probe(op));
            if failed_before_probes && serves_other_keys {
                return scope;
            }
        }

        let scope = Scope::Function(last.f.clone());
        let start = self.start(&scope).index;
        let serves_other_functions = self
            .served()
            .any(|op| op.f != last.f && (op.index > start || self.is_probe(op)));
        if serves_other_functions {
            scope
        } else {
            Scope::Node
        }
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

    /// Returns the operations in the scope that ended as the last try did, from the index `start` on.
    fn alike(&self, scope: &Scope, start: usize) -> Vec<Op> {
        self.ended_like_last_try()
            .map(|request| request.invoked)
            .filter(|op| op.index >= start && self.is_in(scope, op))
            .cloned()
            .collect()
    }

    /// Returns the error code of the last try, if more than half of the tries got it.
    fn refusal(&self) -> Option<Refusal> {
        let reply = self.last_try.reply()?;
        let waits_for_others = matches!(
            Answer::code(reply),
            Some(Error::TIMEOUT | Error::TEMPORARILY_UNAVAILABLE)
        );
        if waits_for_others || self.stuck.lacks.is_some() {
            return None;
        }

        let refusal = Refusal::new(reply)?;
        self.holds_for_most_tries(|op| Refusal::new(op) == Some(refusal))
            .then_some(refusal)
    }

    fn holds_for_most_tries(&self, test: impl Fn(&Op) -> bool) -> bool {
        let tries = &self.stuck.tries;
        let requests = self.requests.iter();
        let passed = requests.filter(|request| {
            tries.contains(&request.invoked.index) && request.completed.is_some_and(&test)
        });
        passed.count() * 2 > tries.len()
    }

    fn is_in(&self, scope: &Scope, op: &Op) -> bool {
        let has_function = op.f == self.last_try.invoked.f;
        match scope {
            Scope::Node => true,
            Scope::Function(_) | Scope::Write => has_function,
            Scope::Key(key) => has_function && self.plan.workload.keys_of(op).contains(key),
        }
    }

    /// Returns whether an operation began after the last change to the network or the nodes.
    fn is_probe(&self, op: &Op) -> bool {
        self.run.epilogue.last_change() < Some(op.time)
    }

    fn served(&self) -> impl Iterator<Item = &'a Op> {
        let served = self.requests.iter().filter(|request| request.is_served);
        served.map(|request| request.invoked)
    }

    fn ended_like_last_try(&self) -> impl Iterator<Item = &ClientRequest<'a>> {
        let answer = self.last_try.answer();
        self.requests
            .iter()
            .filter(move |request| request.answer() == answer)
    }
}
