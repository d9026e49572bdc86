//! yrs 0.28.2, and 0.26.0 as the control.

/// Defines the script in a module, for one version of the library.
macro_rules! script {
    ($module:ident, $yrs:ident) => {
        mod $module {
            use ::$yrs::updates::decoder::Decode;
            use ::$yrs::{Doc, GetString, Text, Transact, Update};

            fn insert(doc: &Doc, index: u32, letter: &str) -> Vec<u8> {
                let text = doc.get_or_insert_text("text");
                let mut txn = doc.transact_mut();
                text.insert(&mut txn, index, letter);
                txn.encode_update_v1()
            }

            fn apply(doc: &Doc, update: &[u8]) {
                let update = Update::decode_v1(update).unwrap();
                doc.transact_mut().apply_update(update).unwrap();
            }

            /// Two authors write "abcd" with four updates. Returns the text of a reader that gets all of them
            /// in this order.
            pub(super) fn text_after(order: [usize; 4]) -> String {
                let [first, reader, second] = [0, 1, 2].map(Doc::with_client_id);
                let mut updates = vec![insert(&first, 0, "a"), insert(&first, 1, "d")];
                updates.iter().for_each(|update| apply(&second, update));
                updates.push(insert(&second, 1, "b"));
                apply(&first, &updates[2]);
                updates.push(insert(&first, 2, "c"));

                for number in order {
                    apply(&reader, &updates[number]);
                }
                let text = reader.get_or_insert_text("text");
                text.get_string(&reader.transact())
            }
        }
    };
}

script!(new, yrs);
script!(old, yrs_0_26);

#[test]
fn pending_updates() {
    assert_eq!(new::text_after([2, 3, 0, 1]), "ad");
    assert_eq!(new::text_after([0, 1, 2, 3]), "abcd");
    assert_eq!(old::text_after([2, 3, 0, 1]), "abcd");
}
