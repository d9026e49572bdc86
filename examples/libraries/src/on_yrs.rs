//! A document of yrs with a text and a map.

use std::collections::BTreeMap;

use glomer_test::replica::Replica;
use yrs::updates::{decoder::Decode, encoder::Encode};
use yrs::{Doc, GetString, Map, ReadTxn, StateVector, Text, Transact, Update};

use crate::document::Edit;

/// One replica.
#[derive(Debug)]
pub struct Document(Doc);

impl Replica<Edit> for Document {
    type Update = Vec<u8>;
    type Value = (String, BTreeMap<String, String>);

    fn new(id: u64) -> Document {
        Document(Doc::with_client_id(id))
    }

    fn edit(&mut self, edit: &Edit) -> Vec<u8> {
        let text = self.0.get_or_insert_text("text");
        let map = self.0.get_or_insert_map("map");
        let mut txn = self.0.transact_mut();
        let end: u32 = text.len(&txn);
        match edit {
            Edit::Insert { at, text: new } => text.insert(&mut txn, end.min(*at), new),
            Edit::Delete { at } if *at < end => text.remove_range(&mut txn, *at, 1),
            Edit::Delete { .. } => {}
            Edit::Set { key, value } => drop(map.insert(&mut txn, &**key, &**value)),
            Edit::Remove { key } => drop(map.remove(&mut txn, key)),
        }
        txn.encode_update_v1()
    }

    fn apply(&mut self, update: Vec<u8>) {
        let update = Update::decode_v1(&update).unwrap();
        self.0.transact_mut().apply_update(update).unwrap();
    }

    fn value(&self) -> Self::Value {
        let text = self.0.get_or_insert_text("text");
        let map = self.0.get_or_insert_map("map");
        let txn = self.0.transact();
        let entries = map.iter(&txn);
        let entries = entries.map(|(key, value)| (key.to_owned(), value.to_string(&txn)));
        (text.get_string(&txn), entries.collect())
    }

    fn save(&self) -> Option<Vec<u8>> {
        Some(self.sync_reply(&StateVector::default().encode_v1()))
    }

    fn load(id: u64, saved: &[u8]) -> Document {
        let mut document = Document::new(id);
        document.apply(saved.to_vec());
        document
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        Some(self.0.transact().state_vector().encode_v1())
    }

    fn sync_reply(&self, request: &[u8]) -> Vec<u8> {
        let known = StateVector::decode_v1(request).unwrap();
        self.0.transact().encode_state_as_update_v1(&known)
    }
}
