//! Which runs are valid, invalid or inconclusive.

mod caveats;
mod error_fields;
mod probes;
mod shortcuts;
mod table;
mod timeouts;
