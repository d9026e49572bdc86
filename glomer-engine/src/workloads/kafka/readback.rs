//! Follows which messages and committed offsets each thread has seen since the final phase began.

use std::collections::BTreeMap;

use glomer_checkers_core::history::typed::{Operation, Outcome};

use super::{
    KEYS_AT_ONCE, Offsets, Op, Output, assign, key_of, merge, name, poll, polled_offsets,
    sent_offset,
};
use crate::workloads::{Readback, Setting, Stage, Unseen};

pub(super) struct LogReads {
    /// The highest offset of each key that a client has sent or polled.
    highest: Offsets,
    /// The index of the probe that sent each key and offset.
    sends: BTreeMap<(u64, i64), usize>,
    threads: Vec<Reader>,
    nodes: usize,
}

#[derive(Clone, Default)]
struct Reader {
    polled: Offsets,
    /// The keys that its client polls without a gap.
    assigned: Vec<u64>,
    has_timed_out: bool,
    /// The new key of its probes, and the offset of the last of them.
    probed: Option<(u64, i64)>,
    /// Whether its node has returned that offset as committed. Each poll commits what it returns.
    has_listed: bool,
}

impl LogReads {
    pub(super) fn new(setting: &Setting) -> LogReads {
        LogReads {
            highest: Offsets::new(),
            sends: BTreeMap::new(),
            threads: vec![Reader::default(); setting.concurrency],
            nodes: setting.client_nodes().len(),
        }
    }

    /// Returns the keys that a reader has not polled to their ends, each with its polled and its highest offset.
    fn lacking(&self, reader: &Reader) -> Vec<(u64, i64, i64)> {
        let all = self.highest.iter();
        let all =
            all.map(|(key, last)| (*key, reader.polled.get(key).copied().unwrap_or(-1), *last));
        all.filter(|(_, polled, last)| polled < last).collect()
    }
}

impl Readback<Op, Output> for LogReads {
    fn note(&mut self, thread: usize, stage: Stage, operation: &Operation<Op, Output>) {
        let reader: &mut Reader = &mut self.threads[thread];
        match (&operation.op, &operation.outcome) {
            (Op::Send(_), Outcome::Ok(output)) => {
                let sent = sent_offset(&output.value);
                merge(&mut self.highest, &sent);
                if stage == Stage::Probe {
                    let index = operation.invoked.index;
                    self.sends
                        .extend(sent.iter().map(|(key, offset)| ((*key, *offset), index)));
                    reader.assigned.clear();
                    reader.has_listed = false;
                    let is_new =
                        |sent: &(u64, i64)| reader.probed.is_none_or(|(key, _)| key == sent.0);
                    reader.probed = sent.into_iter().find(is_new).or(reader.probed);
                }
            }
            (Op::Poll(_), Outcome::Ok(output)) => match stage {
                Stage::Main => merge(&mut self.highest, &polled_offsets(&output.value)),
                _ => merge(&mut reader.polled, &polled_offsets(&output.value)),
            },
            _ if stage == Stage::Main => {}
            (
                _,
                Outcome::Ok(Output {
                    committed: Some(committed),
                    ..
                }),
            ) => {
                reader.has_listed = reader.probed.is_some_and(|(key, offset)| {
                    committed
                        .get(&key.to_string())
                        .and_then(|offset| offset.as_int())
                        >= Some(offset)
                });
            }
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
            reader.probed = None;
        }
    }

    fn unseen(&self, thread: usize) -> Option<(Op, Unseen)> {
        let reader = &self.threads[thread];
        let mut lacking = self.lacking(reader);
        let must_list = |reader: &Reader| reader.probed.is_some() && !reader.has_listed;
        let counts = lacking
            .iter()
            .map(|(_, polled, last)| last.abs_diff(*polled));
        let count: u64 = counts.fold(must_list(reader).into(), u64::saturating_add);
        // The commit of another thread would hide that a node forgot the one of its own client.
        if self.threads.iter().any(must_list) {
            lacking.retain(|(key, ..)| reader.probed.is_some_and(|(probed, _)| probed == *key));
        }
        let Some((key, _, last)) = lacking.first() else {
            if reader.has_listed {
                return None;
            }
            let (key, offset) = reader.probed?;
            let example = format!(
                "the committed offset {offset} of key {}, in `list_committed_offsets_ok`",
                name(key)
            );
            return Some((assign([key]), Unseen::new(count, example, [])));
        };
        let is_assigned = reader.assigned.contains(key);
        // The first thread of a node reads for those that lost their clients.
        if thread >= self.nodes && !is_assigned {
            return None;
        }
        let keys = lacking.iter().take(if reader.has_timed_out {
            1
        } else {
            KEYS_AT_ONCE
        });
        let op = if is_assigned {
            poll()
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
