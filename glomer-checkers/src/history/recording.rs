//! A history read from a file, with what is needed to relate a verdict back to that file.
//!
//! Checkers see only the [`History`]. A [`Recording`] adds two things:
//!
//! - Where each entry came from, so that [`Recording::cite_reason`] can replace "operation 4" with the
//!   file's line numbers, client names and timestamps.
//! - What the reader had to guess about a custom log, such as whether the status `shed` means failure.
//!   [`Recording::confirm`] checks the alternatives, and rejects a verdict that depends on a guess.

use std::cell::OnceCell;
use std::path::Path;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, HistoryError};
use glomer_checkers_core::internal::Phrase;
use glomer_checkers_core::internal::ReasonExt;
use glomer_checkers_core::verdict::{Reason, Validity};
use rustc_hash::FxHashSet;

use super::collect::Collected;
use super::custom::{self, Guess, Log, Named, Strict, Survey, jepsen};
use super::entry::{KEY, LITERAL, OpType, Process};
use super::missing_results;
use super::order::CLIENT;
use super::origins::{Origins, Style, Terms};
use super::source::{LeftOut, Source};

/// A history from a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Recording {
    /// The history.
    pub history: History,
    /// What the reader assumed, in sentences.
    pub warnings: Vec<String>,
    caveat: Option<String>,
    /// The warning about missing results, which must be settled unless the history is invalid anyway.
    question: Option<String>,
    format: Format,
    /// Each entry's location and timestamp in the file.
    origins: Origins,
    is_truncated: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Format {
    /// The file has no entries.
    #[default]
    Empty,
    /// The native format of the named tool, Jepsen or etcd, with the guesses about it.
    Tool(&'static str, Vec<Guess>),
    /// A custom log in the strict form, which needs no guesses.
    Strict(Log),
    /// Any other custom log. The reader inferred what its keys and words mean.
    Guessed {
        log: Log,
        /// The user's `--field` and `--word` options.
        named: Box<Named>,
        /// The file's content, which [`Recording::confirm`] parses again for each alternative to a
        /// guess. Empty if there are no guesses, to save memory.
        text: String,
    },
}

impl Recording {
    fn new(format: Format, collected: Collected) -> Recording {
        Recording {
            history: History(collected.ops),
            caveat: collected.caveats.first().cloned(),
            warnings: [collected.warnings, collected.caveats].concat(),
            question: None,
            format,
            origins: collected.origins,
            is_truncated: false,
        }
    }

    pub(super) fn from_jepsen(
        mut collected: Collected,
        file: Option<&Path>,
        named: &Named,
    ) -> Recording {
        let question = missing_results::resolve(&mut collected, file, named);
        collected.warnings.extend(question.clone());
        let mut history = History(collected.ops);
        collected
            .warnings
            .extend(jepsen::apply(&mut history, named));
        collected.ops = history.0;
        let format = Format::Tool("Jepsen", jepsen::guesses(&collected, named));
        Recording {
            question,
            ..Recording::new(format, collected)
        }
    }

    pub(super) fn from_tool(tool: &'static str, collected: Collected) -> Recording {
        Recording::new(Format::Tool(tool, Vec::new()), collected)
    }

    pub(super) fn from_strict(text: &str) -> Result<Recording, HistoryError> {
        let (collected, log) = Strict::read(text)?;
        Ok(Recording::new(Format::Strict(log), collected))
    }

    pub(super) fn from_custom_log(
        source: &Source<'_>,
        survey: &Survey,
        named: &Named,
    ) -> Result<Recording, HistoryError> {
        let (collected, log) = custom::read(source, survey, named)?;
        let text = if log.guesses.is_empty() {
            ""
        } else {
            source.original()
        };
        let format = Format::Guessed {
            log,
            named: Box::new(named.clone()),
            text: text.to_owned(),
        };
        Ok(Recording::new(format, collected))
    }

    /// Drops the guesses about a history whose errors and keys mean what they say.
    #[doc(hidden)]
    pub fn trust(&mut self) {
        if let Format::Tool(_, guesses) = &mut self.format {
            guesses.clear();
        }
    }

    /// Adds warnings about the lines without an entry.
    pub(super) fn warn_about_skipped(&mut self, lines: &LeftOut) {
        if let Some(first) = lines.non_json.first() {
            self.warnings.push(match lines.non_json.len() {
                1 => format!("left out line {first}, which is not JSON"),
                count => {
                    format!("left out {count} lines that are not JSON; the first is line {first}")
                }
            });
        }
        if let Some(line) = lines.truncated {
            self.is_truncated = true;
            self.warnings.push(format!(
                "left out line {line}, the last one, which is truncated"
            ));
        }
    }

    fn custom_log(&self) -> Option<&Log> {
        match &self.format {
            Format::Strict(log) | Format::Guessed { log, .. } => Some(log),
            Format::Empty | Format::Tool(..) => None,
        }
    }

    /// Returns whether the file is a custom log, rather than a Jepsen or etcd history.
    pub fn is_own_log(&self) -> bool {
        self.custom_log().is_some()
    }

    /// Returns the first of the warnings that say why a valid history may still hide an anomaly.
    #[doc(hidden)]
    pub fn caveat(&self) -> Option<&str> {
        self.caveat.as_deref()
    }

    /// Returns whether the reader skipped a truncated last line.
    pub fn is_cut(&self) -> bool {
        self.is_truncated
    }

    /// Returns what the reader understood, as labels such as `fields` with their descriptions: which key is
    /// which field, how many operations have each outcome and by which words, and which keys it did not read.
    pub fn mapping(&self) -> Vec<(&'static str, String)> {
        let tool = match &self.format {
            Format::Empty => return Vec::new(),
            Format::Strict(_) => "the strict form",
            Format::Guessed { log, .. } => return log.mapping.clone(),
            Format::Tool(tool, _) => tool,
        };
        let count = |kind| {
            self.history
                .client_ops()
                .filter(|op| op.kind == kind)
                .count()
        };
        let [starts, ok, failed, info] =
            [OpType::Invoke, OpType::Ok, OpType::Fail, OpType::Info].map(count);
        let unknown = info + starts.saturating_sub(ok + failed + info);
        let mut lines = vec![
            ("fields", format!("those of {tool}")),
            (
                "outcomes",
                format!("{ok} ok, {failed} failed, {unknown} unknown"),
            ),
        ];
        let extra = self.history.client_ops().flat_map(|op| &op.extra);
        let others: FxHashSet<&str> = extra.map(|(name, _)| name.as_str()).collect();
        let mut others: Vec<&str> = others
            .into_iter()
            .filter(|name| ![KEY, CLIENT, LITERAL].contains(name))
            .collect();
        others.sort_unstable();
        if !others.is_empty() {
            lines.push(("other keys", custom::some_of(others)));
        }
        lines
    }

    /// Rewrites a checker's reason to cite the file's line numbers, client names and timestamps.
    #[doc(hidden)]
    pub fn cite_reason(&self, reason: &Reason) -> Reason {
        self.rewrite_reason(reason, false)
    }

    /// Rewrites a reason like [`cite_reason`](Self::cite_reason), but keeps the numbers of its operations.
    #[doc(hidden)]
    pub fn annotate_reason(&self, reason: &Reason) -> Reason {
        self.rewrite_reason(reason, true)
    }

    fn rewrite_reason(&self, reason: &Reason, keeps_numbers: bool) -> Reason {
        let terms = self.terms(keeps_numbers);
        let mut reason = (reason.clone()).rewritten(|phrase| terms.rewrite(phrase));
        reason.compare_with_jepsen();
        reason
    }

    /// Gives the entries in a checker's results the file's times, which its reasons cite.
    #[doc(hidden)]
    pub fn cite_times(&self, results: &mut Edn) {
        self.terms(false).rewrite_times(results);
    }

    /// Rewrites a checker's message, such as a warning, like [`cite_reason`](Self::cite_reason). Finds
    /// `operation 4`, `process 1` and `0.118 s` by their words.
    #[doc(hidden)]
    pub fn cite(&self, text: &str) -> String {
        self.terms(false).rewrite(&Phrase::parse(text)).to_string()
    }

    /// Rewrites a message like [`cite`](Self::cite), but keeps the numbers of its operations.
    #[doc(hidden)]
    pub fn annotate(&self, text: &str) -> String {
        self.terms(true).rewrite(&Phrase::parse(text)).to_string()
    }

    fn terms(&self, keeps_numbers: bool) -> Terms<'_> {
        let role = match self.custom_log() {
            Some(log) => log.has_clients.then_some("client"),
            None => Some("process"),
        };
        let style = Style {
            role,
            keeps_numbers,
        };
        Terms::new(&self.origins, &self.history, style)
    }

    /// Returns whether the reader treated this value as null, as it does `"not found"`.
    pub fn means_no_value(&self, value: &Edn) -> bool {
        self.custom_log()
            .is_some_and(|log| log.nil_words.contains(value))
    }

    /// Returns the history with times that suit a timeline. If the file has no times, or does not
    /// show their unit, also returns a sentence that says what the times stand for.
    pub fn into_timed_history(self) -> (History, Option<String>) {
        const MILLISECOND: i64 = 1_000_000;
        let has_unit = self.custom_log().is_none_or(|log| log.has_unit);
        let has_clients = self.custom_log().is_some_and(|log| log.has_clients);
        let mut history = self.history;
        // A client whose name is the number of its process is still a client to the reader.
        for op in history
            .0
            .iter_mut()
            .filter(|op| has_clients && op.client().is_none())
        {
            if op.process != Process::Nemesis {
                op.extra.push((CLIENT.to_owned(), op.process.into()));
            }
        }
        let times = || history.0.iter().map(|op| op.time);
        let first = times().min().unwrap_or(0);
        let last = times().max().unwrap_or(0);
        if first == last {
            let ops = history.0.iter_mut().zip(0..);
            ops.for_each(|(op, position)| op.time = position * MILLISECOND);
            let note = "The file has no times, so the timeline has 1 ms for each start and end.";
            return (history, Some(note.to_owned()));
        }
        let span = last.saturating_sub(first);
        // Without a unit, whole numbers count as nanoseconds, which are too short to see.
        let is_short = span < MILLISECOND;
        if first > span || first < 0 {
            let ops = history.0.iter_mut();
            ops.for_each(|op| op.time = op.time.saturating_sub(first));
        }
        if is_short && !has_unit {
            history.0.iter_mut().for_each(|op| op.time *= MILLISECOND);
        }
        let note =
            "The file does not show the unit of its times, so the unit of the timeline is a guess.";
        (history, (!has_unit).then(|| note.to_owned()))
    }

    /// Confirms that a verdict does not depend on a guess of the reader, such as the meaning of an
    /// unknown outcome. `check` is called with the history from each alternative reading of the file.
    /// A lock history may gain fencing tokens that way, so `check` should
    /// [`guess`](crate::objects::guess) the object again.
    ///
    /// ```
    /// use glomer_checkers::history::{History, Reader};
    /// use glomer_checkers::objects::{Expected, Object};
    ///
    /// let recording = Reader::new().read(r#"
    ///     {"op": "put", "value": 1, "status": "ok", "start": 0, "end": 1}
    ///     {"op": "put", "value": 2, "status": "shed", "start": 2, "end": 3}
    ///     {"op": "get", "value": 1, "status": "ok", "start": 4, "end": 5}"#)?;
    /// let registers = Object::named("lin-kv")?;
    /// let check = |history: &History| registers.check(history, &Expected::default()).validity();
    /// let error = recording.confirm(check(&recording.history), check).unwrap_err();
    /// assert!(error.contains("`--word info=shed`"));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// Returns an error if another reading has another verdict, or if an unread key or a missing result may
    /// hide an anomaly. The message names the guess and the options that settle it.
    pub fn confirm(
        &self,
        validity: Validity,
        check: impl Fn(&History) -> Validity,
    ) -> Result<(), String> {
        if let Some(question) = &self.question
            && validity != Validity::False
        {
            return Err(format!("no verdict, because {question}."));
        }
        if validity == Validity::Unknown {
            return Ok(());
        }
        let is_invalid = validity == Validity::False;
        if let Format::Tool(_, guesses) = &self.format {
            return custom::overturned(guesses, &Named::default(), is_invalid, |answers| {
                let mut other = self.history.clone();
                jepsen::apply(&mut other, answers);
                Some(check(&other))
            });
        }
        let Format::Guessed { log, named, text } = &self.format else {
            return Ok(());
        };
        let source = Source::new(text);
        let survey = OnceCell::new();
        custom::overturned(&log.guesses, named, is_invalid, |named| {
            let survey = survey.get_or_init(|| Survey::new(&source)).as_ref();
            // A reading that the file contradicts is not a possible one.
            let (Collected { ops, .. }, _) = custom::read(&source, survey.ok()?, named).ok()?;
            Some(check(&History(ops)))
        })
        .map_err(|refusal| refusal + &log.advice)
    }

    /// Returns the advice for a log that gets no verdict: which operations are unknown, and how to
    /// convert the log to the strict form.
    #[doc(hidden)]
    pub fn questions(&self) -> &str {
        self.custom_log().map_or("", |log| &log.advice)
    }
}
