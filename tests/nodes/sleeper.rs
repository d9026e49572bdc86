//! A node whose ids show its whole past, so that two runs have the same history only if their turns are the same.

use std::time::Duration;

use glomer_runtime::prelude::*;

/// The habits that a node can have.
pub const HABITS: [&str; 5] = ["disk", "sleep", "timer", "every", "rpc"];

#[derive(Debug)]
pub struct Sleeper {
    habits: String,
    /// A hash of all events so far, in their order and with their times.
    past: u64,
}

impl Sleeper {
    pub fn new(habits: &str) -> Sleeper {
        let habits = habits.to_owned();
        Sleeper { habits, past: 0 }
    }

    fn has(&self, habit: &str) -> bool {
        self.habits.contains(habit)
    }

    fn note(&mut self, cx: &Context, event: u64) {
        let now = cx.now().as_nanos() as u64;
        self.past = (self.past.rotate_left(7) ^ event ^ now).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        if self.has("disk") {
            cx.disk().put("past", &self.past);
        }
    }
}

#[handler("init")]
fn init(node: &mut Sleeper, cx: &Context) -> Result<(), Error> {
    if node.has("disk") {
        node.past = cx.disk().load("past")?.unwrap_or_default();
    }
    node.note(cx, cx.rng().next_u64());
    if node.has("timer") {
        cx.after(Duration::from_millis(70), Ring {});
    }
    if node.has("sleep") {
        cx.spawn_with(node, async |node, cx| {
            loop {
                cx.sleep(Duration::from_millis(90)).await;
                node.with(|node| node.note(cx, 1));
            }
        });
    }
    Ok(())
}

#[handler("ring")]
fn ring(node: &mut Sleeper, cx: &Context) {
    node.note(cx, 2);
    cx.after(Duration::from_millis(70), Ring {});
}

#[every("110ms")]
fn tick(node: &mut Sleeper, cx: &Context) {
    if node.has("every") {
        node.note(cx, 3);
    }
}

#[handler("share", reply = "past")]
fn share(node: &mut Sleeper, cx: &Context, past: u64) -> u64 {
    assert!(!node.has("fragile") || past != 1);
    node.note(cx, past);
    node.past
}

#[handler("generate", reply = "id")]
async fn generate(node: &Shared<Sleeper>, cx: &Context) -> String {
    if node.read(|node| node.has("fragile")) {
        (0..3).for_each(|past| cx.send(cx.node_id(), Share { past }));
    }
    let mut heard = 4;
    if node.read(|node| node.has("rpc"))
        && let Some(peer) = cx.peers().next()
    {
        let past = node.read(|node| node.past);
        heard = cx.rpc(peer, Share { past }).await.unwrap_or(5);
    }
    node.with(|node| {
        node.note(cx, heard);
        // With the habit `wrong`, which is none of `HABITS`, each run fails.
        format!("{:x}", if node.has("wrong") { 0 } else { node.past })
    })
}
