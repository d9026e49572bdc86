//! Simulates clients of a store that may have bugs.

use glomer_runtime::Rng;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum End {
    Ok,
    Fail,
    Timeout,
}

/// An operation with its result. All times of a history differ.
#[derive(Clone)]
pub(super) struct Call<Op> {
    pub(super) process: u64,
    pub(super) start: u64,
    pub(super) end: u64,
    pub(super) outcome: End,
    pub(super) is_final: bool,
    pub(super) op: Op,
}

impl<Op> Call<Op> {
    pub(super) fn is_ok(&self) -> bool {
        self.outcome == End::Ok
    }

    pub(super) fn may_apply(&self) -> bool {
        self.outcome != End::Fail
    }

    pub(super) fn precedes(&self, other: &Self) -> bool {
        self.is_ok() && self.end < other.start
    }

    pub(super) fn with<Other>(&self, op: Other) -> Call<Other> {
        let Call {
            process,
            start,
            end,
            outcome,
            is_final,
            ..
        } = *self;
        Call {
            process,
            start,
            end,
            outcome,
            is_final,
            op,
        }
    }
}

/// An operation in Jepsen's notation.
pub(super) trait Noted {
    /// Returns the function, the value of the request, and that of the reply.
    fn note(&self) -> (&'static str, String, String);

    /// Returns the error, if the store's result is a refusal.
    fn refusal(&self) -> Option<&'static str> {
        None
    }
}

pub(super) fn text<Op: Noted>(calls: &[Call<Op>]) -> String {
    let mut entries = Vec::new();
    for call in calls {
        let (f, request, reply) = call.op.note();
        let end = match (call.outcome, call.op.refusal()) {
            (End::Ok, None) => format!(":ok, :value {reply}"),
            (End::Ok, Some(error)) => format!(":fail, :value {request}, :error [:{error}]"),
            (End::Fail, _) => format!(":fail, :value {request}"),
            (End::Timeout, _) => format!(":info, :value {request}"),
        };
        let process = call.process;
        let mark = if call.is_final { ", :final? true" } else { "" };
        for (time, rest) in [
            (call.start, format!(":invoke, :value {request}")),
            (call.end, end),
        ] {
            entries.push((
                time,
                format!("{{:process {process}, :f :{f}, :type {rest}{mark}}}\n"),
            ));
        }
    }
    entries.sort_by_key(|(time, _)| *time);
    entries.into_iter().map(|(_, entry)| entry).collect()
}

pub(super) fn nil() -> String {
    "nil".to_owned()
}

pub(super) fn or_nil(value: Option<u64>) -> String {
    value.map_or_else(nil, |value| value.to_string())
}

/// The circumstances in which the store performs an operation.
pub(super) struct Turn {
    /// Differs for each operation.
    pub(super) number: u64,
    pub(super) process: u64,
    /// Whether the store should make a mistake that is typical of its kind.
    pub(super) is_buggy: bool,
}

/// Returns three to eight operations, and the last state. `perform` draws an operation and applies it.
///
/// Most stores have bugs: they reorder operations, lose their effects, apply failed ones, and make the mistakes of
/// `perform`. Only the oracle knows whether a bug shows.
pub(super) fn small<State: Clone, Op>(
    rng: &Rng,
    state: State,
    perform: impl Fn(&mut State, Turn) -> Op,
) -> (Vec<Call<Op>>, State) {
    troubled(rng, 0.12, state, perform)
}

/// Like [`small`], with this share of timeouts, and of failures.
pub(super) fn troubled<State: Clone, Op>(
    rng: &Rng,
    trouble: f64,
    mut state: State,
    perform: impl Fn(&mut State, Turn) -> Op,
) -> (Vec<Call<Op>>, State) {
    let mut timed = timings(rng, rng.range(3..9), rng.range(1..5), trouble);
    let [reorders, loses, errs] = [0.3, 0.4, 0.6].map(|share| rng.chance(share));
    if reorders {
        rng.shuffle(&mut timed);
    }
    let mut calls = Vec::new();
    for (call, number) in timed.iter().zip(1..) {
        let turn = Turn {
            number,
            process: call.process,
            is_buggy: errs && rng.chance(0.4),
        };
        let mut after = state.clone();
        calls.push(call.with(perform(&mut after, turn)));
        let applies = call.is_ok() || call.may_apply() && rng.chance(0.5);
        if applies != (loses && rng.chance(0.25)) {
            state = after;
        }
    }
    calls.sort_by_key(|call| call.start);
    (calls, state)
}

/// Returns 100,000 operations of ten clients on a correct store, in the order of their effects.
pub(super) fn long<State: Default, Op>(
    rng: &Rng,
    perform: impl Fn(&mut State, Turn) -> Op,
) -> (Vec<Call<Op>>, State) {
    let mut state = State::default();
    let calls = timings(rng, 100_000, 10, 0.01)
        .into_iter()
        .zip(1..)
        .map(|(call, number)| {
            let turn = Turn {
                number,
                process: call.process,
                is_buggy: false,
            };
            let mut discarded = State::default();
            call.with(perform(
                if call.may_apply() {
                    &mut state
                } else {
                    &mut discarded
                },
                turn,
            ))
        });
    (calls.collect(), state)
}

/// Returns calls in an order in which they may take effect. `trouble` is the share of timeouts, and that of failures.
fn timings(rng: &Rng, count: u64, clients: u64, trouble: f64) -> Vec<Call<()>> {
    let mut processes: Vec<u64> = (0..clients).collect();
    let mut starts = vec![None; processes.len()];
    let mut calls = Vec::new();
    let mut begun = 0;
    let mut now = 0;
    while (calls.len() as u64) < count {
        now += 10;
        let client = rng.below(clients) as usize;
        if let Some(start) = starts[client].take() {
            let process = processes[client];
            let (outcome, latest) = if rng.chance(trouble) {
                // Jepsen's clients start a new process, and others continue.
                if rng.chance(0.5) {
                    processes[client] += clients;
                }
                (End::Timeout, now + 60)
            } else if rng.chance(trouble) {
                (End::Fail, now)
            } else {
                (End::Ok, now)
            };
            let call = Call {
                process,
                start,
                end: now,
                outcome,
                is_final: false,
                op: (),
            };
            calls.push((rng.range(start..latest), call));
        } else if begun < count {
            begun += 1;
            starts[client] = Some(now);
        }
    }
    calls.sort_by_key(|(effect, _)| *effect);
    calls.into_iter().map(|(_, call)| call).collect()
}

/// Adds a successful operation of a new process, after all others.
pub(super) fn append<Op>(calls: &mut Vec<Call<Op>>, op: Op, is_final: bool) {
    let start = calls.iter().map(|call| call.end + 1).max().unwrap();
    let process = calls.iter().map(|call| call.process + 1).max().unwrap();
    calls.push(Call {
        process,
        start,
        end: start + 1,
        outcome: End::Ok,
        is_final,
        op,
    });
}
