//! Why a node cannot continue after a panic in the current step.

use std::panic::Location;

use super::scopes::{Actor, Scopes, WHOLE};

/// A call after which a panic would leave a part with memory that its disk lacks.
#[derive(Clone, Copy)]
pub(crate) enum Fatal {
    /// A call of `end_if_step_panics`.
    Asked(&'static Location<'static>),
    /// A write of a part.
    Write(&'static Location<'static>),
    /// A write with the context of the whole state, which this part without a seal may have made.
    PossibleWrite(&'static Location<'static>, usize),
}

impl Fatal {
    /// Returns `None` for a write that no part can have made.
    pub(crate) fn from_write(
        scopes: &Scopes,
        actor: Actor,
        call: &'static Location<'static>,
    ) -> Option<Self> {
        if actor != Actor::at(WHOLE) {
            return Some(Self::Write(call));
        }
        let part = scopes
            .parts_of(WHOLE)
            .find(|part| scopes.may_act_as(*part, WHOLE, call))?;
        Some(Self::PossibleWrite(call, part))
    }

    pub(super) fn explain(self, scopes: &Scopes) -> String {
        let (Self::Asked(call) | Self::Write(call) | Self::PossibleWrite(call, _)) = self;
        let call = format!("{}:{}", call.file(), call.line());
        match self {
            Self::Asked(_) => {
                format!("the panic ends the node, as `end_if_step_panics` at {call} demands")
            }
            Self::Write(_) => {
                format!("the panic undid the write at {call}, but not the memory of its part")
            }
            Self::PossibleWrite(_, part) => format!(
                "the panic undid the write at {call}, which {} may have made; {}",
                scopes.describe(part),
                scopes.advise_seal(part)
            ),
        }
    }
}
