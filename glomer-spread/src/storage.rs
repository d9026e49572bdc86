//! Stores the set on the node's disk: values of this node at once, and values of other nodes up to
//! a second later.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::holdings::{Holdings, StreamId};
use super::news::{Limits, json_len};
use super::timing::STORE_DELAY;
use glomer_runtime::{Context, Error};

/// The log. Each entry contains values and, if they are in a stream, their position there.
const LOG: &str = "spread";

/// The key that stores the version of the entries. The first entry sets it. A log
/// without this key has version 1.
const VERSION_KEY: &str = "spread version";
const VERSION: u64 = 1;

type Position = Option<(u32, u32, u64)>;

/// The changes of a set to store.
#[derive(Default)]
pub(super) struct Storage {
    is_on_disk: bool,
    /// The streams with unstored values, and the position of the first one.
    grown: BTreeMap<usize, u64>,
    /// The time at which to store them.
    due: Option<Duration>,
}

impl Storage {
    /// Returns the stored values, and separately those that are in no stream yet.
    ///
    /// An earlier version, or one with a higher line limit, may have stored a value that is too long to
    /// send. The node keeps it to itself.
    pub(super) fn load<T>(
        cx: &Context,
        limits: Limits,
    ) -> Result<(Storage, Holdings<T>, Vec<T>), Error>
    where
        T: Ord + Clone + Serialize + DeserializeOwned,
    {
        let version = cx.disk().load(VERSION_KEY)?.unwrap_or(VERSION);
        if version != VERSION {
            return Err(Error::crash(format!(
                "the set on the disk is written by a newer version of Glomer, in version {version} \
                 of its format; this node reads version {VERSION}. Build the node with that Glomer \
                 or a later one"
            )));
        }
        let fits = |value: &T| json_len(value) <= limits.value;
        let mut holdings = Holdings::new();
        let mut loose = Vec::new();
        for (_, (position, mut values)) in cx.disk().entries::<(Position, Vec<T>)>(LOG, ..)? {
            match position {
                Some((owner, run, at)) => {
                    let index = holdings.index_or_insert(StreamId { owner, run });
                    // No peer gets past a value that is too long, so its stream ends before it. The
                    // later values join another stream.
                    let has_ended = holdings.streams()[index].len() < at;
                    let kept = values.iter().take_while(|value| !has_ended && fits(value));
                    loose.extend(values.split_off(kept.count()));
                    holdings.extend(index, at, values, cx.now());
                }
                None => loose.extend(values),
            }
        }
        // At this point, the set contains only the values in streams.
        loose.retain(|value| holdings.insert(value.clone()));
        let too_long = loose.extract_if(.., |value| !fits(value)).count();
        if too_long > 0 {
            cx.log(format_args!(
                "this node does not send {too_long} of the values in its log `{LOG}`, because their JSON \
                 is longer than {} bytes; to spread them, raise GLOMER_MAX_LINE on all nodes, or over NATS, `max_payload`",
                limits.value
            ));
        }
        let storage = Storage {
            is_on_disk: true,
            ..Storage::default()
        };
        Ok((storage, holdings, loose))
    }

    pub(super) fn is_on_disk(&self) -> bool {
        self.is_on_disk
    }

    /// Stores a value of this node.
    pub(super) fn value<T: Serialize>(&mut self, cx: &Context, value: &T) {
        if self.is_on_disk {
            append(cx, &(Position::None, [value]));
            // The messages of this step wait for the disk anyway, so store everything.
            self.due = Some(cx.now());
        }
    }

    /// Notes that a stream grew.
    pub(super) fn grew(&mut self, index: usize, from: u64, now: Duration) {
        if self.is_on_disk {
            self.grown.entry(index).or_insert(from);
            self.due.get_or_insert(now + STORE_DELAY);
        }
    }

    /// Returns when to store the new parts of streams.
    pub(super) fn due(&self) -> Option<Duration> {
        self.due
    }

    /// Stores the new parts of streams, if it is time.
    pub(super) fn streams<T>(&mut self, cx: &Context, holdings: &Holdings<T>)
    where
        T: Serialize,
    {
        let is_due = self.due.take_if(|due| *due <= cx.now()).is_some();
        if !is_due {
            return;
        }
        for (index, from) in std::mem::take(&mut self.grown) {
            let stream = &holdings.streams()[index];
            let position = Some((stream.id.owner, stream.id.run, from));
            append(cx, &(position, stream.from(from)));
        }
    }
}

fn append(cx: &Context, entry: &impl Serialize) {
    let disk = cx.disk();
    if disk.range(LOG).end == 0 {
        disk.put(VERSION_KEY, &VERSION);
    }
    disk.append(LOG, entry);
}
