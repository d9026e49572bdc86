//! Faults that a test injects into its cluster.

use std::time::Duration;

use super::cluster::Cluster;
use super::idle_faults::Awaited;
use super::network::{Handling, Held};
use super::outages::OutageKind;
use super::passage::Dropped;
use super::warning::warn;
use crate::disk::simulated::Health;
use crate::latency::Latency;

/// # Network faults
impl<S> Cluster<S> {
    /// Partitions two groups: messages between them are dropped when they arrive. All other links
    /// stay intact. Several partitions add up until [`heal`](Cluster::heal).
    ///
    /// A group may contain services. A partition that does not name a service does not affect it.
    #[track_caller]
    pub fn partition<A, B>(&mut self, one: A, other: B)
    where
        A: IntoIterator<Item: AsRef<str>>,
        B: IntoIterator<Item: AsRef<str>>,
    {
        let groups = [
            self.simulation.addresses(one),
            self.simulation.addresses(other),
        ];
        self.simulation.network.partition(&groups);
        self.simulation
            .watch("partition", Awaited::Drop(Dropped::Partition), true);
        self.simulation
            .note_partition(OutageKind::Partition, [&groups[0], &groups[1]]);
        let [one, other] = groups.map(|group| self.simulation.names(&group));
        self.simulation.fault(format!("partition: {one} | {other}"));
    }

    /// Drops messages from the first group to the second when they arrive. The other direction
    /// stays intact.
    #[track_caller]
    pub fn partition_one_way<A, B>(&mut self, from: A, to: B)
    where
        A: IntoIterator<Item: AsRef<str>>,
        B: IntoIterator<Item: AsRef<str>>,
    {
        let from = self.simulation.addresses(from);
        let to = self.simulation.addresses(to);
        for src in &from {
            for dest in &to {
                self.simulation.network.block(*src, *dest);
            }
        }
        self.simulation
            .watch("partition_one_way", Awaited::Drop(Dropped::Partition), true);
        self.simulation
            .note_partition(OutageKind::OneWay, [&from, &to]);
        let from = self.simulation.names(&from);
        let to = self.simulation.names(&to);
        self.simulation
            .fault(format!("partition, one way: {from} → {to}"));
    }

    /// Ends all partitions.
    pub fn heal(&mut self) {
        self.simulation.network.heal();
        self.simulation.outages.heal(self.simulation.now);
        self.simulation.fault("heal".to_owned());
    }

    /// Sets the probability that a message is lost, from now on. Default: 0. Messages from and to
    /// clients are never lost.
    #[track_caller]
    pub fn set_loss(&mut self, p: f64) {
        self.simulation.network.set_loss(p);
        self.simulation
            .watch("set_loss", Awaited::Drop(Dropped::Loss), p > 0.0);
        self.simulation.fault(format!("loss: {p}"));
    }

    /// Sets the probability that a message arrives twice, from now on. Default: 0. Messages from
    /// and to clients never do.
    #[track_caller]
    pub fn set_duplicate(&mut self, p: f64) {
        self.simulation.network.set_duplicate(p);
        self.simulation
            .watch("set_duplicate", Awaited::Message, p > 0.0);
        self.simulation.fault(format!("duplicates: {p}"));
    }

    /// Multiplies the latency of all messages, from now on. 1 ends it.
    #[track_caller]
    pub fn slow(&mut self, factor: f64) {
        self.simulation.network.slow(factor);
        let awaited = if factor > 0.0 {
            Awaited::LateMessage
        } else {
            Awaited::Message
        };
        self.simulation.watch("slow", awaited, factor != 1.0);
        self.simulation.fault(format!("slow: {factor}"));
    }

    /// Sets the latency of all links without a latency of their own, from now on.
    pub fn set_latency(&mut self, latency: Latency) {
        self.simulation.network.set_latency(latency);
        self.simulation
            .watch("set_latency", Awaited::Message, !latency.mean().is_zero());
        self.simulation.fault(format!("latency: {latency}"));
    }

    /// Sets the latency of one link in one direction, from now on. `None` resets it to that of all
    /// links.
    #[track_caller]
    pub fn set_link_latency(&mut self, from: &str, to: &str, latency: impl Into<Option<Latency>>) {
        let src = self.simulation.address(from);
        let dest = self.simulation.address(to);
        let latency = latency.into();
        self.simulation.network.set_link_latency(src, dest, latency);
        self.simulation.watch(
            "set_link_latency",
            Awaited::MessageOn(src, dest),
            latency.is_some(),
        );
        let latency = latency.map_or("that of all".to_owned(), |latency| latency.to_string());
        self.simulation
            .fault(format!("latency {from} → {to}: {latency}"));
    }
}

/// # Faults of single messages
impl<S> Cluster<S> {
    /// Drops the next message of this type on a link, independently of other faults. If no such message
    /// follows, the cluster panics at its end. In [`check`](super::check), one seed with such a message is enough.
    ///
    /// ```
    /// use glomer_runtime::prelude::*;
    /// use glomer_runtime::sim::{Cluster, ms, secs};
    ///
    /// #[derive(Default)]
    /// struct Register(u64);
    ///
    /// #[handler("put")]
    /// fn put(register: &mut Register, new: u64) {
    ///     register.0 = new;
    /// }
    ///
    /// #[handler("pass")]
    /// fn pass(_: &Register, cx: &Context, new: u64) {
    ///     cx.send("n1", Put { new });
    /// }
    ///
    /// let mut cluster = Cluster::<Register>::new(2).start();
    /// cluster.drop_next("n0", "n1", "put");
    /// cluster.call("n0", Pass { new: 1 }).unwrap();
    /// cluster.run_for(secs(1));
    /// assert_eq!(cluster.state("n1", |register| register.0), 0);
    ///
    /// // A held message arrives when the test releases it: here, after a later one.
    /// let held = cluster.hold_next("n0", "n1", "put");
    /// cluster.call("n0", Pass { new: 2 }).unwrap();
    /// cluster.call("n0", Pass { new: 3 }).unwrap();
    /// cluster.run_for(secs(1));
    /// assert_eq!(cluster.state("n1", |register| register.0), 3);
    /// cluster.release(held);
    /// cluster.run_for(ms(1));
    /// assert_eq!(cluster.state("n1", |register| register.0), 2);
    /// ```
    ///
    /// # Panics
    /// If no node, service or client has one of these names. The other methods panic, too.
    #[track_caller]
    pub fn drop_next(&mut self, from: &str, to: &str, kind: &str) {
        self.arrange(from, to, kind, Handling::Drop);
    }

    /// Delays the next message of this type on a link, in addition to its latency.
    #[track_caller]
    pub fn delay_next(&mut self, from: &str, to: &str, kind: &str, by: Duration) {
        self.arrange(from, to, kind, Handling::Delay(by));
    }

    /// Holds the next message of this type on a link until [`release`](Self::release).
    #[track_caller]
    pub fn hold_next(&mut self, from: &str, to: &str, kind: &str) -> Held {
        self.arrange(from, to, kind, Handling::Hold)
    }

    /// Delivers a held message now. If the message has not been sent yet, the hold has matched no message.
    pub fn release(&mut self, held: Held) {
        self.simulation.network.release(self.simulation.now, held);
        self.simulation.fault("release".to_owned());
    }

    #[track_caller]
    fn arrange(&mut self, from: &str, to: &str, kind: &str, how: Handling) -> Held {
        let src = self.simulation.address(from);
        let dest = self.simulation.address(to);
        let held = self.simulation.network.arrange(src, dest, kind, how);
        self.simulation
            .fault(format!("the next {kind} from {from} to {to}: {how}"));
        held
    }
}

/// # Node faults
impl<S> Cluster<S> {
    /// Pauses a node: it does nothing until [`resume`](Cluster::resume), and its messages wait.
    #[track_caller]
    pub fn pause(&mut self, node: &str) {
        let index = self.simulation.member(node);
        self.simulation.host.pause(index);
        if self.simulation.host.is_running(index) {
            self.simulation
                .outages
                .begin(self.simulation.now, OutageKind::Paused(index));
        } else {
            warn(&format!("`pause` has no effect: {node} is down"));
        }
        self.simulation.fault(format!("pause: {node}"));
    }

    /// Resumes a paused node. Overdue timers run first, and then the node handles the waiting
    /// messages in order. An RPC fails if its timeout passed during the pause, as in a stopped
    /// process.
    #[track_caller]
    pub fn resume(&mut self, node: &str) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("resume: {node}"));
        self.simulation
            .outages
            .end(self.simulation.now, &OutageKind::Paused(index));
        self.simulation.host.resume(self.simulation.now, index);
        self.simulation.collect_output(index);
    }

    /// Sets the rate of a node's clock, from now on. At rate 2, the clock is twice as fast as time;
    /// 1 ends the fault. The node uses this clock for `now`, `sleep`, timeouts and `#[every]`. A
    /// clock never goes back. After a crash, it keeps its rate, and begins at zero.
    #[track_caller]
    pub fn skew(&mut self, node: &str, rate: f64) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("skew: {node} × {rate}"));
        self.simulation.host.skew(self.simulation.now, index, rate);
        self.simulation.collect_output(index);
    }

    /// Makes a node's clock jump forward.
    #[track_caller]
    pub fn leap(&mut self, node: &str, ahead: Duration) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("leap: {node} + {ahead:?}"));
        self.simulation.host.leap(self.simulation.now, index, ahead);
        self.simulation.collect_output(index);
    }

    /// Crashes a node, which loses its state. Messages that it has sent still arrive. Messages to
    /// it are dropped.
    ///
    /// Durable data on its disk survives. Of the later writes, a random number survives, always the
    /// first ones in order.
    #[track_caller]
    pub fn crash(&mut self, node: &str) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("crash: {node}"));
        self.simulation.kill(index);
    }

    /// Restarts a node, after a crash if it still runs. The node has a new state, its disk, and
    /// other random numbers, and receives `init` again.
    #[track_caller]
    pub fn restart(&mut self, node: &str) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("restart: {node}"));
        self.simulation.kill(index);
        self.simulation.boot(index);
    }
}

/// # Disk faults
impl<S> Cluster<S> {
    /// Sets how long a sync of a node's disk takes, from now on.
    #[track_caller]
    pub fn set_disk_latency(&mut self, node: &str, latency: Latency) {
        let index = self.simulation.member(node);
        self.simulation
            .fault(format!("disk: {node} takes {latency}"));
        self.simulation.host.set_disk_latency(index, latency);
        let begins = !latency.mean().is_zero();
        self.simulation
            .watch("set_disk_latency", Awaited::Sync(Some(index)), begins);
    }

    /// Breaks or repairs a node's disk, from now on. When a failing disk cannot make a write
    /// durable, the node stops and never sends the messages that depend on it. Its
    /// [log](Cluster::log) has the error.
    #[track_caller]
    pub fn set_disk_health(&mut self, node: &str, health: Health) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("disk: {node} is {health:?}"));
        self.simulation.host.set_disk_health(index, health);
        let awaited = match health {
            Health::Failing => Awaited::FailedWrite(index),
            Health::Lying => Awaited::CrashAfterLie(index),
            Health::Well => return,
        };
        self.simulation.watch("set_disk_health", awaited, true);
    }

    /// Crashes a node if it runs, and erases its disk.
    #[track_caller]
    pub fn wipe(&mut self, node: &str) {
        let index = self.simulation.member(node);
        self.simulation.fault(format!("wipe: {node}"));
        self.simulation.kill(index);
        self.simulation.host.wipe(index);
        self.simulation.record_crash(index);
    }
}
