//! Each change in `docs/upgrading.md` names the commit from which it holds.

use std::process::Command;

use crate::readme::{read, root};

const PAGE: &str = "docs/upgrading.md";
const FIRST_COMMIT: &str = "c5252bf1";

/// Returns the commit in the first cell of each table row. Panics if a row has none.
fn commits(page: &str) -> Vec<&str> {
    let mut commits = Vec::new();
    for row in page.lines().filter(|line| line.starts_with('|')) {
        let cell = row.split('|').nth(1).unwrap_or_default().trim();
        if cell == "since" || cell == "---" {
            continue;
        }
        let commit = cell.trim_matches('`');
        assert!(
            commit.len() == 8 && commit.bytes().all(|byte| byte.is_ascii_hexdigit()),
            "{PAGE}: this row must begin with 8 hex digits of its commit:\n{row}"
        );
        commits.push(commit);
    }
    commits
}

/// Returns what Git prints, or `None` if it fails or is not installed.
fn git(args: &[&str]) -> Option<String> {
    let output = Command::new("git")
        .args(args)
        .current_dir(root())
        .output()
        .ok()?;
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    output.status.success().then_some(printed)
}

#[test]
fn each_change_names_a_commit_of_the_history() {
    let page = read(PAGE);
    let commits = commits(&page);
    assert!(commits.len() > 50, "found only {} rows", commits.len());

    // A copy without its history may lie inside another repository, so look for Glomer's first commit.
    let history = git(&["rev-list", "HEAD"]).unwrap_or_default();
    let is_ancestor = |commit: &str| history.lines().any(|line| line.starts_with(commit));
    if !is_ancestor(FIRST_COMMIT) {
        glomer_test_machine::skip_unless_ci(
            "this folder lacks the whole history. `git fetch --unshallow` gets it.",
        );
        return;
    }
    for commit in commits {
        assert!(
            is_ancestor(commit),
            "{PAGE}: {commit} is not an ancestor of HEAD"
        );
    }
}
