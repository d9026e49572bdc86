//! The library of `docs/how-to/ship-a-protocol.md`: a value that all nodes share.

use glomer_runtime::{Disk, prelude::*, quorum};
use serde::{Serialize, de::DeserializeOwned};

/// A count of changes, and the node that made the last one. The greater version wins.
type Version = (u64, String);

/// A value that all nodes share. It uses the messages `offer` and `fetch`, and the key `latest`.
#[derive(Debug, Default)]
pub struct Latest<T> {
    version: Version,
    value: T,
}

#[handlers(sealed)]
impl<T: Clone + Serialize + DeserializeOwned + 'static> Latest<T> {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        if let Some(stored) = cx.disk().load("latest")? {
            (self.version, self.value) = stored;
        }
        Ok(())
    }

    #[every("200ms")]
    fn gossip(&self, cx: &Context) {
        for peer in cx.peers() {
            let (version, value) = self.fetch();
            cx.send(peer, Offer { version, value });
        }
    }

    #[handler("offer", from = nodes)]
    fn offer(&mut self, cx: &Context, version: Version, value: T) {
        if version > self.version {
            cx.disk().put("latest", &(&version, &value));
            self.version = version;
            self.value = value;
        }
    }

    #[handler("fetch", reply = "latest", from = nodes)]
    fn fetch(&self) -> (Version, T) {
        (self.version.clone(), self.value.clone())
    }

    /// Returns the value on this node.
    pub fn get(&self) -> &T {
        &self.value
    }

    /// Changes the value. Fails if a node could not load it.
    pub fn set(&mut self, cx: &Context, value: T) -> Result<(), Error> {
        let version = (self.version.0 + 1, cx.node_id().to_owned());
        let (version, value) = Disk::reload(&(version, value))?;
        self.offer(cx, version, value);
        Ok(())
    }

    /// Returns the latest value of a majority. Dropping the future leaves the value unchanged.
    pub async fn refresh(this: &Shared<Self>, cx: &Context) -> Result<T, Error> {
        let calls = cx.peers().map(|peer| cx.rpc(peer, Fetch::<T>::new()));
        for (version, value) in quorum(cx.node_ids().len() / 2, calls).await? {
            this.with(|this| this.offer(cx, version, value));
        }
        Ok(this.read(|this| this.value.clone()))
    }
}
