//! The explanation of a failure: its list of calls, the values, and what other orders of delivery show.

use glomer_checkers_core::internal::shortened;
use serde::de::DeserializeOwned;

use super::calls::{self, Call, Method};
use super::failure::{Failure, Kind};
use super::replicas::Replicas;
use super::variants::{once_in_order, shortest};
use super::{Order, Replica};
use crate::explanation::words::states::compared;

/// Maximum number of calls that fit a screen, together with the rest of the explanation.
const SCREEN: usize = 22;
/// Maximum number of calls of a list with values in comments. Each comment takes a replay.
const COMMENTED: usize = 60;
/// Maximum number of characters of a value in a comment.
const VALUE: usize = 44;

const TOO_EARLY: &str = "Not all updates have arrived yet; raise `recovery_time`.";

const FORGETFUL_SAVE: &str = "Without `save` and `load`, the calls pass. These two must keep all that a replica has \
                              received, including updates that wait for earlier ones.";
const UNREPEATABLE: &str = "The same calls did not fail again. Does the library use a clock, random numbers or the order of a `HashMap`?";

impl<R: Replica<E>, E: DeserializeOwned> Replicas<R, E> {
    /// Explains the failure of a run. Unless it `shrinks`, it calls the library no more.
    pub(super) fn explain(&self, failure: &Failure, shrinks: bool) -> String {
        if self.is_late && failure.kind == Kind::Apart {
            return message(failure, Vec::new(), [TOO_EARLY.to_owned()]);
        }
        let whole = || Self::code(calls::lines(&self.calls));
        if !shrinks {
            return message(failure, whole(), None);
        }
        let failing = |calls: &[Call]| {
            let replicas = Self::after(calls);
            let again = replicas.failure.clone()?;
            (again.kind == failure.kind).then_some((replicas, again))
        };
        let shorten = |(all, _): (Self, _)| {
            failing(&shortest(all.calls, &|calls| Some(failing(calls)?.0.calls)))
        };
        match failing(&self.calls).and_then(shorten) {
            Some((few, of_few)) => {
                let mut advice = few.advice(&of_few);
                // The page shows the run, in which another replica may have failed first.
                if of_few.headline != failure.headline {
                    advice.push(format!("With all calls of the run, {}.", failure.headline));
                }
                message(&of_few, Self::code(few.commented()), advice)
            }
            None => message(failure, whole(), [UNREPEATABLE.to_owned()]),
        }
    }

    /// Returns the lines of the calls, with the value after each edit and each read.
    fn commented(&self) -> Vec<String> {
        let mut lines = calls::lines(&self.calls);
        for (index, call) in self.calls.iter().enumerate().take(COMMENTED) {
            // Reading may change a replica, so each value comes from replicas of its own.
            let (node, end) = match *call {
                Call::At(node, Method::Edit { .. }) => (node, index + 1),
                Call::At(node, Method::Value) => (node, index),
                _ => continue,
            };
            let read = Self::after(
                self.calls[..end]
                    .iter()
                    .chain([&Call::At(node, Method::Value)]),
            );
            if let Some(value) = read.values.get(&node) {
                let value = format!("{value:?}").replace(char::is_control, " ");
                lines[index] += &format!("  // {}", shortened(&value, VALUE));
            }
        }
        lines
    }

    /// Wraps lines in a statement for a test.
    fn code(lines: Vec<String>) -> Vec<String> {
        let mut hashes = String::from("#");
        while lines
            .iter()
            .any(|line| line.contains(&format!("\"{hashes}")))
        {
            hashes.push('#');
        }
        let paths = std::any::type_name::<R>().split_inclusive(['<', ',', '(', '[', '&', ' ']);
        let name: String = paths.filter_map(|path| path.rsplit("::").next()).collect();
        let mut code = vec![format!(
            "glomer_test::replica::replay::<{name}, _>(r{hashes}\""
        )];
        code.extend(lines.iter().map(|line| format!("    {line}")));
        code.push(format!("\"{hashes});"));
        code
    }

    /// Names the causes that would not be bugs of the library.
    fn advice(&self, failure: &Failure) -> Vec<String> {
        let mut advice = self.try_stricter_orders();
        if failure.kind == Kind::Apart {
            advice.push(
                "Does `apply` ignore edits that it has, and `sync_reply` omit none?".to_owned(),
            );
        } else if let [update] = Vec::from_iter(self.updates.values())[..]
            && failure.kind == Kind::Differs
            && update.contains("null")
        {
            let update = shortened(update, VALUE);
            advice.push(format!("The update travelled as the JSON {update}, which has null for NaN and for Some(None)."));
        }
        advice
    }

    /// Repeats the calls in each stricter order that changes them, up to the first order that passes.
    fn try_stricter_orders(&self) -> Vec<String> {
        let mut results = Vec::new();
        let mut last = self.calls.clone();
        for (order, how, setting) in [
            (Order::Any, "Without copies", Order::BySender),
            (
                Order::BySender,
                "In the order of each sender",
                Order::BySender,
            ),
            (Order::Causal, "In causal order", Order::Causal),
        ] {
            let calls = once_in_order(&self.calls, order);
            if calls == last {
                continue;
            }
            if Self::after(&calls).failure.is_none() {
                // Another `ORDER` would only hide a `save` that forgets early updates.
                let is_reload = |call: &&Call| {
                    matches!(call, Call::At(_, Method::Save { .. } | Method::Load { .. }))
                };
                let unsaved = Self::after(self.calls.iter().filter(|call| !is_reload(call)));
                results.push(if unsaved.failure.is_none() && self.calls.iter().any(|call| is_reload(&call)) {
                    FORGETFUL_SAVE.to_owned()
                } else {
                    format!("{how}, the calls pass. If the library needs that, set `Replica::ORDER` to `{setting:?}`.")
                });
                return results;
            }
            results.push(format!("{how}, the calls still fail."));
            last = calls;
        }
        let applies = |call: &Call| matches!(call, Call::At(_, Method::Apply { .. }));
        if results.is_empty() && R::ORDER != Order::Causal && self.calls.iter().any(applies) {
            results.push(
                "Each update arrives once and in causal order, so no `ORDER` avoids this."
                    .to_owned(),
            );
        }
        results
    }
}

/// Joins the parts of an explanation. A screen truncates its end, so a long list comes last.
pub(super) fn message(
    failure: &Failure,
    code: Vec<String>,
    advice: impl IntoIterator<Item = String>,
) -> String {
    let mut lines = compared("Value", &failure.values, &[]);
    lines.extend(advice);
    let index = if code.len() <= SCREEN { 0 } else { lines.len() };
    lines.splice(index..index, code);
    format!("{}\n\n{}", failure.headline, lines.join("\n"))
}
