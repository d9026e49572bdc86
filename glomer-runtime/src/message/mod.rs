//! Messages: their types, how to read and write them, and the error reply. `serde_json` reads and
//! writes all JSON.

mod bounds;
pub(crate) mod decode;
mod error;
mod error_chain;
pub(crate) mod error_fields;
mod fields;
pub(crate) mod floats;
mod foreign;
mod init;
mod name;
pub(crate) mod read;
pub(crate) mod tag;
mod types;
pub(crate) mod write;

pub use bounds::{AnyResult, ErrorType, Field, FieldOf, ReadBody, ReadReply, Reply, field};
pub use error::{Error, OrError};
pub use fields::Fields;
pub use foreign::Foreign;
pub use init::Init;
pub use name::{NodeName, NodeNameError, SERVICES, is_client, is_service};
pub use types::{Body, Message};
