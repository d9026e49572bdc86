//! The verdict of a checker on a history.

mod free_text;
pub(crate) mod internal;
pub(crate) mod name;
pub(crate) mod phrase;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt;
use std::panic::Location;
use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;

use self::internal::{Prominence, ReasonExt, Subject, Topic};
use self::name::Name;
use crate::edn::Edn;
use crate::history::History;
use crate::verdict::phrase::{Part, Phrase, aside, phrase};
use crate::words::{ENTRY, without_numbers};

/// Whether a history is correct, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Validity {
    /// The history shows no error.
    True,
    /// The history does not show enough to decide.
    Unknown,
    /// The history shows an error.
    False,
}

impl Validity {
    /// Returns the validity that a results map holds under `:valid?`.
    pub fn of(map: &Edn) -> Option<Self> {
        Some(match map.get("valid?")? {
            Edn::Bool(valid) => (*valid).into(),
            _ => Self::Unknown,
        })
    }
}

/// Prints `valid`, `invalid` or `unknown`.
impl fmt::Display for Validity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::True => "valid",
            Self::False => "invalid",
            Self::Unknown => "unknown",
        })
    }
}

impl From<bool> for Validity {
    fn from(valid: bool) -> Self {
        if valid { Self::True } else { Self::False }
    }
}

impl From<Validity> for Edn {
    fn from(validity: Validity) -> Self {
        match validity {
            Validity::True => Self::Bool(true),
            Validity::False => Self::Bool(false),
            Validity::Unknown => Self::kw("unknown"),
        }
    }
}

/// Merges several validities: false if one is false, else unknown if one is unknown, else true.
pub fn merge_validity(verdicts: impl IntoIterator<Item = Validity>) -> Validity {
    verdicts.into_iter().max().unwrap_or(Validity::True)
}

/// An error in a history, in words: a headline and the evidence.
///
/// ```
/// use glomer_checkers::verdict::Reason;
///
/// let reason = Reason::new("value 12 is lost")
///     .because("n0 acknowledged broadcast 12 at 1.784 s.", [75])
///     .because("n2's last read, at 11.000 s (operation 326), does not have it.", [326])
///     .same_for("18 other values");
/// assert_eq!(
///     reason.to_string(),
///     "value 12 is lost.
///   n0 acknowledged broadcast 12 at 1.784 s (operation 75).
///   n2's last read, at 11.000 s (operation 326), does not have it. The same holds for \
///      18 other values."
/// );
/// assert_eq!(reason.operations(), [75, 326]);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    name: Name,
    headline: String,
    kind: Option<Cow<'static, str>>,
    /// A more general kind, of which this reason is a case.
    general_kind: Option<&'static str>,
    lines: Vec<Line>,
    others: Option<String>,
    operations: Vec<usize>,
    messages: Vec<u64>,
    nodes: Vec<String>,
    topics: Vec<Topic>,
    /// The keys that the evidence rests on, if its operations may use others, too.
    keys: Vec<Edn>,
    /// The written value that the evidence names, if its operations wrote others to the same key.
    written: Option<Edn>,
    /// The first value that a node lacks, and the index of the line on its messages, if any.
    missing: Option<(Carried, Option<usize>)>,
    /// The last line, if a known checker accepts the history.
    acceptance: Option<&'static str>,
    is_whole: bool,
    is_of_convergence: bool,
    source: Source,
}

/// The source location that created a reason. It does not make equal reasons differ.
#[derive(Clone, Copy, Debug, Eq)]
struct Source(&'static Location<'static>);

impl PartialEq for Source {
    fn eq(&self, _: &Source) -> bool {
        true
    }
}

/// The last line of a reason that exists only here.
const MAELSTROM_ACCEPTS: &str = "Maelstrom would accept this.";
/// The same for a history that is not of a run. Maelstrom uses Jepsen's checkers.
const JEPSEN_ACCEPTS: &str = "Glomer is stricter than Jepsen here.";

/// A line of a [`Reason`].
#[derive(Clone, Debug, PartialEq, Eq)]
enum Line {
    /// Sentences, and what they are about.
    Said(Phrase, Vec<Subject>, Prominence),
    /// A value whose messages explain the error. Only the journal of a run shows them.
    Carried(Carried),
}

/// A value that a node lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Carried {
    /// The value, as messages contain it.
    pub value: Edn,
    /// The node that lacks the value.
    pub node: String,
    /// The time of the read that showed it.
    pub until: Duration,
}

impl Reason {
    /// Creates a reason from its headline, without a full stop: `value 12 is lost`.
    ///
    /// The headline may contain data: shrinking keeps the failure whose reason was created at the same
    /// source location. If one call serves several failures, name each with [`of_kind`](Reason::of_kind).
    #[track_caller]
    pub fn new(headline: impl Into<String>) -> Reason {
        Reason {
            name: Name::CustomCheck,
            headline: headline.into(),
            kind: None,
            general_kind: None,
            lines: Vec::new(),
            others: None,
            operations: Vec::new(),
            messages: Vec::new(),
            nodes: Vec::new(),
            topics: Vec::new(),
            keys: Vec::new(),
            written: None,
            missing: None,
            acceptance: None,
            is_whole: false,
            is_of_convergence: false,
            source: Source(Location::caller()),
        }
    }

    /// Adds a line of evidence: one or more sentences, and the operations that they cite, by the
    /// indices of their invocations.
    ///
    /// The report links `operation 75` in the text to that operation. If the text does not name an
    /// operation, its end does.
    #[must_use]
    pub fn because(
        self,
        sentences: impl Into<String>,
        operations: impl IntoIterator<Item = usize>,
    ) -> Reason {
        let mut sentences = sentences.into();
        begin_sentence(&mut sentences);
        let cited: Vec<usize> = operations.into_iter().collect();
        let end = sentences.trim_end_matches('.').len();
        let mut phrase = Phrase::parse(&sentences[..end]);
        let unnamed = cited
            .iter()
            .filter(|index| phrase.operations().all(|named| named != **index));
        let unnamed: Vec<Phrase> = unnamed.map(|index| aside(*index).into()).collect();
        if !unnamed.is_empty() {
            phrase = phrase!("{} ({})", phrase, Phrase::join(unnamed, ", ", ", "));
        }
        self.with_line(phrase!("{}{}", phrase, &sentences[end..]), cited)
    }

    /// Names the thing that is wrong, by a field of its messages and the value there: `.about("id", 14)`.
    ///
    /// The failure of a run then shows the messages with that field and value at any depth, their requests and
    /// replies, and the turns that handled or sent one. The field may also hold a list with the value. *Why* omits the
    /// events of messages about other things, and the failure says so if no message matches. Each further call adds
    /// the messages of another thing.
    ///
    /// # Panics
    /// If the value has no form in JSON.
    #[must_use]
    #[track_caller]
    pub fn about(mut self, field: &str, value: impl Serialize) -> Reason {
        let json = serde_json::to_string(&value).and_then(|json| Edn::from_json(&json));
        self.topics.push(Topic {
            field: field.to_owned(),
            value: json.expect("the value of `about` must serialize to JSON, as in a message"),
        });
        self
    }

    /// Adds a line of evidence, and cites the operations that it names.
    #[must_use]
    pub(crate) fn says(self, mut phrase: Phrase) -> Reason {
        if let Some(Part::Text(first)) = phrase.0.first_mut() {
            begin_sentence(first);
        }
        let cited = phrase.operations().collect();
        self.with_line(phrase, cited)
    }

    fn with_line(mut self, phrase: Phrase, cited: Vec<usize>) -> Reason {
        let subjects = cited.iter().copied().map(Subject::Operation).collect();
        self.lines
            .push(Line::Said(phrase, subjects, Prominence::Main));
        self.operations.extend(cited);
        self
    }

    /// Adds a line on the messages that carried a value to a node that lacks it.
    ///
    /// The line appears only for runs of the workbench, since a history does not contain messages.
    #[must_use]
    pub fn carried(mut self, what: Carried) -> Reason {
        self.lines.push(Line::Carried(what));
        self
    }

    /// Adds further things with the same error: `18 other values`.
    #[must_use]
    pub fn same_for(mut self, others: impl Into<String>) -> Reason {
        self.others = Some(format!("The same holds for {}.", others.into()));
        self
    }

    /// Adds a last line, which says that Maelstrom would accept this.
    #[must_use]
    pub fn accepted_by_maelstrom(mut self) -> Reason {
        self.acceptance = Some(MAELSTROM_ACCEPTS);
        self
    }

    /// Returns the stable name of the finding, such as `lost-value`. The reasons of a custom checker have the name
    /// `custom-check`.
    pub fn name(&self) -> &'static str {
        self.name.as_str()
    }

    /// Sets the text that groups runs that fail in the same way. Needed only if their headlines
    /// differ in more than numbers.
    #[must_use]
    pub fn of_kind(mut self, kind: &'static str) -> Reason {
        self.kind = Some(kind.into());
        self
    }

    /// Returns the text that groups runs that fail in the same way: the one given to
    /// [`of_kind`](Reason::of_kind), or the headline with all numbers replaced by `#`.
    pub fn kind(&self) -> String {
        match &self.kind {
            Some(kind) => kind.to_string(),
            None => without_numbers(&self.headline),
        }
    }

    /// Makes the headline the kind, with its numbers: it names an anomaly such as `G1a`, and has no data.
    pub(crate) fn with_headline_as_kind(mut self) -> Reason {
        self.kind = Some(self.headline.clone().into());
        self
    }

    /// Says that the reason is a case of a more general kind.
    pub(crate) fn case_of(mut self, kind: &'static str) -> Reason {
        self.general_kind = Some(kind);
        self
    }

    /// Keeps only the first citation of each operation.
    pub(crate) fn citing_each_once(mut self) -> Reason {
        let mut cited = BTreeSet::new();
        self.operations.retain(|index| cited.insert(*index));
        self
    }

    /// Replaces the headline. An explicit kind stays.
    pub(crate) fn with_headline(mut self, headline: String) -> Reason {
        self.headline = headline;
        self
    }

    /// Cites operations that the lines already name, by the indices of their invocations.
    #[must_use]
    pub fn citing(mut self, operations: impl IntoIterator<Item = usize>) -> Reason {
        self.operations.extend(operations);
        self
    }

    /// Adds keys that the evidence rests on.
    pub(crate) fn resting_on<'k>(mut self, keys: impl IntoIterator<Item = &'k Edn>) -> Reason {
        self.keys.extend(keys.into_iter().cloned());
        self
    }

    /// Sets the written value that the evidence names.
    pub(crate) fn of_write(mut self, value: Option<Edn>) -> Reason {
        self.written = value;
        self
    }

    /// Names the key of the object in the headline.
    pub(crate) fn at_key(mut self, key: &Edn) -> Reason {
        self.headline = format!("at key {key}, {}", self.headline);
        self
    }

    /// Returns the headline, without a full stop.
    pub fn headline(&self) -> &str {
        &self.headline
    }

    /// Returns the lines of evidence.
    pub fn lines(&self) -> Vec<String> {
        let lines = self.lines_with_subjects().into_iter();
        lines.map(|(phrase, _)| phrase.to_string()).collect()
    }

    /// Returns the operations that the reason cites, by the indices of their invocations.
    pub fn operations(&self) -> &[usize] {
        &self.operations
    }

    /// Returns the numbers of the messages that the reason cites.
    pub fn messages(&self) -> &[u64] {
        &self.messages
    }

    /// Returns the numbers of the messages that the lines speak of, in ascending order. The further
    /// [`messages`](Reason::messages) belong to the cited operations, or also carried a missing value.
    pub fn named_messages(&self) -> Vec<u64> {
        let subjects = self
            .lines_with_subjects()
            .into_iter()
            .flat_map(|line| line.1);
        let messages: BTreeSet<u64> = subjects.filter_map(|subject| subject.message()).collect();
        messages.into_iter().collect()
    }

    /// Returns the nodes that the reason is about. Only the reasons of a run have them, since a history
    /// does not contain nodes.
    pub fn nodes(&self) -> &[String] {
        &self.nodes
    }
}

/// Prints the headline, then the lines of evidence.
impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.", self.headline)?;
        self.lines()
            .iter()
            .try_for_each(|line| write!(f, "\n  {line}"))
    }
}

/// Gives a leading article a capital letter. Names of nodes stay in lower case.
fn begin_sentence(text: &mut String) {
    if text.starts_with("the ") {
        text.replace_range(..1, "T");
    }
}

/// The verdict of a checker: the validity of a history, figures, and the reasons if it is invalid.
///
/// ```
/// use glomer_checkers::history::History;
/// use glomer_checkers::verdict::{Reason, Validity, Verdict};
///
/// let lost = Reason::new("value 12 is lost")
///     .because("It was acknowledged (operation 75), and is in no later read.", [75]);
/// let verdict = Verdict::new(false).figure("lost-count", 1).because(lost);
/// assert_eq!(verdict.validity(), Validity::False);
/// assert_eq!(verdict.reasons()[0].headline(), "value 12 is lost");
/// let edn = verdict.to_edn(&History::default());
/// assert_eq!(edn.to_string(), "{:valid? false, :lost-count 1}");
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    validity: Validity,
    /// Copies of a verdict share these, which saves 3 % of the instructions of a search with `lin-kv`.
    figures: Arc<Vec<(String, Edn)>>,
    /// The number of figures that results show before the validity.
    before: usize,
    reasons: Vec<Reason>,
    warnings: Vec<String>,
    /// Set if the history is inconclusive.
    lack: Option<Lack>,
}

/// What an inconclusive history lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lack {
    /// Suitable operations that succeeded.
    Results,
    /// Operations that depend on each other.
    Dependencies,
    /// A read that reveals a bank's total.
    Total,
}

impl Verdict {
    /// Creates a verdict without figures. `true` means that the history is valid.
    pub fn new(validity: impl Into<Validity>) -> Verdict {
        Verdict {
            validity: validity.into(),
            figures: Arc::default(),
            before: 0,
            reasons: Vec::new(),
            warnings: Vec::new(),
            lack: None,
        }
    }

    /// Creates the verdict `unknown`, with an error that says why the checker cannot decide. Such a run
    /// fails a search. For a history that merely has too little evidence, use
    /// [`inconclusive`](Verdict::inconclusive).
    pub fn unknown(error: impl Into<String>) -> Verdict {
        Verdict::new(Validity::Unknown).figure(ERROR, error.into())
    }

    /// Creates the verdict `unknown` for a history with no violation, but too little evidence to pass.
    /// Correct nodes have such runs, so a search continues with its next seed.
    ///
    /// ```
    /// use glomer_checkers::verdict::{Validity, Verdict};
    ///
    /// let verdict = Verdict::inconclusive("no two clients asked for the same lock");
    /// assert_eq!(verdict.validity(), Validity::Unknown);
    /// assert!(verdict.is_inconclusive());
    /// assert!(!Verdict::unknown("a reply has no token").is_inconclusive());
    /// ```
    pub fn inconclusive(why: impl Into<String>) -> Verdict {
        Verdict::unknown(why).lacking(Lack::Results)
    }

    /// Returns whether the verdict is unknown only because the history
    /// is [inconclusive](Verdict::inconclusive).
    pub fn is_inconclusive(&self) -> bool {
        self.validity == Validity::Unknown && self.lack.is_some()
    }

    /// Sets the validity to `Unknown`, because the history lacks this.
    pub(crate) fn lacking(mut self, lack: Lack) -> Verdict {
        self.lack = Some(lack);
        self.undecided()
    }

    /// Returns whether the history is inconclusive because no suitable operation succeeded.
    pub(crate) fn lacks_results(&self) -> bool {
        self.is_inconclusive() && self.lack == Some(Lack::Results)
    }

    /// Adds a figure after the existing ones. Use kebab-case for the name.
    #[must_use]
    pub fn figure(mut self, name: impl Into<String>, value: impl Into<Edn>) -> Verdict {
        Arc::make_mut(&mut self.figures).push((name.into(), value.into()));
        self
    }

    /// Adds a figure that results show before the validity, as some of Jepsen's checkers do.
    #[must_use]
    pub fn figure_before(mut self, name: impl Into<String>, value: impl Into<Edn>) -> Verdict {
        Arc::make_mut(&mut self.figures).insert(self.before, (name.into(), value.into()));
        self.before += 1;
        self
    }

    /// Adds a reason after the existing ones. Add the most important reason first.
    #[must_use]
    pub fn because(mut self, reason: Reason) -> Verdict {
        self.reasons.push(reason);
        self
    }

    /// Adds a warning, in a sentence. Warnings do not change the validity.
    #[must_use]
    pub fn warn(mut self, text: impl Into<String>) -> Verdict {
        self.warnings.push(text.into());
        self
    }

    /// Sets the validity to `False`.
    pub(crate) fn invalid(mut self) -> Verdict {
        self.validity = Validity::False;
        self
    }

    /// Sets the validity to `False`, with this reason before all others.
    pub(crate) fn refuted(mut self, reason: Reason) -> Verdict {
        self.reasons.insert(0, reason);
        self.invalid()
    }

    /// Sets the validity to `Unknown`.
    pub(crate) fn undecided(mut self) -> Verdict {
        self.validity = Validity::Unknown;
        self
    }

    /// Returns whether the history is valid.
    pub fn validity(&self) -> Validity {
        self.validity
    }

    /// Returns the figures, in the order in which results show them.
    pub fn figures(&self) -> &[(String, Edn)] {
        &self.figures
    }

    /// Returns a figure by its name.
    pub fn get(&self, name: &str) -> Option<&Edn> {
        let mut figures = self.figures.iter();
        figures.find_map(|(found, value)| (found == name).then_some(value))
    }

    /// Returns the reasons why the history is invalid.
    pub fn reasons(&self) -> &[Reason] {
        &self.reasons
    }

    /// Returns the warnings.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns the results map, without the warnings, which are the same for all checkers. Replaces
    /// each reference to an entry of the history by the whole entry.
    #[doc(hidden)]
    pub fn to_edn(&self, history: &History) -> Edn {
        let mut figures = self.figures.iter();
        let shown = |(name, value): &(String, Edn)| (name.clone(), show(value, history));
        let mut entries: Vec<(String, Edn)> =
            figures.by_ref().take(self.before).map(shown).collect();
        entries.push(("valid?".to_owned(), self.validity.into()));
        entries.extend(figures.map(shown));
        Edn::map(entries)
    }
}

/// The figure with the reason why a checker could not decide.
const ERROR: &str = "error";

/// Returns the history entry that a value made by `entry` or `entry_as` refers to.
fn entry_of(history: &History, meant: &Edn) -> Option<Edn> {
    let (index, f) = match meant.as_seq() {
        Some([index, f]) => (index, f.name()),
        _ => (meant, None),
    };
    let index = usize::try_from(index.as_int()?).ok()?;
    let position = history.0.binary_search_by_key(&index, |op| op.index).ok()?;
    let mut op = history.0[position].clone();
    if let Some(f) = f {
        f.clone_into(&mut op.f);
    }
    Some(op.to_tagged())
}

/// Replaces references to history entries in a figure by the entries.
fn show(value: &Edn, history: &History) -> Edn {
    let all = |items: &[Edn]| items.iter().map(|item| show(item, history)).collect();
    match value {
        Edn::Tagged(tag, meant) if tag == ENTRY => {
            entry_of(history, meant).unwrap_or_else(|| value.clone())
        }
        Edn::List(items) => Edn::List(all(items)),
        Edn::Vector(items) => Edn::Vector(all(items)),
        Edn::Set(items) => Edn::Set(all(items)),
        Edn::Map(entries) => Edn::Map(
            entries
                .iter()
                .map(|(key, value)| (show(key, history), show(value, history)))
                .collect(),
        ),
        other => other.clone(),
    }
}
