//! The version that each file of a run states, so that an older Glomer refuses what it would
//! misread. A file without a version is of version 1.

use std::num::NonZeroU64;

use serde::Serialize;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

/// Checks that a JSON object is of no newer version than `newest`.
///
/// # Errors
/// If it is newer, or the text is not a JSON object.
pub fn check(text: &str, newest: u64) -> serde_json::Result<()> {
    #[derive(Deserialize)]
    struct Header {
        version: Option<NonZeroU64>,
    }
    let Header { version } = serde_json::from_str(text)?;
    version.map_or(Ok(()), |version| refuse_newer(version, newest))
}

fn refuse_newer<E: Error>(version: NonZeroU64, newest: u64) -> Result<(), E> {
    if version.get() <= newest {
        return Ok(());
    }
    Err(E::custom(format!(
        "written by a newer version of Glomer, in version {version} of its format; this Glomer \
         reads version {newest}. Use that Glomer or a later one"
    )))
}

/// Reads the field `version` of an object, for `deserialize_with`.
///
/// # Errors
/// If it is newer than `NEWEST`.
pub(crate) fn known<'de, D: Deserializer<'de>, const NEWEST: u64>(
    input: D,
) -> Result<u64, D::Error> {
    let version = NonZeroU64::deserialize(input)?;
    refuse_newer(version, NEWEST).map(|()| version.get())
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
