//! `require_failover`: the other nodes must serve while one is cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, ms, secs};
use glomer_test::workloads::{GSet, LinKv};
use glomer_test::{Test, Tests};

use super::{echoes, failure};

fn once(test: Test) -> Test {
    let test = test.nodes(3).time_limit(secs(2)).rate(20.0);
    test.latency(Latency::constant(ms(2))).seeds([1])
}

mod leader {
    use super::*;

    /// Each request needs the consent of the leader: the first node that claims to be alive.
    #[derive(Debug, Default)]
    struct Node {
        /// For each peer: when it was last heard, and whether it offered to lead.
        heard: BTreeMap<String, (Duration, bool)>,
    }

    impl Node {
        fn peers(&self, now: Duration) -> impl Iterator<Item = (&str, bool)> {
            let recent = self
                .heard
                .iter()
                .filter(move |(_, (at, _))| now < *at + secs(2));
            recent.map(|(peer, (_, offers))| (&**peer, *offers))
        }
    }

    #[every("500ms")]
    fn tick(node: &Node, cx: &Context) {
        let offers =
            !cx.choose("checks_quorum", [false, true]) || node.peers(cx.now()).next().is_some();
        for peer in cx.peers() {
            cx.send(peer, Heartbeat { offers });
        }
    }

    #[handler("heartbeat")]
    fn heartbeat(node: &mut Node, cx: &Context, offers: bool) {
        node.heard
            .insert(cx.sender().to_owned(), (cx.now(), offers));
    }

    #[handler("consent")]
    fn consent(_: &Node) {}

    #[handler("echo", reply = "echo")]
    async fn echo(node: &Shared<Node>, cx: &Context, echo: String) -> Result<String, Error> {
        let leader = node.with(|node| {
            let leader = node
                .peers(cx.now())
                .find(|(peer, offers)| *offers && *peer < cx.node_id());
            leader.map(|(peer, _)| peer.to_owned())
        });
        if let Some(leader) = leader {
            cx.rpc(&leader, Consent {}).await?;
        }
        Ok(echo)
    }

    fn run(test: Test, checks_quorum: bool) -> Tests {
        test.choose("checks_quorum", checks_quorum).run::<Node>()
    }

    #[test]
    fn a_leader_that_does_not_notice_its_deafness_is_named() {
        run(once(echoes()).require_progress(), false).assert_valid();
        let text = failure(run(once(echoes()).require_failover(), false));
        for part in [
            "→ 0 operations, 0 faults",
            "Why: the cluster cannot do without n0: n1 and n2 are stuck",
            "n0 could send to its peers, but received nothing from them",
            "the consent #",
            " s: n0 drops messages from n1 and n2\n",
            "n1 served again. The states below are from after that.",
        ] {
            assert!(text.contains(part), "{part}\n{text}");
        }
    }

    #[test]
    fn each_node_is_first_deaf_and_then_cut_off() {
        let test = once(echoes()).require_failover().judge(|tested| {
            let faults = tested.run.journal.faults();
            assert_eq!(faults.len(), 6);
            for (turn, fault) in faults.iter().enumerate() {
                let [lost, next, third] =
                    [0, 1, 2].map(|offset| format!("n{}", (turn + offset) % 3));
                assert!(fault.cuts(&next, &lost) && !fault.cuts(&next, &third));
                assert_eq!(fault.cuts(&lost, &next), turn >= 3);
                assert!(fault.stop.is_some());
            }
            assert_eq!(tested.run.hits.dropped, 0);
        });
        let tests = run(test, true);
        let evidence = tests.evidence();
        tests.assert_valid();
        assert!(evidence.contains("; 6 failovers"), "{evidence}");
    }

    #[test]
    fn failover_needs_probes_and_a_second_node() {
        let test = once(echoes()).require_failover();
        let text = failure(run(test.clone().nodes(1), true));
        assert!(
            text.contains("failover needs a node that takes over"),
            "{text}"
        );
        let text = failure(run(test.probes(false), true));
        assert!(text.contains("failover needs the probes"), "{text}");
    }

    #[test]
    fn a_swarm_keeps_a_node_to_spare() {
        let test = once(echoes())
            .nodes(4)
            .swarm()
            .seeds(0..8)
            .require_failover();
        run(
            test.judge(|tested| assert!(tested.run.schedule.nodes.len() >= 3)),
            true,
        )
        .assert_valid();
    }
}

mod lease {
    use super::*;

    /// Serves only under a lease, which n0 renews.
    #[derive(Debug, Default)]
    struct Node {
        until: Duration,
    }

    #[every("500ms")]
    fn grant(_: &Node, cx: &Context) {
        if cx.node_id() == "n0" {
            cx.node_ids()
                .iter()
                .for_each(|node| cx.send(node, Renew {}));
        }
    }

    #[handler("renew")]
    fn renew(node: &mut Node, cx: &Context) {
        node.until = cx.now() + secs(8);
    }

    #[handler("echo", reply = "echo")]
    fn echo(node: &Node, cx: &Context, echo: String) -> Result<String, Error> {
        if cx.now() > node.until.max(secs(1)) {
            return Err(Error::temporarily_unavailable("no lease"));
        }
        Ok(echo)
    }

    #[test]
    fn an_outage_outlasts_a_lease_that_is_shorter_than_the_recovery_time() {
        let test = once(echoes()).require_failover();
        let text = failure(test.clone().run::<Node>());
        assert!(
            text.contains("Why: the cluster cannot do without n0"),
            "{text}"
        );
        test.recovery_time(secs(2)).run::<Node>().assert_valid();
    }
}

mod hanging {
    use super::*;

    #[derive(Debug, Default)]
    struct Node;

    /// Needs no peer, but n2 stops while the run waits for the first failover.
    #[handler("echo", reply = "echo")]
    async fn echo(_: &Shared<Node>, cx: &Context, echo: String) -> String {
        if cx.node_id() == "n2" && cx.now() > secs(8) {
            std::future::pending::<()>().await;
        }
        echo
    }

    #[test]
    fn a_node_that_stops_by_itself_is_not_blamed_on_the_lost_one() {
        let test = once(echoes()).shrink(Duration::ZERO);
        test.clone().require_progress().run::<Node>().assert_valid();
        let text = failure(test.require_failover().run::<Node>());
        assert!(text.contains("Why: n2 is stuck"), "{text}");
        assert!(!text.contains("cannot do without"), "{text}");
    }
}

mod sets {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq)]
    enum Design {
        Hub,
        SendsOnce,
        ReadsAskAll,
    }

    #[derive(Debug)]
    struct Node(Design, BTreeSet<u64>);

    #[handler("init")]
    fn init(node: &mut Node, cx: &Context) {
        node.0 = cx.choose(
            "design",
            [Design::Hub, Design::SendsOnce, Design::ReadsAskAll],
        );
    }

    #[every("1s")]
    fn tick(node: &Node, cx: &Context) {
        for peer in cx.peers() {
            if node.0 != Design::SendsOnce && (peer == "n0" || cx.node_id() == "n0") {
                cx.send(
                    peer,
                    Merge {
                        elements: node.1.clone(),
                    },
                );
            }
        }
    }

    #[handler("merge")]
    fn merge(node: &mut Node, elements: BTreeSet<u64>) {
        node.1.extend(elements);
    }

    #[handler("add")]
    fn add(node: &mut Node, cx: &Context, element: u64) {
        node.1.insert(element);
        if node.0 == Design::SendsOnce {
            for peer in cx.peers() {
                cx.send(
                    peer,
                    Merge {
                        elements: [element].into(),
                    },
                );
            }
        }
    }

    #[handler("read", reply = "value")]
    async fn read(node: &Shared<Node>, cx: &Context) -> Result<BTreeSet<u64>, Error> {
        if node.with(|node| node.0 == Design::ReadsAskAll) {
            for peer in cx.peers() {
                cx.rpc(
                    peer,
                    Merge {
                        elements: BTreeSet::new(),
                    },
                )
                .await?;
            }
        }
        Ok(node.with(|node| node.1.clone()))
    }

    fn run(design: Design) -> Tests {
        let test = once(Test::new(GSet::default())).require_failover();
        test.choose("design", design)
            .run_with(|_| Node(Design::Hub, BTreeSet::new()))
    }

    #[test]
    fn writes_may_wait_for_a_hub_that_is_cut_off() {
        run(Design::Hub).assert_valid();
    }

    #[test]
    fn a_write_during_a_failover_must_arrive_later() {
        let text = failure(run(Design::SendsOnce));
        assert!(
            text.contains(" is lost") && text.contains("the failover from"),
            "{text}"
        );
    }

    #[test]
    fn reads_must_work_without_a_node() {
        let text = failure(run(Design::ReadsAskAll));
        assert!(
            text.contains("without n0: n1 and n2 are stuck on `read`"),
            "{text}"
        );
    }
}

mod shards {
    use super::*;

    #[derive(Debug, Default)]
    struct Node(BTreeMap<u64, u64>);

    /// Returns the former value.
    #[handler("swap", reply = "old")]
    fn swap(node: &mut Node, key: u64, from: Option<u64>, to: Option<u64>) -> Option<u64> {
        let old = node.0.get(&key).copied();
        if let Some(to) = to
            && (from.is_none() || from == old)
        {
            node.0.insert(key, to);
        }
        old
    }

    async fn at_owner(
        cx: &Context,
        key: u64,
        from: Option<u64>,
        to: Option<u64>,
    ) -> Result<Option<u64>, Error> {
        let owner = key % cx.node_ids().len() as u64;
        cx.rpc(format!("n{owner}"), Swap { key, from, to }).await
    }

    #[handler("read", reply = "value")]
    async fn read(_: &Shared<Node>, cx: &Context, key: u64) -> Result<u64, Error> {
        at_owner(cx, key, None, None)
            .await?
            .ok_or(Error::key_does_not_exist(""))
    }

    #[handler("write")]
    async fn write(_: &Shared<Node>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
        at_owner(cx, key, None, Some(value)).await.map(drop)
    }

    #[handler("cas")]
    async fn cas(
        _: &Shared<Node>,
        cx: &Context,
        key: u64,
        from: u64,
        to: u64,
    ) -> Result<(), Error> {
        match at_owner(cx, key, Some(from), Some(to)).await? {
            None => Err(Error::key_does_not_exist("")),
            Some(old) if old == from => Ok(()),
            Some(_) => Err(Error::precondition_failed("")),
        }
    }

    #[test]
    fn keys_with_one_owner_fail_with_every_seed() {
        let test = once(Test::new(LinKv::default())).shrink(Duration::ZERO);
        test.clone().require_progress().run::<Node>().assert_valid();
        for (nodes, seed) in (0..8)
            .map(|seed| (3, seed))
            .chain((0..40).map(|seed| (2, seed)))
        {
            let test = test.clone().nodes(nodes).seeds([seed]);
            let text = failure(test.require_failover().run::<Node>());
            assert!(
                text.contains("Why: the cluster cannot do without"),
                "{nodes} nodes, seed {seed}: {text}"
            );
        }
    }
}
