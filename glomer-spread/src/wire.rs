//! The type of message in which news travel.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use glomer_runtime::internal::room_for_fields;
use glomer_runtime::{Context, Message, Timer};
use serde::Serialize;

use super::news::{News, json_len};

/// A [`Wire`] that can move between threads together with the set.
pub(super) type AnyWire<T> = dyn Wire<T> + Send + Sync + UnwindSafe + RefUnwindSafe;

/// Sends news as messages of some type.
pub(super) trait Wire<T> {
    fn send(&self, cx: &Context, to: &str, news: News<T>);

    /// Sends a message to this node after a delay.
    fn wake(&self, cx: &Context, delay: Duration, news: News<T>) -> Timer;

    /// Returns how many bytes the fields of news may have in such a message.
    fn room(&self, cx: &Context) -> usize;
}

/// Converts news to a message.
impl<T, M, F> Wire<T> for F
where
    F: Fn(News<T>) -> M,
    M: Message + Serialize,
{
    fn send(&self, cx: &Context, to: &str, news: News<T>) {
        cx.send(to, self(news));
    }

    fn wake(&self, cx: &Context, delay: Duration, news: News<T>) -> Timer {
        cx.timer(delay, self(news))
    }

    fn room(&self, cx: &Context) -> usize {
        let wrapped = json_len(&self(News::new(0)));
        let wrapper = wrapped.saturating_sub(json_len(&News::<()>::new(0)));
        room_for_fields(cx, M::TYPE).saturating_sub(wrapper)
    }
}
