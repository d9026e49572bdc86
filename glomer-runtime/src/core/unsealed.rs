//! Attributes disk writes by line number, for parts without `#[handlers(sealed)]`.
//!
//! A sealed part always uses its own context, so the context identifies the writer. An unsealed
//! part may write through its owner's context, so such a write is ambiguous. The call site settles
//! one case: a write within the lines of one of the owner's annotated functions is the owner's.
//!
//! This exists only for compatibility. Released programs have unsealed parts, and rely on a panic
//! when the owner's handler overwrites a part's key. New parts should be sealed, and no other
//! module should decide ownership from a source location.

use std::ops::RangeInclusive;
use std::panic::Location;

use super::scopes::Scopes;

/// The file and line range of each annotated function in a scope.
#[derive(Default)]
pub(crate) struct FunctionLines(Vec<(&'static str, RangeInclusive<u32>)>);

impl FunctionLines {
    pub(crate) fn add(&mut self, file: &'static str, lines: RangeInclusive<u32>) {
        self.0.push((file, lines));
    }

    fn contains(&self, call: &Location<'_>) -> bool {
        self.0
            .iter()
            .any(|(file, lines)| *file == call.file() && lines.contains(&call.line()))
    }
}

impl Scopes {
    /// Returns whether a call through the context of `scope` may have come from `part`.
    pub(super) fn may_act_as(&self, part: usize, scope: usize, call: &Location<'_>) -> bool {
        !self.0[part].is_sealed && self.owns(scope, part) && !self.0[scope].functions.contains(call)
    }

    /// Returns the advice for a part that may use the context of its owner.
    pub(super) fn advise_seal(&self, part: usize) -> String {
        format!(
            "if all code of `{}` uses its own context, say so with `#[handlers(sealed)]`",
            self.0[part].type_name
        )
    }
}
