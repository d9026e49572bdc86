//! The manual has each name of a finding.

use glomer_checkers_core::internal::Name;

use super::readme::{read, root};
use super::reference::files;

#[test]
fn the_table_has_each_name_once_and_marks_the_caveats() {
    let page = read("docs/reference/findings.md");
    let mut listed = Vec::new();
    for row in page.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<&str> = row.split(" | ").collect();
        let name = Name::parse(cells[0].trim_matches(['|', ' ', '`'])).expect(row);
        let can_be_denied = ["caveat", "warning", "as `stuck`"]
            .iter()
            .any(|word| cells[1].contains(word));
        assert_eq!(
            can_be_denied,
            Name::deniable().any(|other| other == name),
            "{row}"
        );
        listed.push(name);
    }
    listed.sort();
    assert_eq!(listed, Name::ALL);
}

#[test]
fn each_reason_of_a_built_in_checker_has_a_name() {
    for folder in ["glomer-checkers-core/src", "glomer-engine/src"] {
        for file in files(&root().join(folder), "rs") {
            let text = read(&file);
            let source = text.split("#[cfg(test)]").next().unwrap();
            let mut code = source.lines().filter(|line| !line.trim().starts_with("//"));
            let unnamed =
                code.find(|line| line.contains("Reason::new(") && !line.contains("..Reason::new("));
            assert_eq!(unnamed, None, "{}: use `Name::reason`", file.display());
        }
    }
}
