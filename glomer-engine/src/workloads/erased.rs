//! A workload without its types, as the engine uses it.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use glomer_checkers_core::checker::Availability;
use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::typed::TypedHistory;
use glomer_checkers_core::history::{History, Op, OpType};
use glomer_checkers_core::internal::{TypedHistoryExt, objects};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Error;
use serde_json::Value;

use super::answer::Answer;
use super::cast::SettingExt;
use super::recheck::{Recheck, TypedRecheck};
use super::run::{TypedRun, WorkloadRun};
use super::{KeyAccess, Markers, Notation, NotedOp, NotedOutput, Setting, Workload};

/// A workload of any type.
#[derive(Clone)]
pub struct AnyWorkload(Arc<dyn Erased>, &'static str);

trait Erased: Any + Send + Sync {
    fn about(&self) -> &'static str;
    fn stale_reads_matter(&self) -> bool;
    fn availability(&self) -> Option<Availability>;
    fn outputs_grow(&self) -> bool;
    fn has_probes(&self, setting: &Setting) -> bool;
    fn ends_with_a_phase(&self, setting: &Setting) -> bool;
    fn can_run(&self, setting: &Setting) -> Result<(), String>;
    fn start(&self, setting: &Setting) -> Box<dyn WorkloadRun>;
    fn check(&self, setting: &Setting, record: &History) -> Verdict;
    fn recheck(&self, setting: &Setting) -> Box<dyn Recheck>;
    fn meaning(&self, name: &str) -> Option<&'static str>;
    fn depends_on(&self, setting: &Setting) -> Vec<(&'static str, String)>;
    fn value_fields(&self) -> &'static [&'static str];
    fn can_read(&self, operation: &Notation) -> Result<(), String>;
    fn keys(&self, operation: &Notation) -> Vec<Edn>;
    fn accesses(&self, invoked: &Op, completed: Option<&Op>) -> Vec<KeyAccess>;
    fn mark(&self, request: &mut Value, markers: &Markers);
    fn examines(&self, operation: &Notation, code: u32) -> bool;
    fn is_write(&self, operation: &Notation) -> bool;
    fn dependencies(&self, operations: &[(usize, Notation)]) -> Vec<Option<usize>>;
}

impl AnyWorkload {
    /// Erases the type of a workload.
    pub fn new<W: Workload>(workload: W) -> AnyWorkload {
        AnyWorkload(Arc::new(workload), W::NAME)
    }

    /// Returns the same workload under another name.
    #[must_use]
    #[doc(hidden)]
    pub fn renamed(self, name: &'static str) -> AnyWorkload {
        AnyWorkload(self.0, name)
    }

    /// Returns whether both workloads have the same type.
    pub(super) fn has_type_of(&self, other: &AnyWorkload) -> bool {
        let [this, other]: [&dyn Any; 2] = [&*self.0, &*other.0];
        this.type_id() == other.type_id()
    }

    /// Returns the name of the workload.
    pub fn name(&self) -> &'static str {
        self.1
    }

    /// Returns the description of the workload, in one line.
    pub fn about(&self) -> &'static str {
        self.0.about()
    }

    /// Returns whether the verdict depends on how current reads are.
    pub fn stale_reads_matter(&self) -> bool {
        self.0.stale_reads_matter()
    }

    /// Returns the fraction of operations that must succeed, unless the user sets one.
    pub fn availability(&self) -> Option<Availability> {
        self.0.availability()
    }

    /// Returns whether the results of reads grow with the run.
    #[doc(hidden)]
    pub fn outputs_grow(&self) -> bool {
        self.0.outputs_grow()
    }

    /// Checks whether the workload can run in this setting.
    ///
    /// # Errors
    /// If the workload cannot: the reason, and what to change.
    pub fn can_run(&self, setting: &Setting) -> Result<(), String> {
        setting.check_client_nodes()?;
        self.0.can_run(setting)
    }

    pub(crate) fn has_probes(&self, setting: &Setting) -> bool {
        self.0.has_probes(setting)
    }

    /// Returns whether a run has a final phase.
    pub fn has_final_phase(&self, setting: &Setting) -> bool {
        self.0.ends_with_a_phase(setting)
    }

    /// Creates the clients of a run.
    pub(crate) fn start(&self, setting: &Setting) -> Box<dyn WorkloadRun> {
        self.0.start(setting)
    }

    /// Checks a recorded history and returns the verdict. If the workload cannot read the history,
    /// the verdict is unknown and has an `:error`.
    pub fn check(&self, setting: &Setting, record: &History) -> Verdict {
        self.0.check(setting, record)
    }

    /// Returns a checker for the entries that a run of this workload wrote.
    #[doc(hidden)]
    pub fn recheck(&self, setting: &Setting) -> Box<dyn Recheck> {
        self.0.recheck(setting)
    }

    /// Explains a figure or an anomaly of its verdicts.
    pub fn meaning(&self, name: &str) -> Option<&'static str> {
        self.0.meaning(name)
    }

    /// Returns the parts of the setting that the workload depends on, by the names of their
    /// options.
    pub fn depends_on(&self, setting: &Setting) -> Vec<(&'static str, String)> {
        self.0.depends_on(setting)
    }

    /// Returns the fields of messages that hold the values of clients, as far as the workload names
    /// them.
    pub fn value_fields(&self) -> &'static [&'static str] {
        self.0.value_fields()
    }

    /// Checks whether an operation of a schedule is one of this workload.
    ///
    /// # Errors
    /// If it is not: the reason.
    pub(crate) fn can_read(&self, operation: &Notation) -> Result<(), String> {
        self.0.can_read(operation)
    }

    /// Returns the keys that an operation of a schedule uses, if the workload names them.
    pub fn keys(&self, operation: &Notation) -> Vec<Edn> {
        self.0.keys(operation)
    }

    /// Returns the keys that an operation of a history uses, if the workload names them.
    #[doc(hidden)]
    pub fn keys_of(&self, invoked: &Op) -> Vec<Edn> {
        self.0.keys(&notation(invoked))
    }

    /// Returns the values that an operation of a history writes and reads, if the workload names them.
    #[doc(hidden)]
    pub fn accesses(&self, invoked: &Op, completed: Option<&Op>) -> Vec<KeyAccess> {
        self.0.accesses(invoked, completed)
    }

    pub(crate) fn mark(&self, request: &mut Value, markers: &Markers) {
        self.0.mark(request, markers);
    }

    /// Returns the answer to an operation, which may lack its completion.
    #[doc(hidden)]
    pub fn answer(&self, invoked: &Op, completed: Option<&Op>) -> Answer {
        match Answer::new(invoked, completed) {
            Answer::Unexamined(code) if self.0.examines(&notation(invoked), code) => Answer::NoData,
            answer => answer,
        }
    }

    /// Returns the error codes that count as a result of an operation.
    #[doc(hidden)]
    pub fn examined_codes(&self, invoked: &Op) -> Vec<u32> {
        let mut codes = vec![Error::KEY_DOES_NOT_EXIST, Error::PRECONDITION_FAILED];
        codes.retain(|code| self.0.examines(&notation(invoked), *code));
        codes
    }

    /// Returns whether an operation may change data.
    #[doc(hidden)]
    pub fn is_write(&self, invoked: &Op) -> bool {
        self.0.is_write(&notation(invoked))
    }

    /// Returns, for each operation, the index of the last earlier operation that it depends on.
    /// `operations` has pairs of a thread and its operation, in the order of their start.
    pub(crate) fn dependencies(&self, operations: &[(usize, Notation)]) -> Vec<Option<usize>> {
        self.0.dependencies(operations)
    }
}

fn notation(invoked: &Op) -> Notation {
    Notation {
        f: invoked.f.clone(),
        value: invoked.value.clone(),
        extra: invoked.extra.clone(),
    }
}

impl fmt::Debug for AnyWorkload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl fmt::Display for AnyWorkload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl<W: Workload> Erased for W {
    fn about(&self) -> &'static str {
        W::ABOUT
    }

    fn stale_reads_matter(&self) -> bool {
        W::STALE_READS_MATTER
    }

    fn availability(&self) -> Option<Availability> {
        Workload::availability(self)
    }

    fn outputs_grow(&self) -> bool {
        self.onlooker().is_some()
    }

    fn has_probes(&self, setting: &Setting) -> bool {
        let mut workload = self.clone();
        workload.begin(setting);
        let first = setting.cast().client_nodes().first().copied();
        workload.probe(first.unwrap_or(0), 0).is_some()
    }

    fn ends_with_a_phase(&self, setting: &Setting) -> bool {
        let mut workload = self.clone();
        workload.begin(setting);
        workload.has_final_phase()
    }

    fn can_run(&self, setting: &Setting) -> Result<(), String> {
        W::can_run(setting)
    }

    fn start(&self, setting: &Setting) -> Box<dyn WorkloadRun> {
        Box::new(TypedRun::new(self, setting))
    }

    fn check(&self, setting: &Setting, record: &History) -> Verdict {
        let mut workload = self.clone();
        workload.begin(setting);
        let verdict = match TypedHistory::read(record) {
            Ok(history) => workload.check(&history.with_cast(setting.cast())),
            Err(error) => Verdict::unknown(error),
        };
        objects::advice(W::NAME, record, verdict)
    }

    fn recheck(&self, setting: &Setting) -> Box<dyn Recheck> {
        Box::new(TypedRecheck::new(self, setting))
    }

    fn meaning(&self, name: &str) -> Option<&'static str> {
        W::meaning(name)
    }

    fn depends_on(&self, setting: &Setting) -> Vec<(&'static str, String)> {
        W::depends_on(setting)
    }

    fn value_fields(&self) -> &'static [&'static str] {
        W::value_fields()
    }

    fn can_read(&self, operation: &Notation) -> Result<(), String> {
        W::Op::read(operation).map(|_| ())
    }

    fn keys(&self, operation: &Notation) -> Vec<Edn> {
        W::Op::read(operation).map_or(Vec::new(), |op| W::keys_of(&op))
    }

    fn accesses(&self, invoked: &Op, completed: Option<&Op>) -> Vec<KeyAccess> {
        let succeeded = completed.filter(|entry| entry.kind == OpType::Ok);
        let output = succeeded.and_then(|entry| W::Output::told(entry).ok()?);
        W::Op::read(&notation(invoked))
            .map_or(Vec::new(), |op| W::key_accesses(&op, output.as_ref()))
    }

    fn mark(&self, request: &mut Value, markers: &Markers) {
        W::mark_request(request, markers);
    }

    fn examines(&self, operation: &Notation, code: u32) -> bool {
        W::Op::read(operation).is_ok_and(|op| W::examines_error(&op, code))
    }

    fn is_write(&self, operation: &Notation) -> bool {
        W::Op::read(operation).is_ok_and(|op| W::is_write(&op))
    }

    fn dependencies(&self, operations: &[(usize, Notation)]) -> Vec<Option<usize>> {
        let parsed = operations.iter();
        let parsed = parsed.map(|(thread, op)| (thread, W::Op::read(op).ok()));
        let parsed: Vec<(&usize, Option<W::Op>)> = parsed.collect();
        let earlier = parsed.iter().enumerate().map(|(index, (thread, op))| {
            let op = op.as_ref()?;
            parsed[..index].iter().rposition(|(other, earlier)| {
                let earlier = earlier.as_ref();
                other == thread && earlier.is_some_and(|earlier| W::goes_with(earlier, op))
            })
        });
        earlier.collect()
    }
}
