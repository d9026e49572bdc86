//! Represents keys in subjects.

use glomer_runtime::sim::service::Json;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

use super::reply::error;

/// The maximum length of a key in a subject, in bytes.
const LONGEST_KEY: usize = 1024;

/// Returns the part of a subject that represents a key. Equal keys have the same part. Returns an
/// error if the key is too long.
pub(super) fn key_subject(key: &Json) -> Result<String, String> {
    let subject = escaped(key.printed());
    if subject.len() > LONGEST_KEY {
        let length = subject.len();
        return Err(error(
            12,
            &format!(
                "the key takes {length} bytes of a subject, but at most {LONGEST_KEY} are possible"
            ),
        ));
    }
    Ok(subject)
}

/// Escapes a string for a subject or a stream name. `%` and two hex digits replace each byte with a
/// special meaning.
pub(super) fn escaped(text: &str) -> String {
    const SPECIAL: &AsciiSet = &CONTROLS
        .add(b' ')
        .add(b'.')
        .add(b'*')
        .add(b'>')
        .add(b'%')
        .add(b'/')
        .add(b'\\');
    utf8_percent_encode(text, SPECIAL).to_string()
}
