//! A `g-set` on one node, which keeps its elements in a storage engine.
//!
//! ```sh
//! glomer test -w g-set --node-count 1 --clock virtual --traced --nemesis kill,power-loss --runs 200 \
//!     --time-limit 5 --bin storage-node -- redb durable
//! ```
//!
//! With `unsynced` instead of `durable`, the engine does not sync its commits, and the search must fail. okaywal,
//! persy and sled have only `durable`, and fail even so.

mod on_fjall;
mod on_lmdb;
mod on_okaywal;
mod on_persy;
mod on_redb;
mod on_sled;
mod on_sqlite;

use std::path::{Path, PathBuf};
use std::process::{ExitCode, exit};
use std::{env, fs};

use anyhow::{Context as _, Result, bail};
use glomer_runtime::Stdio;
use glomer_runtime::prelude::*;
use serde_json::{Value, json};

const USAGE: &str = "usage: storage-node sqlite|redb|fjall|lmdb durable|unsynced, or storage-node okaywal|persy|sled durable";

/// A set of numbers in a storage engine.
trait Set {
    /// Adds an element in a transaction of its own.
    fn add(&mut self, element: u64) -> Result<()>;

    fn elements(&self) -> Result<Vec<u64>>;
}

/// Returns up to 3 KB to store with an element, so that a write spans several sectors.
fn value(element: u64) -> Vec<u8> {
    vec![b'a' + (element % 26) as u8; (element % 3000 * 997 % 3000) as usize]
}

/// Syncs what a killed process may have left unsynced. Otherwise, a read could return a commit that was never
/// acknowledged, and that the next power loss undoes.
fn sync_files(folder: &Path) -> Result<()> {
    for file in fs::read_dir(folder)? {
        fs::File::open(file?.path())?.sync_all()?;
    }
    Ok(fs::File::open(folder)?.sync_all()?)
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
        "okaywal" if syncs => Box::new(on_okaywal::open(folder)?),
        "persy" if syncs => Box::new(on_persy::open(folder)?),
        "sled" if syncs => Box::new(on_sled::open(folder)?),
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
