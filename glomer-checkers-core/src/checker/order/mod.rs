//! Searches an order of operations that explains their results, according to a [`Model`] of the
//! object.

mod calls;
mod deep;
mod linearizable;
mod model;
pub(crate) mod search;
mod sequential;
mod space;
mod why;

use crate::history::typed::Operation;

pub(crate) use calls::{Ending, Found};
pub use linearizable::linearizable;
pub(crate) use linearizable::{Searched, search_each};
pub use model::{Effect, Model};
pub use sequential::sequentially_consistent;

/// Operations of a history.
type Operations<'h, M> = Vec<&'h Operation<<M as Model>::Op, <M as Model>::Output>>;
