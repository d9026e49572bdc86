//! A document of y-octo with a text and a map.

use std::collections::BTreeMap;

use glomer_test::replica::Replica;
use y_octo::{Doc, Map, Text};

use crate::document::Edit;

/// One replica.
#[derive(Debug)]
pub struct Document(Doc);

impl Document {
    fn text(&self) -> Text {
        self.0.get_or_create_text("text").unwrap()
    }

    fn map(&self) -> Map {
        self.0.get_or_create_map("map").unwrap()
    }
}

impl Replica<Edit> for Document {
    type Update = Vec<u8>;
    type Value = (String, BTreeMap<String, String>);

    fn new(id: u64) -> Document {
        Document(Doc::with_client(id))
    }

    fn edit(&mut self, edit: &Edit) -> Vec<u8> {
        let known = self.0.get_state_vector();
        let end = self.text().len() as u32;
        match edit {
            Edit::Insert { at, text } => self.text().insert(end.min(*at).into(), text).unwrap(),
            Edit::Delete { at } if *at < end => self.text().remove((*at).into(), 1).unwrap(),
            Edit::Delete { .. } => {}
            Edit::Set { key, value } => self.map().insert(key.clone(), value.clone()).unwrap(),
            Edit::Remove { key } => self.map().remove(key),
        }
        self.0.encode_state_as_update_v1(&known).unwrap()
    }

    fn apply(&mut self, update: Vec<u8>) {
        self.0.apply_update_from_binary_v1(update).unwrap();
    }

    fn value(&self) -> Self::Value {
        let map: Map = self.map();
        let entries = map
            .iter()
            .map(|(key, value)| (key.to_owned(), value.to_string()));
        (self.text().to_string(), entries.collect())
    }
}
