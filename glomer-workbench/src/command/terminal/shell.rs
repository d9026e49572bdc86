//! Commands as the user types them.

use std::env;
use std::path::Path;

/// Returns the words that start this program again in the same folder: its name on the PATH, its
/// path, or the alias of Cargo.
pub(crate) fn this_program() -> Vec<String> {
    if let Ok(alias) = env::var("GLOMER_ALIAS")
        && !alias.is_empty()
    {
        return vec!["cargo".to_owned(), alias];
    }

    // The alias of a crate from `glomer new` sets no variable, and runs an example.
    let typed = env::args().next().unwrap_or_default();
    let here = env::current_dir().unwrap_or_default();
    let by_cargo = env::var_os("CARGO").is_some();
    let is_example = Path::new(&typed).ends_with("examples/glomer");
    if by_cargo && is_example && here.ancestors().any(has_alias) {
        return ["cargo", "glomer"].map(str::to_owned).into();
    }
    vec![typed]
}

/// Returns the words as a command for a shell.
pub(crate) fn shell_command(words: &[String]) -> String {
    // No quoting keeps a control character from acting on the terminal.
    let is_unsafe = |c: char| c.is_control() && !matches!(c, '\n' | '\t');
    let words: Vec<String> = words
        .iter()
        .map(|word| word.replace(is_unsafe, "\u{fffd}"))
        .collect();
    shlex::try_join(words.iter().map(String::as_str)).expect("only NUL cannot be quoted")
}

/// Returns whether a folder defines the alias `cargo glomer`.
fn has_alias(folder: &Path) -> bool {
    let config = std::fs::read_to_string(folder.join(".cargo/config.toml"));
    config.is_ok_and(|text| text.lines().any(|line| line.starts_with("glomer = \"run ")))
}
