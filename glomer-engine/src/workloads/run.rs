//! A workload during a run: it chooses operations, performs them, and checks the results.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_checkers_core::history::typed::{Moment, Operation, Outcome};
use glomer_checkers_core::verdict::Verdict;
use glomer_runtime::Rng;

use super::checking::Checking;
use super::client::{Client, ClientRequest, ClientTask, TaskState};
use super::received::{MalformedReply, ReceivedReply};
use super::request_error::RequestError;
use super::threads::Threads;
use super::{
    FinalContext, FinalStep, Notation, NotedOp, NotedOutput, OpContext, Readback, Setting, Stage,
    Unseen, Workload,
};

/// An operation that a client has to perform, as the history notes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Invocation {
    pub(crate) notation: Notation,
    pub(crate) is_final: bool,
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
    /// The client sends these requests and waits for replies.
    Send(Vec<ClientRequest>),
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
}

/// The state of a node's set-up.
pub(crate) enum SetUp {
    /// The client sends these requests and waits for replies.
    Send(Vec<ClientRequest>),
    /// The set-up succeeded.
    Done,
    /// The set-up failed, for this reason.
    Failed(String),
}

/// A workload during a run, without its types. It has a client for each thread. Errors say how the
/// workload broke the rules for workloads.
pub(crate) trait WorkloadRun {
    /// Starts the set-up of a node.
    fn set_up(&mut self, node: usize) -> SetUp;

    /// Continues the set-up of a node after a reply.
    fn continue_set_up(&mut self, node: usize, number: u64, reply: ReceivedReply) -> SetUp;

    fn next(&mut self, threads: &Threads, at: Duration, rng: &Rng) -> Result<NextChoice, String>;

    /// Chooses the next operation of a thread as the schedule says.
    fn scheduled(&mut self, thread: usize, notation: &Notation) -> Result<Invocation, String>;

    fn has_final_phase(&self) -> bool;

    fn final_step(&mut self, cx: FinalContext<'_>) -> Result<FinalChoice, String>;

    /// Chooses the next probe of a thread, after `done` of them have passed.
    fn probe(&mut self, thread: usize, done: usize) -> Result<Option<Invocation>, String>;

    /// Prepares another round of probes.
    fn repeat_probes(&mut self, rng: &Rng);

    /// Returns whether the workload can read what its probes wrote.
    fn reads_back(&self) -> bool;

    /// Returns what the final reads of a thread have not shown yet.
    fn unseen(&self, thread: usize) -> Option<Unseen>;

    /// Chooses the read that should show it.
    fn read_unseen(&mut self, thread: usize) -> Result<Option<Invocation>, String>;

    /// Starts the operation that was chosen for a thread.
    fn invoke(&mut self, thread: usize, process: u64, at: Moment) -> Result<ClientAction, String>;

    /// Continues the operation of a thread after a reply.
    fn continue_operation(
        &mut self,
        thread: usize,
        number: u64,
        reply: ReceivedReply,
    ) -> Result<ClientAction, String>;

    /// Ends the operation of a thread after a timeout.
    fn time_out(&mut self, thread: usize) -> Option<Completion>;

    /// Hands an operation that has ended to the workload, and stores it for the checker.
    fn completed(&mut self, thread: usize, process: u64, invoked: Moment, completed: Moment);

    /// Checks all operations so far and returns the verdict. `unfinished` has the operations
    /// that have not ended: the thread, its process, and when the operation started.
    fn check(&mut self, unfinished: Vec<(usize, u64, Moment)>) -> Verdict;

    fn keeps_clients(&self) -> bool;

    fn timeout(&self) -> Duration;
}

pub(super) struct TypedRun<W: Workload> {
    workload: W,
    nodes: Rc<[String]>,
    threads: Vec<ClientThread<W>>,
    set_ups: Vec<Option<ClientTask<()>>>,
    checking: Checking<W>,
    readback: Option<Box<dyn Readback<W::Op, W::Output>>>,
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
}

impl<W: Workload> TypedRun<W> {
    pub(super) fn new(workload: &W, setting: &Setting) -> TypedRun<W> {
        let checking = Checking::new(workload, setting);
        let mut workload = workload.clone();
        workload.begin(setting);
        TypedRun {
            workload,
            nodes: setting.nodes.as_slice().into(),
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

    fn node(&self, thread: usize) -> usize {
        thread % self.nodes.len()
    }

    /// Stores the next operation of a thread.
    fn choose(&mut self, thread: usize, op: W::Op, stage: Stage) -> Result<Invocation, String> {
        let is_final = match stage {
            Stage::Main => false,
            Stage::Final => W::MARKS_FINAL,
            // The checker of a final phase takes a final operation for a read.
            Stage::Probe => !self.workload.has_final_phase(),
        };
        let notation = op
            .note()
            .map_err(|error| invalid_notation::<W>("an operation", &error))?;
        self.threads[thread].operation = Some(PendingOp {
            op,
            stage,
            is_final,
            task: None,
            outcome: Outcome::Info,
            error: None,
        });
        Ok(Invocation { notation, is_final })
    }

    /// Continues the operation of a thread as far as possible.
    fn resume(&mut self, thread: usize) -> Result<ClientAction, String> {
        const IDLE: &str = "the thread performs no operation";
        let ClientThread { session, operation } = &mut self.threads[thread];
        let operation = operation.as_mut().ok_or(IDLE)?;
        let state = operation.task.as_mut().ok_or(IDLE)?.resume();
        if let TaskState::Waiting(requests) = state {
            return Ok(ClientAction::Send(requests));
        }
        operation.task = None;
        Ok(ClientAction::End(match state {
            TaskState::Done(output) => {
                let value = output
                    .note()
                    .map_err(|error| invalid_notation::<W>("an output", &error))?;
                let extra = output.extra_keys();
                operation.outcome = Outcome::Ok(output);
                Completion {
                    kind: OpType::Ok,
                    value: Some(value),
                    extra,
                    error: None,
                    malformed_reply: None,
                }
            }
            TaskState::Failed(error, earlier) => operation.failed(&error, earlier),
            TaskState::Crashed => {
                *session = None;
                Completion {
                    kind: OpType::Info,
                    value: None,
                    extra: Vec::new(),
                    error: None,
                    malformed_reply: None,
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
                     node, which would never wake it; await only requests of the client",
                    W::NAME
                ));
            }
            TaskState::Waiting(_) => unreachable!("this state returns above"),
        }))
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
            kind,
            value: None,
            extra: error.beside(&noted),
            error: Some(noted),
            malformed_reply: None,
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
    fn set_up(&mut self, node: usize) -> SetUp {
        let client = Client::new(self.nodes.clone(), node);
        let workload = self.workload.clone();
        let task_client = client.clone();
        let future = async move { workload.set_up(&task_client).await };
        self.set_ups[node] = Some(ClientTask::new(client, future));
        self.resume_set_up(node)
    }

    fn continue_set_up(&mut self, node: usize, number: u64, reply: ReceivedReply) -> SetUp {
        if let Some(task) = &mut self.set_ups[node] {
            task.receive(number, reply);
        }
        self.resume_set_up(node)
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
        self.choose(thread, op, Stage::Main)
    }

    fn has_final_phase(&self) -> bool {
        self.workload.has_final_phase()
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> Result<FinalChoice, String> {
        let thread = cx.thread;
        Ok(match self.workload.final_step(cx) {
            FinalStep::Invoke(op) => FinalChoice::Op(self.choose(thread, op, Stage::Final)?),
            FinalStep::Wait(until) => FinalChoice::Wait(until),
            FinalStep::Done => FinalChoice::Done,
        })
    }

    fn probe(&mut self, thread: usize, done: usize) -> Result<Option<Invocation>, String> {
        let op = self.workload.probe(self.node(thread), done);
        op.map(|op| self.choose(thread, op, Stage::Probe))
            .transpose()
    }

    fn repeat_probes(&mut self, rng: &Rng) {
        self.workload.repeat_probes(rng);
        if let Some(readback) = &mut self.readback {
            readback.repeat_probes();
        }
    }

    fn reads_back(&self) -> bool {
        self.readback.is_some()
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

    fn invoke(&mut self, thread: usize, process: u64, at: Moment) -> Result<ClientAction, String> {
        let client = Client::new(self.nodes.clone(), self.node(thread));
        let session = self.session(thread, process);
        let Some(operation) = &mut self.threads[thread].operation else {
            return Err("no operation was chosen for the thread".to_owned());
        };
        self.checking
            .begins(&operation.op, at, operation.stage == Stage::Main);
        let (task_client, op) = (client.clone(), operation.op.clone());
        #[expect(
            clippy::await_holding_refcell_ref,
            reason = "only one operation at a time uses the session"
        )]
        let future = async move {
            let mut session = session.borrow_mut();
            W::perform(&mut session, &task_client, &op).await
        };
        operation.task = Some(ClientTask::new(client, future));
        self.resume(thread)
    }

    fn continue_operation(
        &mut self,
        thread: usize,
        number: u64,
        reply: ReceivedReply,
    ) -> Result<ClientAction, String> {
        let operation = self.threads[thread].operation.as_mut();
        if let Some(task) = operation.and_then(|operation| operation.task.as_mut()) {
            task.receive(number, reply);
        }
        self.resume(thread)
    }

    fn time_out(&mut self, thread: usize) -> Option<Completion> {
        let operation = self.threads[thread].operation.as_mut()?;
        // Dropping the future releases the session.
        operation.task = None;
        Some(operation.failed(&RequestError::Timeout, 0))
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
        if operation.output().is_some() && self.workload.has_final_phase() {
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

    fn keeps_clients(&self) -> bool {
        self.workload.keeps_clients()
    }

    fn timeout(&self) -> Duration {
        self.workload.timeout()
    }
}

impl<W: Workload> TypedRun<W> {
    /// Continues the set-up of a node as far as possible.
    fn resume_set_up(&mut self, node: usize) -> SetUp {
        let Some(task) = &mut self.set_ups[node] else {
            return SetUp::Done;
        };
        let state = task.resume();
        if let TaskState::Waiting(requests) = state {
            return SetUp::Send(requests);
        }
        self.set_ups[node] = None;
        match state {
            TaskState::Done(()) => SetUp::Done,
            TaskState::Failed(error, _) => SetUp::Failed(error.to_string()),
            TaskState::Crashed => SetUp::Failed("the client crashed".to_owned()),
            TaskState::Malformed(reply) => SetUp::Failed(reply.problem),
            TaskState::Stuck | TaskState::Waiting(_) => SetUp::Failed(
                "`set_up` waits for something other than a reply from a node".to_owned(),
            ),
        }
    }
}
