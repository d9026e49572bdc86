//! A `g-set` on one node, which keeps its elements in a storage engine.
//!
//! ```sh
//! glomer test -w g-set --node-count 1 --clock virtual --traced --nemesis kill,power-loss --runs 200 \
//!     --time-limit 5 --bin storage-node -- redb durable
//! ```
//!
//! With `unsynced` instead of `durable`, the engine does not sync its commits, and the search must fail.

mod on_fjall;
mod on_lmdb;
mod on_redb;
mod on_sqlite;

use std::path::{Path, PathBuf};
use std::process::{ExitCode, exit};
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use glomer_runtime::Stdio;
use glomer_runtime::prelude::*;
use serde_json::{Value, json};

const USAGE: &str = "usage: storage-node sqlite|redb|fjall|lmdb durable|unsynced";

/// A set of numbers in a storage engine.
trait Set {
    /// Adds an element in a transaction of its own.
    fn add(&mut self, element: u64) -> Result<()>;

    fn elements(&self) -> Result<Vec<u64>>;
}

struct Storage(Box<dyn Set>);

#[handler("add")]
fn add(storage: &mut Storage, element: u64) {
    or_exit(storage.0.add(element));
}

#[handler("read")]
fn read(storage: &Storage) -> Value {
    json!({"value": or_exit(storage.0.elements())})
}

/// An engine that cannot open or read its files has lost data, so the run must fail.
fn or_exit<T>(result: Result<T>) -> T {
    result.unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        exit(1)
    })
}

fn open(engine: &str, folder: &Path, syncs: bool) -> Result<Box<dyn Set>> {
    Ok(match engine {
        "fjall" => Box::new(on_fjall::open(folder, syncs)?),
        "lmdb" => Box::new(on_lmdb::open(folder, syncs)?),
        "redb" => Box::new(on_redb::open(folder, syncs)?),
        "sqlite" => Box::new(on_sqlite::open(folder, syncs)?),
        _ => bail!(USAGE),
    })
}

fn start() -> Result<Storage> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let (engine, syncs) = match &arguments[..] {
        [engine, setting] if setting == "durable" => (engine, true),
        [engine, setting] if setting == "unsynced" => (engine, false),
        _ => bail!(USAGE),
    };
    let disk = env::var_os("GLOMER_DISK").context("GLOMER_DISK names no folder")?;
    let folder = PathBuf::from(&disk).join(engine);
    fs::create_dir_all(&folder)?;
    fs::File::open(disk)?.sync_all()?;
    open(engine, &folder, syncs).map(Storage)
}

fn main() -> ExitCode {
    Stdio::new().run_with(|_| or_exit(start()))
}
