//! Sorts and groups that are compiled once agree with the standard library.

use std::collections::{BTreeMap, BTreeSet};

use glomer_checkers::sorting::{Arrange, distinct, grouped};
use proptest::prelude::*;

proptest! {
    #[test]
    fn equal_keys_keep_their_order(mut items in prop::collection::vec((0..9_u8, any::<u8>()), 0..60)) {
        let mut expected: Vec<(u8, u8)> = items.clone();
        expected.sort_by_key(|(key, _)| *key);
        items.arrange_by_key(|(key, _)| *key);
        prop_assert_eq!(items, expected);
    }

    #[test]
    fn groups_are_those_of_a_tree(items in prop::collection::vec((0..9_u8, any::<u8>()), 0..60)) {
        let mut expected: BTreeMap<u8, Vec<u8>> = BTreeMap::new();
        for (key, value) in &items {
            expected.entry(*key).or_default().push(*value);
        }
        prop_assert_eq!(grouped(items), Vec::from_iter(expected));
    }

    #[test]
    fn distinct_items_are_those_of_a_set(items in prop::collection::vec(0..20_u8, 0..60)) {
        let expected: BTreeSet<u8> = items.iter().copied().collect();
        prop_assert_eq!(distinct(items), Vec::from_iter(expected));
    }
}
