//! Calls annotated functions: reads their parameters, and sends their replies.

use std::cell::Cell;
use std::fmt;
use std::future::Future;

use serde::de::DeserializeOwned;

use crate::context::{Context, Shared};
use crate::core::{Core, MAX_WAITING, RequestHeader, Task};
use crate::message::decode::decode;
use crate::message::read::RawBody;
use crate::message::{Error, ErrorType, Message, Reply};
use crate::registry::{AnyEvery, AnyHandler};

/// A message for a handler.
pub struct Call<'a, S: 'static> {
    pub(crate) context: &'a Context,
    pub(crate) state: &'a Shared<S>,
    pub(crate) function: &'a dyn AnyHandler,
    pub(crate) is_init: bool,
    pub(crate) body: &'a RawBody<'a>,
}

impl<S> fmt::Debug for Call<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Call")
            .field(&format_args!("{}", self.function))
            .finish()
    }
}

impl<'a, S> Call<'a, S> {
    /// Prepares the call of a function that takes an `M` and returns its reply.
    pub fn reply<M, R>(self) -> Typed<'a, S, M, R>
    where
        M: Message<Reply = R> + DeserializeOwned,
        R: Reply,
    {
        Typed {
            call: self,
            decode,
            send_reply: |core, request, reply| core.reply::<M>(request, Ok(reply)),
        }
    }

    /// Prepares the call of a function whose reply borrows. The caller passes the reply to
    /// [`send_reply`] or [`send_result`] while it still has the state.
    pub fn borrowing<M>(self) -> Typed<'a, S, M, ()>
    where
        M: Message + DeserializeOwned,
    {
        Typed {
            call: self,
            decode,
            send_reply: |_, _, ()| {},
        }
    }

    /// Prepares the call of a function that takes an `M` and returns its reply or an error.
    pub fn result<M, R, E, Way>(self) -> Typed<'a, S, M, Result<R, E>>
    where
        M: Message<Reply = R> + DeserializeOwned,
        R: Reply,
        E: ErrorType<Way>,
    {
        Typed {
            call: self,
            decode,
            send_reply: |core, request, result| {
                core.reply::<M>(request, result.map_err(E::into_error))
            },
        }
    }
}

/// Sends the reply to the current message, an `M`.
pub fn send_reply<M: Message>(context: &Context, reply: impl Reply) {
    context.core.reply::<M>(&context.request, Ok(reply));
}

/// Sends the reply or the error for the current message, an `M`.
pub fn send_result<M: Message, Way>(
    context: &Context,
    result: Result<impl Reply, impl ErrorType<Way>>,
) {
    let result = result.map_err(ErrorType::into_error);
    context.core.reply::<M>(&context.request, result);
}

/// Logs the error of a periodic function, which has no request to reply to.
pub fn log_failure<Way>(context: &Context, result: Result<(), impl ErrorType<Way>>) {
    if let Err(error) = result {
        context
            .core
            .log
            .unhandled(&context.request, None, &error.into_error());
    }
}

/// The call of a handler that takes an `M` and returns a `T`.
///
/// It stores the functions that need trait bounds, and has no bounds itself. So the compiler
/// reports a missing trait once.
#[expect(
    unnameable_types,
    reason = "only the code of attributes uses it, without its name"
)]
pub struct Typed<'a, S: 'static, M, T> {
    call: Call<'a, S>,
    decode: fn(&RawBody<'_>) -> Result<M, Error>,
    send_reply: fn(&Core, &RequestHeader, T),
}

impl<S, M, T> fmt::Debug for Typed<'_, S, M, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Typed").field(&self.call).finish()
    }
}

impl<S, M, T: 'static> Typed<'_, S, M, T> {
    /// Runs a handler.
    pub fn sync(self, f: impl FnOnce(&mut S, &Context, M) -> T) {
        self.run(|shared, context, message| shared.with(|state| f(state, context, message)));
    }

    /// Runs a handler that takes `&S`.
    pub fn read(self, has_cells: bool, f: impl FnOnce(&S, &Context, M) -> T) {
        if has_cells {
            return self.sync(|state, context, message| f(state, context, message));
        }
        self.run(|shared, context, message| shared.read(|state| f(state, context, message)));
    }

    fn run(self, f: impl FnOnce(&Shared<S>, &Context, M) -> T) {
        let call = self.call;
        let Context { core, request, .. } = call.context;
        match (self.decode)(call.body) {
            Ok(message) => {
                let output = f(call.state, call.context, message);
                (self.send_reply)(core, request, output);
            }
            Err(error) => core.reply_with_error(request, &error),
        }
    }

    /// Runs an `async` handler.
    pub fn wait<F>(self, f: impl FnOnce(Shared<S>, Context, M) -> F)
    where
        F: Future<Output = T> + 'static,
    {
        let call = self.call;
        let Context { core, request, .. } = call.context;
        let message = match (self.decode)(call.body) {
            Ok(message) => message,
            Err(error) => return core.reply_with_error(request, &error),
        };
        if let Err(error) = core.tasks.check_room() {
            return core.reply_with_error(request, &error);
        }

        let running = f(call.state.clone(), call.context.clone(), message);
        let replying = {
            let core = core.clone();
            let request = request.clone();
            async move {
                let output = running.await;
                (self.send_reply)(&core, &request, output);
            }
        };

        let number = core.tasks.spawn(Task {
            future: Box::pin(replying),
            request: Some(request.clone()),
            origin: call.function.origin(),
        });
        if call.is_init {
            core.life.set_init_task(number);
        }
    }
}

/// One run of a periodic function.
pub struct Tick<'a, S: 'static> {
    pub(crate) context: &'a Context,
    pub(crate) state: &'a Shared<S>,
    pub(crate) function: &'a dyn AnyEvery,
    /// The task of the previous run, if that waited.
    pub(crate) last_run: &'a Cell<Option<u64>>,
}

impl<S> fmt::Debug for Tick<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Tick")
            .field(&format_args!("{}", self.function))
            .finish()
    }
}

impl<S> Tick<'_, S> {
    /// Runs a function that does not wait.
    pub fn sync(self, f: impl FnOnce(&mut S, &Context)) {
        self.state.with(|state| f(state, self.context));
    }

    /// Runs a function that takes `&S` and does not wait.
    pub fn read(self, has_cells: bool, f: impl FnOnce(&S, &Context)) {
        if has_cells {
            return self.sync(|state, context| f(state, context));
        }
        self.state.read(|state| f(state, self.context));
    }

    /// Runs an `async` function, unless its last run still waits.
    pub fn wait<F>(self, f: impl FnOnce(Shared<S>, Context) -> F)
    where
        F: Future<Output = ()> + 'static,
    {
        let last_run = self.last_run.get();
        if !last_run.is_some_and(|run| self.context.core.tasks.has(run)) {
            let run = self.start(f);
            self.last_run.set(Some(run));
        }
    }

    /// Runs an `async` function, even if earlier runs still wait.
    pub fn overlap<F>(self, f: impl FnOnce(Shared<S>, Context) -> F)
    where
        F: Future<Output = ()> + 'static,
    {
        // The limit is the same as that of waiting requests.
        if self.context.core.tasks.len() < MAX_WAITING {
            self.start(f);
        }
    }

    fn start<F>(&self, f: impl FnOnce(Shared<S>, Context) -> F) -> u64
    where
        F: Future<Output = ()> + 'static,
    {
        let future = f(self.state.clone(), self.context.clone());
        self.context.core.tasks.spawn(Task {
            future: Box::pin(future),
            request: None,
            origin: self.function.origin(),
        })
    }
}
