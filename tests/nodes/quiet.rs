//! A broadcast node with errors that no client sees.

use std::collections::BTreeSet;

use glomer_runtime::prelude::*;
use serde_json::json;

/// The state of the node.
#[derive(Debug, Default)]
pub struct Quiet {
    mistake: String,
    seen: BTreeSet<u64>,
}

impl Quiet {
    /// Creates a node with one of the mistakes that its functions name.
    pub fn with(mistake: &str) -> Quiet {
        Quiet {
            mistake: mistake.to_owned(),
            ..Quiet::default()
        }
    }

    fn fail_if(&self, mistake: &str) -> Result<(), Error> {
        if self.mistake == mistake {
            Err(Error::abort("out of ink"))
        } else {
            Ok(())
        }
    }
}

#[derive(serde::Deserialize)]
struct Values {
    values: Vec<u64>,
}

#[handler("topology")]
fn topology(_: &Quiet) {}

#[handler("broadcast")]
fn broadcast(node: &mut Quiet, message: u64) {
    node.seen.insert(message);
}

#[handler("read", reply = "messages")]
fn read(node: &Quiet) -> &BTreeSet<u64> {
    &node.seen
}

#[handler("offer")]
fn offer(node: &mut Quiet, Body(body): Body<Values>) -> Result<(), Error> {
    node.fail_if("handler")?;
    node.seen.extend(body.values);
    node.fail_if("harmless-error")
}

#[every("1s")]
fn gossip(node: &Quiet, cx: &Context) -> Result<(), Error> {
    node.fail_if("timer")?;
    for peer in cx.peers() {
        if node.mistake.ends_with("malformed") {
            cx.send(peer, Offer(json!({"seen": node.seen})));
        }
        if node.mistake != "malformed" {
            cx.send(peer, Offer(json!({"values": node.seen})));
        }
    }
    Ok(())
}
