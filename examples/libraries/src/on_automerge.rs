//! A document of automerge with a text and some keys.

use std::collections::BTreeMap;

use automerge::transaction::Transactable;
use automerge::{ActorId, Automerge, ChangeHash, ObjId, ObjType, ROOT, ReadDoc};
use glomer_test::replica::Replica;

use crate::document::Edit;

/// One replica.
#[derive(Debug)]
pub struct Document {
    doc: Automerge,
    text: ObjId,
}

impl Document {
    fn with_id(doc: Automerge, id: u64) -> Document {
        let (_, text) = doc.get(ROOT, "text").unwrap().unwrap();
        let doc = doc.with_actor(ActorId::from(id.to_be_bytes()));
        Document { doc, text }
    }
}

impl Replica<Edit> for Document {
    type Update = Vec<u8>;
    type Value = (String, BTreeMap<String, String>);

    /// All replicas start with the same change, so that they share one text.
    fn new(id: u64) -> Document {
        let mut doc = Automerge::new().with_actor(ActorId::from(b"schema"));
        let mut txn = doc.transaction();
        txn.put_object(ROOT, "text", ObjType::Text).unwrap();
        txn.commit();
        Document::with_id(doc, id)
    }

    fn edit(&mut self, edit: &Edit) -> Vec<u8> {
        let heads: Vec<ChangeHash> = self.doc.get_heads();
        let end = self.doc.length(&self.text) as u32;
        let mut txn = self.doc.transaction();
        let edited = match edit {
            Edit::Insert { at, text } => {
                txn.splice_text(&self.text, end.min(*at) as usize, 0, text)
            }
            Edit::Delete { at } if *at < end => txn.splice_text(&self.text, *at as usize, 1, ""),
            Edit::Delete { .. } => Ok(()),
            Edit::Set { key, value } => txn.put(ROOT, key, value),
            Edit::Remove { key } => txn.delete(ROOT, key),
        };
        edited.unwrap();
        txn.commit();
        self.doc.save_after(&heads)
    }

    fn apply(&mut self, update: Vec<u8>) {
        self.doc.load_incremental(&update).unwrap();
    }

    fn value(&self) -> Self::Value {
        let keys = self.doc.keys(ROOT).filter(|key| key != "text");
        let entries = keys.map(|key| {
            let (value, _) = self.doc.get(ROOT, &key).unwrap().unwrap();
            (key, value.into_string().unwrap())
        });
        (self.doc.text(&self.text).unwrap(), entries.collect())
    }

    fn save(&self) -> Option<Vec<u8>> {
        Some(self.doc.save())
    }

    fn load(id: u64, saved: &[u8]) -> Document {
        Document::with_id(Automerge::load(saved).unwrap(), id)
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        Some(
            self.doc
                .get_heads()
                .iter()
                .flat_map(|hash| hash.0)
                .collect(),
        )
    }

    fn sync_reply(&self, request: &[u8]) -> Vec<u8> {
        let (heads, _) = request.as_chunks();
        let heads: Vec<ChangeHash> = heads.iter().copied().map(ChangeHash).collect();
        self.doc.save_after(&heads)
    }
}
