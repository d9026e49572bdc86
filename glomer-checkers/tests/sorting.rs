//! The sort that is compiled once agrees with that of the standard library.

use glomer_checkers::sorting::Arrange;
use proptest::prelude::*;

proptest! {
    #[test]
    fn equal_keys_keep_their_order(mut items in prop::collection::vec((0..9_u8, any::<u8>()), 0..60)) {
        let mut expected: Vec<(u8, u8)> = items.clone();
        expected.sort_by_key(|(key, _)| *key);
        items.arrange_by_key(|(key, _)| *key);
        prop_assert_eq!(items, expected);
    }
}
