//! Gives the methods of a part the context of the part, whoever calls them.

use crate::context::{Context, Shared};

/// A parameter whose type has the name `Context`.
///
/// An attribute sees only that name. The inherent methods apply to the context of the runtime, and those
/// of [`OtherParameter`] to any other type.
#[derive(Debug)]
pub struct Parameter<'a, C: ?Sized>(pub &'a C);

impl<'a> Parameter<'a, Context> {
    /// Returns the context of `part`.
    #[inline]
    #[track_caller]
    pub fn of<P>(self, part: &P) -> &'a Context {
        self.0.of(part)
    }

    /// Returns the context of the part that `part` shares.
    #[track_caller]
    pub fn of_shared<P>(self, part: &Shared<P>) -> &'a Context {
        // A method may be called within a `with`. Only a prefix is worth a panic there.
        if part.is_borrowed() && !self.0.core.scopes().has_prefixes() {
            return self.0;
        }
        part.read(|part| self.0.of(part))
    }
}

/// The methods of a parameter that is not the context of the runtime.
pub trait OtherParameter<'a, C: ?Sized>: Sized {
    /// Returns the parameter unchanged.
    fn of<P>(self, part: &P) -> &'a C;

    /// Returns the parameter unchanged.
    fn of_shared<P>(self, part: &P) -> &'a C {
        self.of(part)
    }
}

impl<'a, C: ?Sized> OtherParameter<'a, C> for Parameter<'a, C> {
    fn of<P>(self, _: &P) -> &'a C {
        self.0
    }
}
