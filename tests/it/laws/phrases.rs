//! The phrases that the laws look for in Glomer's output. `{}` stands for one word.
//!
//! A law that looks for an outdated phrase passes vacuously. Runs cannot reveal that, because some phrases
//! are rare and others must never appear. So a test looks for each phrase in Glomer's source.

use std::fs;
use std::path::Path;

/// Defines the phrases. If Glomer assembles one from several strings, `from` lists their source code.
macro_rules! phrases {
    ($($name:ident = $pattern:literal $(from $pieces:expr)?;)*) => {
        $(pub(crate) const $name: &str = $pattern;)*

        const SOURCES: &[(&str, &[&str])] = &[$((stringify!($name), &phrases!(@source $pattern $(, $pieces)?))),*];
    };
    (@source $pattern:literal) => { [$pattern] };
    (@source $pattern:literal, $pieces:expr) => { $pieces };
}

phrases! {
    ALL_CLEAR = "Everything looks good!";
    CAVEAT = "Valid, but ";
    CHALLENGE_DONE = "Challenge {} is done." from ["Challenge {} is {}.", "{ \"done\" }"];
    IS_STUCK = " is stuck" from ["[\"is\", \"are\"]", "{} stuck{}"];
    ARE_STUCK = " are stuck" from ["[\"is\", \"are\"]", "{} stuck{}"];
    KEEPS_REFUSING = " answering `{}`" from ["{} answering `{}`{} with {}"];
    NOT_SERVED = "The first such failure at {} was the {} of {} s (operation {})"
        from ["The first such failure at {} was the {}.", "`{}` of {} (operation {})"];
    CANNOT_DO_WITHOUT = "the cluster cannot do without ";
    NONE_SUCCEEDED = "no `{}` succeeded";
    NEVER_BEGAN = "fault `{}` never began in the load phase"
        from ["the fault `{}` {}", "\"never began in the load phase\""];
    NO_EFFECT = "fault `{}` had no effect" from ["the fault `{}` {}", "\"had no effect\""];
    NO_OPERATION = "clients performed no operation";
    NOT_REPRODUCIBLE = "may not reproduce its run";
    SECOND_RUN = "a second run with ";
    LOST = "{} is lost" from ["value {} is lost"];
    SENT = "{} sent it to {} at {} s" from ["{} sent it to {} at {}"];
    SENT_LATE = "{} sent it to {} only at {} s" from ["{} sent it to {}{} only at {}"];
    RESENT_LATE = "{} sent it to {} again only at {} s"
        from ["{} sent it to {}{} only at {}", "\" again\""];
    NOT_RESENT = "o later message to {} shows it in plain form.";
    NOT_SENT_TO = "o message to {} shows it in plain form.";
    NOT_SENT_BY = "{} sent it to no other node.";
    OPERATION_AT = " at {} s (operation {})" from [" at {} (operation {})"];
    OPERATION_ON = " at {} s on {} (operation {})" from ["\"on {} \""];
    WHAT_IF = "set GLOMER_WHAT_IF={} GLOMER_SEED={}, and add .schedule_file(";
    KEEP = "mkdir -p {} && cp {} {}\n" from ["mkdir -p {} && cp {} {}"];
    STATE = "State of ";
    FAILURE_TABLE = "kind of failure";
}

/// Returns the Rust code under `path` as one line, without comment lines and unit tests.
fn code(path: &Path) -> String {
    if path.is_dir() {
        let entries = fs::read_dir(path).unwrap();
        return entries.map(|entry| code(&entry.unwrap().path())).collect();
    }
    if path.extension().is_none_or(|extension| extension != "rs") || path.ends_with("tests.rs") {
        return String::new();
    }
    let text = fs::read_to_string(path).unwrap();
    text.lines()
        .map(str::trim)
        .take_while(|line| *line != "mod tests {")
        .filter(|line| !line.starts_with("//"))
        .map(|line| line.trim_end_matches('\\'))
        .collect()
}

/// Turns placeholders such as `{node}` and `{:.3}` into `{}`.
fn blank_placeholders(code: &str) -> String {
    let in_placeholder = |c: char| c.is_alphanumeric() || "_:.".contains(c);
    code.split_inclusive('{')
        .map(|piece| match piece.trim_start_matches(in_placeholder) {
            rest if rest.starts_with('}') => rest,
            _ => piece,
        })
        .collect()
}

#[test]
fn each_phrase_is_still_in_the_source() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let crates = ["glomer-checkers-core", "glomer-test", "glomer-workbench"];
    let code = crates.map(|name| code(&root.join(name).join("src")));
    let code = blank_placeholders(&code.concat());
    let outdated: Vec<_> = SOURCES
        .iter()
        .filter(|(_, pieces)| !pieces.iter().all(|piece| code.contains(piece)))
        .collect();
    assert!(
        outdated.is_empty(),
        "Glomer no longer prints these phrases; update them in tests/it/laws/phrases.rs: {outdated:#?}"
    );
}
