//! Shows node states in a reason, and the paths at which they differ.
//!
//! Only states of one type are compared, because the roles of a cluster differ anyway.

use glomer_checkers_core::internal::{counted, shortened};

use crate::explanation::differences;

/// Maximum number of characters of a state that is shown whole.
const WHOLE: usize = 160;
/// The same for a longer state without most items of its collections.
const ABRIDGED: usize = 1_000;
/// In states up to this length, a reader sees the differences without help.
const OBVIOUS: usize = 40;
/// Maximum number of characters of a differing value, and of all values at one path.
const VALUE: usize = 80;
const VALUES: usize = 200;
/// Maximum number of differences shown.
const MAX_DIFFERENCES: usize = 10;
/// Drivers record at most this many states.
const RECORDED: usize = 5;

/// Returns the lines for the states of a cluster with this number of nodes. They leave out the `ignored` paths.
pub(super) fn lines(states: &[(String, String)], nodes: usize, ignored: &[String]) -> Vec<String> {
    let roles = roles(states).into_iter();
    let mut lines: Vec<String> = roles
        .flat_map(|role| compared("State", &role, ignored))
        .collect();
    let count = states.len();
    if count >= RECORDED && count < nodes {
        lines.push(format!("That covers only {count} of the {nodes} nodes."));
    }
    lines
}

/// Returns the paths at which states of one type differ.
pub(crate) fn differing_paths(states: &[(String, String)]) -> Vec<String> {
    let mut paths = Vec::new();
    for role in roles(states) {
        let texts: Vec<&str> = role.iter().map(|(_, state)| &**state).collect();
        paths.extend(
            differences::between(&texts)
                .into_iter()
                .map(|(path, _)| path),
        );
    }
    paths
}

fn roles(states: &[(String, String)]) -> Vec<Vec<(String, String)>> {
    let mut roles: Vec<Vec<(String, String)>> = Vec::new();
    for state in states {
        let mut earlier = roles.iter_mut();
        match earlier.find(|role| type_name(&role[0].1) == type_name(&state.1)) {
            Some(role) => role.push(state.clone()),
            None => roles.push(vec![state.clone()]),
        }
    }
    roles
}

/// Returns the name with which `Debug` begins a struct or a variant. Numbers, collections and JSON have none.
fn type_name(state: &str) -> &str {
    let end = state.find(|c: char| !c.is_alphanumeric() && c != '_');
    let name = &state[..end.unwrap_or(state.len())];
    if name.starts_with(char::is_uppercase) {
        name
    } else {
        ""
    }
}

fn brief(state: &str) -> String {
    if state.chars().count() <= WHOLE {
        return state.to_owned();
    }
    match differences::abridged(state) {
        Some(abridged) => shortened(&abridged, ABRIDGED),
        None => shortened(state, WHOLE),
    }
}

/// Returns lines with short states whole, and of long ones the first, and where they differ. `noun` is the
/// word for a state, with a capital.
pub(crate) fn compared(noun: &str, states: &[(String, String)], ignored: &[String]) -> Vec<String> {
    let texts: Vec<&str> = states.iter().map(|(_, state)| &**state).collect();
    let longest = texts.iter().map(|text| text.chars().count()).max();
    let shown = if longest > Some(WHOLE) {
        1
    } else {
        states.len()
    };
    let mut lines: Vec<String> = Vec::new();
    for (node, state) in &states[..shown] {
        lines.push(format!("{noun} of {node}: {}", brief(state)));
    }
    if longest <= Some(OBVIOUS) || states.len() < 2 {
        return lines;
    }
    let mut differing = differences::between(&texts);
    let noun = noun.to_lowercase();
    // The clock protocol marks a truncated state in this way.
    let part = match texts.iter().find(|text| text.ends_with('…')) {
        Some(text) => format!(" in their first {} KiB", text.len() >> 10),
        None => String::new(),
    };
    if differing.is_empty() {
        let nodes = counted(states.len(), "node");
        lines.push(format!("The {noun}s of {nodes} are equal{part}."));
        return lines;
    }
    differing.retain(|(path, _)| !ignored.contains(path));
    if differing.is_empty() {
        return lines;
    }

    lines.push(format!("The {noun}s differ{part}:"));
    for (path, values) in differing.iter().take(MAX_DIFFERENCES) {
        let mut groups: Vec<(Vec<&str>, &str)> = Vec::new();
        for ((node, _), value) in states.iter().zip(values) {
            match groups.iter_mut().find(|(_, known)| known == value) {
                Some((nodes, _)) => nodes.push(node),
                None => groups.push((vec![node], value)),
            }
        }
        let room = VALUE.min(VALUES / groups.len());
        let groups = groups.iter();
        let groups = groups
            .map(|(nodes, value)| format!("{} at {}", shortened(value, room), nodes.join(", ")));
        let colon = if path.is_empty() { "" } else { ": " };
        let values = groups.collect::<Vec<_>>().join("; ");
        lines.push(format!("  {path}{colon}{values}"));
    }
    if differing.len() > MAX_DIFFERENCES {
        let more = counted(differing.len() - MAX_DIFFERENCES, "other place");
        lines.push(format!("  and in {more}"));
    }
    lines
}

#[cfg(test)]
mod tests {
    fn lines(states: &[&str]) -> Vec<String> {
        let named = states.iter().enumerate();
        let named: Vec<_> = named
            .map(|(n, state)| (format!("n{n}"), (*state).to_owned()))
            .collect();
        super::lines(&named, 8, &[])
    }

    #[test]
    fn the_limits_of_a_comparison_are_named() {
        let truncated = "x".repeat(16 << 10) + "…";
        assert_eq!(
            lines(&[&*truncated; 5])[1..],
            [
                "The states of 5 nodes are equal in their first 16 KiB.",
                "That covers only 5 of the 8 nodes."
            ]
        );
    }

    #[test]
    fn long_states_show_only_their_differences() {
        let state = |last: &str, term: u8| {
            let many: Vec<String> = (0..100).map(|number| number.to_string()).collect();
            let many = many.join(", ");
            format!(
                "Node {{ name: \"a, }}\", set: Set({{{many}{last}}}), raft: Raft {{ log: [{many}{last}], term: {term} }} }}"
            )
        };
        let lines = lines(&[&state("", 1), &state(", 700", 1), &state("", 2)]);
        assert!(
            lines[0].starts_with("State of n0: Node { name: "),
            "{lines:?}"
        );
        let expected = [
            "The states differ:",
            "  set: {…} at n0, n2; {…, 700} at n1",
            "  raft.log: […] at n0, n2; […, 700] at n1",
            "  raft.term: 1 at n0, n1; 2 at n2",
        ];
        assert_eq!(lines[1..], expected);
    }

    #[test]
    fn json_and_truncated_strings_are_compared_too() {
        let long = "x".repeat(200);
        let [one, other] =
            ["1", "2"].map(|value| format!(r#"{{"a":"{long}","b":{{"c":{value}}}}}"#));
        assert_eq!(lines(&[&one, &other])[2], "  b.c: 1 at n0; 2 at n1");
        let [one, other] = ["1", "2"].map(|value| format!("Node([{long}{value}…"));
        let start = "x".repeat(20);
        assert_eq!(
            lines(&[&one, &other])[2],
            format!("  …{start}1… at n0; …{start}2… at n1")
        );
        let whole = format!("Node([{long}])");
        assert_eq!(
            lines(&[&whole, &whole])[1],
            "The states of 2 nodes are equal."
        );
        assert_eq!(lines(&["Node({5})", "Node({})"]).len(), 2);
    }
}
