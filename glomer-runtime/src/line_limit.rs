//! The longest line that a node reads, in a process of its own and in the simulator.

use std::env;

/// The default limit, in bytes.
const MAX_LINE: usize = 16 * 1024 * 1024;

/// Returns the limit in bytes, which `GLOMER_MAX_LINE` may set.
pub(crate) fn from_env() -> Result<usize, String> {
    let Some(text) = env::var_os("GLOMER_MAX_LINE") else {
        return Ok(MAX_LINE);
    };
    let text = text.to_string_lossy();
    text.parse().map_err(|_| {
        format!("GLOMER_MAX_LINE: `{text}` is not a number of bytes; write one such as {MAX_LINE}")
    })
}

/// Explains why a node refuses a line.
pub(crate) fn exceeded(limit: usize) -> String {
    format!("longer than {limit} bytes (GLOMER_MAX_LINE raises the limit)")
}
