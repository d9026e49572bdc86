//! Waits for a quorum of replies.

use std::future::{Future, poll_fn};
use std::task::Poll;

use crate::message::Error;

/// Waits until `count` of several calls have succeeded. Drops the others, which cancels their RPCs.
///
/// Returns the replies in the order in which they came.
///
/// Dropping the future drops all calls and their replies. Requests that are already sent may still take
/// effect.
///
/// An RPC to the node itself crosses the network like any other, so it can be delayed or lost. Calls
/// to all of [`node_ids`](crate::Context::node_ids) are correct. To save that message, do the
/// node's share directly and call only its [`peers`](crate::Context::peers):
///
/// ```
/// use glomer_runtime::{prelude::*, quorum};
///
/// struct Register {
///     value: u64,
/// }
///
/// #[handler("read", reply = "value")]
/// fn read(state: &Register) -> u64 {
///     state.value
/// }
///
/// #[handler("latest", reply = "value")]
/// async fn latest(state: &Shared<Register>, cx: &Context) -> Result<u64, Error> {
///     let own = state.with(|state| state.value);
///     let calls = cx.peers().map(|peer| cx.rpc(peer, Read {}));
///     // Together with this node, this is a majority.
///     let others = quorum(cx.node_ids().len() / 2, calls).await?;
///     Ok(others.into_iter().fold(own, u64::max))
/// }
///
/// let cx = Context::mock("n1", ["n1", "n2", "n3"]);
/// cx.answer("n3", |_: Read| Ok(7));
/// let state = Shared::new(Register { value: 5 });
/// assert_eq!(cx.run(latest(&state, &cx)), Ok(7));
/// ```
///
/// # Errors
///
/// Fails as soon as fewer than `count` calls can still succeed, with all errors in its text. The
/// error is 14 abort if all calls failed with definite errors. Otherwise, it is 0 timeout.
/// [`Error::causes`] returns the errors of the calls.
///
/// If the network duplicates a request, a peer may apply one copy and refuse the other, and the
/// refusal may arrive first. The error can then be 14 although peers applied the write. Let peers
/// answer a duplicate as they answered the original, or reply to the client with [`Error::timeout`].
///
/// The code covers only these calls. If the node has already done its own share of a write, do not
/// pass 14 on to the client: reply with [`Error::timeout`].
///
/// [`retry`](crate::Context::retry) tries again after error 0, and after error 14 if at least `count`
/// calls failed with 11 temporarily-unavailable.
///
/// A majority quorum usually fails while some calls are still pending, so its error is 0 even if
/// every node would refuse. `retry` then repeats permanent refusals. To stop at those, use
/// [`retry_if`](crate::Context::retry_if) and examine [`Error::causes`].
pub async fn quorum<T, F>(count: usize, calls: impl IntoIterator<Item = F>) -> Result<Vec<T>, Error>
where
    F: Future<Output = Result<T, Error>>,
{
    let mut calls: Vec<_> = calls.into_iter().map(Box::pin).collect();
    let total = calls.len();
    let mut replies = Vec::new();
    let mut errors = Vec::new();

    // Wait until enough calls have succeeded, or too few remain.
    poll_fn(|cx| {
        calls.retain_mut(|call| {
            if replies.len() >= count {
                return true;
            }
            match call.as_mut().poll(cx) {
                Poll::Pending => return true,
                Poll::Ready(Ok(reply)) => replies.push(reply),
                Poll::Ready(Err(error)) => errors.push(error),
            }
            false
        });
        if replies.len() >= count || replies.len() + calls.len() < count {
            return Poll::Ready(());
        }
        Poll::Pending
    })
    .await;
    if replies.len() >= count {
        return Ok(replies);
    }

    let came = replies.len();
    let mut text = if count > total {
        format!("the quorum's count ({count}) exceeds its number of calls ({total})")
    } else {
        format!("{count} replies are needed, but only {came} came")
    };
    for error in &errors {
        text.push_str(&format!("; {error}"));
    }

    // A call that has succeeded, or is still pending, may have had an effect.
    let nothing_happened = came == 0 && calls.is_empty() && errors.iter().all(Error::is_definite);
    let error = if nothing_happened {
        Error::abort(text)
    } else {
        Error::timeout(text)
    };
    Err(error.with_causes(errors, count))
}
