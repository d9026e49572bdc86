//! The rows of the table. Their scripts get the size as `$N`, and the paths of programs as other variables.

pub(crate) struct Row {
    pub(crate) interface: &'static str,
    pub(crate) work: &'static str,
    /// The usual size, if the work has one.
    pub(crate) size: Option<u64>,
    /// A script that runs first, and does not count.
    pub(crate) set_up: &'static str,
    pub(crate) script: &'static str,
    pub(crate) needs_nats: bool,
}

impl Row {
    const fn new(interface: &'static str, work: &'static str, script: &'static str) -> Row {
        Row {
            interface,
            work,
            size: None,
            set_up: "",
            script,
            needs_nats: false,
        }
    }

    const fn sized(mut self, size: u64) -> Row {
        self.size = Some(size);
        self
    }

    const fn after(mut self, set_up: &'static str) -> Row {
        self.set_up = set_up;
        self
    }

    const fn over_nats(mut self) -> Row {
        self.needs_nats = true;
        self
    }
}

/// Stores a run of `$N` seconds in which the Python node loses values.
const FAILED_RUN: &str = r#"
    fails "$glomer" test -w broadcast --clock virtual --seed 7 --node-count 3 --rate 50 --time-limit $N \
        --nemesis partition --nemesis-interval 0.5 --no-shrink --bin "$nodes/loops.py" -- right"#;

pub(crate) const ROWS: &[Row] = &[
    Row::new("standard input", "100,000 echoes", r#""$node" solution echo <input"#)
        .sized(100_000)
        .after(r#""$bench" --input echoes $N >input"#),
    Row::new("`Cluster`", "1,000 values that flood 25 nodes", r#""$bench" --input cluster $N"#).sized(1_000),
    Row::new("`Test`", "10 seeds of Raft under all faults", r#""$bench" --input seeds $N"#).sized(10),
    Row::new("`Test`", "20 s of 25 broadcast nodes", r#""$bench" --input seconds $N"#).sized(20),
    Row::new("`Test`", "2,000 new keys in `lww-kv`", r#""$bench" --input lww-keys $N"#).sized(2_000),
    Row::new("`Cluster`", "500 handlers that wait in `Shared::until`", r#""$bench" --input waiters $N"#).sized(500),
    Row::new(
        "`glomer test`",
        "`unique-ids` with partitions on 100 nodes",
        r#""$glomer" test -w unique-ids --clock virtual --seed 7 --node-count $N --time-limit 20 --rate 100 \
            --nemesis partition --bin "$node" -- solution unique_ids"#,
    )
    .sized(100),
    Row::new(
        "`glomer test`",
        "100 runs of 3b with partitions",
        r#""$glomer" test -w broadcast --clock virtual --seed 7 --node-count 5 --time-limit 20 --rate 10 \
            --nemesis partition --runs $N --bin "$broadcast""#,
    )
    .sized(100),
    Row::new(
        "`glomer test`",
        "20 s of Raft",
        r#""$glomer" test -w lin-kv --clock virtual --seed 7 --node-count 3 --concurrency 2n --rate 20 \
            --time-limit $N --bin "$node" -- solution lin_kv"#,
    )
    .sized(20),
    Row::new(
        "`glomer test`",
        "transactions of 4,000 steps",
        r#""$glomer" test -w txn-rw-register --clock virtual --seed 7 --consistency-models read-committed \
            --node-count 1 --rate 5 --time-limit 2 --key-count $N --max-txn-length $N \
            --bin "$node" -- solution txn_rw_register"#,
    )
    .sized(4_000),
    Row::new(
        "`glomer test`",
        "20 s of a counter in Python",
        r#""$glomer" test -w g-counter --clock virtual --seed 7 --node-count 3 --rate 100 --time-limit $N \
            --bin "$nodes/loops.py" -- right"#,
    )
    .sized(20),
    Row::new(
        "`glomer test`",
        "20 s of a log in Python, under `power-loss`",
        r#""$glomer" test -w g-set --clock virtual --seed 7 --node-count 1 --rate 50 --time-limit $N \
            --nemesis power-loss --nemesis-timing rounds --bin "$nodes/wal.py" -- right"#,
    )
    .sized(20),
    Row::new(
        "`glomer challenge`",
        "all fourteen",
        r#"challenge() { "$glomer" challenge $1 --seed 7 --bin "${@:2}"; }
        for name in 3a 3b 3c 3d 3e; do challenge $name "$broadcast"; done
        for pair in 1:echo 2:unique_ids 4:g_counter 5a:kafka_single 5b:kafka 5c:kafka_efficient \
            6a:txn_rw_register 6b:txn_rw_register 6c:txn_rw_register; do
            challenge ${pair%:*} "$node" -- solution ${pair#*:}
        done"#,
    ),
    Row::new(
        "`glomer challenge`",
        "4 in Python",
        r#""$glomer" challenge 4 --seed 7 --bin "$nodes/loops.py" -- right"#,
    ),
    Row::new(
        "`glomer challenge`",
        "3b in Python, with a loop around a cycle",
        r#""$glomer" challenge 3b --seed 7 --bin "$nodes/loops.py" -- ring || [ $? = 2 ]"#,
    ),
    Row::new(
        "`glomer challenge`",
        "4 in Python, with a loop of each `cas`",
        r#"fails "$glomer" challenge 4 --seed 7 --bin "$nodes/loops.py" -- no-create"#,
    ),
    Row::new(
        "`glomer challenge`",
        "4 in Python, with a loop of each lost `cas`",
        r#"fails "$glomer" challenge 4 --seed 7 --bin "$nodes/loops.py" -- stale-cas"#,
    ),
    Row::new(
        "`glomer check`",
        "a stale read in 20,000 operations on many keys",
        r#"fails "$glomer" check -w lin-kv history.edn"#,
    )
    .sized(20_000)
    .after(r#""$bench" --input many-keys $N >history.edn"#),
    Row::new("`glomer check`", "the same on one key", r#"fails "$glomer" check -w lin-kv history.edn"#)
        .sized(20_000)
        .after(r#""$bench" --input one-key $N >history.edn"#),
    Row::new(
        "the report",
        "`check --report` of the history with many keys",
        r#"fails "$glomer" check -w lin-kv history.edn --report report"#,
    )
    .sized(20_000)
    .after(r#""$bench" --input many-keys $N >history.edn"#),
    Row::new(
        "`glomer explain`",
        "20 s of broadcasts in Python, with lost values",
        r#"fails "$glomer" explain store/latest"#,
    )
    .sized(20)
    .after(FAILED_RUN),
    Row::new("`glomer shrink`", "the same run", r#"fails "$glomer" shrink store/latest"#)
        .sized(20)
        .after(FAILED_RUN),
    Row::new(
        "NATS",
        "10 carriers with their server, started and left idle for 10 s",
        r#"coproc up { exec "$nats" up --nodes $N -- "$node" solution echo; }
        trap 'kill $up_PID; wait' EXIT
        read -r <&${up[0]}
        sleep 10"#,
    )
    .sized(10)
    .over_nats(),
    Row::new(
        "NATS",
        "`glomer-nats test` with 5,000 echoes",
        r#""$NATS_SERVER" --jetstream --addr 127.0.0.1 --port $port --store_dir . &
        export NATS_URL=127.0.0.1:$port
        coproc up { exec "$nats" up --allow-data-loss -- "$node" solution echo; }
        trap 'kill $up_PID; wait $up_PID; kill %1; wait' EXIT
        read -r <&${up[0]}
        "$nats" test -w echo --concurrency 30 --rate 2500 --time-limit $((N / 2500))"#,
    )
    .sized(5_000)
    .over_nats(),
];
