//! A document of yrs with a text and a map.

use std::collections::BTreeMap;

use glomer_test::replica::{Replica, Rng};
use yrs::updates::{decoder::Decode, encoder::Encode};
use yrs::{Doc, GetString, Map, ReadTxn, StateVector, Text, Transact, Update};

/// One replica.
#[derive(Debug)]
pub struct Document(Doc);

impl Replica for Document {
    type Update = Vec<u8>;
    type Value = (String, BTreeMap<String, String>);

    fn new(id: u64) -> Document {
        Document(Doc::with_client_id(id))
    }

    fn edit(&mut self, rng: &Rng) -> Vec<u8> {
        let text = self.0.get_or_insert_text("text");
        let map = self.0.get_or_insert_map("map");
        let mut txn = self.0.transact_mut();
        let letter = char::from(b'a' + rng.below(26) as u8).to_string();
        let (key, length) = (rng.below(3).to_string(), u64::from(text.len(&txn)));
        match rng.below(8) {
            0 => drop(map.insert(&mut txn, key, letter)),
            1 => drop(map.remove(&mut txn, &key)),
            2 if length > 0 => text.remove_range(&mut txn, rng.below(length) as u32, 1),
            3 => text.insert(&mut txn, rng.below(length + 1) as u32, &letter),
            // Edits at the same place depend on each other.
            _ => text.push(&mut txn, &letter),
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
