//! Puts a refutation into words: each forced order of two writes, its reason, and the cycle.

use super::history::CompactHistory;
use super::schedule::{Cause, Edge};
use super::search::{Basis, Choice, premises};
use super::versions::Versions;
use crate::checker::txn::why::{Dependency, Evidence, ForcedOrder, Sentence};
use crate::edn::Edn;
use crate::history::Excerpt;

pub(super) struct Proof<'a> {
    pub(super) history: &'a CompactHistory,
    pub(super) versions: &'a Versions,
    pub(super) choices: &'a [Choice],
}

impl Proof<'_> {
    pub(super) fn evidence(&self, mut cycle: Vec<Edge>) -> Evidence {
        // Real time takes several edges, so the cycle must not begin among them.
        let last = cycle.iter().rposition(|edge| edge.cause != Cause::RealTime);
        cycle.rotate_left(last.map_or(0, |last| last + 1));
        let cited = premises(&cycle, self.choices, |basis| match basis {
            Basis::Forced { path, .. } => path,
            _ => &[],
        });
        let orders = cited
            .into_iter()
            .filter_map(|choice| self.forced_order(&self.choices[choice]));
        Evidence::Proof(orders.collect(), self.dependencies(&cycle))
    }

    fn forced_order(&self, choice: &Choice) -> Option<ForcedOrder> {
        let writer = |version: usize| Some(self.end(self.versions.all[version].writer?));
        let first = writer(choice.first)?;
        let second = writer(choice.second)?;
        let key = self.key(choice.first);
        let text = format!("T{first} must have written key {key} before T{second}");
        let claim = Sentence::new(text, vec![first, second], Some(key.0));
        let mut argument = claim.clone();
        let why = match &choice.basis {
            Basis::Known | Basis::Guess => return None,
            Basis::Reversed(_) => {
                "otherwise, each order of the remaining writes has a cycle".to_owned()
            }
            Basis::Forced { path, reader } => {
                let steps = self.dependencies(path);
                argument.ends.extend(steps.iter().map(|step| step.to));
                argument
                    .keys
                    .extend(steps.iter().filter_map(|step| step.key.clone()));
                let mut reasons: Vec<String> = steps.into_iter().map(|step| step.why).collect();
                reasons.extend(reader.map(|reader| {
                    format!(
                        "yet T{} read {} from T{second}",
                        self.end(reader),
                        self.version(choice.second)
                    )
                }));
                reasons.join("; ")
            }
        };
        argument.text = format!("{}: {why}", claim.text);
        Some(ForcedOrder { claim, argument })
    }

    fn dependencies(&self, edges: &[Edge]) -> Vec<Dependency> {
        let mut edges = edges.to_vec();
        edges.retain(|edge| edge.cause != Cause::SameTxn);
        let runs = edges.chunk_by(|edge, next| {
            edge.cause == next.cause && matches!(edge.cause, Cause::RealTime | Cause::Session)
        });
        let steps = runs.map(|run| {
            let from = self.end(run[0].from.txn());
            let to = self.end(run[run.len() - 1].to.txn());
            let (relation, why) = self.describe(run[0].cause, from, to);
            Dependency {
                from,
                to,
                relation: relation.to_owned(),
                why,
                key: self.key_of(run[0].cause),
            }
        });
        steps.collect()
    }

    fn key_of(&self, cause: Cause) -> Option<Edn> {
        let version = match cause {
            Cause::Read(version) | Cause::Listed(version) => version,
            _ => self.choices[cause.choice()?].first,
        };
        Some(self.key(version).0.clone())
    }

    /// Returns Elle's name for a dependency, and its reason.
    fn describe(&self, cause: Cause, from: usize, to: usize) -> (&'static str, String) {
        let overwrote = |first, second| {
            let first = self.version(first);
            let second = self.version(second);
            (
                "ww",
                format!("T{from} wrote {first}, and T{to} later wrote {second}"),
            )
        };
        match cause {
            Cause::RealTime => ("realtime", format!("T{from} ended before T{to} began")),
            Cause::Session | Cause::SameTxn => {
                ("process", format!("one client ran T{from} before T{to}"))
            }
            Cause::Read(version) if self.history.has_lists => {
                let key = self.key(version);
                let element = self.value(version);
                (
                    "wr",
                    format!("T{to} saw T{from}'s append of {element} to key {key}"),
                )
            }
            Cause::Read(version) => (
                "wr",
                format!("T{to} read {} from T{from}", self.version(version)),
            ),
            Cause::Listed(version) => overwrote(self.versions.all[version].previous, version),
            Cause::Overwrote(choice) => {
                overwrote(self.choices[choice].first, self.choices[choice].second)
            }
            Cause::Missed(choice) => {
                let Choice { first, second, .. } = self.choices[choice];
                let first = self.version(first);
                let second = self.version(second);
                (
                    "rw",
                    format!("T{from} read {first}, which is older than T{to}'s {second}"),
                )
            }
        }
    }

    fn end(&self, txn: usize) -> usize {
        self.history.txns[txn].end
    }

    fn key(&self, version: usize) -> Excerpt<'_> {
        Excerpt(&self.history.keys[self.versions.all[version].key].name)
    }

    fn value(&self, version: usize) -> Excerpt<'_> {
        Excerpt(&self.history.values[self.versions.all[version].value])
    }

    fn version(&self, version: usize) -> String {
        let key = self.key(version);
        let value = self.value(version);
        match (self.history.has_lists, self.versions.all[version].writer) {
            (false, _) => format!("key {key} = {value}"),
            (true, Some(_)) => format!("key {key} = [… {value}]"),
            (true, None) => format!("key {key} = []"),
        }
    }
}
