//! Warns if a message struct hides a trait of the standard prelude, as that of `fn send` does.
//!
//! The compiler's own error does not name the way out. Most such handlers cause no problem, and an
//! attribute sees only its own function. So this searches the text of the file for a use of the
//! trait. That is only a guess, so the result is never an error.

use proc_macro2::Ident;

const TRAITS: [&str; 8] = [
    "Clone", "Copy", "Default", "Drop", "Extend", "From", "Send", "Sync",
];

/// Returns the warning for a message struct of this name, if its file seems to use the trait.
pub(crate) fn warning(name: &Ident, wire_type: &str) -> Option<String> {
    let word = *TRAITS.iter().find(|known| name == known)?;
    let text = std::fs::read_to_string(name.span().unwrap().local_file()?).ok()?;
    let lines = text.lines().filter_map(|line| line.split("//").next());
    let mut uses = lines.flat_map(|line| {
        let places = line.match_indices(word);
        places.map(move |(at, _)| (line[..at].trim_end(), &line[at + word.len()..]))
    });
    uses.any(|(before, after)| is_trait(before, after)).then(|| {
        format!(
            "the message struct `{word}` hides the trait `{word}` in this module: choose another \
             name, `#[handler(\"{wire_type}\", message = {word}Message)]`"
        )
    })
}

/// Returns whether a name between these texts is a trait.
fn is_trait(before: &str, after: &str) -> bool {
    let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
    let is_part_of_name = after.starts_with(is_in_name);
    // A type before the colon, as in `T: Send`, begins with a capital. A field does not.
    let is_bound = before.strip_suffix(':').is_some_and(|start| {
        let name = start.rsplit(|c| !is_in_name(c)).next().unwrap_or_default();
        let is_constant = after.starts_with(" =");
        after.starts_with('>') || name.starts_with(char::is_uppercase) && !is_constant
    });
    let has_path = before.ends_with("::");
    !is_part_of_name
        && !has_path
        && (is_bound
            || before.ends_with('+')
            || before.ends_with("dyn")
            || after.starts_with(" +")
            || before.ends_with("-> impl")
            || before.ends_with(": impl")
            || before.ends_with("impl") && after.contains(" for "))
}
