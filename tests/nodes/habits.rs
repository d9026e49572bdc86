//! An echo node that first does what a row of the tokio table in `docs/how-to/from-rust.md` says.

use std::fmt::Debug;
use std::future::{pending, ready};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use glomer_runtime::prelude::*;
use rand::TryRng as _;
use tokio::sync::{Mutex, mpsc, oneshot};

const PAUSE: Duration = Duration::from_millis(1);
/// More than tokio's cooperative budget of 128.
const USES: u64 = 200;

#[derive(Debug)]
pub struct Habit(String);

impl Habit {
    pub fn new(name: &str) -> Self {
        Self(name.to_owned())
    }
}

/// Puts a value into a message, which a search compares between two runs of a seed.
fn report(cx: &Context, value: impl Debug) {
    let value = format!("{value:?}");
    cx.send(cx.node_id(), Observed { value });
}

#[handler("observed")]
fn observed(_: &Habit, cx: &Context, value: String) {
    cx.log(value);
}

#[handler("echo", reply = "echo")]
async fn echo(habit: &Shared<Habit>, cx: &Context, echo: String) -> String {
    let start = cx.now();
    match habit.read(|habit| habit.0.clone()).as_str() {
        "tokio::spawn" => tokio::spawn(ready(())).await.unwrap(),
        "tokio::sleep" => tokio::time::sleep(PAUSE).await,
        "tokio::timeout" => tokio::time::timeout(PAUSE, ready(())).await.unwrap(),
        "cx.spawn" => {
            let (sender, receiver) = oneshot::channel();
            cx.spawn(async { sender.send(()).unwrap() });
            receiver.await.unwrap();
        }
        "cx.sleep" => {
            cx.sleep(PAUSE).await;
            assert!(cx.now() >= start + PAUSE);
        }
        "cx.timeout" => assert!(cx.timeout(PAUSE, pending::<()>()).await.is_err()),
        "Mutex" => {
            let mutex = Mutex::new(0);
            let count = async || {
                for _ in 0..USES {
                    let mut count = mutex.lock().await;
                    let before = *count;
                    cx.sleep(Duration::ZERO).await;
                    *count = before + 1;
                }
            };
            tokio::join!(count(), count());
            assert_eq!(*mutex.lock().await, 2 * USES);
        }
        "channels" => {
            let (sender, mut receiver) = mpsc::channel(1);
            cx.spawn(async move {
                for number in 0..USES {
                    sender.send(number).await.unwrap();
                }
            });
            for number in 0..USES {
                assert_eq!(receiver.recv().await, Some(number));
            }
        }
        "select" => {
            let mut winners = String::new();
            for _ in 0..64 {
                winners.push(tokio::select! { () = ready(()) => 'a', () = ready(()) => 'b' });
            }
            report(cx, winners);
        }
        "biased" => {
            let winner = tokio::select! {
                biased;
                () = cx.sleep(PAUSE) => 'a',
                () = cx.sleep(PAUSE) => 'b',
            };
            assert_eq!(winner, 'a');
        }
        "rand" => report(cx, rand::rngs::SysRng.try_next_u64().unwrap()),
        "cx.rng" => report(cx, cx.rng().next_u64()),
        "Instant" => report(cx, Instant::now()),
        "cx.now" => report(cx, start),
        "yield_now" => {
            for _ in 0..1_500 {
                tokio::task::yield_now().await;
            }
        }
        unknown => panic!("unknown habit {unknown:?}"),
    }
    echo
}

fn run() -> ExitCode {
    let habit = std::env::args().nth(1).unwrap_or_default();
    glomer_runtime::Stdio::new().run_with(move |_| Habit::new(&habit))
}

#[tokio::main]
async fn tokio_main() -> ExitCode {
    run()
}

/// Usage: `habits HABIT [main|entered]`.
pub fn main() -> ExitCode {
    match std::env::args().nth(2).as_deref() {
        Some("main") => tokio_main(),
        Some("entered") => {
            let runtime = tokio::runtime::Runtime::new().unwrap();
            let _guard = runtime.enter();
            run()
        }
        _ => run(),
    }
}
