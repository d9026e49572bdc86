//! A workload during a run: it chooses operations, performs them, and checks the results.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_checkers_core::history::typed::{Moment, Operation, Outcome};
use glomer_checkers_core::internal::{Cast, SENT_TO};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Rng;
use glomer_runtime::internal::up_to_a_year;

use super::answer::UNFINISHED;
use super::cast::SettingExt;
use super::checking::Checking;
use super::client::Client;
use super::client_task::{ClientEvent, ClientTask, TaskState, Wait};
use super::received::MalformedReply;
use super::request_error::RequestError;
use super::threads::Threads;
use super::{
    AnyWorkload, FinalContext, FinalStep, Notation, NotedOp, NotedOutput, OpContext, Readback,
    Setting, Stage, Unseen, Workload,
};

const IDLE: &str = "the thread performs no operation";

/// An operation that a client has to perform, as the history notes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Invocation {
    pub(crate) notation: Notation,
    pub(crate) is_final: bool,
    pub(crate) is_write: bool,
}

/// The next operation, as the workload chose it.
pub(crate) enum NextChoice {
    /// This thread performs this operation.
    Op(usize, Invocation),
    /// No thread performs an operation at this time.
    Pass,
    /// No free thread can perform an operation.
    Blocked,
}

/// The next step of a thread in the final phase.
pub(crate) enum FinalChoice {
    /// The thread performs this operation.
    Op(Invocation),
    /// The thread waits until this time since the start of the phase.
    Wait(Duration),
    /// The thread has nothing left to do.
    Done,
}

pub(crate) enum ClientAction {
    /// The client sends requests or sleeps, and waits.
    Wait(Wait),
    /// The operation of the client has ended.
    End(Completion),
}

/// The end of an operation, as the history notes it.
pub(crate) struct Completion {
    pub(crate) kind: OpType,
    /// The value, if it differs from that of the invocation.
    pub(crate) value: Option<Edn>,
    /// Further keys.
    pub(crate) extra: Vec<(String, Edn)>,
    pub(crate) error: Option<Edn>,
    /// The malformed reply that ended the operation, if one did.
    pub(crate) malformed_reply: Option<MalformedReply>,
    pub(crate) has_timed_out: bool,
    pub(crate) has_crashed: bool,
}

impl Completion {
    fn new(kind: OpType) -> Completion {
        Completion {
            kind,
            value: None,
            extra: Vec::new(),
            error: None,
            malformed_reply: None,
            has_timed_out: false,
            has_crashed: false,
        }
    }
}

/// The state of a node's set-up.
pub(crate) enum SetUp {
    /// The client sends requests or sleeps, and waits.
    Wait(Wait),
    /// The set-up succeeded.
    Done,
    /// A request got no reply in time.
    TimedOut,
    /// The set-up failed, for this reason.
    Failed(String),
}

/// A workload during a run, without its types. It has a client for each thread. Errors say how the
/// workload broke the rules for workloads.
pub(crate) trait WorkloadRun {
    /// Prepares the set-up of a node by the client with this name.
    fn set_up(&mut self, node: usize, client: Arc<str>);

    fn continue_set_up(&mut self, now: Duration, node: usize, event: ClientEvent) -> SetUp;

    fn next(&mut self, threads: &Threads, at: Duration, rng: &Rng) -> Result<NextChoice, String>;

    /// Chooses the next operation of a thread as the schedule says.
    fn scheduled(&mut self, thread: usize, notation: &Notation) -> Result<Invocation, String>;

    /// Returns the read that the other nodes get after the current write of a thread, if any.
    fn read_after(&self, thread: usize) -> Option<Notation>;

    fn has_final_phase(&self) -> bool;

    fn final_step(
        &mut self,
        threads: &Threads,
        thread: usize,
        done: usize,
        elapsed: Duration,
        rng: &Rng,
    ) -> Result<FinalChoice, String>;

    /// Chooses the next probe of a thread, after `done` of them have passed.
    fn probe(&mut self, thread: usize, done: usize) -> Result<Option<Invocation>, String>;

    /// Notes that the run has had a fault.
    fn note_fault(&mut self);

    /// Prepares another round of probes.
    fn repeat_probes(&mut self, rng: &Rng);

    /// Returns whether the workload retries its final reads, and reads in the same way what its probes wrote.
    fn rereads(&self) -> bool;

    /// Returns what the final reads of a thread have not shown yet.
    fn unseen(&self, thread: usize) -> Option<Unseen>;

    /// Chooses the read that should show it.
    fn read_unseen(&mut self, thread: usize) -> Result<Option<Invocation>, String>;

    /// Returns whether a thread still has to change one of its new keys again.
    fn has_second_write(&self, thread: usize) -> bool;

    /// Chooses that write.
    fn second_write(&mut self, thread: usize) -> Result<Option<Invocation>, String>;

    /// Prepares the operation that was chosen for a thread, for the client with this name.
    fn invoke(&mut self, thread: usize, process: u64, client: Arc<str>, at: Moment);

    fn continue_operation(
        &mut self,
        now: Duration,
        thread: usize,
        event: ClientEvent,
    ) -> Result<ClientAction, String>;

    /// Notes that the network copied a request of a thread's operation.
    fn note_copy(&self, thread: usize);

    /// Ends the operation of a thread at its deadline.
    fn give_up(&mut self, thread: usize) -> Result<ClientAction, String>;

    /// Ends the set-up of a node at its deadline. Returns the node that it waited for, and how far it came.
    fn give_up_set_up(&mut self, node: usize) -> (usize, String);

    /// Hands an operation that has ended to the workload, and stores it for the checker.
    fn completed(&mut self, thread: usize, process: u64, invoked: Moment, completed: Moment);

    /// Checks all operations so far and returns the verdict. `unfinished` has the operations
    /// that have not ended: the thread, its process, and when the operation started.
    fn check(&mut self, unfinished: Vec<(usize, u64, Moment)>) -> Verdict;

    /// Checks them again after a second final phase.
    fn check_second_end(&mut self) -> Verdict;

    fn keeps_clients(&self) -> bool;

    fn clients_retry(&self) -> bool;

    fn timeout(&self) -> Duration;
}

pub(super) struct TypedRun<W: Workload> {
    workload: W,
    has_final_phase: bool,
    nodes: Rc<[String]>,
    cast: Cast,
    threads: Vec<ClientThread<W>>,
    set_ups: Vec<Option<ClientTask<()>>>,
    checking: Checking<W>,
    readback: Option<Box<dyn Readback<W::Op, W::Output>>>,
    /// The writes that a custom workload has taken from a schedule.
    replayed: Option<HashSet<Notation>>,
}

struct ClientThread<W: Workload> {
    /// The session, and the process that it belongs to.
    session: Option<(u64, Rc<RefCell<W::Session>>)>,
    operation: Option<PendingOp<W>>,
}

impl<W: Workload> Default for ClientThread<W> {
    fn default() -> Self {
        ClientThread {
            session: None,
            operation: None,
        }
    }
}

struct PendingOp<W: Workload> {
    op: W::Op,
    stage: Stage,
    is_final: bool,
    task: Option<ClientTask<W::Output>>,
    outcome: Outcome<W::Output>,
    error: Option<Edn>,
    sent_to: Option<Box<str>>,
}

impl<W: Workload> TypedRun<W> {
    pub(super) fn new(workload: &W, setting: &Setting) -> TypedRun<W> {
        let checking = Checking::new(workload, setting);
        let mut workload = workload.clone();
        workload.begin(setting);
        TypedRun {
            has_final_phase: workload.has_final_phase(),
            replayed: AnyWorkload::new(workload.clone())
                .is_custom()
                .then(HashSet::new),
            workload,
            nodes: setting.nodes.as_slice().into(),
            cast: setting.cast(),
            threads: (0..setting.concurrency)
                .map(|_| ClientThread::default())
                .collect(),
            set_ups: setting.nodes.iter().map(|_| None).collect(),
            checking,
            readback: W::readback(setting),
        }
    }

    fn session(&mut self, thread: usize, process: u64) -> Rc<RefCell<W::Session>> {
        let keeps = self.workload.keeps_clients();
        let session = &mut self.threads[thread].session;
        match session {
            Some((owner, session)) if *owner == process || keeps => session.clone(),
            _ => {
                let new = Rc::<RefCell<W::Session>>::default();
                *session = Some((process, new.clone()));
                new
            }
        }
    }

    /// Stores the next operation of a thread.
    fn choose(&mut self, thread: usize, op: W::Op, stage: Stage) -> Result<Invocation, String> {
        let is_final = match stage {
            Stage::Main => false,
            Stage::Final => W::MARKS_FINAL,
            // The checker of a final phase takes a final operation for a read.
            Stage::Probe => !self.has_final_phase,
        };
        let notation = op
            .note()
            .map_err(|error| invalid_notation::<W>("an operation", &error))?;
        let is_write = W::is_write(&op);
        self.threads[thread].operation = Some(PendingOp {
            op,
            stage,
            is_final,
            task: None,
            outcome: Outcome::Info,
            error: None,
            sent_to: None,
        });
        Ok(Invocation {
            notation,
            is_final,
            is_write,
        })
    }

    /// Notes which node got the request that ended the operation of a thread, unless it is the thread's node.
    fn note_node(&mut self, thread: usize, node: Option<usize>, end: &mut Completion) {
        let node = node.filter(|node| *node != self.cast.node_index(thread));
        if let (Some(node), Some(operation)) = (node, &mut self.threads[thread].operation) {
            let name = self.nodes[node].as_str();
            operation.sent_to = Some(name.into());
            end.extra.push((SENT_TO.to_owned(), name.into()));
        }
    }
}

impl<W: Workload> PendingOp<W> {
    fn ended(
        self,
        process: u64,
        invoked: Moment,
        completed: Option<Moment>,
    ) -> Operation<W::Op, W::Output> {
        let mut ended = Operation::new(process, self.op, invoked.time);
        ended.invoked = invoked;
        ended.completed = completed;
        ended.outcome = self.outcome;
        ended.error = self.error;
        ended.is_final = self.is_final;
        ended.sent_to = self.sent_to;
        ended
    }

    /// Ends the operation after an error. `earlier` is the number of its earlier requests that may
    /// have taken effect.
    fn failed(&mut self, error: &RequestError, earlier: u64) -> Completion {
        let (kind, noted) = error.outcome(W::errors(&self.op), earlier);
        if kind == OpType::Fail {
            self.outcome = Outcome::Fail;
        }
        self.error = Some(noted.clone());
        Completion {
            extra: error.extra(&noted),
            error: Some(noted),
            ..Completion::new(kind)
        }
    }
}

fn invalid_notation<W: Workload>(what: &str, error: &str) -> String {
    format!(
        "{what} of workload {} cannot be noted in the history: {error}",
        W::NAME
    )
}

impl<W: Workload> WorkloadRun for TypedRun<W> {
    fn set_up(&mut self, node: usize, client: Arc<str>) {
        let client = Client::new(client, self.nodes.clone(), node);
        let workload = self.workload.clone();
        let task_client = client.clone();
        let future = async move { workload.set_up(&task_client).await };
        let serves_clients = self.cast.client_nodes().contains(&node);
        self.set_ups[node] = serves_clients.then(|| ClientTask::new(client, future));
    }

    fn continue_set_up(&mut self, now: Duration, node: usize, event: ClientEvent) -> SetUp {
        let Some(task) = &mut self.set_ups[node] else {
            return SetUp::Done;
        };
        let end = match task.resume(now, event) {
            TaskState::Waiting(wait) => return SetUp::Wait(wait),
            TaskState::Done(()) => SetUp::Done,
            TaskState::TimedOut => SetUp::TimedOut,
            TaskState::Failed(error, _) => SetUp::Failed(error.to_string()),
            TaskState::Crashed => SetUp::Failed("the client crashed".to_owned()),
            TaskState::Malformed(reply) => SetUp::Failed(reply.problem),
            TaskState::Stuck => SetUp::Failed(
                "`set_up` waits for something other than a reply from a node".to_owned(),
            ),
        };
        self.set_ups[node] = None;
        end
    }

    fn next(&mut self, threads: &Threads, at: Duration, rng: &Rng) -> Result<NextChoice, String> {
        let Some(thread) = self.workload.thread(threads, rng) else {
            return Ok(NextChoice::Blocked);
        };
        let process = threads.process(thread);
        let session = self.session(thread, process);
        let op = self.workload.next(&mut OpContext {
            thread,
            process,
            threads,
            at,
            session: &session.borrow(),
            rng,
        });
        Ok(match op {
            Some(op) => NextChoice::Op(thread, self.choose(thread, op, Stage::Main)?),
            None => NextChoice::Pass,
        })
    }

    fn scheduled(&mut self, thread: usize, notation: &Notation) -> Result<Invocation, String> {
        let op = W::Op::read(notation)
            .map_err(|error| format!("the schedule has an invalid operation: {error}"))?;
        if let Some(replayed) = self.replayed.as_mut().filter(|_| W::is_write(&op)) {
            replayed.insert(notation.clone());
        }
        self.choose(thread, op, Stage::Main)
    }

    fn read_after(&self, thread: usize) -> Option<Notation> {
        let write = &self.threads[thread].operation.as_ref()?.op;
        self.workload.read_after(write)?.note().ok()
    }

    fn has_final_phase(&self) -> bool {
        self.has_final_phase
    }

    fn final_step(
        &mut self,
        threads: &Threads,
        thread: usize,
        done: usize,
        elapsed: Duration,
        rng: &Rng,
    ) -> Result<FinalChoice, String> {
        let session = self.session(thread, threads.process(thread));
        let step = self.workload.final_step(FinalContext {
            thread,
            done,
            elapsed,
            rng,
            session: &*session.borrow(),
            is_default: &Cell::default(),
        });
        Ok(match step {
            FinalStep::Invoke(op) => FinalChoice::Op(self.choose(thread, op, Stage::Final)?),
            FinalStep::Wait(until) => {
                FinalChoice::Wait(up_to_a_year(until).map_err(|error| {
                    format!("`final_step` of workload {} waits: {error}", W::NAME)
                })?)
            }
            FinalStep::Done => FinalChoice::Done,
        })
    }

    fn probe(&mut self, thread: usize, done: usize) -> Result<Option<Invocation>, String> {
        let node = self.cast.node_index(thread);
        let mut op = self.workload.probe(node, done);
        // A replay does not call `next`. So a probe that takes new values from the same counter skips the recorded ones.
        if let Some(replayed) = &self.replayed
            && let is_new = (|op: &W::Op| !op.note().is_ok_and(|op| replayed.contains(&op)))
            && !op.as_ref().is_none_or(is_new)
        {
            let mut ahead = self.workload.clone();
            let mut later = replayed.iter().map_while(|_| ahead.probe(node, done));
            if let Some(new) = later.find(is_new) {
                (op, self.workload) = (Some(new), ahead);
            }
        }
        op.map(|op| self.choose(thread, op, Stage::Probe))
            .transpose()
    }

    fn note_fault(&mut self) {
        if let Some(readback) = &mut self.readback {
            readback.note_fault();
        }
    }

    fn repeat_probes(&mut self, rng: &Rng) {
        self.workload.repeat_probes(rng);
        if let Some(readback) = &mut self.readback {
            readback.repeat_probes();
        }
    }

    fn rereads(&self) -> bool {
        self.has_final_phase && self.readback.is_some()
    }

    fn unseen(&self, thread: usize) -> Option<Unseen> {
        Some(self.readback.as_ref()?.unseen(thread)?.1)
    }

    fn read_unseen(&mut self, thread: usize) -> Result<Option<Invocation>, String> {
        let read = self
            .readback
            .as_ref()
            .and_then(|readback| readback.unseen(thread));
        read.map(|(op, _)| self.choose(thread, op, Stage::Final))
            .transpose()
    }

    fn has_second_write(&self, thread: usize) -> bool {
        let readback = self.readback.as_ref();
        readback.is_some_and(|readback| readback.second_write(thread).is_some())
    }

    fn second_write(&mut self, thread: usize) -> Result<Option<Invocation>, String> {
        let readback = self.readback.as_ref();
        let write = readback.and_then(|readback| readback.second_write(thread));
        write
            .map(|op| self.choose(thread, op, Stage::Probe))
            .transpose()
    }

    fn invoke(&mut self, thread: usize, process: u64, client: Arc<str>, at: Moment) {
        let client = Client::new(client, self.nodes.clone(), self.cast.node_index(thread));
        let session = self.session(thread, process);
        let Some(operation) = &mut self.threads[thread].operation else {
            return;
        };
        self.checking
            .begins(&operation.op, at, operation.stage == Stage::Main);
        let task_client = client.clone();
        let op = operation.op.clone();
        #[expect(
            clippy::await_holding_refcell_ref,
            reason = "only one operation at a time uses the session"
        )]
        let future = async move {
            let mut session = session.borrow_mut();
            W::perform(&mut session, &task_client, &op).await
        };
        operation.task = Some(ClientTask::new(client, future));
    }

    fn continue_operation(
        &mut self,
        now: Duration,
        thread: usize,
        event: ClientEvent,
    ) -> Result<ClientAction, String> {
        let ClientThread { session, operation } = &mut self.threads[thread];
        let operation = operation.as_mut().ok_or(IDLE)?;
        let task = operation.task.as_mut().ok_or(IDLE)?;
        let state = task.resume(now, event);
        let node = match state {
            TaskState::Waiting(wait) => return Ok(ClientAction::Wait(wait)),
            TaskState::Failed(..) | TaskState::TimedOut => task.failed_node(),
            _ => task.last_node(),
        };
        // Dropping the future releases the session.
        operation.task = None;
        let mut end = match state {
            TaskState::Done(output) => {
                let value = output
                    .note()
                    .map_err(|error| invalid_notation::<W>("an output", &error))?;
                let extra = output.extra_keys();
                operation.outcome = Outcome::Ok(output);
                Completion {
                    value: Some(value),
                    extra,
                    ..Completion::new(OpType::Ok)
                }
            }
            TaskState::Failed(error, earlier) => operation.failed(&error, earlier),
            TaskState::TimedOut => Completion {
                has_timed_out: true,
                ..operation.failed(&RequestError::Timeout, 0)
            },
            TaskState::Crashed => {
                *session = None;
                Completion {
                    has_crashed: true,
                    ..Completion::new(OpType::Info)
                }
            }
            TaskState::Malformed(reply) => {
                let text = format!("{}, and the reply is {}", reply.problem, reply.body);
                Completion {
                    malformed_reply: Some(reply),
                    ..operation.failed(&RequestError::Malformed(text), 0)
                }
            }
            TaskState::Stuck => {
                return Err(format!(
                    "`perform` of workload {} waits for something other than a reply from a \
                     node, which would never wake it; await only requests of the client, and `Client::sleep`",
                    W::NAME
                ));
            }
            TaskState::Waiting(_) => unreachable!("this state returns above"),
        };
        self.note_node(thread, node, &mut end);
        Ok(ClientAction::End(end))
    }

    fn note_copy(&self, thread: usize) {
        let operation = self.threads[thread].operation.as_ref();
        if let Some(task) = operation.and_then(|operation| operation.task.as_ref()) {
            task.note_copy();
        }
    }

    fn give_up_set_up(&mut self, node: usize) -> (usize, String) {
        match self.set_ups[node].take() {
            Some(task) => (task.failed_node().unwrap_or(node), task.describe()),
            None => (node, String::new()),
        }
    }

    fn give_up(&mut self, thread: usize) -> Result<ClientAction, String> {
        let operation = self.threads[thread].operation.as_mut().ok_or(IDLE)?;
        let task = operation.task.take().ok_or(IDLE)?;
        // No node is to blame for this.
        if let Some(why) = task.never_sent() {
            return Err(format!(
                "`perform` of workload {} never ends, and sends no request: {why}. The nodes are {}",
                W::NAME,
                self.nodes.join(", ")
            ));
        }
        operation.error = Some(Edn::vector([Edn::kw(UNFINISHED), task.describe().into()]));
        let mut end = Completion {
            error: operation.error.clone(),
            ..Completion::new(OpType::Info)
        };
        self.note_node(thread, task.failed_node(), &mut end);
        Ok(ClientAction::End(end))
    }

    fn completed(&mut self, thread: usize, process: u64, invoked: Moment, completed: Moment) {
        let Some(operation) = self.threads[thread].operation.take() else {
            return;
        };
        let stage = operation.stage;
        let operation = operation.ended(process, invoked, Some(completed));
        self.workload.completed(&operation);
        if let Some(readback) = &mut self.readback {
            readback.note(thread, stage, &operation);
        }
        if operation.output().is_some() && self.rereads() {
            // A write outdates all final reads, and a read those of its thread.
            let count = self.threads.len() as u64;
            self.checking
                .supersede(|other| stage == Stage::Probe || other % count == process % count);
        }
        self.checking.ends(operation);
    }

    fn check(&mut self, unfinished: Vec<(usize, u64, Moment)>) -> Verdict {
        let unfinished = unfinished
            .into_iter()
            .filter_map(|(thread, process, invoked)| {
                let operation = self.threads[thread].operation.take()?;
                Some(operation.ended(process, invoked, None))
            });
        self.checking.verdict(unfinished.collect())
    }

    fn check_second_end(&mut self) -> Verdict {
        self.checking.verdict_on_second_end()
    }

    fn keeps_clients(&self) -> bool {
        self.workload.keeps_clients()
    }

    fn clients_retry(&self) -> bool {
        self.workload.clients_retry()
    }

    fn timeout(&self) -> Duration {
        self.workload.timeout()
    }
}
