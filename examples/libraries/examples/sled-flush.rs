//! Prints the number of keys in a sled database, and then inserts and flushes 20 keys. `sled_flush.sh` runs it.

use std::{env, process};

fn main() -> sled::Result<()> {
    let folder = env::args().nth(1).expect("usage: sled-flush FOLDER");
    // The background flusher calls `fsync` every 500 ms, so the outcome would depend on timing.
    let database = sled::Config::new()
        .path(folder)
        .flush_every_ms(None)
        .open()?;
    println!("{}", database.len());
    for key in 0..20 {
        database.insert([key], vec![key; 3000])?;
        database.flush()?;
    }
    // A crash runs no destructor, and sled's would call `fsync`.
    process::exit(0)
}
