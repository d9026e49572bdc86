//! y-octo 0.1.1. As the control, yrs reads the same updates.

use y_octo::{Doc, Text};
use yrs::updates::decoder::Decode;
use yrs::{GetString, Map, Transact};

fn text(doc: &Doc) -> Text {
    doc.get_or_create_text("text").unwrap()
}

/// Returns the update of an edit.
fn edit(doc: &Doc, change: impl FnOnce()) -> Vec<u8> {
    let known = doc.get_state_vector();
    change();
    doc.encode_state_as_update_v1(&known).unwrap()
}

fn insert(doc: &Doc, at: u64, letter: &str) -> Vec<u8> {
    edit(doc, || text(doc).insert(at, letter).unwrap())
}

fn apply(doc: &mut Doc, updates: &[&[u8]]) {
    for update in updates {
        doc.apply_update_from_binary_v1(update).unwrap();
    }
}

/// Returns the text of yrs after these updates, followed by the value of the key.
fn in_yrs(updates: &[&[u8]]) -> String {
    let doc = yrs::Doc::with_client_id(9);
    let text = doc.get_or_insert_text("text");
    let map = doc.get_or_insert_map("map");
    let mut txn = doc.transact_mut();
    for update in updates {
        txn.apply_update(yrs::Update::decode_v1(update).unwrap())
            .unwrap();
    }
    let value = map.get(&txn, "key").map(|value| value.to_string(&txn));
    text.get_string(&txn) + &value.unwrap_or_default()
}

#[test]
fn concurrent_writes() {
    let [mut one, mut two] = [1, 2].map(Doc::with_client);
    let map = |doc: &Doc| doc.get_or_create_map("map").unwrap();
    let set =
        |doc: &Doc, value: &str| edit(doc, || map(doc).insert("key".to_owned(), value).unwrap());
    let a = set(&one, "a");
    let b = set(&two, "b");
    apply(&mut one, &[&b]);
    apply(&mut two, &[&a]);
    let value = |doc: &Doc| map(doc).get("key").map(|value| value.to_string());
    assert_ne!(value(&one), value(&two));
    assert_eq!([in_yrs(&[&a, &b]), in_yrs(&[&b, &a])], ["b", "b"]);
}

/// Returns the text of a new document after these updates.
fn in_y_octo(updates: &[&[u8]]) -> String {
    let mut reader = Doc::with_client(9);
    apply(&mut reader, updates);
    text(&reader).to_string()
}

#[test]
fn early_insertions() {
    let writer = Doc::with_client(1);
    let [c, b, a] = ["c", "b", "a"].map(|letter| insert(&writer, 0, letter));
    assert_eq!(in_y_octo(&[&b, &a, &c]), "c");
    assert_eq!(in_yrs(&[&b, &a, &c]), "abc");
    assert_eq!(in_y_octo(&[&c, &b, &a]), "abc");
}

#[test]
fn early_deletion() {
    let [one, two] = [1, 2].map(Doc::with_client);
    let a = insert(&one, 0, "a");
    let b = insert(&two, 0, "b");
    let deletion = edit(&one, || text(&one).remove(0, 1).unwrap());
    assert_eq!(in_y_octo(&[&deletion, &b, &a]), "ab");
    assert_eq!(in_yrs(&[&deletion, &b, &a]), "b");
    assert_eq!(in_y_octo(&[&b, &a, &deletion]), "b");
}

#[test]
#[should_panic(expected = "attempt to subtract with overflow")]
fn insertion_panics() {
    let [mut one, two, three] = [1, 2, 3].map(Doc::with_client);
    for at in 0..4 {
        insert(&one, at, "a");
    }
    apply(&mut one, &[&insert(&three, 0, "c")]);
    insert(&one, 5, "d");
    apply(&mut one, &[&insert(&two, 0, "b")]);
    insert(&one, 2, "e");
}

#[test]
fn order_of_letters() {
    let texts = |opens_early: bool| {
        let [mut one, mut two, three] = [1, 2, 3].map(Doc::with_client);
        if opens_early {
            text(&one);
        }
        let a = insert(&two, 0, "a");
        let b = insert(&two, 1, "b");
        apply(&mut one, &[&a, &b]);
        let c = insert(&one, 2, "c");
        let d = insert(&three, 0, "d");
        apply(&mut one, &[&d]);
        apply(&mut two, &[&d, &c]);
        assert_eq!(in_yrs(&[&a, &b, &c, &d]), "abcd");
        [one, two].map(|doc| text(&doc).to_string())
    };
    assert_eq!(texts(true), ["abdc", "abcd"]);
    assert_eq!(texts(false), ["abcd", "abcd"]);
}
