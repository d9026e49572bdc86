//! What the runtime does with a message:
//!
//! | file | job |
//! | --- | --- |
//! | `by_type.rs` | finds the handler of a request by the `type` of its body |
//! | `reply.rs` | replies with `<type>_ok` or `error` when the handler returns |
//! | `acks.rs` | gives a reply to the RPC that waits for it, and ignores unknown acknowledgements |

mod acks;
mod by_type;
mod reply;

pub(crate) use self::acks::{is_reply, take_reply};
pub(crate) use self::by_type::{Target, target};
pub(crate) use self::reply::ok_header;
