//! Runs announcers on a network that loses, delays and reorders their messages.

use glomer_runtime::Rng;

use super::*;
use crate::Cluster;

const STEP: Duration = Duration::from_millis(10);

fn presence(id: &str, nodes: &str, started: Duration) -> Presence {
    let nodes = nodes.split(',').map(|node| node.parse().unwrap()).collect();
    let cluster = Cluster::new("test".parse().unwrap());
    let identity = Identity::new(cluster, id.parse().unwrap(), nodes).unwrap();
    Presence::new(&identity, started.as_nanos() as u64, 7)
}

struct Member {
    announcer: Announcer,
    starts_at: Duration,
    /// Whether its announcements lack the fields that `844cf0d6` did not have.
    is_released: bool,
    has_ended: bool,
    /// A frozen carrier reads its messages when it thaws.
    is_frozen: bool,
}

impl Member {
    fn new(id: &str, nodes: &str, starts_at: Duration) -> Member {
        Member {
            announcer: Announcer::new(presence(id, nodes, starts_at)),
            starts_at,
            is_released: false,
            has_ended: false,
            is_frozen: false,
        }
    }

    fn released(mut self) -> Member {
        self.is_released = true;
        self
    }

    fn runs(&self, now: Duration) -> bool {
        self.starts_at <= now && !self.has_ended && !self.is_frozen
    }
}

struct Packet {
    due: Duration,
    from: usize,
    to: usize,
    is_reply: bool,
    presence: Presence,
}

struct Network {
    members: Vec<Member>,
    in_flight: Vec<Packet>,
    now: Duration,
    rng: Rng,
    loss: f64,
    max_delay: Duration,
    is_partitioned: bool,
}

impl Network {
    fn new(seed: u64, members: Vec<Member>) -> Network {
        Network {
            members,
            in_flight: Vec::new(),
            now: Duration::ZERO,
            rng: Rng::seeded(seed),
            loss: 0.0,
            max_delay: Duration::ZERO,
            is_partitioned: false,
        }
    }

    fn send(&mut self, from: usize, to: usize, is_reply: bool, mut presence: Presence) {
        if self.rng.chance(self.loss) || (self.is_partitioned && from != to) {
            return;
        }
        if self.members[from].is_released && from != to {
            presence.backing = None;
            presence.announced_at = None;
        }
        self.in_flight.push(Packet {
            due: self.now + self.max_delay.mul_f64(self.rng.unit()),
            from,
            to,
            is_reply,
            presence,
        });
    }

    fn deliver(&mut self, packet: Packet) {
        let member = &mut self.members[packet.to];
        if !member.runs(self.now) {
            return;
        }
        let other = &packet.presence;
        let announcer = &mut member.announcer;
        if member.is_released {
            announcer.own.backing = None;
        }
        if packet.is_reply {
            member.has_ended = announcer.handle_reply(self.now, other).is_err();
        }
        if packet.is_reply || member.has_ended {
            return;
        }
        let objection = announcer.handle_announcement(self.now, other);
        if let Some(reply) = objection {
            self.send(packet.to, packet.from, true, reply);
        }
    }

    fn run(&mut self, time: Duration) {
        let end = self.now + time;
        while self.now < end {
            // A thawed carrier may read its backlog before it notices its deadline.
            self.deliver_all();
            for from in 0..self.members.len() {
                let member = &mut self.members[from];
                let is_due = member.runs(self.now) && member.announcer.deadline() <= self.now;
                if is_due && let Some(announcement) = member.announcer.tick(self.now) {
                    for to in 0..self.members.len() {
                        self.send(from, to, false, announcement.clone());
                    }
                }
            }
            self.deliver_all();
            self.now += STEP;
        }
    }

    fn deliver_all(&mut self) {
        while let Some(index) = (self.in_flight.iter())
            .position(|sent| sent.due <= self.now && !self.members[sent.to].is_frozen)
        {
            let packet = self.in_flight.remove(index);
            self.deliver(packet);
        }
    }

    /// Returns the indices of the members that have not ended. Their nodes must run.
    #[track_caller]
    fn remaining(&self) -> Vec<usize> {
        let mut remaining = Vec::new();
        for (index, member) in self.members.iter().enumerate() {
            if !member.has_ended {
                assert!(member.announcer.is_settled(), "{index} has not started");
                remaining.push(index);
            }
        }
        remaining
    }
}

fn seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

#[test]
fn one_of_several_carriers_remains_whatever_happens_to_announcements() {
    for seed in 0..500 {
        println!("seed {seed}");
        let rng = Rng::named(seed, &["members"]);
        let member = |index| {
            // With odd seeds, the carriers conflict by their lists.
            let (id, nodes) = match seed % 2 {
                0 => ("n1".to_owned(), "n1".to_owned()),
                _ => (format!("n{index}"), format!("n{index},m")),
            };
            let member = Member::new(&id, &nodes, seconds(5).mul_f64(rng.unit()));
            if index == 0 && rng.chance(0.5) {
                member.released()
            } else {
                member
            }
        };
        let mut network = Network::new(seed, (0..rng.range(2..5)).map(member).collect());
        network.loss = rng.unit();
        network.max_delay = seconds(6).mul_f64(rng.unit());
        network.run(seconds(10));
        network.loss = 0.0;
        network.run(seconds(30));
        assert_eq!(network.remaining().len(), 1);
    }
}

#[test]
fn the_later_carrier_ends_soon_after_a_partition() {
    for (id, nodes) in [("n1", "n1,n2"), ("n2", "n2,n1")] {
        let first = Member::new("n1", "n1,n2", seconds(0));
        let mut network = Network::new(0, vec![Member::new(id, nodes, seconds(1)), first]);
        network.is_partitioned = true;
        network.run(seconds(4) + STEP);
        assert_eq!(network.remaining(), [0, 1]);
        network.is_partitioned = false;
        network.run(2 * INTERVAL + RECHECK);
        assert_eq!(network.remaining(), [1]);
    }
}

#[test]
fn a_running_carrier_of_the_released_version_stays() {
    let released = Member::new("n1", "n1", seconds(0)).released();
    let mut network = Network::new(0, vec![released, Member::new("n1", "n1", seconds(1))]);
    network.is_partitioned = true;
    network.run(seconds(2));
    network.is_partitioned = false;
    network.run(INTERVAL + RECHECK);
    assert_eq!(network.remaining(), [0]);
}

#[test]
fn a_second_carrier_never_starts_its_node_even_if_its_clock_is_behind() {
    let mut second = Member::new("n1", "n1", seconds(0));
    second.starts_at = seconds(3);
    let mut network = Network::new(0, vec![Member::new("n1", "n1", seconds(1)), second]);
    network.run(seconds(10));
    assert_eq!(network.remaining(), [0]);
    assert!(!network.members[1].announcer.is_settled());
}

#[test]
fn only_one_of_two_carriers_that_start_together_starts_its_node() {
    // The earlier carrier subscribes only after the announcement of the later one.
    let mut earlier = Member::new("n1", "n1", Duration::ZERO);
    earlier.starts_at = 2 * STEP;
    let mut network = Network::new(0, vec![earlier, Member::new("n1", "n1", STEP)]);
    network.run(seconds(1));
    assert_eq!(network.remaining(), [0]);
    assert!(!network.members[1].announcer.is_settled());
}

#[test]
fn a_late_announcement_of_an_ended_carrier_does_not_end_its_successor() {
    let members = [0, 2].map(|start| Member::new("n1", "n1", seconds(start)));
    let mut network = Network::new(0, members.into());
    network.run(seconds(1));
    network.send(0, 1, false, network.members[0].announcer.own.clone());
    network.in_flight[0].due = seconds(5);
    network.members[0].has_ended = true;
    network.run(seconds(10));
    assert_eq!(network.remaining(), [1]);
}

#[test]
fn all_nodes_of_a_cluster_start_although_their_first_announcements_are_lost() {
    let member = |id| Member::new(id, "n1,n2,n3", seconds(0));
    let members = vec![member("n1"), member("n2"), member("n3").released()];
    let mut network = Network::new(0, members);
    network.loss = 1.0;
    network.run(seconds(3));
    network.loss = 0.0;
    network.run(INTERVAL);
    assert_eq!(network.remaining(), [0, 1, 2]);
}

/// Starts a carrier, freezes it, and starts a replacement. Both have settled.
fn replace_frozen_carrier(frozen_for: Duration) -> Network {
    let members = [0, 1].map(|start| Member::new("n1", "n1", seconds(start)));
    let mut network = Network::new(0, members.into());
    network.run(seconds(1));
    network.members[0].is_frozen = true;
    network.run(frozen_for);
    network.members[0].is_frozen = false;
    network
}

#[test]
fn a_thawed_carrier_that_is_about_to_end_does_not_end_its_replacement() {
    for tenths in 3..60 {
        let mut network = replace_frozen_carrier(seconds(tenths) / 10);
        // It handles its signal only after its messages, and its node takes long to end.
        network.run(10 * STEP);
        network.members[0].announcer.begin_to_end();
        network.run(seconds(5));
        network.members[0].has_ended = true;
        assert_eq!(network.remaining(), [1], "{tenths}");
    }
}

#[test]
fn a_thawed_carrier_that_stays_ends_its_replacement() {
    for tenths in 3..60 {
        let mut network = replace_frozen_carrier(seconds(tenths) / 10);
        network.run(INTERVAL + RECHECK);
        assert_eq!(network.remaining(), [0], "{tenths}");
    }
}

#[test]
fn a_carrier_starts_while_its_predecessor_ends() {
    let members = [0, 1].map(|start| Member::new("n1", "n1", seconds(start)));
    let mut network = Network::new(0, members.into());
    network.run(seconds(1));
    network.members[0].announcer.begin_to_end();
    network.run(seconds(5));
    assert_eq!(network.remaining(), [0, 1]);
}

#[test]
fn an_objection_that_waited_for_a_frozen_carrier_does_not_end_it() {
    let members = [0, 1].map(|start| Member::new("n1", "n1", seconds(start)));
    let mut network = Network::new(0, members.into());
    network.run(seconds(1));
    let announcement = network.members[1].announcer.tick(network.now).unwrap();
    network.members[1].is_frozen = true;
    network.send(1, 0, false, announcement.clone());
    network.send(1, 1, false, announcement);
    network.run(seconds(1));
    network.members[0].has_ended = true;
    network.run(seconds(3));
    network.members[1].is_frozen = false;
    network.run(seconds(1));
    assert_eq!(network.remaining(), [1]);
}

#[test]
fn a_thawed_carrier_does_not_settle_before_the_running_one_can_object() {
    let members = [0, 1].map(|start| Member::new("n1", "n1", seconds(start)));
    let mut network = Network::new(0, members.into());
    network.is_partitioned = true;
    network.run(seconds(1) + STEP);
    network.members[1].is_frozen = true;
    network.run(seconds(3));
    network.is_partitioned = false;
    network.members[1].is_frozen = false;
    network.run(seconds(3));
    assert_eq!(network.remaining(), [0]);
    assert!(!network.members[1].announcer.is_settled());
}

#[test]
fn a_thawed_carrier_with_an_old_list_is_the_one_to_end() {
    for seed in 0..200 {
        println!("seed {seed}");
        let rng = Rng::named(seed, &["members"]);
        let list = ["n1,n2,n5", "m1,m2,m3", "n1,n3"][seed as usize % 3];
        let old = ["n3", "n1", "n2", "n4"].map(|id| Member::new(id, "n1,n2,n3,n4", seconds(0)));
        let start = || seconds(6) + seconds(2).mul_f64(rng.unit());
        let new = list.split(',').map(|id| Member::new(id, list, start()));
        let mut network = Network::new(seed, old.into_iter().chain(new).collect());
        network.max_delay = 10 * STEP;
        network.run(seconds(1));
        // The backlog has announcements of the old cluster, and then of the new one.
        network.members[0].is_frozen = true;
        network.run(seconds(4));
        for member in &mut network.members[1..4] {
            member.has_ended = true;
        }
        network.run(seconds(4) + seconds(9).mul_f64(rng.unit()));
        network.members[0].is_frozen = false;
        network.run(seconds(10));
        assert_eq!(
            network.remaining(),
            Vec::from_iter(4..network.members.len())
        );
    }
}

#[test]
fn a_thawed_member_of_the_larger_cluster_stays() {
    let members = ["n1", "n2", "n4"].map(|id| Member::new(id, "n1,n2,n4", seconds(1)));
    let mut network = Network::new(0, members.into());
    network
        .members
        .push(Member::new("n3", "n1,n2,n3", seconds(0)));
    network.run(seconds(1));
    network.members[3].is_frozen = true;
    network.run(seconds(3));
    network.members[0].is_frozen = true;
    network.run(seconds(21));
    network.members[0].is_frozen = false;
    network.members[3].is_frozen = false;
    network.run(seconds(10));
    assert_eq!(network.remaining(), [0, 1, 2]);
}
