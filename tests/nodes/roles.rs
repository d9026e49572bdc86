//! A `lin-kv` cluster with roles: the first node stores the registers and refuses clients, and the others are
//! front ends. The fourth node has a program that cannot start.
//!
//! With the argument `as-state`, `main` passes a `Program` where a state belongs.

use std::collections::BTreeMap;
use std::process::ExitCode;

use glomer_runtime::Stdio;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::Program;

#[derive(Debug, Default)]
struct Registers(BTreeMap<u64, u64>);

#[handlers(sealed)]
impl Registers {
    /// Returns the old value.
    #[handler("swap", from = nodes, reply = "old")]
    fn swap(&mut self, cx: &Context, key: u64, from: Option<u64>, to: Option<u64>) -> Option<u64> {
        let old = self.0.get(&key).copied();
        if let Some(to) = to
            && (from.is_none() || from == old)
        {
            self.0.insert(key, to);
            cx.disk().put("registers", &self.0);
        }
        old
    }
}

#[derive(Debug, Default, Parts)]
struct Storage {
    #[part]
    registers: Registers,
}

#[derive(Debug, Default)]
struct Front;

async fn ask(
    cx: &Context,
    key: u64,
    from: Option<u64>,
    to: Option<u64>,
) -> Result<Option<u64>, Error> {
    cx.rpc(&cx.node_ids()[0], Swap { key, from, to }).await
}

#[handler("read", reply = "value")]
async fn read(_: &Shared<Front>, cx: &Context, key: u64) -> Result<u64, Error> {
    let value = ask(cx, key, None, None).await?;
    value.ok_or_else(|| Error::key_does_not_exist("no value"))
}

#[handler("write")]
async fn write(_: &Shared<Front>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    ask(cx, key, None, Some(value)).await.map(drop)
}

#[handler("cas")]
async fn cas(_: &Shared<Front>, cx: &Context, key: u64, from: u64, to: u64) -> Result<(), Error> {
    match ask(cx, key, Some(from), Some(to)).await? {
        Some(old) if old == from => Ok(()),
        Some(_) => Err(Error::precondition_failed("another value")),
        None => Err(Error::key_does_not_exist("no value")),
    }
}

fn program(node: usize) -> Program {
    match node {
        0 => Program::of::<Storage>().in_memory(),
        3 => Program::of::<String>(),
        _ => Program::of::<Front>(),
    }
}

pub fn main() -> ExitCode {
    if std::env::args().any(|arg| arg == "as-state") {
        return Stdio::new().run_with(|_| program(0));
    }
    Stdio::new().run_programs(program)
}
