//! The generator: a seed draws a node, a way to run it, and legal options.

use std::collections::BTreeMap;
use std::fmt;

use glomer_runtime::Rng;
use glomer_test::faults;

use crate::GLOMER;
use crate::laws::catalogue::{Behaviour, Node, Source};
use crate::laws::folder::quoted;

/// The file that `--seeds` names.
pub(crate) const SEEDS_FILE: &str = "seeds.txt";
const TOPOLOGIES: &str = "line grid tree tree2 tree3 tree4 total";

/// The file that `--nodes-file` names.
pub(crate) const NODES_FILE: &str = "nodes.txt";
/// The program that `--always` and `--eventually` name.
const ACCEPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/nodes/accept.sh");

/// A way to run a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    Run,
    /// One run, which Ctrl-C ends at this request to a node.
    Interrupted(u64),
    /// One run in virtual time, and one in real time.
    BothClocks,
    /// A test over NATS, which `nats.rs` draws as a second case of some seeds.
    Nats,
    Search,
    Challenge(&'static str),
    Test,
    Exhaustive,
}

impl Way {
    pub(crate) fn is_test(self) -> bool {
        matches!(self, Way::Test | Way::Exhaustive)
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Case {
    pub(crate) seed: u64,
    pub(crate) node: Node,
    pub(crate) way: Way,
    /// The names of the nodes.
    pub(crate) nodes: Vec<String>,
    /// Options of `glomer test` without their dashes. A flag has an empty value. A `Test` calls the methods
    /// of the same names.
    pub(crate) options: BTreeMap<&'static str, String>,
    /// Whether the witness does not speak the clock protocol.
    pub(crate) is_plain: bool,
    /// Whether a `Test` checks the states of the nodes.
    pub(crate) has_invariants: bool,
    /// Whether messages, errors and assertions have other words.
    pub(crate) has_other_words: bool,
    /// The arguments of `nodes/wrapper.rs`, if the node runs inside it.
    pub(crate) wrapper: Vec<String>,
}

/// Returns one of these words. A word that stands twice is twice as likely.
pub(crate) fn pick(rng: &Rng, words: &'static str) -> &'static str {
    let words: Vec<&str> = words.split_whitespace().collect();
    rng.choose(&words).expect("a word")
}

impl Case {
    pub(crate) fn draw(seed: u64) -> Case {
        let rng = &Rng::named(seed, &["case"]);
        let (node, mut way) = draw_node_and_way(rng);
        let of_challenge = &Rng::named(seed, &["challenge"]);
        let fails_3c = node.behaviour == Behaviour::Wrong
            && (node.workload, node.weakness) == ("broadcast", "partition");
        if fails_3c && !way.is_test() && of_challenge.chance(0.3) {
            way = Way::Challenge("3c");
        }
        let is_witness = node.source == Source::Witness && !way.is_test();
        let mut case = Case {
            seed,
            node,
            way,
            nodes: Vec::new(),
            options: BTreeMap::new(),
            is_plain: is_witness && matches!(way, Way::Run | Way::Search) && rng.chance(0.15),
            has_invariants: way.is_test() && !node.faults().contains(&"wipe") && rng.chance(0.6),
            has_other_words: false,
            wrapper: Vec::new(),
        };
        case.set("seed", rng.below(1_000));
        if !way.is_test() {
            case.set("clock", "virtual");
            case.set("bin", node.program());
        }
        if matches!(way, Way::Challenge(_)) {
            case.maybe(of_challenge, 0.7, "no-shrink", "");
            case.maybe(of_challenge, 0.1, "log-stderr", "");
            case.maybe(of_challenge, 0.3, "jobs", "1 3");
            case.maybe(of_challenge, 0.3, "init-timeout", "30");
        } else {
            case.draw_shrinking(rng);
            case.draw_cluster(rng);
            case.draw_workload(rng);
        }
        match way {
            Way::Challenge("3a" | "3b" | "3c") => case.maybe(rng, 0.4, "topology", TOPOLOGIES),
            Way::Challenge(_) | Way::Exhaustive | Way::Nats => {}
            Way::BothClocks => case.draw_light_load(rng),
            Way::Run | Way::Interrupted(_) | Way::Search | Way::Test => {
                case.draw_load(rng);
                case.draw_network(rng);
                case.draw_faults(rng);
                case.draw_end(rng);
                case.draw_search(rng);
            }
        }
        if matches!(way, Way::Run | Way::Search) {
            case.draw_command(rng);
        }
        if matches!(way, Way::Run | Way::Search | Way::Test) {
            case.draw_client_nodes();
            case.draw_spared_node();
            case.draw_denied();
        }
        case
    }

    pub(crate) fn set(&mut self, option: &'static str, value: impl ToString) {
        self.options.insert(option, value.to_string());
    }

    pub(crate) fn get(&self, option: &str) -> Option<&str> {
        self.options.get(option).map(String::as_str)
    }

    pub(crate) fn has(&self, option: &str) -> bool {
        self.options.contains_key(option)
    }

    /// Sets an option to one of these values, with this probability.
    fn maybe(&mut self, rng: &Rng, p: f64, option: &'static str, values: &'static str) {
        if rng.chance(p) {
            let value = match values {
                "" => "",
                values => pick(rng, values),
            };
            self.set(option, value);
        }
    }

    fn is_wrong(&self) -> bool {
        self.node.behaviour == Behaviour::Wrong
    }

    /// Each run of shrinking starts its nodes again, so such a case must be small.
    fn shrinks_processes(&self) -> bool {
        self.has("shrink-limit") && !self.way.is_test()
    }

    fn draw_cluster(&mut self, rng: &Rng) {
        let counts = match self.way {
            Way::Exhaustive => "2",
            _ if self.shrinks_processes() => "2 2 2 3",
            _ if self.is_wrong() => "2 2 3 3 4",
            _ => "1 2 2 3 3 5",
        };
        let count: usize = pick(rng, counts).parse().expect("a number");
        let option = if self.way.is_test() {
            "node-count"
        } else {
            pick(
                rng,
                "node-count node-count node-count nodes node nodes-file",
            )
        };
        let name = |number: usize| match option {
            "node-count" => format!("n{number}"),
            "nodes" => format!("n{}", count - number),
            _ => ["zone-b", "zone-a", "n10", "x_1", "n9"][number].to_owned(),
        };
        self.nodes = (0..count).map(name).collect();
        match option {
            "node-count" => self.set(option, count),
            "nodes-file" => self.set(option, NODES_FILE),
            _ => self.set(option, self.nodes.join(",")),
        }
    }

    /// Leaves the first node without clients. A planted bug may need its clients, and `eventually` its set-up.
    /// Beside idle backups, it may be the only node that serves.
    fn draw_client_nodes(&mut self) {
        let is_possible = self.nodes.len() > 2
            && !self.is_wrong()
            && !self.has("eventually")
            && !self.node.has_idle_backups();
        if is_possible && Rng::named(self.seed, &["client nodes"]).chance(0.2) {
            self.set("client-nodes", self.nodes[1..].join(","));
        }
    }

    /// Spares the last node. With a planted bug, shrinking must then keep all nodes.
    fn draw_spared_node(&mut self) {
        let rng = &Rng::named(self.seed, &["spare"]);
        let faults = self.get("nemesis").unwrap_or_default().split(',');
        let faults: Vec<&str> = faults
            .filter(|fault| ["kill", "pause", "skew"].contains(fault))
            .collect();
        if let (Some(fault), [_, .., last]) = (rng.choose(&faults), &self.nodes[..])
            && rng.chance(if self.is_wrong() { 0.5 } else { 0.3 })
        {
            let spared = if rng.chance(0.5) {
                format!("{fault}={last}")
            } else {
                last.clone()
            };
            self.set("spare", spared);
        }
    }

    /// Denies caveats that no correct node of the catalogue has, or all for a wrong one.
    fn draw_denied(&mut self) {
        let rng = &Rng::named(self.seed, &["deny"]);
        let names = if self.is_wrong() {
            "caveats late,stuck"
        } else {
            "refused-message logged-panic,unasked-node"
        };
        self.maybe(rng, 0.15, "deny", names);
    }

    /// Returns the nodes that serve clients.
    pub(crate) fn client_nodes(&self) -> &[String] {
        &self.nodes[usize::from(self.has("client-nodes"))..]
    }

    fn draw_workload(&mut self, rng: &Rng) {
        let workload = self.node.workload;
        self.set("workload", workload);
        if workload == "broadcast" {
            self.maybe(rng, 0.4, "topology", TOPOLOGIES);
        }
        if workload.starts_with("txn-") {
            self.maybe(rng, 0.5, "key-count", "1 2 3");
            self.maybe(rng, 0.3, "max-txn-length", "1 2 8");
            let weaker = "strict-serializable serializable snapshot-isolation read-committed";
            match workload {
                "txn-rw-register" => self.set("consistency-models", "read-committed"),
                _ => self.maybe(rng, 0.3, "consistency-models", weaker),
            }
        }
        if workload.starts_with("txn-") || workload == "kafka" {
            self.maybe(rng, 0.3, "max-writes-per-key", "1 4 100");
        }
    }

    fn draw_shrinking(&mut self, rng: &Rng) {
        match self.way.is_test() {
            true => self.set("shrink-limit", pick(rng, "0.02 0.1 0.3")),

            false if self.is_wrong() && rng.chance(0.45) => self.set("shrink-limit", 1),
            false if self.node.behaviour == Behaviour::Idle && rng.chance(0.2) => {
                self.set("shrink-limit", 1)
            }
            false => self.set("no-shrink", ""),
        }
    }

    fn draw_load(&mut self, rng: &Rng) {
        // Pairs of rate and time limit, with few operations.
        let loads = match self.is_wrong() {
            _ if self.shrinks_processes() => "3/4 5/3 10/2 20/1",
            true => "3/5 5/3 10/4 20/2 30/3 100/1",
            false => "0/2 0.5/3 2/1 5/4 10/4 10/8 30/3 30/4 100/1 400/1",
        };
        let (rate, time_limit) = pick(rng, loads).split_once('/').expect("a pair");
        self.set("rate", rate);
        self.set("time-limit", time_limit);
        // A node without a client is refused, and a case has up to five nodes.
        let clients = match self.node.workload {
            "lin-kv" => "2n 4n",
            _ => "5 7 1n 2n 4n",
        };
        self.maybe(rng, 0.6, "concurrency", clients);
        self.maybe(rng, 0.05, "availability", "0");
    }

    /// Draws a load under which real time gives stable figures.
    fn draw_light_load(&mut self, rng: &Rng) {
        self.set("rate", pick(rng, "50 100"));
        self.set("time-limit", 3);
        self.set("concurrency", "4n");
        self.set("latency", pick(rng, "0 20 100"));
        self.set("delivery", pick(rng, "in-turn in-turn on-time"));
        self.set("turn-latency", "0.001");
        if self.node.must_catch_up() {
            self.set("recovery-time", 5);
        }
    }

    fn draw_network(&mut self, rng: &Rng) {
        self.maybe(rng, 0.7, "latency", "0 0.01 1 5 20 100 700 6000");
        if self.has("latency") {
            self.maybe(rng, 0.6, "latency-dist", "constant uniform exponential");
        }
        self.maybe(rng, 0.5, "delivery", "in-turn on-time");
        self.maybe(rng, 0.3, "links", "unordered ordered tcp");
        self.maybe(rng, 0.5, "turn-latency", "0 0.001 1 10 50");
        // Later options have random numbers of their own, so that a seed keeps the rest of its case.
        let later = &Rng::named(self.seed, &["network"]);
        self.maybe(later, 0.25, "partition-services", "true true false");
        self.maybe(later, 0.15, "client-timeout", "2.5 7");
        self.maybe(later, 0.1, "lose-replies", "true true false");
    }

    fn draw_faults(&mut self, rng: &Rng) {
        let mut offered = self.node.faults();
        offered.retain(|name| match *name {
            "aimed" | "one-message" => self.way.is_test() && self.node.source == Source::Witness,
            name => self.way.is_test() || faults::named(name).is_ok(),
        });
        let bears_copies = offered.contains(&"duplicate");
        let mut sets = vec![("network", faults::network()), ("all", faults::all())];
        sets.retain(|(_, set)| set.iter().all(|fault| offered.contains(&fault.name())));
        rng.shuffle(&mut offered);
        offered.truncate(pick(rng, "0 1 1 2 2 3 5").parse().expect("a number"));
        let weakness = self.node.weakness;
        if self.is_wrong() && !weakness.is_empty() && !offered.contains(&weakness) {
            offered.push(weakness);
        }
        // A node that needs no data suits restarts best.
        if self.node.faults().contains(&"wipe") && !offered.contains(&"kill") && rng.chance(0.5) {
            offered.push("kill");
        }
        // Later options have random numbers of their own, so that a seed keeps the rest of its case.
        let later = &Rng::named(self.seed, &["faults"]);
        if !offered.is_empty() {
            if let Some((name, _)) = later.choose(&sets)
                && later.chance(0.2)
            {
                offered.push(*name);
            }
            let rounds = &Rng::named(self.seed, &["rounds"]);
            if !self.way.is_test() && rounds.chance(0.1) {
                offered.push("time-jump");
            }
            if Rng::named(self.seed, &["tail latency"]).chance(0.15) {
                offered.push("tail-latency");
            }
            // Kills land inside turns by themselves.
            let is_killed = offered.contains(&"kill") || offered.contains(&"all");
            if is_killed && Rng::named(self.seed, &["crashes"]).chance(0.4) {
                offered.push("power-loss");
            }
            self.set("nemesis", offered.join(","));
            self.set("nemesis-interval", pick(rng, "0.05 0.2 0.5 0.5 1 1 2"));
            if !self.way.is_test() {
                self.maybe(rng, 0.3, "nemesis-targets", "any minority");
                self.maybe(later, 0.3, "nemesis-timing", "separate shared");
            } else {
                self.maybe(
                    &Rng::named(self.seed, &["targets"]),
                    0.2,
                    "nemesis-targets",
                    "any minority",
                );
            }
            self.maybe(rounds, 0.3, "nemesis-timing", "rounds");
            // Only then do the seeds of a search draw rounds and long outages.
            if rounds.chance(0.25) {
                self.options.remove("nemesis-interval");
            }
        }
        if offered.contains(&"loss") {
            self.maybe(rng, 0.5, "p-loss", "0 0.2 1")
        } else {
            self.maybe(rng, 0.1, "p-loss", "0.05")
        }
        if bears_copies {
            self.maybe(rng, 0.15, "p-duplicate", "0.1 0.5 1");
        }
    }

    fn draw_end(&mut self, rng: &Rng) {
        let later = &Rng::named(self.seed, &["end"]);
        let must_catch_up: bool = self.node.must_catch_up();
        if !self.node.has_idle_backups() {
            let has_keys = self.node.workload == "lin-kv" || self.node.workload.starts_with("txn-");
            self.maybe(
                if has_keys { rng } else { later },
                0.2,
                "require-progress",
                "true true true false",
            );
        }
        // A recovery time is a limit, which no node can meet at any latency.
        if must_catch_up && !matches!(self.get("latency"), Some("700" | "6000")) {
            // `Spread` and the solutions retry less often after each failure.
            match self.node.source {
                Source::Solution | Source::Broadcast => {
                    self.maybe(later, 0.3, "recovery-time", "30")
                }
                Source::Planted | Source::Witness => self.maybe(rng, 0.3, "recovery-time", "8 15"),
            }
        }
        let can_fail_over = self.node.survives_a_lost_node() && self.nodes.len() >= 3;
        if self.node.needs_first_node()
            || can_fail_over && Rng::named(self.seed, &["failover"]).chance(0.25)
        {
            self.set("require-failover", "true");
            // A failover implies progress, so the command refuses the opposite.
            if self.get("require-progress") == Some("false") {
                self.options.remove("require-progress");
            }
        } else {
            self.maybe(
                &Rng::named(self.seed, &["no failover"]),
                0.03,
                "require-failover",
                "false",
            );
        }
        let needs_probes =
            self.has("require-progress") || self.get("require-failover") == Some("true");
        if !needs_probes && (!must_catch_up || self.has("recovery-time")) {
            self.maybe(later, 0.1, "probes", "true false false");
        }
        self.maybe(later, 0.05, "init-timeout", "15 60");
        let panics = &Rng::named(self.seed, &["panics"]);
        self.maybe(panics, 0.1, "tolerate-panics", "true false");
    }

    fn draw_search(&mut self, rng: &Rng) {
        if self.way == Way::Test || self.way == Way::Search {
            self.set("runs", pick(rng, "2 4 8"));
        }
        if self.way == Way::Test {
            self.maybe(&Rng::named(self.seed, &["swarm"]), 0.1, "swarm", "");
        }
        if self.way == Way::Search {
            let p = if self.is_wrong() { 0.9 } else { 0.5 };
            self.maybe(rng, p, "until-failure", "");
            self.set("jobs", pick(rng, "1 1 1 2"));
            self.maybe(rng, 0.1, "seeds", SEEDS_FILE);
            self.maybe(rng, 0.1, "swarm", "");
            // The number of runs comes first, so that the seed decides the result.
            self.maybe(
                &Rng::named(self.seed, &["search time"]),
                0.2,
                "search-time",
                "1h 3600",
            );
        }
        if Rng::named(self.seed, &["min nodes"]).chance(if self.has("swarm") { 0.6 } else { 0.15 })
        {
            self.set("min-nodes", self.nodes.len().min(3));
        }
        if self.way == Way::Test {
            self.maybe(
                &Rng::named(self.seed, &["keep going"]),
                0.15,
                "keep-going",
                "",
            );
        }
    }

    /// Draws the options that only the command has.
    fn draw_command(&mut self, rng: &Rng) {
        self.maybe(rng, 0.2, "store", "runs smallest store/latest-runs");
        for flag in ["quiet", "log-stderr", "log-net-send", "log-net-recv"] {
            self.maybe(rng, 0.04, flag, "");
        }
        let output = pick(rng, "json results");
        self.maybe(rng, 0.1, output, "");
        if self.node.source != Source::Witness {
            self.maybe(rng, 0.05, "traced", "true false");
        } else if !self.is_plain {
            self.maybe(rng, 0.1, "choose", "period=300 period=700 unoffered=1");
            if rng.chance(0.1) {
                self.set("always", ACCEPT);
            }
            if Rng::named(self.seed, &["eventually"]).chance(0.15) {
                self.set("eventually", ACCEPT);
            }
        }
        if let (Way::Run, [from, to, ..]) = (self.way, &self.nodes[..])
            && rng.chance(0.08)
        {
            let (fate, delay) = *rng
                .choose(&[("drop", ""), ("deliver", ""), ("delay", ":0.5")])
                .expect("a fate");
            let change = format!("{fate}:{from}:{to}:{}{delay}", 1 + rng.below(3));
            self.set("what-if", change);
        }
        if self.node.source == Source::Witness && !self.is_plain {
            self.maybe(rng, 0.1, "allow-unreached", "rare");
        }
    }

    /// Returns the line of shell that runs a case of the command.
    pub(crate) fn command(&self) -> String {
        let mut words: Vec<String> = vec![GLOMER.to_owned()];
        match self.way {
            Way::Challenge(name) => words.extend(["challenge".to_owned(), name.to_owned()]),
            _ => words.push("test".to_owned()),
        }
        for (option, value) in &self.options {
            let values: Vec<&str> = match *option {
                "node" => value.split(',').collect(),
                _ => vec![value],
            };
            for value in values {
                words.push(format!("--{option}"));
                words.extend((!value.is_empty()).then(|| value.to_owned()));
            }
        }
        let mut arguments = self.node.arguments();
        arguments.extend(self.is_plain.then_some("plain"));
        arguments.extend(self.has("allow-unreached").then_some("rare"));
        arguments.extend(self.has_other_words.then_some("other-words"));
        words.push("--".to_owned());
        words.extend_from_slice(&self.wrapper);
        words.extend(arguments.into_iter().map(str::to_owned));
        let words: Vec<String> = words.iter().map(|word| quoted(word)).collect();
        words.join(" ")
    }
}

fn draw_node_and_way(rng: &Rng) -> (Node, Way) {
    let behaviour = match rng.below(20) {
        0..8 => Behaviour::Correct,
        8..17 => Behaviour::Wrong,
        _ => Behaviour::Idle,
    };
    let is_test = rng.chance(0.3);
    let node = Node::draw(rng, behaviour, is_test);
    let is_correct_witness = behaviour == Behaviour::Correct && node.source == Source::Witness;
    let way = match rng.below(20) {
        0..3 if is_test => Way::Exhaustive,
        _ if is_test => Way::Test,
        0 if behaviour != Behaviour::Wrong => Way::BothClocks,
        1..4 if behaviour == Behaviour::Correct => challenge(rng, &node),
        1..10 if behaviour == Behaviour::Idle => challenge(rng, &node),
        4..9 if is_correct_witness => Way::Interrupted(1 + rng.below(12)),
        0..10 if behaviour == Behaviour::Wrong => Way::Search,
        16.. => Way::Search,
        _ => Way::Run,
    };
    (node, way)
}

/// Draws a challenge for a node, or else one run. Challenges with thousands of operations are only for a node
/// that lets them time out.
fn challenge(rng: &Rng, node: &Node) -> Way {
    let names = match (node.workload, node.name == "ignores") {
        ("echo", _) => "1",
        ("broadcast", _) => "3a 3b 3c",
        ("unique-ids", true) => "2",
        ("g-counter", true) => "4",
        ("kafka", true) => "5a 5b 5c",
        ("txn-rw-register", true) => "6a 6b 6c",
        _ => return Way::Run,
    };
    Way::Challenge(pick(rng, names))
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Node {
            name, behaviour, ..
        } = self.node;
        write!(f, "{:?} of `{name}` ({behaviour:?}): ", self.way)?;
        if !self.way.is_test() {
            return f.write_str(&self.command());
        }
        let invariants = if self.has_invariants { "with" } else { "no" };
        write!(f, "{:?}, {invariants} invariants", self.options)
    }
}
