//! The code that the runtime's messages advise compiles.

mod followed;

use std::fs;
use std::path::Path;

/// Code that messages quote, but that `followed.rs` cannot or need not contain.
const EXEMPT: [&str; 7] = [
    // The cause of a problem, not its remedy.
    "#[tokio::main]",
    "#[serde(untagged)]",
    "panic = \"abort\"",
    // The name of an attribute, and a trait bound.
    "#[handler]",
    "Into<glomer_runtime::Error>",
    // These need other crates.
    "use glomer_spread::{{News, Spread}};",
    "use the_library as _;",
];

/// Collects the code between backticks, outside of comments. Bare names do not count.
fn collect_quotes(path: &Path, quotes: &mut Vec<String>) {
    if path.is_dir() {
        for entry in fs::read_dir(path).unwrap() {
            collect_quotes(&entry.unwrap().path(), quotes);
        }
    } else if path.extension().is_some_and(|extension| extension == "rs") {
        let source = fs::read_to_string(path).unwrap().replace("\\\"", "\"");
        for line in source.lines().filter(|line| !line.trim().starts_with("//")) {
            let spans = line.split('`').skip(1).step_by(2);
            let code = spans.filter(|span| span.contains(['(', '[', '<', '&', '=', ';']));
            quotes.extend(code.map(str::to_owned));
        }
    }
}

/// Returns whether a line has the code, with any text for its placeholders.
fn has_code(line: &str, code: &str) -> bool {
    let mut pattern = code.replace("<_", "<…").replace("_>", "…>");
    pattern = pattern.replace("{{", "{").replace("}}", "}");
    pattern = pattern.replace("Body({name})", "Body(body)");
    pattern = pattern.replace("<{ty}>", "<T>").replace("<{Self}>", "<T>");
    for name in ["{state}", "{name}", "{wanted}", "{type_name}"] {
        pattern = pattern.replace(name, "State");
    }
    let mut pieces = pattern.split('…');
    pieces
        .try_fold(line, |rest, piece| Some(rest.split_once(piece)?.1))
        .is_some()
}

#[test]
fn all_advised_code_is_compiled() {
    let mut quotes = Vec::new();
    collect_quotes(
        &Path::new(env!("CARGO_MANIFEST_DIR")).join("src"),
        &mut quotes,
    );
    assert!(quotes.len() > 30, "{quotes:?}");
    let followed = include_str!("followed.rs").replace("]\nfn", "] fn");
    quotes.retain(|code| {
        !EXEMPT.contains(&&**code) && !followed.lines().any(|line| has_code(line, code))
    });
    assert!(quotes.is_empty(), "use these in followed.rs: {quotes:#?}");
}
