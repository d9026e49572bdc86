//! Drawn changes and syncs keep the invariants of [`Names`], whichever changes a power loss then keeps.

use std::collections::{BTreeMap, BTreeSet};

use glomer_runtime::Rng;
use glomer_runtime::sim::NodeStep;

use super::names::{Change, Entry, Id, Names, ROOT, Tree};

/// Items with even numbers are folders.
fn is_folder(id: Id) -> bool {
    id.is_multiple_of(2)
}

/// Returns the names below a folder. Panics if a folder has two names.
fn below(tree: &Tree, top: Id) -> BTreeMap<Entry, Id> {
    let mut names = BTreeMap::new();
    let mut seen = BTreeSet::from([top]);
    let mut folders = vec![top];
    while let Some(folder) = folders.pop() {
        for (entry, &id) in tree.children(folder) {
            names.insert(entry.clone(), id);
            if is_folder(id) {
                assert!(seen.insert(id), "folder {id} has two names");
                folders.push(id);
            }
        }
    }
    names
}

fn items(tree: &Tree) -> BTreeSet<Id> {
    below(tree, ROOT).into_values().collect()
}

/// Draws a change that Linux would perform. `new` is an unused even number.
fn draw_change(rng: &Rng, tree: &Tree, new: Id) -> Option<Change> {
    let names = Vec::from_iter(below(tree, ROOT));
    let folders = names.iter().map(|(_, id)| *id).filter(|id| is_folder(*id));
    let parent = *rng.choose(&Vec::from_iter(folders.chain([ROOT])))?;
    let to: Entry = (parent, (*rng.choose(&["a", "b", "c"])?).into());
    let displaced = tree.get(&to);
    if displaced.is_some_and(|id| tree.children(id).next().is_some()) {
        return None;
    }

    let entries = match (rng.below(6), displaced) {
        (0 | 1, None) => vec![(to, Some(new + rng.below(2)))],
        (0, Some(_)) => vec![(to, None)],
        (kind, _) => {
            let (from, id) = rng.choose(&names)?.clone();
            let is_inside = parent == id || below(tree, id).values().any(|child| *child == parent);
            if is_inside
                || displaced.is_some_and(|old| old == id || is_folder(old) != is_folder(id))
            {
                return None;
            }
            let is_link = kind == 2 && displaced.is_none() && !is_folder(id);
            Vec::from_iter(
                (!is_link)
                    .then_some((from, None))
                    .into_iter()
                    .chain([(to, Some(id))]),
            )
        }
    };
    Some(Change {
        places_folder: entries.iter().any(|(_, id)| id.is_some_and(is_folder)),
        entries,
        step: NodeStep::Creation(String::new()),
        displaced,
    })
}

#[test]
fn no_sync_and_no_power_loss_loses_a_durable_item_that_still_has_a_name() {
    for seed in 0..300 {
        println!("seed {seed}");
        let rng = Rng::seeded(seed);
        let mut names = Names::default();
        for step in 1..40 {
            let durable = items(&names.durable);
            let current = items(&names.current);
            let id = *rng
                .choose(&Vec::from_iter(current.clone()))
                .unwrap_or(&ROOT);
            match rng.below(12) {
                0 => names.sync_first(rng.below(names.unsynced_count() as u64 + 1) as usize),
                1 | 2 if is_folder(id) => names.sync_folder(id),
                1 | 2 => {
                    names.sync_names_of(id);
                    assert!(items(&names.durable).contains(&id));
                }
                _ => {
                    if let Some(change) = draw_change(&rng, &names.current, 2 * step) {
                        names.change(change);
                    }
                }
            }
            assert!((&durable & &current).is_subset(&items(&names.durable)));
        }
        names.sync_first(names.unsynced_count());
        assert_eq!(below(&names.durable, ROOT), below(&names.current, ROOT));
    }
}

#[test]
fn a_file_keeps_a_name_if_a_sync_has_reused_the_one_between_its_renames() {
    let entry = |name: &str| -> Entry { (ROOT, name.into()) };
    let mut names = Names::default();
    let change = |entries| Change {
        entries,
        step: NodeStep::Creation(String::new()),
        displaced: None,
        places_folder: false,
    };
    names.change(change(vec![(entry("a"), Some(1))]));
    names.sync_names_of(1);
    names.change(change(vec![(entry("a"), None), (entry("b"), Some(1))]));
    names.change(change(vec![(entry("b"), None), (entry("c"), Some(1))]));
    names.change(change(vec![(entry("b"), Some(3))]));
    names.sync_names_of(3);
    assert_eq!(names.durable.get(&entry("a")), Some(1));

    names.sync_first(1);
    assert_eq!(names.durable.get(&entry("c")), Some(1));
}
