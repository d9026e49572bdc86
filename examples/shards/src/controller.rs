//! The controller says which server should own each shard. It never holds data.

use glomer_runtime::prelude::*;

use crate::SHARDS;
use crate::server::Assign;

/// The state of the controller.
#[derive(Debug, Default)]
pub struct Controller {
    owners: Vec<String>,
}

#[handlers]
impl Controller {
    #[handler("init")]
    fn init(&mut self, cx: &Context) -> Result<(), Error> {
        let spread = || cx.peers().cycle().take(SHARDS).map(str::to_owned).collect();
        self.owners = cx.disk().load("owners")?.unwrap_or_else(spread);
        Ok(())
    }

    /// Returns the server that has a shard, or soon will.
    #[handler("locate", reply = "owner")]
    pub fn locate(&self, shard: usize) -> Result<String, Error> {
        let owner = self.owners.get(shard).cloned();
        owner.ok_or_else(|| Error::key_does_not_exist(format!("there is no shard {shard}")))
    }

    /// Gives a shard another owner.
    #[handler("relocate")]
    pub fn relocate(&mut self, cx: &Context, shard: usize, to: String) -> Result<(), Error> {
        self.locate(shard)?;
        if cx.peers().all(|server| server != to) {
            return Err(Error::node_not_found(format!("{to} is not a server")));
        }
        self.owners[shard] = to;
        cx.disk().put("owners", &self.owners);
        Ok(())
    }

    /// An old announcement may arrive late. It only moves a shard once more.
    #[every("250ms")]
    fn announce(&self, cx: &Context) {
        let owners = self.owners.clone();
        let announcement = Assign { owners };
        for server in cx.peers() {
            cx.send(server, &announcement);
        }
    }
}
