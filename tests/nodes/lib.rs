//! The nodes that tests start, in their own process or with the program `node`.
//!
//! Each handler here needs a state parameter, because all nodes of a program would run a handler without one.
#![allow(
    missing_docs,
    missing_debug_implementations,
    reason = "only tests use this library"
)]

pub mod ambiguous;
pub mod eager;
pub mod flood;
pub mod habits;
pub mod journal;
pub mod learner;
pub mod mirror;
pub mod planted;
pub mod probe;
pub mod quiet;
pub mod roles;
pub mod scenarios;
pub mod searched;
pub mod sleeper;
pub mod solution;
pub mod spin_lock;
pub mod turns;
pub mod unsteady;
pub mod verbose;
pub mod witness;
pub mod wrapper;

/// Makes `turns.py` write its name to its disk, and log `again` if the disk had it before, else `new`.
pub const LOGS_RESTARTS: [(&str, &str); 2] = [
    ("import json", "import json\nimport os"),
    (
        "        peers = [",
        "        folder = os.environ[\"GLOMER_DISK\"] + \"/in\"
        found = os.path.exists(folder + \"/was\")
        print(\"again\" if found else \"new\", file=sys.stderr)
        os.makedirs(folder, exist_ok=True)
        open(folder + \"/was\", \"w\").write(me)
        peers = [",
    ),
];

/// Faults that a node without a disk survives.
pub const FAULTS: &str = "--nemesis partition,pause,skew --nemesis-interval 2 --time-limit 20";
