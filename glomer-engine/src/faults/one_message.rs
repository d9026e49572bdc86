use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::Handling;

use super::plan::Plan;
use super::{Effect, Fault, Strike};

/// Loses, delays or holds one message of a given type between two nodes. A held message arrives
/// when the fault ends. The kind of a [`Foreign`](glomer_runtime::Foreign) message counts as a type, too.
///
/// Each time, the fault draws the two nodes, unless [`between`](OneMessage::between) names them.
///
/// ```
/// use glomer_runtime::sim::ms;
/// use glomer_test::faults::OneMessage;
///
/// let lost = OneMessage::dropped("append").between("n0", "n1");
/// let late = OneMessage::delayed("vote", ms(800));
/// # let _ = (lost, late);
/// ```
#[derive(Clone, Debug)]
pub struct OneMessage {
    kind: String,
    how: Handling,
    nodes: Option<(String, String)>,
}

impl OneMessage {
    /// Returns a fault that loses the next message of this type.
    pub fn dropped(kind: &str) -> OneMessage {
        OneMessage::new(kind, Handling::Drop)
    }

    /// Returns a fault that delays the next message of this type.
    pub fn delayed(kind: &str, by: Duration) -> OneMessage {
        OneMessage::new(kind, Handling::Delay(by))
    }

    /// Returns a fault that holds the next message of this type until the fault ends.
    pub fn held(kind: &str) -> OneMessage {
        OneMessage::new(kind, Handling::Hold)
    }

    fn new(kind: &str, how: Handling) -> OneMessage {
        OneMessage {
            kind: kind.to_owned(),
            how,
            nodes: None,
        }
    }

    fn effect(&self, from: usize, to: usize) -> Effect {
        let kind = self.kind.clone();
        match self.how {
            Handling::Drop => Effect::DropNext(from, to, kind),
            // A schedule has whole milliseconds.
            Handling::Delay(by) => {
                Effect::DelayNext(from, to, kind, Duration::from_millis(by.as_millis() as u64))
            }
            _ => Effect::HoldNext(from, to, kind),
        }
    }

    /// Returns the fault of this name for the replay of a schedule, which names the message.
    pub(super) fn replayed(name: &str) -> Option<OneMessage> {
        let all = [
            Handling::Drop,
            Handling::Delay(Duration::ZERO),
            Handling::Hold,
        ];
        let mut all = all.into_iter().map(|how| OneMessage::new("", how));
        all.find(|fault| fault.name() == name)
    }

    /// Restricts the fault to messages from one node to another.
    #[must_use]
    pub fn between(mut self, from: &str, to: &str) -> OneMessage {
        self.nodes = Some((from.to_owned(), to.to_owned()));
        self
    }
}

impl Fault for OneMessage {
    fn name(&self) -> &str {
        match self.how {
            Handling::Drop => "drop-message",
            Handling::Delay(_) => "delay-message",
            _ => "hold-message",
        }
    }

    fn about(&self) -> &str {
        "one message between two nodes is lost, late or held"
    }

    fn begin(&self, plan: &Plan, rng: &Rng) -> Strike {
        let names = &plan.setting.nodes;
        let mut nodes: Vec<usize> = (0..names.len()).collect();
        rng.shuffle(&mut nodes);
        if let Some((from, to)) = &self.nodes {
            let number = |name: &String| names.iter().position(|node| node == name);
            nodes = [from, to].into_iter().filter_map(number).collect();
        }
        // The cluster may not have these nodes, or may have a single node.
        let effect = nodes
            .first_chunk()
            .map(|[from, to]| self.effect(*from, *to));
        let value = effect
            .as_ref()
            .and_then(|effect| one_message_value(effect, names));
        Strike {
            value: value.unwrap_or(Edn::Nil),
            effects: effect.into_iter().collect(),
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Release])
    }
}

/// Returns the value that describes an effect on the next message of a type, in the history.
fn one_message_value(effect: &Effect, nodes: &[String]) -> Option<Edn> {
    let (how, from, to, kind, by) = match effect {
        Effect::DropNext(from, to, kind) => ("drop-next", from, to, kind, None),
        Effect::DelayNext(from, to, kind, by) => ("delay-next", from, to, kind, Some(by)),
        Effect::HoldNext(from, to, kind) => ("hold-next", from, to, kind, None),
        _ => return None,
    };
    let link = [&nodes[*from], &nodes[*to], kind].map(|word| Edn::from(word.as_str()));
    let by = by.map(|by| Edn::from(by.as_millis() as u64));
    Some(Edn::map([(how, Edn::vector(link.into_iter().chain(by)))]))
}
