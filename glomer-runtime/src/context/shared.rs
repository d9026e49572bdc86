//! The state of a node, as `async` handlers see it.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::rc::{Rc, Weak};
use std::task::{self, Poll, Waker};

/// The state of a node, for `async fn` handlers.
///
/// Other handlers run while this one waits. So it borrows the state for one closure at a time, and
/// never across an `.await`. A clone refers to the same state; move one into
/// [`Context::spawn`](crate::Context::spawn). `Shared` is not `Send`: it stays on the thread of the
/// node.
///
/// ```
/// use glomer_runtime::Shared;
///
/// let state = Shared::new(vec![1]);
/// state.with(|list| list.push(2));
/// assert_eq!(state.with(|list| list.len()), 2);
/// ```
pub struct Shared<S>(Rc<Inner<S>>);

enum Inner<S> {
    Whole(RefCell<S>, Changes),
    Part(Box<dyn Owner<S>>),
}

/// The changes of a whole state, and the tasks that wait for them.
#[derive(Default)]
struct Changes {
    waiting: RefCell<Waiting>,
    /// The number of waits so far.
    waits: Cell<u64>,
    /// Whether the state may have changed since the owners of parts last reacted.
    is_changed: Cell<bool>,
}

/// The wakers of waiting tasks, in the order in which the tasks began to wait.
type Waiting = BTreeMap<u64, Waker>;

/// A state of any type that has a field of the type `P`.
trait Owner<P> {
    #[track_caller]
    fn with(&self, f: &mut dyn FnMut(&mut P));
    #[track_caller]
    fn read(&self, f: &mut dyn FnMut(&P));
    fn changes(&self) -> &Changes;
    /// Returns whether a `with` of the whole state is running.
    fn is_borrowed(&self) -> bool;
}

struct Field<S, P> {
    owner: Shared<S>,
    get: fn(&S) -> &P,
    get_mut: fn(&mut S) -> &mut P,
}

impl<S, P> Owner<P> for Field<S, P> {
    fn with(&self, f: &mut dyn FnMut(&mut P)) {
        self.owner.0.with(|owner| f((self.get_mut)(owner)));
    }

    fn read(&self, f: &mut dyn FnMut(&P)) {
        self.owner.read(|owner| f((self.get)(owner)));
    }

    fn changes(&self) -> &Changes {
        self.owner.0.changes()
    }

    fn is_borrowed(&self) -> bool {
        self.owner.is_borrowed()
    }
}

impl<S> Shared<S> {
    /// Shares a state. The runtime does this for its nodes; use it in tests.
    pub fn new(state: S) -> Self {
        let whole = Inner::Whole(RefCell::new(state), Changes::default());
        Self(Rc::new(whole))
    }

    /// Returns a field of the state as a `Shared` of its own. Borrowing the field borrows the whole
    /// state. For a [part](macro@crate::Parts), [`as_part`](Self::as_part) is shorter.
    ///
    /// ```
    /// use glomer_runtime::Shared;
    ///
    /// let pair = Shared::new((1, 2));
    /// let second = pair.part(|pair| &pair.1, |pair| &mut pair.1);
    /// second.with(|second| *second += 5);
    /// assert_eq!(pair.read(|pair| *pair), (1, 7));
    /// ```
    pub fn part<P: 'static>(&self, get: fn(&S) -> &P, get_mut: fn(&mut S) -> &mut P) -> Shared<P>
    where
        S: 'static,
    {
        let field = Field {
            owner: self.clone(),
            get,
            get_mut,
        };
        Shared(Rc::new(Inner::Part(Box::new(field))))
    }

    /// Returns whether a `with` of the whole state is running.
    pub(crate) fn is_borrowed(&self) -> bool {
        match &*self.0 {
            Inner::Whole(state, _) => state.try_borrow().is_err(),
            Inner::Part(owner) => owner.is_borrowed(),
        }
    }

    /// Returns whether the state may have changed since the last call.
    pub(crate) fn take_change(&self) -> bool {
        self.0.changes().is_changed.take()
    }

    /// Like [`with`](Self::with), for the reaction to a change, which causes no further reaction.
    pub(crate) fn react(&self, f: impl FnOnce(&mut S)) {
        let _wakes = Wakes(&self.0.changes().waiting);
        self.0.with(f);
    }

    /// Borrows the state for one closure. Handlers that wait in [`until`](Self::until) then check
    /// the state again; [`read`](Self::read) spares them that.
    ///
    /// # Panics
    ///
    /// If called within another `with` or `read` of the same state.
    #[track_caller]
    pub fn with<R>(
        &self,
        // The compiler quotes the next line, with its comment, if the closure is `async`.
        f: impl FnOnce(&mut S) -> R, // cannot be `async`: copy values out, and `.await` after `with`
    ) -> R {
        // Wakes the others also after a panic, since the closure may have changed the state before
        // it.
        let _wakes = self.0.changes().change();
        self.0.with(f)
    }

    /// Borrows the state for one closure that does not change it.
    ///
    /// ```
    /// use glomer_runtime::Shared;
    ///
    /// let state = Shared::new(vec![1, 2]);
    /// assert_eq!(state.read(|list| list.len()), 2);
    /// ```
    ///
    /// # Panics
    ///
    /// If called within a [`with`](Self::with) of the same state.
    #[track_caller]
    pub fn read<R>(
        &self,
        // The compiler quotes the next line, with its comment, if the closure is `async`.
        f: impl FnOnce(&S) -> R, // cannot be `async`: copy values out, and `.await` after `read`
    ) -> R {
        let state = match &*self.0 {
            Inner::Whole(state, _) => state,
            Inner::Part(owner) => {
                let mut f = Some(f);
                let mut output = None;
                owner.read(&mut |part| output = f.take().map(|f| f(part)));
                return output.expect("the owner lends its part once");
            }
        };
        match state.try_borrow() {
            Ok(state) => f(&state),
            Err(_) => panic!(
                "`Shared::read` was called within a `with`; \
                 return what you need from the outer closure first"
            ),
        }
    }

    /// Waits until `find` returns `Some`, and returns its value.
    ///
    /// `find` runs at once, and again whenever another handler may have changed the state: after
    /// each call of a handler that takes `&mut S`, and after each [`with`](Self::with). It may
    /// change the state itself when it succeeds, such as take a value out.
    ///
    /// A handler that takes `&S` counts as a reader, unless `S` contains a `Cell` or a `RefCell`.
    /// So take `&mut S` to change a `Mutex` or an atomic.
    ///
    /// Each change runs the `find` of every waiting handler. So the time to serve all waiting handlers grows
    /// with the square of their number. Where more than a thousand wait, give each its own
    /// [`Waker`] or channel instead.
    ///
    /// Dropping the future ends the wait. It loses no value, because it completes as soon as `find`
    /// returns one.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    ///
    /// #[derive(Default)]
    /// struct Queue {
    ///     jobs: Vec<String>,
    /// }
    ///
    /// #[handler("put")]
    /// fn put(queue: &mut Queue, job: String) {
    ///     queue.jobs.push(job);
    /// }
    ///
    /// /// Replies as soon as there is a job.
    /// #[handler("take", reply = "job")]
    /// async fn take(queue: &Shared<Queue>) -> String {
    ///     queue.until(|queue| queue.jobs.pop()).await
    /// }
    ///
    /// let cx = Context::mock("n1", ["n1"]);
    /// let queue = Shared::new(Queue::default());
    /// cx.spawn({
    ///     let queue = queue.clone();
    ///     async move { queue.with(|queue| put(queue, "sweep".into())) }
    /// });
    /// assert_eq!(cx.run(take(&queue)), "sweep");
    /// ```
    ///
    /// # Panics
    ///
    /// If polled within a [`with`](Self::with) of the same state.
    pub fn until<T, F>(&self, find: F) -> Until<S, F>
    where
        F: FnMut(&mut S) -> Option<T>,
    {
        let waits = &self.0.changes().waits;
        let number = waits.replace(waits.get() + 1);
        Until {
            shared: self.clone(),
            find,
            number,
        }
    }
}

impl<S: 'static> Shared<S> {
    pub(crate) fn downgrade(&self) -> Weak<dyn Any> {
        Rc::<Inner<S>>::downgrade(&self.0)
    }

    /// Returns `None` if the state has another type, or no longer exists.
    pub(super) fn upgrade(state: &Weak<dyn Any>) -> Option<Self> {
        state.upgrade()?.downcast().ok().map(Self)
    }
}

impl Changes {
    /// Notes a change. Wakes the waiting tasks when the result is dropped.
    fn change(&self) -> Wakes<'_> {
        self.is_changed.set(true);
        Wakes(&self.waiting)
    }
}

impl<S> Inner<S> {
    fn changes(&self) -> &Changes {
        match self {
            Inner::Whole(_, changes) => changes,
            Inner::Part(owner) => owner.changes(),
        }
    }

    #[track_caller]
    fn with<R>(&self, f: impl FnOnce(&mut S) -> R) -> R {
        let state = match self {
            Inner::Whole(state, _) => state,
            Inner::Part(owner) => {
                let mut f = Some(f);
                let mut output = None;
                owner.with(&mut |part| output = f.take().map(|f| f(part)));
                return output.expect("the owner lends its part once");
            }
        };
        match state.try_borrow_mut() {
            Ok(mut state) => f(&mut state),
            Err(_) => panic!(
                "`Shared::with` was called within another `with` or a `read`; \
                 return what you need from the outer closure first"
            ),
        }
    }
}

/// Wakes the tasks that wait for a change of the state, when dropped.
struct Wakes<'a>(&'a RefCell<Waiting>);

impl Drop for Wakes<'_> {
    fn drop(&mut self) {
        self.0.borrow().values().for_each(Waker::wake_by_ref);
    }
}

/// The future of a value in the state; see [`Shared::until`].
#[must_use = "futures do nothing unless awaited"]
pub struct Until<S, F> {
    shared: Shared<S>,
    find: F,
    number: u64,
}

impl<S, F> fmt::Debug for Until<S, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Until").finish_non_exhaustive()
    }
}

impl<S, F> Unpin for Until<S, F> {}

impl<S, F, T> Future for Until<S, F>
where
    F: FnMut(&mut S) -> Option<T>,
{
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, cx: &mut task::Context<'_>) -> Poll<T> {
        let Self {
            shared,
            find,
            number,
        } = &mut *self;
        let inner = &*shared.0;
        let found = inner.with(find);
        let mut waiting = inner.changes().waiting.borrow_mut();
        if let Some(found) = found {
            waiting.remove(number);
            drop(waiting);
            // `find` may have changed the state, for which others wait.
            drop(inner.changes().change());
            return Poll::Ready(found);
        }
        // A change may wake thousands of tasks, so each keeps its entry.
        match waiting.get_mut(number) {
            Some(waker) => waker.clone_from(cx.waker()),
            None => drop(waiting.insert(*number, cx.waker().clone())),
        }
        Poll::Pending
    }
}

impl<S, F> Drop for Until<S, F> {
    fn drop(&mut self) {
        let waiting = &self.shared.0.changes().waiting;
        waiting.borrow_mut().remove(&self.number);
    }
}

impl<S> Clone for Shared<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<S: fmt::Debug> fmt::Debug for Shared<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &*self.0 {
            Inner::Whole(state, _) => state.fmt(f),
            Inner::Part(owner) if owner.is_borrowed() => f.write_str("<borrowed>"),
            Inner::Part(_) => self.read(|part| part.fmt(f)),
        }
    }
}
