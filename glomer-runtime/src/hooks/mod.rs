//! What the workbench observes in a node, and what it decides for it. A node works without any of this.
//!
//! A driver turns hooks on, and takes what they have recorded. The node calls them in these places:
//!
//! | call | when |
//! | --- | --- |
//! | `Hooks::begin_line`, `Hooks::begin_timer`, `Node::end_input` | around each line of input, and each timer |
//! | `Hooks::begin_step`, `Hooks::begin_poll`, `Node::note_step` | around each call of a function, and each poll of a task |
//! | the other `Hooks::note_*` | within a step: at each message, each event of an RPC, and an end other than a return |
//!
//! These calls only record. Of all hooks, only `Context::choose` and `Context::buggify` change what a node does.

mod cases;
mod choices;
mod follow;
mod holdings;
mod recorder;
mod report;
mod running;
mod shown;
mod states;
mod step;
mod trigger;

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;

pub(crate) use self::cases::Cases;
pub(crate) use self::choices::Choices;
pub use self::choices::{Chooser, Chosen};
pub use self::follow::WHOLE_STATE;
pub use self::holdings::{Holdings, occurrences};
use self::recorder::Recorder;
pub(crate) use self::report::{TurnReport, TurnReporter};
pub use self::running::log_to_running_node;
pub(crate) use self::shown::Shown;
pub use self::shown::{AnyText, Show};
pub use self::states::StateBudget;
pub(crate) use self::states::StateChanges;
pub use self::step::{
    Look, MessageRef, Recorded, SourceFunction, StepEnd, StepInput, StepRecord, StepReport,
    describe_message,
};
pub(crate) use self::trigger::Trigger;

/// The hooks of one node. Each is empty, and records nothing, until the driver turns it on.
#[derive(Default)]
pub(crate) struct Hooks {
    cases: OnceCell<Rc<Cases>>,
    choices: OnceCell<Rc<Choices>>,
    recorder: RefCell<Option<Box<Recorder>>>,
    /// Whether there is a recorder. This spares each hook the borrow.
    is_recording: Cell<bool>,
    /// The number of messages that the node has sent. A record may begin at any time, so this always counts.
    sent: Cell<u64>,
    sent_before_step: Cell<u64>,
}

impl Hooks {
    /// Makes the node note its [cases](crate::Context::sometimes) in `cases`, and take the values of its
    /// [options](crate::Context::choose) from `choices`.
    pub(crate) fn join_search(&self, cases: &Rc<Cases>, choices: &Rc<Choices>) {
        self.cases.get_or_init(|| Rc::clone(cases));
        self.choices.get_or_init(|| Rc::clone(choices));
    }
}
