//! What the workbench observes in a node, and what it decides for it. A node works without any of this.
//!
//! A driver turns hooks on, and takes what they have recorded. The node calls them in these places:
//!
//! | call | when |
//! | --- | --- |
//! | `Hooks::begin_line`, `Hooks::begin_timer` | before each line of input, and each timer |
//! | `Hooks::end_input` | after either |
//! | `Node::note_timer` | after each timer |
//! | `Node::note_step` | after each call of a function, and each poll of a task |
//! | `Hooks::trace` | at each [`TraceEvent`] |
//!
//! These calls only record. Of all hooks, only `Context::choose` changes what a node does.

mod cases;
mod choices;
mod follow;
mod holdings;
mod report;
mod running;
mod shown;
mod states;
mod trace;
mod trigger;

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

pub(crate) use self::cases::Cases;
pub(crate) use self::choices::Choices;
pub use self::choices::{Chooser, Chosen};
use self::follow::Following;
pub use self::follow::{FollowedStep, FollowedTurn, SourceFunction, WHOLE_STATE, message_key};
pub use self::holdings::{Holdings, occurrences};
pub(crate) use self::report::{TurnReport, TurnReporter};
pub use self::running::log_to_running_node;
pub(crate) use self::shown::Shown;
pub use self::shown::{AnyText, Show};
pub use self::states::StateBudget;
pub(crate) use self::states::StateChanges;
pub use self::trace::TraceEvent;
pub use self::trigger::FiredTimer;
pub(crate) use self::trigger::Trigger;

/// The hooks of one node. Each is empty, and records nothing, until the driver turns it on.
#[derive(Default)]
pub(crate) struct Hooks {
    cases: OnceCell<Rc<Cases>>,
    choices: OnceCell<Rc<Choices>>,
    events: OnceCell<RefCell<Vec<TraceEvent>>>,
    timers: OnceCell<RefCell<Vec<FiredTimer>>>,
    following: RefCell<Option<Box<Following>>>,
}

impl Hooks {
    /// Makes the node note its [cases](crate::Context::sometimes) in `cases`, and take the values of its
    /// [options](crate::Context::choose) from `choices`.
    pub(crate) fn join_search(&self, cases: &Rc<Cases>, choices: &Rc<Choices>) {
        self.cases.get_or_init(|| Rc::clone(cases));
        self.choices.get_or_init(|| Rc::clone(choices));
    }
}
