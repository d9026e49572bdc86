//! Tests a custom data structure: several threads use a stack at the same time, and the
//! checker searches an order that explains all results.
//!
//! ```sh
//! cargo run -p glomer-checkers --example stack            # a stack with a lock
//! cargo run -p glomer-checkers --example stack -- broken  # one that reads, then writes
//! ```

use std::process::ExitCode;
use std::sync::{Barrier, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use glomer_checkers::checker::{Model, linearizable};
use glomer_checkers::history::typed::{Operation, Outcome, TypedHistory};
use glomer_checkers::verdict::Validity;

/// An operation of a thread.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Op {
    Push(u64),
    Pop,
}

/// The sequential behavior of a stack.
struct Stack;

impl Model for Stack {
    type Op = Op;
    type Output = Option<u64>;
    type State = Vec<u64>;
    type Key = ();

    fn key(&self, _: &Op) {}

    fn initial(&self, (): &()) -> Vec<u64> {
        Vec::new()
    }

    fn step(&self, stack: &Vec<u64>, op: &Op, output: Option<&Option<u64>>) -> Option<Vec<u64>> {
        let mut stack = stack.clone();
        match op {
            Op::Push(value) => stack.push(*value),
            Op::Pop => {
                let popped = stack.pop();
                if output.is_some_and(|output| *output != popped) {
                    return None;
                }
            }
        }
        Some(stack)
    }

    fn words(&self, op: &Op, output: Option<&Option<u64>>) -> String {
        match (op, output) {
            (Op::Push(value), _) => format!("push {value}"),
            (Op::Pop, Some(Some(value))) => format!("pop {value}"),
            (Op::Pop, Some(None)) => "pop from the empty stack".to_owned(),
            (Op::Pop, None) => "pop".to_owned(),
        }
    }
}

/// The stack under test.
struct Shared {
    values: Mutex<Vec<u64>>,
    is_broken: bool,
}

impl Shared {
    fn apply(&self, op: &Op) -> Option<u64> {
        match op {
            Op::Push(value) => {
                self.values.lock().unwrap().push(*value);
                None
            }
            Op::Pop if self.is_broken => {
                // Deliberate bug: another thread may pop the same value in between.
                let last = self.values.lock().unwrap().last().copied();
                thread::sleep(Duration::from_micros(20));
                self.values.lock().unwrap().pop();
                last
            }
            Op::Pop => self.values.lock().unwrap().pop(),
        }
    }
}

fn main() -> ExitCode {
    let shared = Shared {
        values: Mutex::new(Vec::new()),
        is_broken: std::env::args().any(|arg| arg == "broken"),
    };
    let start = Instant::now();
    let together = Barrier::new(4);
    let work = |process: u64| -> Vec<Operation<Op, Option<u64>>> {
        together.wait();
        // Half of the threads push, the others pop.
        let ops = (0..50).map(|number| match process % 2 {
            0 => Op::Push(1_000 * process + number),
            _ => Op::Pop,
        });
        let operations = ops.map(|op| {
            let begun = Operation::new(process, op.clone(), start.elapsed());
            let output = shared.apply(&op);
            begun.ended(start.elapsed(), Outcome::Ok(output))
        });
        operations.collect()
    };
    let history: TypedHistory<Op, Option<u64>> = thread::scope(|scope| {
        let work = &work;
        let threads: Vec<_> = (0..4)
            .map(|process| scope.spawn(move || work(process)))
            .collect();
        let done = threads.into_iter().map(|thread| thread.join().unwrap());
        done.flatten().collect()
    });
    let verdict = linearizable(&history, &Stack);
    println!("{}", verdict.validity());
    for reason in verdict.reasons() {
        println!("{reason}");
    }
    ExitCode::from(u8::from(verdict.validity() != Validity::True))
}
