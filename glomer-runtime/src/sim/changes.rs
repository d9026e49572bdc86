//! Changes to the fate of single messages: what if this one had been lost?

use super::passage::{Dropped, Fate, MessageId, Passage};
use super::warning::warn;
use std::collections::BTreeMap;
use std::env;
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// The environment variable with changes to the messages of a test, separated by commas.
pub(super) const WHAT_IF_VARIABLE: &str = "GLOMER_WHAT_IF";

/// Maximum of all times: a year. No run lasts longer, and larger numbers would lose precision.
pub const LONGEST: Duration = Duration::from_secs(365 * 86_400);

/// Checks that a time is not above its maximum.
///
/// # Errors
/// If it is.
pub fn up_to_a_year(time: Duration) -> Result<Duration, String> {
    if time <= LONGEST {
        return Ok(time);
    }
    Err(format!(
        "{:?} s is too long; use at most {} s, which is a year",
        time.as_secs_f64(),
        LONGEST.as_secs()
    ))
}

/// A change to the fate of one message between two nodes.
///
/// In virtual time, a message has a stable name, such as "the third message from n1 to n4". The
/// text form of a change is `drop:n1:n4:3`, `deliver:n1:n4:3` or `delay:n1:n4:3:0.5`, with the
/// delay in seconds.
///
/// ```
/// use glomer_runtime::sim::MessageChange;
///
/// let change: MessageChange = "drop:n1:n4:3".parse()?;
/// assert_eq!(change.to_string(), "drop:n1:n4:3");
/// # Ok::<(), String>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MessageChange {
    /// The node that sends the message.
    pub from: String,
    /// The node that receives the message.
    pub to: String,
    /// Number of the message on the link from sender to receiver, from 1.
    pub number: u64,
    /// What happens to the message.
    pub fate: ChangedFate,
}

/// What happens to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChangedFate {
    /// The message gets lost.
    Drop,
    /// The message arrives, even if a partition or the network would drop it.
    Deliver,
    /// The message arrives later by this time.
    Delay(Duration),
}

impl ChangedFate {
    /// Describes the fate after "had", as in "what if the message had arrived?".
    #[doc(hidden)]
    pub fn as_participle(&self) -> String {
        match self {
            ChangedFate::Drop => "been lost".to_owned(),
            ChangedFate::Deliver => "arrived".to_owned(),
            ChangedFate::Delay(by) => format!("been {} s late", by.as_secs_f64()),
        }
    }
}

impl MessageChange {
    /// Creates a change to the message with this number from one node to another.
    pub fn new(from: &str, to: &str, number: u64, fate: ChangedFate) -> MessageChange {
        MessageChange {
            from: from.to_owned(),
            to: to.to_owned(),
            number,
            fate,
        }
    }

    /// Returns whether a run can have only one of this change and a later one. A message has one change, but a
    /// delivered message can also be late.
    #[doc(hidden)]
    pub fn conflicts_with(&self, later: &MessageChange) -> bool {
        let is_same_message =
            (&self.from, &self.to, self.number) == (&later.from, &later.to, later.number);
        let adds_delay =
            self.fate == ChangedFate::Deliver && matches!(later.fate, ChangedFate::Delay(_));
        is_same_message && !adds_delay
    }

    /// Returns the changes in the environment variable `GLOMER_WHAT_IF`, for a test with these nodes.
    /// Warns if there are any, because a forgotten variable may let a failing test pass.
    ///
    /// # Panics
    /// If the text is not a list of changes, or names another node.
    #[doc(hidden)]
    #[track_caller]
    #[doc(hidden)]
    pub fn of_test(nodes: &[String]) -> Vec<MessageChange> {
        let Ok(text) = env::var(WHAT_IF_VARIABLE) else {
            return Vec::new();
        };
        let read = |change: &str| -> Result<MessageChange, String> {
            let change: MessageChange = change.trim().parse()?;
            for name in [&change.from, &change.to] {
                if !nodes.contains(name) {
                    let nodes = nodes.join(" ");
                    return Err(format!(
                        "{change}: unknown node {name}; the nodes are {nodes}"
                    ));
                }
            }
            Ok(change)
        };
        let changes: Result<Vec<MessageChange>, String> = text.split(',').map(read).collect();
        let changes = changes.unwrap_or_else(|error| panic!("{WHAT_IF_VARIABLE}: {error}"));
        warn(&format!(
            "{WHAT_IF_VARIABLE} is set to {text:?}; unset it to run the test with unchanged messages"
        ));
        changes
    }
}

impl fmt::Display for MessageChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let MessageChange {
            from, to, number, ..
        } = self;
        match self.fate {
            ChangedFate::Drop => write!(f, "drop:{from}:{to}:{number}"),
            ChangedFate::Deliver => write!(f, "deliver:{from}:{to}:{number}"),
            ChangedFate::Delay(by) => {
                write!(f, "delay:{from}:{to}:{number}:{}", by.as_secs_f64())
            }
        }
    }
}

impl FromStr for MessageChange {
    type Err = String;

    fn from_str(text: &str) -> Result<MessageChange, String> {
        let wrong = || {
            format!(
                "{text:?} is not a change to a message. Write drop:n1:n4:3, deliver:n1:n4:3 or \
                 delay:n1:n4:3:0.5 for the third message from n1 to n4"
            )
        };
        let parts: Vec<&str> = text.split(':').collect();
        let (fate, from, to, number) = match parts[..] {
            ["drop", from, to, number] => (ChangedFate::Drop, from, to, number),
            ["deliver", from, to, number] => (ChangedFate::Deliver, from, to, number),
            ["delay", from, to, number, seconds] => {
                let by = seconds.parse().ok().map(Duration::try_from_secs_f64);
                let by = up_to_a_year(by.and_then(Result::ok).ok_or_else(wrong)?)?;
                (ChangedFate::Delay(by), from, to, number)
            }
            _ => return Err(wrong()),
        };
        let number = number.parse().ok().filter(|number| *number > 0);
        Ok(MessageChange::new(
            from,
            to,
            number.ok_or_else(wrong)?,
            fate,
        ))
    }
}

/// The changes on a network, and the messages that they delayed.
pub(super) struct Changes<T> {
    /// Each change, and the number of messages that its link has carried.
    all: Vec<(MessageChange, u64)>,
    /// Messages in flight that have other fates, each with the change that asks for it.
    in_flight: BTreeMap<MessageId, Vec<(ChangedFate, Option<MessageChange>)>>,
    delayed: BTreeMap<(Duration, MessageId), Passage<T>>,
    /// The changes whose messages were lost all the same.
    futile: Vec<MessageChange>,
}

impl<T> Default for Changes<T> {
    fn default() -> Changes<T> {
        Changes {
            all: Vec::new(),
            in_flight: BTreeMap::new(),
            delayed: BTreeMap::new(),
            futile: Vec::new(),
        }
    }
}

impl<T> Changes<T> {
    pub(super) fn add(&mut self, change: MessageChange) {
        self.all.push((change, 0));
    }

    pub(super) fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Counts a message on its link, and notes its changes. Of two that conflict, the first counts.
    pub(super) fn count(&mut self, id: MessageId, from: &str, to: &str) {
        for (change, sent) in &mut self.all {
            if change.from == from && change.to == to {
                *sent += 1;
                if change.number == *sent {
                    let fates = self.in_flight.entry(id).or_default();
                    let mut earlier = fates.iter().flat_map(|(_, earlier)| earlier);
                    if !earlier.any(|earlier| earlier.conflicts_with(change)) {
                        fates.push((change.fate, Some(change.clone())));
                    }
                }
            }
        }
    }

    /// Lets a message in flight arrive, whatever its change.
    pub(super) fn deliver(&mut self, id: MessageId) {
        self.in_flight
            .insert(id, vec![(ChangedFate::Deliver, None)]);
    }

    /// Describes the changes that have no effect.
    pub(super) fn unused(&self) -> impl Iterator<Item = String> {
        self.all.iter().filter_map(|(change, sent)| {
            let MessageChange {
                from, to, number, ..
            } = change;
            if sent < number {
                let messages = if *sent == 1 { "message" } else { "messages" };
                return Some(format!(
                    "{change} has no effect, since {from} sent only {sent} {messages} to {to}"
                ));
            }
            if self.futile.contains(change) {
                return Some(format!(
                    "{change} has no effect, since that message is lost anyway"
                ));
            }
            let (first, _) = self
                .all
                .iter()
                .find(|(first, _)| first.conflicts_with(change))?;
            (first != change).then(|| {
                format!(
                    "{change} has no effect, since the run already has {first}; remove one of them"
                )
            })
        })
    }

    /// Drops the changes to messages that no node has sent yet.
    pub(super) fn drop_unused(&mut self) {
        self.all.retain(|(change, sent)| *sent >= change.number);
        self.futile.clear();
    }

    /// Applies the change to an arriving message. Returns `None` if the message is delayed: by its change, or
    /// until `earliest`.
    pub(super) fn apply(
        &mut self,
        now: Duration,
        mut passage: Passage<T>,
        mut earliest: Option<Duration>,
    ) -> Option<Passage<T>> {
        for (fate, change) in self.in_flight.remove(&passage.id).unwrap_or_default() {
            match (fate, passage.fate) {
                (ChangedFate::Drop, _) => passage.fate = Fate::Dropped(Dropped::Loss),
                (ChangedFate::Deliver, Fate::Dropped(Dropped::Down))
                | (ChangedFate::Delay(_), Fate::Dropped(_)) => self.futile.extend(change),
                (ChangedFate::Deliver, _) => passage.fate = Fate::Delivered,
                (ChangedFate::Delay(by), _) => earliest = earliest.max(Some(now + by)),
            }
        }
        let Some(due) = earliest else {
            return Some(passage);
        };
        self.delayed.insert((due, passage.id), passage);
        None
    }

    /// Returns when the last of the selected delayed messages arrives.
    pub(super) fn last_due(&self, selects: impl Fn(&Passage<T>) -> bool) -> Option<Duration> {
        let last = self.delayed.iter().rfind(|(_, passage)| selects(passage));
        last.map(|((due, _), _)| *due)
    }

    /// Returns the number of delayed messages.
    pub(super) fn delayed(&self) -> usize {
        self.delayed.len()
    }

    /// Returns when the next delayed message arrives.
    pub(super) fn next_due(&self) -> Option<Duration> {
        self.delayed.first_key_value().map(|((due, _), _)| *due)
    }

    /// Returns the next delayed message that is due.
    pub(super) fn poll(&mut self, now: Duration) -> Option<Passage<T>> {
        let due = self.next_due().filter(|due| *due <= now)?;
        let (_, mut passage) = self.delayed.pop_first()?;
        passage.due = due;
        Some(passage)
    }
}
