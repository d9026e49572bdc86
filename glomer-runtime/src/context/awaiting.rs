//! Names the missing `.await` if a handler uses a future like its result. rustc does that only for an `impl Future`.

use super::Rpc;
use crate::services::{KvDone, KvValue, KvValueOr};

/// Nothing implements this, so each of the methods below is an error with its message.
#[diagnostic::on_unimplemented(
    message = "this is a future, and not yet its result: add `.await` before the method",
    label = "`.await` is missing before this call",
    note = "only an `async fn` can wait; such a handler takes its state as `&Shared<State>`"
)]
pub trait Awaited {}

// The compiler checks a bound with `for<'a>` only at a call.
macro_rules! refuse_methods_of_result {
    ($future:ty $(, $parameter:ident)?) => {
        #[doc(hidden)]
        impl<$($parameter)?> $future {
            pub fn unwrap<R>(self) -> R where for<'a> &'a Self: Awaited { unreachable!() }
            pub fn unwrap_or<R>(self, _: R) -> R where for<'a> &'a Self: Awaited { unreachable!() }
            pub fn unwrap_or_default<R>(self) -> R where for<'a> &'a Self: Awaited { unreachable!() }
            pub fn expect<R>(self, _: &str) -> R where for<'a> &'a Self: Awaited { unreachable!() }
            pub fn is_ok(&self) -> bool where for<'a> &'a Self: Awaited { unreachable!() }
            pub fn is_err(&self) -> bool where for<'a> &'a Self: Awaited { unreachable!() }
        }
    };
}

refuse_methods_of_result!(Rpc<M>, M);
refuse_methods_of_result!(KvValue<T>, T);
refuse_methods_of_result!(KvValueOr<T>, T);
refuse_methods_of_result!(KvDone);
