//! The workload of the ticket machine: the requests of clients, and the check of the replies.

use std::collections::HashMap;

use glomer_test::prelude::*;

use CRATE::Draw;

/// Clients draw tickets; no two get the same number.
#[derive(Clone)]
pub struct Tickets;

/// The operations of clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Op {
    Draw,
}

impl Workload for Tickets {
    const NAME: &'static str = "tickets";
    const ABOUT: &'static str = "Clients draw tickets; no two get the same number";
    type Op = Op;
    type Output = u64;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Draw)
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<u64, Error> {
        match op {
            Op::Draw => client.call(Draw {}).await,
        }
    }

    /// After the faults, each node must give out one more ticket.
    fn probe(&mut self, _node: usize, done: usize) -> Option<Op> {
        (done == 0).then_some(Op::Draw)
    }

    fn check(&self, history: &TypedHistory<Op, u64>) -> Verdict {
        let mut drawn = HashMap::new();
        for draw in history {
            // A draw that failed, or that nobody answered, has no output.
            let Some(ticket) = draw.output() else {
                continue;
            };
            if let Some(earlier) = drawn.insert(ticket, draw) {
                let given = |draw: &Operation<Op, u64>| {
                    let node = history.who(draw.process);
                    format!("{node} gave it to a client that asked at {}.", draw.invoked)
                };
                let reason = Reason::new(format!("ticket {ticket} was drawn twice"))
                    .about("ticket", ticket)
                    .because(given(earlier), [earlier.invoked.index])
                    .because(given(draw), [draw.invoked.index]);
                return Verdict::new(false).because(reason);
            }
        }
        Verdict::new(true).figure("ticket-count", drawn.len())
    }
}
