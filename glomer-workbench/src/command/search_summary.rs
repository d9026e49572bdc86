//! Summarizes the runs of many seeds.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Instant;

use super::attempt::CheckedRun;
use crate::engine::Hits;
use crate::outcome::results::Ending;
use crate::outcome::summary::Summary;

/// Maximum number of further seeds that are shown for a kind of failure.
const SEEDS_SHOWN: usize = 5;
/// Maximum number of kinds of warnings that are shown.
const WARNINGS_SHOWN: usize = 5;

/// The results of all seeds.
pub(super) struct SearchSummary {
    total: Option<u64>,
    began: Instant,
    pub(super) runs: Summary,
    hits: Hits,
    /// The seeds of each kind of failure, in ascending order.
    kinds: BTreeMap<String, Vec<u64>>,
    /// Each kind of failure in the words of its smallest seed.
    words: BTreeMap<String, String>,
    /// The seeds that may not repeat their runs, in ascending order, with the reasons.
    unrepeatable: BTreeMap<u64, String>,
}

impl AsMut<Summary> for SearchSummary {
    fn as_mut(&mut self) -> &mut Summary {
        &mut self.runs
    }
}

impl SearchSummary {
    /// Creates an empty summary. `total` is the number of runs; `None` without a limit.
    pub(super) fn new(total: Option<u64>, runs: Summary) -> SearchSummary {
        SearchSummary {
            total,
            began: Instant::now(),
            runs,
            hits: Hits::default(),
            kinds: BTreeMap::new(),
            words: BTreeMap::new(),
            unrepeatable: BTreeMap::new(),
        }
    }

    /// Adds what the summary of the runs lacks of a run.
    pub(super) fn count(&mut self, attempt: &CheckedRun) {
        let (seed, run) = (attempt.seed, &attempt.run);
        self.hits += run.hits;
        if attempt.has_failed() {
            let seeds = self.kinds.entry(attempt.main_failure()).or_default();
            seeds.insert(seeds.partition_point(|other| *other < seed), seed);
            if seeds[0] == seed {
                self.words
                    .insert(attempt.main_failure(), failure_in_words(attempt));
            }
        }
        let unrepeatable = run.timing.unrepeatable().map(|why| (seed, why.to_owned()));
        self.unrepeatable.extend(unrepeatable);
    }

    fn per_second(&self) -> f64 {
        self.runs.total() as f64 / self.began.elapsed().as_secs_f64()
    }

    /// Returns the progress line.
    pub(super) fn line(&self) -> String {
        let (runs, rate) = (&self.runs, self.per_second());
        let done = runs.total();
        let of = self.total.map(|total| format!(" of {total}"));
        let left = self.total.filter(|_| rate > 0.0).map(|total| {
            let left = total.saturating_sub(done) as f64 / rate;
            format!(" | {left:.0} s left")
        });
        let (of, left) = (of.unwrap_or_default(), left.unwrap_or_default());
        format!(
            "{done}{of} runs | {} | {rate:.1} per s{left}",
            runs.counts()
        )
    }
}

/// Shows the number of runs with each ending, the effects of faults, the warnings, and the kinds of
/// failures.
impl fmt::Display for SearchSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.began.elapsed().as_secs_f64();
        writeln!(
            f,
            "{} ({seconds:.1} s, {:.1} per s)",
            self.runs,
            self.per_second()
        )?;
        write!(f, "Faults struck: {}", self.hits)?;
        if self.runs.ending() == Ending::Valid {
            write!(f, "\n{}", self.runs.evidence())?;
        }
        if let Some(unreached) = self.runs.unreached() {
            let evidence = self.runs.evidence();
            write!(f, "\n{evidence}\nThe search fails because {unreached}.")?;
        }
        // The first failure may have ended the search before a fault could strike.
        for warning in self
            .runs
            .warnings()
            .iter()
            .filter(|_| self.kinds.is_empty())
        {
            write!(f, "\nWarning: {warning}")?;
        }
        let warnings = self.runs.warnings_of_runs();
        for warning in warnings.iter().take(WARNINGS_SHOWN) {
            write!(f, "\nWarning {warning}")?;
        }
        if warnings.len() > WARNINGS_SHOWN {
            let more = warnings.len() - WARNINGS_SHOWN;
            write!(
                f,
                "\n{more} more warnings; run a single seed with --seed to see all of its warnings"
            )?;
        }
        if let Some((seed, why)) = self.unrepeatable.first_key_value() {
            write!(
                f,
                "\nSeeds that may not repeat their runs: {}, first {seed}: {why}",
                self.unrepeatable.len()
            )?;
        }
        if self.kinds.is_empty() {
            return Ok(());
        }
        write!(
            f,
            "\n\n{:>6}  {:<14} kind of failure",
            "runs", "smallest seed"
        )?;
        let mut kinds: Vec<_> = self.kinds.iter().collect();
        kinds.sort_by_key(|(_, seeds)| Reverse(seeds.len()));
        for (kind, seeds) in kinds {
            let others = seeds.iter().skip(1).take(SEEDS_SHOWN);
            let others: Vec<String> = others.map(u64::to_string).collect();
            let also = if others.is_empty() {
                String::new()
            } else {
                format!(" (also {})", others.join(", "))
            };
            let kind = &self.words[kind];
            write!(f, "\n{:>6}  {:<14} {kind}{also}", seeds.len(), seeds[0])?;
        }
        Ok(())
    }
}

/// Returns the kind of a run's failure for a person. If words cannot replace all numbers of the kind, the
/// headline of this run stands for it.
pub(super) fn failure_in_words(attempt: &CheckedRun) -> String {
    let kind = with_articles(&attempt.main_failure());
    match attempt.reasons().next() {
        Some(reason) if kind.contains('#') => reason.headline().to_owned(),
        _ => kind,
    }
}

/// Returns the name of a kind of failure with articles instead of the numbers of things: `a value
/// is lost` for `value # is lost`.
fn with_articles(kind: &str) -> String {
    let words: Vec<&str> = kind.split(' ').collect();
    let mut readable: Vec<String> = Vec::new();
    let mut place = 0;
    while let Some(word) = words.get(place) {
        let begins = place == 0 || words[place - 1] == "of" || words[place - 1].ends_with(':');
        if begins && words.get(place + 1) == Some(&"#") {
            let article = if word.starts_with(['a', 'e', 'i', 'o', 'u']) {
                "an"
            } else {
                "a"
            };
            readable.push(format!("{article} {word}"));
            place += 2;
        } else {
            readable.push((*word).to_owned());
            place += 1;
        }
    }
    readable.join(" ")
}

#[cfg(test)]
mod tests {
    use super::with_articles;

    #[test]
    fn kinds_of_failures_have_articles_instead_of_numbers() {
        for (kind, expected) in [
            ("workload: value # is lost", "workload: a value is lost"),
            (
                "workload: offset # of key # has several messages",
                "workload: an offset of a key has several messages",
            ),
            (
                "element # was dequeued # times",
                "an element was dequeued # times",
            ),
            ("the sum of n# is # too low", "the sum of n# is # too low"),
        ] {
            assert_eq!(with_articles(kind), expected);
        }
    }
}
