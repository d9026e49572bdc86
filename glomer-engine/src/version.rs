//! The version that each file of a run states, so that an older Glomer refuses what it would
//! misread. A file without a version is of version 1.

use std::num::NonZeroU64;

use serde::de::Error;
use serde::{Deserialize, Serialize};

/// Returns the version of a JSON object.
///
/// # Errors
/// If it is newer than `newest`, or the text is not a JSON object.
pub fn check(text: &str, newest: u64) -> serde_json::Result<u64> {
    #[derive(Deserialize)]
    struct Header {
        version: Option<NonZeroU64>,
    }
    let header: Header = serde_json::from_str(text)?;
    let version = header.version.map_or(1, NonZeroU64::get);
    if version > newest {
        return Err(serde_json::Error::custom(format!(
            "written by a newer version of Glomer, in version {version} of its format; this Glomer \
             reads version {newest}. Use that Glomer or a later one"
        )));
    }
    Ok(version)
}

/// A JSON object with its version in front.
#[derive(Debug, Serialize)]
pub struct Versioned<'a, T> {
    /// The version of the format.
    pub version: u64,
    #[serde(flatten)]
    /// The object.
    pub object: &'a T,
}
