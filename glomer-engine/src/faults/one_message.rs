use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_runtime::Rng;
use glomer_runtime::sim::Handling;

use super::plan::Plan;
use super::{Effect, Fault, Strike};

const DROP: &str = "drop-next";
const DELAY: &str = "delay-next";
const HOLD: &str = "hold-next";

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

    /// Returns the value in the history and in the schedule of a run, which describes the whole
    /// fault.
    fn value(&self, from: &str, to: &str) -> Edn {
        let mut link = vec![Edn::from(from), Edn::from(to), Edn::from(&*self.kind)];
        let how = match self.how {
            Handling::Drop => DROP,
            Handling::Delay(by) => {
                link.push(Edn::from(by.as_millis() as u64));
                DELAY
            }
            _ => HOLD,
        };
        Edn::map([(how, Edn::vector(link))])
    }

    /// Reads the effect from such a value. `index` returns the index of a node by its name. Returns
    /// `None` if a node is unknown.
    pub(super) fn effect_of(value: &Edn, index: impl Fn(&str) -> Option<usize>) -> Option<Effect> {
        let (how, link) = [DROP, DELAY, HOLD]
            .into_iter()
            .find_map(|how| Some((how, value.get(how)?.as_seq()?)))?;
        let [from, to, kind, rest @ ..] = link else {
            return None;
        };
        let from = index(from.name()?)?;
        let to = index(to.name()?)?;
        let kind = kind.name()?.to_owned();
        Some(match how {
            DROP => Effect::DropNext(from, to, kind),
            DELAY => {
                let by = rest.first()?.as_int()?.try_into().ok()?;
                Effect::DelayNext(from, to, kind, Duration::from_millis(by))
            }
            _ => Effect::HoldNext(from, to, kind),
        })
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
        let value = match nodes[..] {
            [from, to, ..] => self.value(&names[from], &names[to]),
            _ => Edn::Nil,
        };
        let index = |name: &str| names.iter().position(|node| node == name);
        Strike {
            effects: OneMessage::effect_of(&value, index).into_iter().collect(),
            value,
            done: None,
        }
    }

    fn end(&self, _: &Plan) -> Strike {
        Strike::network_healed([Effect::Release])
    }
}
