//! The tasks of a node, and a queue of those that can continue.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{self, Poll, Wake, Waker};

use super::origin::Origin;
use super::request::RequestHeader;
use crate::log::self_waking::SELF_WAKES;
use crate::message::Error;

/// The limit of handlers that wait. The node refuses further requests with error 11, so that a
/// flood of requests cannot take all memory.
pub(crate) const MAX_WAITING: usize = 65_536;

/// The limit of the requests that waiting handlers handle, in bytes. The node refuses further
/// requests with error 11.
const MAX_WAITING_BYTES: usize = 64 * 1024 * 1024;

/// A running future: a handler that waits, or a spawned task.
pub(crate) struct Task {
    pub(crate) future: Pin<Box<dyn Future<Output = ()>>>,
    /// The request to which the task replies when it completes.
    pub(crate) request: Option<Rc<RequestHeader>>,
    pub(crate) origin: Origin,
}

impl Task {
    fn size(&self) -> usize {
        self.request.as_ref().map_or(0, |request| request.size)
    }
}

/// The futures of a node. Their numbers rise, so those of the current step are the last ones.
#[derive(Default)]
pub(crate) struct Tasks {
    waiting: RefCell<Waiting>,
    ready: Arc<Ready>,
    /// The number of the first task of the current step.
    step_start: Cell<u64>,
    /// Whether the node is gone.
    is_closed: Cell<bool>,
    /// The functions whose tasks were found to keep waking themselves.
    self_waking: RefCell<BTreeSet<Origin>>,
}

#[derive(Default)]
struct Waiting {
    tasks: BTreeMap<u64, (Task, Arc<TaskWaker>)>,
    spawned: u64,
    /// The total length of their requests, in bytes.
    size: usize,
}

impl Waiting {
    fn insert(&mut self, number: u64, task: Task, waker: Arc<TaskWaker>) {
        self.size += task.size();
        self.tasks.insert(number, (task, waker));
    }

    fn remove(&mut self, number: u64) -> Option<(Task, Arc<TaskWaker>)> {
        let (task, waker) = self.tasks.remove(&number)?;
        self.size -= task.size();
        Some((task, waker))
    }
}

/// A task that runs now, taken out of the waiting ones.
pub(crate) struct RunningTask {
    pub(crate) task: Task,
    waker: Arc<TaskWaker>,
}

impl RunningTask {
    pub(crate) fn number(&self) -> u64 {
        self.waker.task
    }

    pub(crate) fn poll(&mut self) -> Poll<()> {
        let waker = Waker::from(self.waker.clone());
        let mut cx = task::Context::from_waker(&waker);
        self.task.future.as_mut().poll(&mut cx)
    }
}

/// The tasks that can continue. Other threads may wake tasks, hence the lock.
#[derive(Default)]
struct Ready(Mutex<Queues>);

#[derive(Default)]
struct Queues {
    now: VecDeque<u64>,
    /// Tasks that woke themselves while they ran. They wait until the next round, so that others
    /// can run.
    later: VecDeque<u64>,
    /// The task that runs now.
    running: Option<u64>,
    /// The waker of the driver.
    waker: Option<Waker>,
    /// Whether the driver may be asleep.
    asleep: bool,
}

impl Ready {
    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct TaskWaker {
    task: u64,
    /// Whether the task is in a queue. It is there at most once.
    queued: AtomicBool,
    /// The number of polls in a row during which the task was woken.
    self_wakes: AtomicU64,
    ready: Arc<Ready>,
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.queued.swap(true, Ordering::AcqRel) {
            return;
        }
        let mut queues = self.ready.lock();
        if queues.running == Some(self.task) {
            queues.later.push_back(self.task);
            self.self_wakes.fetch_add(1, Ordering::Relaxed);
        } else {
            queues.now.push_back(self.task);
            self.self_wakes.store(0, Ordering::Relaxed);
        }
        let sleeper = std::mem::take(&mut queues.asleep)
            .then(|| queues.waker.clone())
            .flatten();
        drop(queues);
        sleeper.inspect(Waker::wake_by_ref);
    }
}

impl Tasks {
    pub(crate) fn len(&self) -> usize {
        self.waiting.borrow().tasks.len()
    }

    /// Fails if the node must refuse a further request that would wait.
    pub(crate) fn check_room(&self) -> Result<(), Error> {
        let count = self.len();
        let bytes = self.waiting.borrow().size;
        if count < MAX_WAITING && bytes < MAX_WAITING_BYTES {
            return Ok(());
        }
        Err(Error::temporarily_unavailable(format!(
            "{count} handlers are already waiting, with {bytes} bytes of requests"
        )))
    }

    /// Returns whether a task has not completed.
    pub(crate) fn has(&self, number: u64) -> bool {
        self.waiting.borrow().tasks.contains_key(&number)
    }

    /// Adds a task, which can run at once, and returns its number. Drops it if the node is gone.
    pub(crate) fn spawn(&self, task: Task) -> u64 {
        let mut waiting = self.waiting.borrow_mut();
        let number = waiting.spawned;
        if self.is_closed.get() {
            drop(waiting);
            return number;
        }
        waiting.spawned += 1;
        let waker = Arc::new(TaskWaker {
            task: number,
            queued: AtomicBool::new(false),
            self_wakes: AtomicU64::new(0),
            ready: self.ready.clone(),
        });
        waiting.insert(number, task, waker.clone());
        waker.wake();
        number
    }

    /// Sets the waker that wakes a sleeping driver when a task is woken.
    pub(crate) fn set_waker(&self, waker: Waker) {
        self.ready.lock().waker = Some(waker);
    }

    /// Begins a round, in which each task that woke itself can continue once. Returns false if no
    /// task can continue. The driver is awake from now on.
    pub(crate) fn begin_round(&self) -> bool {
        if self.len() == 0 {
            return false;
        }
        let mut queues = self.ready.lock();
        let Queues { now, later, .. } = &mut *queues;
        now.append(later);
        queues.asleep = false;
        !queues.now.is_empty()
    }

    /// Returns whether a task can continue. If none can, the driver may sleep from now on, and the
    /// next wake-up of a task wakes it.
    pub(crate) fn can_go_on(&self) -> bool {
        // A queue may still contain a completed task.
        if self.len() == 0 {
            return false;
        }
        let mut queues = self.ready.lock();
        queues.asleep = queues.now.is_empty() && queues.later.is_empty();
        !queues.asleep
    }

    /// Takes out the next task that can continue in this round.
    pub(crate) fn next_ready(&self) -> Option<RunningTask> {
        let mut queues = self.ready.lock();
        loop {
            let number = queues.now.pop_front()?;
            if let Some((task, waker)) = self.waiting.borrow_mut().remove(number) {
                // The swap makes the writes of the waking thread visible.
                waker.queued.swap(false, Ordering::AcqRel);
                queues.running = Some(number);
                return Some(RunningTask { task, waker });
            }
        }
    }

    /// Returns true for the first task of each function that keeps waking itself.
    pub(super) fn note_self_waking(&self, running: &RunningTask) -> bool {
        running.waker.self_wakes.load(Ordering::Relaxed) == SELF_WAKES
            && self.self_waking.borrow_mut().insert(running.task.origin)
    }

    /// Puts back a task that still waits.
    pub(crate) fn park(&self, running: RunningTask) {
        let RunningTask { task, waker } = running;
        let mut waiting = self.waiting.borrow_mut();
        waiting.insert(waker.task, task, waker);
        drop(waiting);
        self.ready.lock().running = None;
    }

    pub(crate) fn spawned(&self) -> u64 {
        self.waiting.borrow().spawned
    }

    pub(super) fn begin_step(&self) {
        self.step_start.set(self.spawned());
    }

    /// Takes the tasks that the current step spawned.
    pub(super) fn abort_step(&self) -> Vec<Task> {
        let mut waiting = self.waiting.borrow_mut();
        let spawned = self.step_start.get()..waiting.spawned;
        let spawned = spawned.filter_map(|number| waiting.remove(number));
        spawned.map(|(task, _)| task).collect()
    }

    /// Takes all tasks, whether they have completed or not.
    pub(crate) fn take_all(&self) -> Vec<Task> {
        let mut waiting = self.waiting.borrow_mut();
        waiting.size = 0;
        let tasks = std::mem::take(&mut waiting.tasks);
        tasks.into_values().map(|(task, _)| task).collect()
    }

    /// Drops all tasks, and all that are spawned from now on. Tasks refer to their node, which
    /// would otherwise never be freed.
    pub(crate) fn close(&self) {
        self.is_closed.set(true);
        drop(self.take_all());
    }
}
