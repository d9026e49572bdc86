//! A broadcast node that records when each value arrived, and the load of Maelstrom's broadcast
//! workload.

pub mod cost;

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use glomer_runtime::Rng;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Cluster, Latency, Pending};
use glomer_spread::{News, Spread};

#[derive(Default)]
pub struct State {
    values: Spread<u64>,
    /// The arrival time of each value in microseconds, if a test needs it.
    arrived: Option<BTreeMap<u64, u64>>,
    /// A field of news that the node ignores, which breaks the algorithm.
    ignored: Option<&'static str>,
}

impl State {
    pub fn timed() -> Self {
        Self {
            arrived: Some(BTreeMap::new()),
            ..Self::default()
        }
    }

    pub fn ignoring(ignored: Option<&'static str>) -> Self {
        Self {
            ignored,
            ..Self::default()
        }
    }

    fn note(&mut self, cx: &Context) {
        if let Some(arrived) = &mut self.arrived
            && self.values.len() > arrived.len()
        {
            let now = cx.now().as_micros() as u64;
            for value in self.values.iter() {
                arrived.entry(*value).or_insert(now);
            }
        }
    }
}

#[handler("init")]
pub fn init(state: &mut State, cx: &Context) {
    state.values.start(cx);
}

#[handler("broadcast")]
pub fn broadcast(state: &mut State, cx: &Context, message: u64) {
    state.values.insert(cx, message);
    state.note(cx);
}

#[handler("spread")]
pub fn hear(state: &mut State, cx: &Context, Body(news): Body<News<u64>>) {
    let news = match state.ignored {
        Some(part) => without(part, &news),
        None => news,
    };
    state.values.receive(cx, news);
    state.note(cx);
}

fn without(part: &str, news: &News<u64>) -> News<u64> {
    let mut fields = serde_json::to_value(news).unwrap();
    fields.as_object_mut().unwrap().remove(part);
    serde_json::from_value(fields).unwrap()
}

#[handler("read", reply = "messages")]
pub fn read(state: &State) -> Vec<u64> {
    state.values.iter().copied().collect()
}

#[handler("arrivals", reply = "arrived")]
pub fn arrivals(state: &State) -> BTreeMap<u64, u64> {
    state.arrived.clone().unwrap_or_default()
}

/// The load of a run. As in Maelstrom, half of the operations are broadcasts and half are reads.
/// Each goes to a random node, at random intervals around the rate.
pub struct Load {
    pub rate: f64,
    rng: Rng,
    pub operations: u64,
    /// The time of each broadcast. The index is the value.
    pub broadcasts: Vec<Duration>,
    requests: Vec<(usize, Pending<Broadcast>)>,
    /// The time and the node of each read.
    reads: Vec<(Duration, usize)>,
}

impl Load {
    pub fn new(rate: f64, seed: u64) -> Self {
        Self {
            rate,
            rng: Rng::seeded(seed),
            operations: 0,
            broadcasts: Vec::new(),
            requests: Vec::new(),
            reads: Vec::new(),
        }
    }

    /// Advances the time under load.
    pub fn run(&mut self, cluster: &mut Cluster<State>, time: Duration) {
        let end = cluster.now() + time;
        loop {
            let gap = Duration::from_secs_f64(2.0 * self.rng.unit() / self.rate);
            if cluster.now() + gap >= end {
                let rest = end - cluster.now();
                return cluster.run_for(rest);
            }
            cluster.run_for(gap);
            self.operations += 1;
            if self.rng.chance(0.5) {
                self.broadcast(cluster);
            } else {
                let node = self.rng.below(cluster.nodes().len() as u64);
                self.reads.push((cluster.now(), node as usize));
            }
        }
    }

    pub fn broadcast(&mut self, cluster: &mut Cluster<State>) {
        let node = self.rng.below(cluster.nodes().len() as u64) as usize;
        let message = self.broadcasts.len() as u64;
        self.broadcasts.push(cluster.now());
        let pending = cluster.invoke(&format!("n{node}"), Broadcast { message });
        self.requests.push((node, pending));
    }

    /// Returns when the last node got the last of the values that were sent before `time`. Also
    /// returns the acknowledged values that no node has, with their nodes.
    pub fn last_arrival(
        &self,
        cluster: &mut Cluster<State>,
        time: Duration,
    ) -> (Duration, Vec<(usize, u64)>) {
        let arrivals = arrivals_everywhere(cluster);
        let sent = self.broadcasts.partition_point(|sent| *sent < time);
        let mut last = 0;
        let mut lost = Vec::new();
        for (value, (node, request)) in self.requests[..sent].iter().enumerate() {
            let value = value as u64;
            let got = arrivals.iter().filter_map(|times| times.get(&value));
            match got.clone().count() {
                0 if cluster
                    .result(*request)
                    .is_some_and(|result| result.is_ok()) =>
                {
                    lost.push((*node, value));
                }
                0 => {}
                count => assert_eq!(count, arrivals.len(), "not all nodes have {value}"),
            }
            last = got.copied().fold(last, u64::max);
        }
        (Duration::from_micros(last), lost)
    }

    /// Returns two sorted lists in milliseconds: the time until each value was on all nodes, and
    /// the time until the last read that lacked it, which the `set-full` checker reports.
    pub fn latencies(&self, cluster: &mut Cluster<State>) -> (Vec<f64>, Vec<f64>) {
        let arrivals = arrivals_everywhere(cluster);
        let mut everywhere = Vec::new();
        let mut stable = Vec::new();
        for (value, sent) in self.broadcasts.iter().enumerate() {
            let value = value as u64;
            let arrived = |node: usize| {
                let arrived = arrivals[node].get(&value);
                arrived.unwrap_or_else(|| panic!("n{node} never got {value}"))
            };
            let last = (0..arrivals.len()).map(arrived).max().unwrap();
            let missed =
                |(at, node): &&(Duration, usize)| at.as_micros() < (*arrived(*node)).into();
            let first_read = self.reads.partition_point(|(at, _)| at < sent);
            let last_read = self
                .reads
                .partition_point(|(at, _)| at.as_micros() < (*last).into());
            let reads = &self.reads[first_read..last_read];
            let last_miss = reads.iter().rfind(missed).map_or(*sent, |(at, _)| *at);
            // Round to microseconds, like the nodes.
            everywhere.push(*last as f64 / 1e3 - sent.as_micros() as f64 / 1e3);
            stable.push((last_miss - *sent).as_secs_f64() * 1e3);
        }
        everywhere.sort_by(f64::total_cmp);
        stable.sort_by(f64::total_cmp);
        (everywhere, stable)
    }
}

fn arrivals_everywhere(cluster: &mut Cluster<State>) -> Vec<BTreeMap<u64, u64>> {
    let nodes: Vec<String> = cluster.nodes().map(str::to_owned).collect();
    let arrivals = |node: &String| cluster.call(node, Arrivals {}).unwrap();
    nodes.iter().map(arrivals).collect()
}

pub fn quantile(sorted: &[f64], q: f64) -> f64 {
    sorted[((sorted.len() as f64 * q) as usize).min(sorted.len() - 1)]
}

/// The cost and the speed of a run.
#[derive(Default)]
pub struct Figures {
    /// Messages between nodes per operation, and their bytes.
    pub per_op: f64,
    pub bytes_per_op: f64,
    /// The number of broadcast values.
    pub values: f64,
    pub operations: f64,
    /// The median time until a value was on all nodes, in milliseconds.
    pub median: f64,
    pub max: f64,
    /// The median that the `set-full` checker reports.
    pub stable: f64,
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:.3} messages and {:.0} bytes per operation; everywhere after {:.1} ms in the \
             median, {:.1} ms at most; read after {:.1} ms in the median",
            self.per_op, self.bytes_per_op, self.median, self.max, self.stable
        )
    }
}

/// Does a run like Maelstrom: load, then 10 s of recovery, then a read by each client.
pub fn measure(nodes: usize, rate: f64, latency: Latency, seed: u64, time: Duration) -> Figures {
    let mut cluster = Cluster::with(nodes, |_| State::timed())
        .seed(seed)
        .latency(latency)
        .start();
    let mut load = Load::new(rate, seed ^ 0x10ad);
    cluster.run_for(Duration::from_millis(200));
    load.run(&mut cluster, time);
    let quiet = cluster.run_until_quiet(Duration::from_secs(60));
    assert!(quiet, "seed {seed}: the nodes never stop sending");
    let (everywhere, stable) = load.latencies(&mut cluster);
    let servers = cluster.traffic().servers;
    let operations = (load.operations + nodes as u64) as f64;
    Figures {
        per_op: servers.messages as f64 / operations,
        bytes_per_op: servers.bytes as f64 / operations,
        values: load.broadcasts.len() as f64,
        operations,
        median: quantile(&everywhere, 0.5),
        max: quantile(&everywhere, 1.0),
        stable: quantile(&stable, 0.5),
    }
}
