//! Tasks that outlive the handler that spawned them.

use std::pin::Pin;

use super::{Context, Shared};
use crate::core::{Origin, OriginKind, Task};

/// # Background tasks
impl Context {
    /// Runs a future concurrently with the handlers, until the node ends.
    ///
    /// The future first runs when the handler that spawned it returns or waits. It outlives the
    /// handler, so it cannot borrow the state or the context. For a task that uses them, call
    /// [`spawn_with`](Self::spawn_with).
    ///
    /// A task returns `()`. To use `?`, move the work into an `async fn`, and handle its error:
    ///
    /// ```
    /// # use glomer_runtime::prelude::*;
    /// # #[handler("ping")]
    /// # fn ping() {}
    /// #[handler("wake_peers")]
    /// fn wake_peers(cx: &Context) {
    ///     let task_cx = cx.clone();
    ///     cx.spawn(async move {
    ///         if let Err(error) = ping_all(&task_cx).await {
    ///             task_cx.log(error);
    ///         }
    ///     });
    /// }
    ///
    /// async fn ping_all(cx: &Context) -> Result<(), Error> {
    ///     for peer in cx.peers() {
    ///         cx.rpc(peer, Ping {}).await?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    #[track_caller]
    pub fn spawn<T, F>(&self, future: F)
    where
        // The compiler quotes the last of these lines if the future borrows.
        F: Future<Output = T> + ReturnsUnit<T>,
        F: 'static, // To use `cx` or the state in a task, call `cx.spawn_with`.
    {
        let location = std::panic::Location::caller();
        let spawner = self.request.function.get();
        self.core.tasks.spawn(Task {
            future: F::as_unit(Box::pin(future)),
            request: None,
            origin: Origin {
                kind: OriginKind::Task(spawner.and_then(|function| function.origin().kind.name())),
                file: location.file(),
                line: location.line(),
            },
        });
    }

    /// Like [`spawn`](Self::spawn), for a task that uses the state and the context. The task is an
    /// `AsyncFnOnce(&Shared<S>, &Context)`, and so gets them as an `async fn` handler does.
    ///
    /// `state` says which state the task gets: that of the node, or one of its [parts](macro@crate::Parts).
    /// Pass what the handler has: a `&S`, a `&mut S` or a `&Shared<S>`.
    ///
    /// This handler starts one task for each peer, which retries until that peer has the value:
    ///
    /// ```
    /// # use std::collections::BTreeSet;
    /// # use glomer_runtime::prelude::*;
    /// # use glomer_runtime::sim::{Cluster, secs};
    /// #[derive(Default)]
    /// struct State {
    ///     value: u64,
    ///     informed: BTreeSet<String>,
    /// }
    ///
    /// #[handler("announce")]
    /// fn announce(state: &mut State, cx: &Context, value: u64) {
    ///     state.value = value;
    ///     for peer in cx.peers() {
    ///         // `peer` borrows from the handler's `cx`, so the task needs its own copy.
    ///         let peer = peer.to_owned();
    ///         cx.spawn_with(state, async move |state, cx| {
    ///             while cx.rpc(&peer, Learn { value }).await.is_err() {
    ///                 cx.sleep(secs(1)).await;
    ///             }
    ///             state.with(|state| state.informed.insert(peer));
    ///         });
    ///     }
    /// }
    ///
    /// #[handler("learn")]
    /// fn learn(state: &mut State, value: u64) {
    ///     state.value = value;
    /// }
    /// # let mut cluster = Cluster::<State>::new(3).start();
    /// # cluster.partition(["n0"], ["n1", "n2"]);
    /// # cluster.call("n0", Announce { value: 7 }).unwrap();
    /// # cluster.run_for(secs(3));
    /// # cluster.heal();
    /// # cluster.run_for(secs(30));
    /// # assert_eq!(cluster.state("n0", |state| state.informed.len()), 2);
    /// # assert_eq!(cluster.state("n2", |state| state.value), 7);
    /// ```
    ///
    /// Without `to_owned`, the compiler says that "`cx` escapes the function body".
    ///
    /// The compiler cannot infer `S` from a `&Shared<S>`. If a handler passes its own parameter, as in
    /// `cx.spawn_with(state, …)`, the attribute fills it in. For another `Shared`, or in a helper function or a
    /// closure, write `cx.spawn_with::<State>(state, …)`.
    ///
    /// If you hold the state through a guard or another pointer, pass `&*guard`.
    ///
    /// # Panics
    ///
    /// Unless `state` is a `Shared`, the task panics if `S` is neither the node's state type nor that of a
    /// part. It then also panics if a [mock](Self::mock) runs it, because a mock has no state. Test such
    /// a task in a [`Cluster`](crate::sim::Cluster).
    #[track_caller]
    pub fn spawn_with<S: 'static>(
        &self,
        // The compiler quotes the next line, with its comment, if it cannot infer `S`.
        state: &impl StateOrShared<S>, // with a `&Shared<State>`, call `spawn_with::<State>`
        task: impl StateTask<S> + 'static,
    ) {
        let arguments = state.task_arguments(self);
        self.spawn(async move {
            let (state, cx) = arguments();
            task(&state, &cx).await;
        });
    }

    fn shared_state<S: 'static>(&self) -> Shared<S> {
        let Some(scope) = self.core.scopes().0.get(self.actor.scope) else {
            panic!(
                "a mock has no state for a task of `spawn_with`; call the task's function with a \
                 `Shared::new(state)`, or run the node in a `sim::Cluster`"
            );
        };
        let state = scope.state.get().and_then(Shared::upgrade);
        state.unwrap_or_else(|| {
            panic!(
                "`spawn_with` got a `{}`, which is neither the node's state nor a `#[part]`; pass the `{}`",
                std::any::type_name::<S>(),
                scope.type_name
            )
        })
    }
}

/// Finds the state and the context of a task when it first runs, and nothing borrows the state.
type TaskArguments<S> = Box<dyn FnOnce() -> (Shared<S>, Context)>;

/// An `S` or a `Shared<S>`.
#[diagnostic::on_unimplemented(
    message = "`spawn_with` expects a `{S}` here, but got a `{Self}`",
    note = "name the type of the task's state, as in `spawn_with::<State>`; for a pointer to the \
            state, pass `&*pointer`"
)]
pub trait StateOrShared<S> {
    /// Prepares the arguments of a task for this state.
    #[track_caller]
    fn task_arguments(&self, cx: &Context) -> TaskArguments<S>;
}

impl<S: 'static> StateOrShared<S> for S {
    fn task_arguments(&self, cx: &Context) -> TaskArguments<S> {
        let cx = cx.of(self).clone();
        Box::new(move || (cx.shared_state(), cx))
    }
}

impl<S: 'static> StateOrShared<S> for Shared<S> {
    fn task_arguments(&self, cx: &Context) -> TaskArguments<S> {
        let state = self.clone();
        let cx = cx.clone();
        Box::new(move || {
            let cx = state.read(|state| cx.of(state).clone());
            (state, cx)
        })
    }
}

type BoxFuture<T> = Pin<Box<dyn Future<Output = T>>>;

/// Requires `T` to be `()`, with a better error than `Future<Output = ()>` gives.
///
/// A second `impl`, for `Result`, would break tasks whose output the compiler infers, such as
/// `std::future::pending()`.
#[diagnostic::on_unimplemented(
    message = "a task must return `()`, but this one returns `{T}`",
    label = "nobody would receive the result of this task",
    note = "to use `?`, move the work into an `async fn work(…) -> Result<(), Error>`, and let the \
            task run `if let Err(error) = work(…).await {{ cx.log(error) }}`"
)]
pub trait ReturnsUnit<T> {
    /// Returns the future as it is.
    fn as_unit(future: BoxFuture<T>) -> BoxFuture<()>;
}

#[diagnostic::do_not_recommend]
impl<F> ReturnsUnit<()> for F {
    fn as_unit(future: BoxFuture<()>) -> BoxFuture<()> {
        future
    }
}

/// The task of [`Context::spawn_with`]. This alias keeps `S` the only type argument of that function.
#[diagnostic::on_unimplemented(
    message = "the task must be an `async move |state, cx| {{ … }}` that returns `()`",
    note = "to use `?`, move the work into an `async fn work(…) -> Result<(), Error>`, and let the \
            task run `if let Err(error) = work(state, cx).await {{ cx.log(error) }}`"
)]
pub trait StateTask<S>: AsyncFnOnce(&Shared<S>, &Context) -> <Self as StateTask<S>>::Unit {
    /// What the task returns.
    type Unit;
}

impl<S, T, F> StateTask<S> for F
where
    F: AsyncFnOnce(&Shared<S>, &Context) -> T + ReturnsUnit<T>,
{
    type Unit = T;
}
