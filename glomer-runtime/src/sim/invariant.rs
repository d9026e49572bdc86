//! Invariants: what must hold after every message and every timer of a node.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use super::host::{Host, Observer};
use crate::hooks::Trigger;
use crate::registry::StateType;
use crate::sim::host::HostExt;

/// The state that an invariant takes: the state type of one role, or `dyn Any` for the nodes of all roles.
///
/// With `dyn Any`, `downcast_ref` returns the state of a role.
pub trait CheckedState: 'static {
    #[doc(hidden)]
    fn from_any(state: &dyn Any) -> Option<&Self>;
}

impl<S: 'static> CheckedState for S {
    fn from_any(state: &dyn Any) -> Option<&S> {
        state.downcast_ref()
    }
}

impl CheckedState for dyn Any {
    fn from_any(state: &dyn Any) -> Option<&dyn Any> {
        Some(state)
    }
}

/// A node in its turn, after it handled a message or ran a timer, or at the end of the turn. See
/// [`Builder::always`](super::Builder::always).
#[non_exhaustive]
pub struct Turn<'a, S: ?Sized> {
    /// The name of the node.
    pub node: &'a str,
    /// The time since the start of the cluster.
    pub now: Duration,
    /// The state of the node.
    pub state: &'a S,
    /// Whether the node's disk has made all its writes durable. If not, a crash can undo this turn, so an
    /// invariant must not expect later states to follow from it.
    pub is_durable: bool,
    host: &'a Host,
}

impl<S: fmt::Debug + ?Sized> fmt::Debug for Turn<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Turn")
            .field("node", &self.node)
            .field("now", &self.now)
            .field("state", &self.state)
            .finish_non_exhaustive()
    }
}

impl<S: CheckedState + ?Sized> Turn<'_, S> {
    /// Names a case that a search must reach at least once, like
    /// [`Context::sometimes`](crate::Context::sometimes). In a `Cluster`, the call does nothing.
    pub fn sometimes(&self, case: &'static str, is_reached: bool) {
        self.host.cases.note(case, is_reached);
    }

    /// Returns the time that the node with this name would get from [`Context::now`](crate::Context::now) at this
    /// moment. That clock may be skewed, begins at zero after a restart, and keeps running during a pause. So compare a
    /// deadline in a node's state, such as the end of its lease, with this time, and not with [`now`](Turn::now).
    ///
    /// # Panics
    /// If the cluster has no such node.
    #[track_caller]
    pub fn clock(&self, node: &str) -> Duration {
        match self.host.names().iter().position(|name| name == node) {
            Some(index) => self.host.time_of(self.now, index),
            None => panic!(
                "the cluster has no node `{node}`; its nodes are {}",
                self.host.names().join(", ")
            ),
        }
    }

    /// Passes the state of each running node of the [type `S`](CheckedState) to `look`, with the name of the node, in the order of
    /// the nodes. This node is among them. A crash may undo the states of the others, whatever
    /// [`is_durable`](Turn::is_durable) says.
    pub fn each_state(&self, mut look: impl FnMut(&str, &S)) {
        for (index, name) in self.host.names().iter().enumerate() {
            self.host.look_at(index, &mut |state| {
                if let Some(state) = S::from_any(state) {
                    look(name, state);
                }
            });
        }
    }
}

/// Checks a node of a host after a turn. Returns whether the node had a state to check.
type TurnCheck = dyn FnMut(&Host, Duration, usize) -> bool;

/// An invariant of a run, with its memory.
pub struct Invariant {
    check: Box<TurnCheck>,
    /// The type of the states that it checks; `None` for any type.
    state: Option<StateType>,
    /// The number of states that it has checked.
    checked: u64,
    /// Whether it must hold only after the nodes have recovered from all faults.
    is_eventual: bool,
}

impl fmt::Debug for Invariant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Invariant")
    }
}

/// A broken invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Violation {
    /// The message of the assertion.
    pub message: String,
    /// The source location of the assertion.
    pub place: String,
    /// The name of the node that had the turn.
    pub node: String,
    /// The message or the timer that the node had just handled, in words.
    pub step: Option<String>,
    /// The names of up to five nodes, this one first, with the start of their states as text.
    pub states: Vec<(String, String)>,
}

impl Invariant {
    /// Creates an invariant for the nodes with the state type `S`. `check` panics if the invariant
    /// does not hold. It gets a memory that lasts as long as the run.
    pub fn new<M: Default + 'static, S: CheckedState + ?Sized>(
        check: impl Fn(&mut M, &Turn<'_, S>) + 'static,
    ) -> Invariant {
        let mut memory = M::default();
        let check = move |host: &Host, now: Duration, node: usize| {
            let mut is_checked = false;
            let mut look = |state: &dyn Any| {
                if let Some(state) = S::from_any(state) {
                    let turn = Turn {
                        node: &host.names()[node],
                        now,
                        state,
                        is_durable: host.is_durable(node),
                        host,
                    };
                    check(&mut memory, &turn);
                    is_checked = true;
                }
            };
            host.look_at(node, &mut look);
            is_checked
        };
        Invariant {
            check: Box::new(check),
            state: Some(StateType::of::<S>()),
            checked: 0,
            is_eventual: false,
        }
    }

    /// Creates a check of the nodes with the state type `S`, which runs once, at
    /// the end of a run. `check` gets the states of the running nodes by their names, and
    /// panics if something is wrong.
    pub fn eventually<S: CheckedState + ?Sized>(
        check: impl Fn(&BTreeMap<&str, &S>) + 'static,
    ) -> Invariant {
        let check = move |host: &Host, _: Duration, _: usize| {
            let mut is_checked = false;
            with_states(host, &[], 0, &mut |states| {
                is_checked = !states.is_empty();
                if is_checked {
                    check(&states.iter().copied().collect());
                }
            });
            is_checked
        };
        Invariant {
            check: Box::new(check),
            state: Some(StateType::of::<S>()),
            checked: 0,
            is_eventual: true,
        }
    }

    /// Checks the invariant after a turn of a node.
    ///
    /// # Errors
    /// If the invariant does not hold.
    #[doc(hidden)]
    pub fn check(&mut self, host: &Host, now: Duration, node: usize) -> Result<(), Violation> {
        let checked = crate::panic::catch_parts(|| (self.check)(host, now, node));
        self.checked += u64::from(checked != Ok(false));
        if checked.is_err() {
            host.note_violation(node);
        }
        checked.map(drop).map_err(|(message, place)| Violation {
            message,
            place,
            node: host.names()[node].clone(),
            step: None,
            states: host.state_excerpts(&[node]),
        })
    }
}

/// States with the names of their nodes.
type NamedStates<'a, S> = [(&'a str, &'a S)];

/// Passes all states of the type `S` to `look`: the `earlier` ones, and those from node `next` on. A node
/// lends its state only during a call, so the function calls itself inside that call.
fn with_states<S: CheckedState + ?Sized>(
    host: &Host,
    earlier: &NamedStates<'_, S>,
    next: usize,
    look: &mut dyn FnMut(&NamedStates<'_, S>),
) {
    let Some(name) = host.names().get(next) else {
        return look(earlier);
    };
    let mut has_state = false;
    host.look_at(next, &mut |state| {
        if let Some(state) = S::from_any(state) {
            has_state = true;
            with_states(
                host,
                &[earlier, &[(name.as_str(), state)]].concat(),
                next + 1,
                look,
            );
        }
    });
    if !has_state {
        with_states(host, earlier, next + 1, look);
    }
}

struct Invariants {
    all: Vec<Invariant>,
    /// The first violation.
    violation: Option<Violation>,
    /// The state types of the nodes that had turns, if an invariant has not checked any state.
    seen: Vec<&'static str>,
}

impl Observer for Invariants {
    fn observe(&mut self, host: &Host, now: Duration, node: usize, step: Option<&Trigger>) {
        if self.violation.is_some() {
            return;
        }
        for invariant in &mut self.all {
            if !invariant.is_eventual
                && let Err(violation) = invariant.check(host, now, node)
            {
                let step = step.and_then(|step| host.describe(node, step));
                self.violation = Some(Violation { step, ..violation });
                return;
            }
            if invariant.checked == 0
                && let Some(state) = host.state_type(node)
                && !self.seen.contains(&state.name)
            {
                self.seen.push(state.name);
            }
        }
    }
}

impl Host {
    /// Runs the checks that must hold [eventually](Invariant::eventually).
    ///
    /// # Errors
    /// If one of them does not hold.
    pub fn check_eventually(&mut self, now: Duration) -> Result<(), Violation> {
        let taken = self
            .observer::<Invariants>()
            .map(|invariants| std::mem::take(&mut invariants.all));
        let mut all = taken.unwrap_or_default();
        let mut eventual = all.iter_mut().filter(|invariant| invariant.is_eventual);
        let checked = eventual.try_for_each(|invariant| invariant.check(self, now, 0));
        if let Some(invariants) = self.observer::<Invariants>() {
            invariants.all = all;
        }
        checked
    }
}

/// The methods of [`Invariant`] that are not part of the API.
pub trait InvariantExt {
    /// Creates an invariant for nodes of any state type. `check` gets all nodes, the time, and the number of
    /// the node that had a turn.
    fn of_host(check: impl FnMut(&Host, Duration, usize) + 'static) -> Invariant;
}

impl InvariantExt for Invariant {
    fn of_host(mut check: impl FnMut(&Host, Duration, usize) + 'static) -> Invariant {
        Invariant {
            check: Box::new(move |host, now, node| {
                check(host, now, node);
                true
            }),
            state: None,
            checked: 0,
            is_eventual: false,
        }
    }
}

/// The invariants of a [`Host`], which are not part of its API.
pub trait HostInvariants {
    /// Makes the host check these invariants after each message and each timer of a node.
    fn set_invariants(&mut self, all: Vec<Invariant>);

    /// Checks the invariants at the end of a node's turn, after its output was taken.
    ///
    /// # Errors
    /// If an invariant does not hold now, or did not hold after an earlier step of any node.
    fn check_invariants(&mut self, now: Duration, node: usize) -> Result<(), Violation>;

    /// Returns for each invariant of a state type the number of states that it has checked, or why it has
    /// checked none.
    fn checked_states(&mut self) -> Vec<Result<u64, String>>;
}

impl HostInvariants for Host {
    fn set_invariants(&mut self, all: Vec<Invariant>) {
        if !all.is_empty() {
            self.set_observer(Invariants {
                all,
                violation: None,
                seen: Vec::new(),
            });
        }
    }

    fn check_invariants(&mut self, now: Duration, node: usize) -> Result<(), Violation> {
        self.show_turn(now, node);
        let invariants = self.observer::<Invariants>();
        let violation = invariants.and_then(|invariants| invariants.violation.take());
        violation.map_or(Ok(()), Err)
    }

    fn checked_states(&mut self) -> Vec<Result<u64, String>> {
        let Some(Invariants { all, seen, .. }) = self.observer() else {
            return Vec::new();
        };
        let checked = |invariant: &Invariant| {
            let wanted = invariant.state?.name;
            Some(match invariant.checked {
                0 if invariant.is_eventual => Err(format!(
                    "`eventually` takes states of the type `{wanted}`, but no running node had that type"
                )),
                0 if seen.is_empty() => Err("no node had a turn".to_owned()),
                0 => Err(format!(
                    "the invariant takes a `Turn<{wanted}>`, but the nodes have the state type `{}`; \
                     give the invariant that type",
                    seen.join("` or `")
                )),
                states => Ok(states),
            })
        };
        all.iter().filter_map(checked).collect()
    }
}
