//! A replica that asks for the causal order of delivery.

use glomer_test::replica::{Order, Replica};

pub(crate) struct Causal<R>(R);

impl<R: Replica<E>, E> Replica<E> for Causal<R> {
    type Update = R::Update;
    type Value = R::Value;
    const ORDER: Order = Order::Causal;

    fn new(id: u64) -> Self {
        Causal(R::new(id))
    }

    fn edit(&mut self, edit: &E) -> R::Update {
        self.0.edit(edit)
    }

    fn apply(&mut self, update: R::Update) {
        self.0.apply(update);
    }

    fn value(&self) -> R::Value {
        self.0.value()
    }

    fn save(&self) -> Option<Vec<u8>> {
        self.0.save()
    }

    fn load(id: u64, saved: &[u8]) -> Self {
        Causal(R::load(id, saved))
    }

    fn sync_request(&self) -> Option<Vec<u8>> {
        self.0.sync_request()
    }

    fn sync_reply(&self, request: &[u8]) -> R::Update {
        self.0.sync_reply(request)
    }
}
