//! Follows which messages and committed offsets each thread has seen since the final phase began.
//!
//! Each poll commits what it returns. So a thread polls its two new keys, and its node must then list both offsets.
//! After another message to the second key, the thread polls the last message of each key while the other key has
//! none to return. The node must then list the new offset beside the old one of the first key. If the run requires
//! progress, the [edge cases](super::edge_cases) follow.

use std::collections::BTreeMap;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::{Operation, Outcome};

use super::edge_cases::EdgeCases;
use super::{
    KEYS_AT_ONCE, Offsets, Op, Output, PROBE_MESSAGES, assign, key_of, merge, name, poll,
    polled_offsets, send_op, sent, sent_offset,
};
use crate::workloads::{Readback, Setting, Stage, Unseen};

pub(super) struct LogReads {
    /// The highest offset of each key that a client has sent or polled.
    highest: Offsets,
    /// The index of the probe that sent each key and offset.
    sends: BTreeMap<(u64, i64), usize>,
    /// The highest message that a probe tried to send.
    last_message: i64,
    threads: Vec<Reader>,
    nodes: Vec<String>,
    requires_progress: bool,
    /// Whether a node must keep each commit. A lost one only repeats some polls, so replicas may trade that for speed.
    keeps_commits: bool,
}

#[derive(Clone, Default)]
struct Reader {
    polled: Offsets,
    /// The highest committed offsets that its node has returned.
    listed: Offsets,
    /// The keys that its client polls without a gap.
    assigned: Vec<u64>,
    has_timed_out: bool,
    /// The new keys of its probes, each with its last offset.
    probed: Vec<(u64, i64)>,
    /// One of these, until a single reply has had them all as committed.
    unlisted: Option<(u64, i64)>,
    /// Whether the last reply lacked it.
    has_missed_commit: bool,
    /// Number of its messages to these keys.
    sent: usize,
    edge_cases: Option<EdgeCases>,
}

impl Reader {
    fn has_written_again(&self) -> bool {
        self.sent > 2 * PROBE_MESSAGES
    }

    fn note_probe(&mut self, key: u64, offset: i64) {
        if self.has_written_again() {
            self.edge_cases = Some(EdgeCases::new(key, offset, self.probed[0]));
            return;
        }
        if self.probed.len() < 2 && self.probed.iter().all(|(probed, _)| *probed != key) {
            self.probed.push((key, offset));
        }
        if let Some(probed) = self.probed.iter_mut().find(|(probed, _)| *probed == key) {
            probed.1 = offset;
            self.sent += 1;
        }
        if self.has_written_again() {
            let (first, last) = self.probed[0];
            self.polled.insert(first, last.saturating_sub(1));
        }
        self.assigned.clear();
        self.unlisted = self.probed.first().copied();
    }

    fn note_poll(&mut self, offsets: &Offsets) {
        merge(&mut self.polled, offsets);
        if let Some(edge_cases) = &mut self.edge_cases {
            edge_cases.note_poll(offsets);
        }
        // Its client has skipped to the end of the other key.
        if self.has_written_again() {
            self.assigned.clear();
        }
    }

    fn note_listing(&mut self, committed: &Edn) {
        let entries = committed.as_map().unwrap_or_default().iter();
        let mut committed = Offsets::new();
        committed
            .extend(entries.filter_map(|(key, offset)| Some((key_of(key)?, offset.as_int()?))));
        if self.unlisted.is_some() {
            let mut probed = self.probed.iter().copied();
            self.unlisted = probed.find(|(key, offset)| committed.get(key) < Some(offset));
        }
        self.has_missed_commit = self.unlisted.is_some();
        if let Some(edge_cases) = &mut self.edge_cases {
            edge_cases.note_listing(&committed);
        }
        merge(&mut self.listed, &committed);
        self.assigned.clear();
    }
}

impl LogReads {
    pub(super) fn new(setting: &Setting) -> LogReads {
        LogReads {
            highest: Offsets::new(),
            sends: BTreeMap::new(),
            last_message: 0,
            threads: vec![Reader::default(); setting.concurrency],
            nodes: setting.client_nodes().to_vec(),
            requires_progress: setting.requires_progress,
            keeps_commits: setting.nodes.len() == 1,
        }
    }

    /// Returns the keys that a reader has not polled to their ends, each with its polled and its highest offset.
    fn lacking(&self, reader: &Reader) -> Vec<(u64, i64, i64)> {
        let all = self.highest.iter();
        let all =
            all.map(|(key, last)| (*key, reader.polled.get(key).copied().unwrap_or(-1), *last));
        all.filter(|(_, polled, last)| polled < last).collect()
    }

    /// Returns the threads whose second write a reader's node has not listed as committed, with their nodes.
    fn unlisted_writers(&self, reader: &Reader) -> Vec<(&String, &Reader)> {
        if !self.requires_progress || !reader.has_written_again() {
            return Vec::new();
        }
        let is_unlisted = |(_, writer): &(&String, &Reader)| {
            let is_higher = |(key, offset): &(u64, i64)| reader.listed.get(key) < Some(offset);
            writer.has_written_again() && is_higher(&writer.probed[1])
        };
        let writers = self.nodes.iter().zip(&self.threads);
        writers.filter(is_unlisted).collect()
    }

    /// Returns the next read of a reader that has polled its two new keys.
    fn after_polls(&self, reader: &Reader, count: u64) -> Option<(Op, Unseen)> {
        // The commit may never show, and the checker must not take the message of the third key for lost then.
        let polls_first = reader.has_missed_commit
            && reader
                .edge_cases
                .as_ref()
                .is_some_and(EdgeCases::awaits_message);
        if let Some((key, offset)) = reader.unlisted
            && !polls_first
        {
            let is_forgotten = reader.listed.get(&key) >= Some(&offset);
            let when = if is_forgotten {
                " after the commit of another key"
            } else {
                ""
            };
            let example = format!(
                "the committed offset {offset} of key {}, in `list_committed_offsets_ok`{when}",
                name(key)
            );
            let keys = reader.probed.iter().map(|(key, _)| *key);
            let unseen = Unseen {
                is_guaranteed: self.keeps_commits,
                ..Unseen::new(count, example, [])
            };
            return Some((assign(keys), unseen));
        }
        if let Some(edge_cases) = &reader.edge_cases
            && let Some(read) = edge_cases.unseen(&reader.assigned, count, self.keeps_commits)
        {
            return Some(read);
        }

        // Each node may keep its own committed offsets, so this comes after all that is guaranteed.
        let mut writers = self.unlisted_writers(reader).into_iter();
        let (node, writer) = writers.find(|(_, writer)| writer.unlisted.is_none())?;
        let (key, offset) = writer.probed[1];
        let example = format!("{node}'s committed offset {offset} of key {}", name(key));
        let unseen = Unseen {
            is_guaranteed: false,
            ..Unseen::new(count, example, [])
        };
        Some((assign([key]), unseen))
    }
}

impl Readback<Op, Output> for LogReads {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Op, Output>) {
        if let (Stage::Probe, Some((_, message))) = (stage, sent(&operation.op)) {
            self.last_message = self.last_message.max(message.as_int().unwrap_or(0));
        }
        let reader: &mut Reader = &mut self.threads[thread];
        if let (Op::Poll(_), None) = (&operation.op, operation.output())
            && let Some(edge_cases) = &mut reader.edge_cases
        {
            edge_cases.note_failed_poll();
        }

        match (&operation.op, &operation.outcome) {
            (Op::Send(_), Outcome::Ok(output)) => {
                let sent = sent_offset(&output.value);
                merge(&mut self.highest, &sent);
                if let (Stage::Probe, Some((key, offset))) = (stage, sent.into_iter().next()) {
                    self.sends.insert((key, offset), operation.invoked.index);
                    reader.note_probe(key, offset);
                }
            }
            (Op::Poll(_), Outcome::Ok(output)) => match stage {
                Stage::Main => merge(&mut self.highest, &polled_offsets(&output.value)),
                _ => reader.note_poll(&polled_offsets(&output.value)),
            },
            _ if stage == Stage::Main => {}
            (
                _,
                Outcome::Ok(Output {
                    committed: Some(committed),
                    ..
                }),
            ) => reader.note_listing(committed),
            (_, Outcome::Ok(output)) => {
                let keys = output.value.as_seq().unwrap_or_default().iter();
                reader.assigned = keys.filter_map(key_of).collect();
            }
            (op, Outcome::Info) => {
                reader.assigned.clear();
                reader.has_timed_out |= matches!(op, Op::Poll(_));
            }
            (_, Outcome::Fail) => {}
        }
    }

    fn repeat_probes(&mut self) {
        for reader in &mut self.threads {
            reader.probed.clear();
            reader.unlisted = None;
            reader.sent = 0;
            reader.edge_cases = None;
        }
    }

    fn second_write(&self, thread: usize) -> Option<Op> {
        let reader = &self.threads[thread];
        let [_, (key, _)] = reader.probed[..] else {
            return None;
        };
        let message = self.last_message.wrapping_add(1);
        if !reader.has_written_again() {
            return Some(send_op(key, message.into()));
        }

        let probed = self.threads.iter().flat_map(|reader| &reader.probed);
        let third = EdgeCases::key(probed.max()?.0, thread)?;
        (self.requires_progress && reader.edge_cases.is_none())
            .then(|| send_op(third, message.into()))
    }

    fn unseen(&self, thread: usize) -> Option<(Op, Unseen)> {
        let reader = &self.threads[thread];
        let mut lacking = self.lacking(reader);
        let listings = usize::from(reader.unlisted.is_some()) + self.unlisted_writers(reader).len();
        let edge_cases = reader.edge_cases.as_ref().map_or(0, EdgeCases::remaining);
        let counts = lacking
            .iter()
            .map(|(_, polled, last)| last.abs_diff(*polled));
        let count: u64 = counts.fold((listings + edge_cases) as u64, u64::saturating_add);
        // The poll of another thread would commit, and so hide that a node lacks a commit.
        let follows_commits =
            |reader: &Reader| reader.unlisted.is_some() || reader.has_written_again();
        if self.threads.iter().any(follows_commits) {
            lacking.retain(|(key, ..)| reader.probed.iter().any(|(probed, _)| probed == key));
        }
        let Some((key, polled, last)) = lacking.first() else {
            return self.after_polls(reader, count);
        };

        let is_assigned = reader.assigned.contains(key);
        // The first thread of a node reads for those that lost their clients.
        if thread >= self.nodes.len() && !is_assigned {
            return None;
        }
        let keys = lacking.iter().take(if reader.has_timed_out {
            1
        } else {
            KEYS_AT_ONCE
        });
        let op = if is_assigned {
            poll()
        } else if reader.has_written_again() {
            let starts = reader.probed.iter().map(|(probed, end)| {
                let before = if probed == key { polled } else { end };
                (name(*probed), before.saturating_add(1).into())
            });
            Op::assign_at(starts.collect())
        } else {
            Op::assign_at(
                keys.map(|(key, polled, _)| (name(*key), (polled + 1).into()))
                    .collect(),
            )
        };
        let example = format!("offset {last} of key {}", name(*key));
        let send = self.sends.get(&(*key, *last)).copied();
        Some((op, Unseen::new(count, example, send)))
    }
}
