//! The meaning of transaction anomalies, as defined by Adya ("Weak Consistency", 1999) and extended
//! by Elle.

/// The three forms of a cycle, which Elle marks by a suffix: by data alone, with the order of each
/// client's own transactions, or with real time.
macro_rules! cycle {
    ($meaning:literal) => {
        [
            $meaning,
            concat!($meaning, ", given the order of each client's transactions"),
            concat!($meaning, ", given that one ended before another began"),
        ]
    };
}

const CYCLES: [(&str, [&str; 3]); 5] = [
    (
        "G0",
        cycle!("transactions overwrote each other's writes in a cycle (dirty write)"),
    ),
    (
        "G1c",
        cycle!("transactions saw each other's writes in a cycle (circular information flow)"),
    ),
    (
        "G-nonadjacent",
        cycle!(
            "transactions form a cycle through reads of overwritten values, no two of them in succession (long fork)"
        ),
    ),
    (
        "G-single",
        cycle!("transactions form a cycle through one read of an overwritten value (read skew)"),
    ),
    (
        "G2",
        cycle!("transactions form a cycle through reads of overwritten values (write skew)"),
    ),
];

/// Returns the meaning of an anomaly or a figure.
pub fn meaning(name: &str) -> Option<&'static str> {
    if let Some(model) = name.strip_suffix("-violation") {
        return violation(model);
    }
    let (stem, way) = if let Some(stem) = name.strip_suffix("-realtime") {
        (stem, 2)
    } else if let Some(stem) = name.strip_suffix("-process") {
        (stem, 1)
    } else {
        (name, 0)
    };
    let stem = stem.trim_suffix("-item");
    if let Some((_, ways)) = CYCLES.iter().find(|(cycle, _)| *cycle == stem) {
        return Some(ways[way]);
    }
    Some(match name {
        "G1a" => "a read saw the write of a transaction that failed (aborted read)",
        "G1b" => "a read saw a write that its own transaction overwrote (intermediate read)",
        "also-not" => "the stronger consistency models that these anomalies rule out, too",
        "cyclic-versions" => "the versions of a key follow each other in a cycle",
        "dirty-update" => "a transaction built on the write of one that failed",
        "duplicate-elements" => "a read has one element more than once",
        "empty-transaction-graph" => {
            "no transaction saw an effect of another, so the history is inconclusive"
        }
        "future-read" => "a transaction read a value that it wrote later",
        "incompatible-order" => "reads of one key disagree about the order of its elements",
        "internal" => "a transaction's read contradicts what it read or wrote before",
        "lost-update" => "two transactions read one version and each wrote over it",
        "stale-read" => "a read returned an old value of a register",
        "unwritten-read" => "a read returned a value that no transaction wrote",
        "altered-result" => "a result does not repeat its request",
        "unrequested-result" => "a result has an operation that the client did not request",
        "not" => "the weakest consistency models that these anomalies rule out",
        _ => return None,
    })
}

/// Returns the meaning of a violated model, for which Elle has no anomaly.
fn violation(model: &str) -> Option<&'static str> {
    Some(match model {
        "read-your-writes" => "a client did not see its own writes",
        "monotonic-reads" => "a client saw less than it had seen before",
        "monotonic-writes" => "a client's writes were seen in another order",
        "writes-follow-reads" => {
            "a write was seen without the values that its client had read before"
        }
        "PRAM" => "no order of the clients' writes explains what one client saw",
        "causal" => "a client saw an effect without its cause",
        "sequential" => "no order of all operations keeps the order of each client",
        "linearizable" => "no order of all operations keeps real time",
        "read-committed" | "strong-session-read-committed" | "strong-read-committed" => {
            "no order of commits explains the reads"
        }
        "monotonic-atomic-view" => {
            "a transaction saw one write of another, and then missed a second"
        }
        "read-atomic" => "a transaction saw only some writes of another (fractured read)",
        "parallel-snapshot-isolation" => {
            "a transaction missed a write that its own reads or writes depend on"
        }
        "causal-cerone" => "a transaction saw a write, but not all that came with it or caused it",
        "prefix"
        | "snapshot-isolation"
        | "strong-session-snapshot-isolation"
        | "strong-snapshot-isolation" => "no order of snapshots and commits explains the reads",
        "repeatable-read"
        | "serializable"
        | "strong-session-serializable"
        | "strict-serializable" => "no serial order of the transactions explains the reads",
        _ => return None,
    })
}
