//! Chooses the checker of a history, and makes sure that its verdict does not depend on a guess.

use std::io;
use std::path::Path;

use glomer_checkers::history::Recording;
use glomer_checkers_core::checker::Availability;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::{History, Op};
use glomer_checkers_core::internal::objects::{QUESTION, requiring_reads};
use glomer_checkers_core::objects::{Expected, Object};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::internal::{AnyWorkload, Workloads};
use glomer_engine::workloads::Setting;
use glomer_test::internal::checks::verdicts::{Verdicts, check_history, with_verdict};
use glomer_test::internal::explanation::Explanation;

use super::caveats::stats_of_log;
use super::page::explanation;

/// The user's requirements for a history.
#[derive(Clone, Default)]
pub(super) struct Requirements {
    pub(super) expected: Expected,
    pub(super) availability: Option<Availability>,
    /// Whether the user gave the consistency models.
    pub(super) has_models: bool,
    /// Whether the user gave an option for banks.
    pub(super) has_bank: bool,
    /// Whether the history is that of a run, whose verdict must stay the same.
    pub(super) is_run: bool,
    /// Whether the operations chose the workload, so that another reading may choose another one.
    pub(super) is_guessed: bool,
}

/// A workload of the command, or else an object. The name of either may be that of both.
#[derive(Clone, Copy)]
enum Subject<'a> {
    Workload(&'a AnyWorkload),
    Object(Object),
    Both(&'a AnyWorkload, Object),
}

/// The checker of one file.
#[derive(Clone)]
pub(super) struct Checker<'a> {
    subject: Subject<'a>,
    requirements: Requirements,
}

impl<'a> Checker<'a> {
    /// Returns the checker of the workload or object with this name.
    ///
    /// # Errors
    /// If the name is unknown, or the checker cannot meet a requirement that would change the verdict.
    pub(super) fn new(
        name: &str,
        mut requirements: Requirements,
        recording: &Recording,
        workloads: &'a Workloads,
    ) -> Result<Checker<'a>, String> {
        let subject = match (workloads.get(name), Object::named(name)) {
            (Ok(workload), Ok(object)) => Subject::Both(workload, object),
            (Ok(workload), Err(_)) => Subject::Workload(workload),
            (Err(_), Ok(object)) => match workloads.get(object.name()) {
                Ok(workload) => Subject::Both(workload, object),
                Err(_) => Subject::Object(object),
            },
            (Err(error), Err(_)) => return Err(error),
        };
        if recording.means_no_value(&requirements.expected.initial_value) {
            requirements.expected.initial_value = Edn::Nil;
        }
        let checker = Checker {
            subject,
            requirements,
        };
        checker.check_options(name)?;
        Ok(checker)
    }

    fn object(&self) -> Option<Object> {
        match self.subject {
            Subject::Object(object) | Subject::Both(_, object) => Some(object),
            Subject::Workload(_) => None,
        }
    }

    /// Refuses an option without an effect.
    fn check_options(&self, name: &str) -> Result<(), String> {
        let given = &self.requirements;
        let object = self.object();
        let has = |test: fn(&Object) -> bool| object.as_ref().is_some_and(test);
        if given.expected.unknown_initial_values && !has(Object::has_unknown_initial_values) {
            return Err(format!(
                "{name} cannot be checked with `--unknown-initial-values`: only lin-kv, \
                 txn-rw-register and long-fork can"
            ));
        }
        let initial = &given.expected.initial_value;
        if has(Object::is_counter) && !matches!(initial, Edn::Nil | Edn::Int(0)) {
            return Err(format!(
                "a counter begins with 0, so `--initial-value` does not apply: begin the history \
                 with an `add` of {initial}"
            ));
        }
        // A workload of another crate may use the models.
        let may_have_models = has(Object::has_models) || object.is_none() && name != "echo";
        let ignored = [
            ("`--consistency-models`", given.has_models, may_have_models),
            (
                "`--initial-value`",
                given.expected.is_initial_value_given,
                has(Object::has_initial_value),
            ),
            (
                "`--nil-reads`",
                given.expected.nil_reads.is_some(),
                has(Object::has_nil_reads),
            ),
            ("an option for banks", given.has_bank, has(Object::is_bank)),
        ];
        let mut ignored = ignored.into_iter();
        if let Some((option, ..)) = ignored.find(|(_, is_given, is_used)| *is_given && !is_used) {
            return Err(format!("{option} has no effect on {name}; remove it"));
        }
        let mut models = given.expected.consistency_models.iter();
        if has(Object::is_queue_with_order)
            && given.has_models
            && !models.any(|model| model.name() == "linearizable")
        {
            return Err(
                "`--consistency-models` has no effect on queue, except that `linearizable` checks the order".to_owned(),
            );
        }
        Ok(())
    }

    /// Returns whether a history needs what only the checker of the object knows: keys, initial values,
    /// and the habits of stores that are not nodes.
    fn needs(&self, object: Object, history: &History) -> bool {
        let given = &self.requirements;
        let has_values = given.expected.unknown_initial_values
            || given.expected.nil_reads.is_some()
            || object.has_initial_value() && !given.expected.initial_value.is_nil();
        has_values
            || match object {
                _ if object.is_register() => given.has_models || !given.is_run,
                _ if object.has_initial_value() && given.expected.is_initial_value_given => true,
                _ => !given.is_run && object.has_keys(history),
            }
    }

    /// Describes in one line what must hold.
    pub(super) fn model(&self, history: &History) -> String {
        let mut expected = self.requirements.expected.clone();
        match self.subject {
            Subject::Workload(workload) => workload.about().to_owned(),
            Subject::Both(workload, object) if !self.needs(object, history) => {
                if object.is_register() {
                    expected = Expected::default();
                }
                // A workload of another crate may have the name of an object.
                if workload.is_custom() {
                    workload.about().to_owned()
                } else {
                    object.model(history, &expected)
                }
            }
            Subject::Object(object) | Subject::Both(_, object) => object.model(history, &expected),
        }
    }

    pub(super) fn check(&self, history: &History) -> Verdicts {
        let Requirements {
            expected,
            availability,
            ..
        } = &self.requirements;
        if history.client_ops().next().is_none() {
            return with_verdict(
                glomer_checkers_core::internal::objects::nothing(),
                history,
                None,
            );
        }
        let of_object =
            |object: Object| with_verdict(object.check(history, expected), history, *availability);
        let mut checked = match self.subject {
            Subject::Object(object) => of_object(object),
            Subject::Both(_, object) if self.needs(object, history) => of_object(object),
            Subject::Workload(workload) | Subject::Both(workload, _) => {
                let mut setting = Setting::new(1);
                setting.consistency_models = expected.consistency_models.clone();
                // A history does not say which process sent its requests to which node.
                setting.concurrency = 0;
                check_history(workload, &setting, history, *availability)
            }
        };
        let is_custom_workload =
            matches!(self.subject, Subject::Both(workload, _) if workload.is_custom());
        let is_known_object = self.object().is_some() && !is_custom_workload;
        if is_known_object && !self.requirements.is_run {
            checked.workload = requiring_reads(history, checked.workload);
        }
        if !self.requirements.is_run {
            checked.stats = stats_of_log(&checked.stats, history, is_known_object);
        }
        checked
    }

    /// Returns whether a history that counts as one of plain locks is wrong if its results are tokens.
    fn has_falling_tokens(&self, history: &History) -> bool {
        // A result that repeats the request is the name of the lock.
        let has_result =
            |(start, end): (&Op, Option<&Op>)| end.is_some_and(|end| end.value != start.value);
        let is_wrong = |locks: Object| {
            locks.check(history, &Expected::default()).validity() == Validity::False
        };
        self.is_guessed_as("mutex")
            && history
                .pairs()
                .into_iter()
                .filter(|(start, _)| start.f == "acquire")
                .any(has_result)
            && Object::named("fenced-lock").is_ok_and(is_wrong)
    }

    /// Returns whether a history that counts as one of a set is that of a correct counter. Reads of null
    /// fit both.
    fn may_be_counter(&self, history: &History) -> bool {
        let is_right = |counter: Object| {
            counter.check(history, &Expected::default()).validity() == Validity::True
        };
        self.is_guessed_as("g-set") && Object::named("pn-counter").is_ok_and(is_right)
    }

    /// Returns whether the checker of transactions takes values that nobody wrote for initial ones, unasked.
    fn may_hide_garbage(&self, history: &History) -> bool {
        let has_garbage =
            |object: Object| !object.is_register() && object.keys_with_unwritten_reads(history) > 0;
        !self.knows_initial_values() && self.object().is_some_and(has_garbage)
    }

    fn knows_initial_values(&self) -> bool {
        let Requirements {
            expected, is_run, ..
        } = &self.requirements;
        *is_run || expected.unknown_initial_values || expected.is_initial_value_given
    }

    fn is_guessed_as(&self, name: &str) -> bool {
        self.requirements.is_guessed && self.object().is_some_and(|object| object.name() == name)
    }

    /// Confirms that the verdict depends neither on a guess of the reader nor on the assumption that
    /// the store was empty. Returns a hint if the file gives too little reason to doubt that assumption:
    /// the odd value of a single register may well be the anomaly.
    ///
    /// # Errors
    /// If the verdict depends on a guess. The message names the options that settle the guess.
    pub(super) fn confirm(
        &self,
        recording: &Recording,
        checked: &Verdicts,
    ) -> Result<Option<String>, String> {
        let given = &self.requirements;
        let history = &recording.history;
        let validity = checked.workload.validity();
        let advice = recording.questions();
        if validity == Validity::True && self.has_falling_tokens(history) {
            return Err(format!("{GUESS}\n  {TOKENS}{advice}"));
        }
        if validity == Validity::False && self.may_be_counter(history) {
            return Err(format!("{GUESS}\n  {NULLS}{advice}"));
        }
        if let Some(question) = checked.workload.get(QUESTION).and_then(Edn::name) {
            let question = recording.cite(question);
            return Err(format!("{GUESS}\n  {question}.{advice}"));
        }
        // Another reading may show more.
        let so_far = if checked.workload.is_inconclusive() {
            Validity::True
        } else {
            validity
        };
        recording.confirm(so_far, |other| {
            if self.has_falling_tokens(other)
                || validity == Validity::True && self.may_hide_garbage(other)
            {
                Validity::False
            } else {
                self.check(other).workload.validity()
            }
        })?;
        let question = format!(
            "{GUESS}\n  reads returned values that no operation wrote to their keys. Add {NOT_EMPTY} if \
             the store was not empty at the start, or `--initial-value null` if it was.{advice}"
        );
        if validity == Validity::True && self.may_hide_garbage(history) {
            return Err(question);
        }
        let (Some(object), Validity::False, false) = (self.object(), validity, given.is_run) else {
            return Ok(None);
        };
        let keys = object.keys_with_unwritten_reads(history);
        if keys > 0 && recording.is_cut() {
            return Err(TRUNCATED_WRITE.to_owned());
        }
        if keys == 0 || self.knows_initial_values() || !object.is_register() {
            return Ok(None);
        }
        let hint = format!("{UNWRITTEN}. If the store was not empty at the start, add {NOT_EMPTY}");
        // A hint is not worth the search for a sequential order.
        if keys == 1 && given.has_models {
            return Ok(Some(hint));
        }

        let mut other = self.clone();
        other.requirements.expected.unknown_initial_values = true;
        let not_empty = |history: &History| other.check(history).workload.validity();
        match not_empty(history) {
            Validity::True if keys == 1 => Ok(Some(hint)),
            Validity::True => Err(question),
            // Only both guesses together may explain the history.
            Validity::False => recording.confirm(validity, not_empty).map(|()| None),
            Validity::Unknown => Ok(None),
        }
    }
}

const GUESS: &str = "no verdict, because it depends on a guess:";
const TOKENS: &str = "`acquire` returns numbers that do not grow. Add `-w fenced-lock` if they are fencing \
    tokens, or `-w mutex` if not.";
const NULLS: &str =
    "reads return only null. Add `-w pn-counter` for a counter, or `-w g-set` for a set.";
const UNWRITTEN: &str = "a read returned a value that no operation wrote";
const NOT_EMPTY: &str = "`--unknown-initial-values` or `--initial-value VALUE`";
const TRUNCATED_WRITE: &str = "no verdict, because the truncated line may have written a value that a read returned. \
    Complete the line, or delete it if it wrote nothing";

/// Confirms a workload checker's verdict on a history file, if the file is a custom log. Only
/// `glomer check` has the options for such logs. Returns the reasons in the log's terms.
///
/// # Errors
/// If `glomer check` gives another verdict, or none.
pub(in crate::command) fn confirm_log(
    file: &Path,
    recording: &Recording,
    name: &str,
    validity: Validity,
    workloads: &Workloads,
) -> io::Result<Option<Explanation>> {
    if !recording.is_own_log() {
        return Ok(None);
    }
    let checker = Checker::new(name, Requirements::default(), recording, workloads);
    let checker = checker.map_err(io::Error::other)?;
    let checked = checker.check(&recording.history);
    if checked.validity() == validity && checker.confirm(recording, &checked).is_ok() {
        return Ok(Some(explanation(recording, &checked)));
    }
    Err(io::Error::other(format!(
        "{}: this log needs the reader of `glomer check`, whose option `--report DIR` writes the page",
        file.display()
    )))
}
