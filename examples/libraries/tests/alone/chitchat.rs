//! chitchat 0.13.0, on its transport in memory and a paused clock.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use chitchat::transport::ChannelTransport;
use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, ProtocolVersion};
use tokio::time::sleep;

const OWNER: usize = 0;
const BEHIND: usize = 1;
const WITNESS: usize = 2;
const LINKS: [(usize, usize); 3] = [(OWNER, BEHIND), (OWNER, WITNESS), (BEHIND, WITNESS)];

fn address(node: usize) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, node as u16 + 1).into()
}

/// Three nodes whose links are down, except during an exchange.
struct Cluster {
    network: ChannelTransport,
    nodes: Vec<ChitchatHandle>,
}

impl Cluster {
    async fn start(grace_period: Duration) -> Cluster {
        let network = ChannelTransport::default();
        let mut nodes = Vec::new();
        for (one, other) in LINKS {
            network.remove_link(address(one), address(other)).await;
        }
        for node in [OWNER, BEHIND, WITNESS] {
            let config = ChitchatConfig {
                chitchat_id: ChitchatId::new(node.to_string(), 0, address(node)),
                cluster_id: "script".to_owned(),
                gossip_interval: Duration::from_secs(1),
                listen_addr: address(node),
                seed_nodes: Vec::new(),
                failure_detector_config: Default::default(),
                marked_for_deletion_grace_period: grace_period,
                catchup_callback: None,
                extra_liveness_predicate: None,
                protocol_version: ProtocolVersion::V0,
            };
            let started = chitchat::spawn_chitchat(config, Vec::new(), &network);
            nodes.push(started.await.unwrap());
        }
        // The exchanges of the script take place between the rounds of the nodes.
        sleep(Duration::from_millis(100)).await;
        Cluster { network, nodes }
    }

    async fn exchange(&self, from: usize, to: usize) {
        self.network.add_link(address(from), address(to)).await;
        self.nodes[from].gossip(address(to)).unwrap();
        sleep(Duration::from_millis(10)).await;
        self.network.remove_link(address(from), address(to)).await;
    }

    async fn put(&self, key: &str, value: Option<&str>) {
        let library = self.nodes[OWNER].chitchat();
        match value {
            Some(value) => library.lock().await.self_node_state().set(key, value),
            None => library.lock().await.self_node_state().delete(key),
        }
    }
}

/// Returns for each node whether it has the deleted key, ten minutes after all links are back.
async fn has_deleted_key(grace_period: Duration) -> Vec<bool> {
    let cluster = Cluster::start(grace_period).await;
    cluster.put("first", Some("1")).await;
    cluster.exchange(BEHIND, OWNER).await;
    cluster.put("second", Some("2")).await;
    cluster.exchange(WITNESS, OWNER).await;
    cluster.put("second", None).await;
    sleep(Duration::from_secs(5)).await;

    // If the tombstone has expired, the owner resets the node, and sends only the first key.
    cluster.exchange(BEHIND, OWNER).await;
    cluster.exchange(BEHIND, WITNESS).await;

    for (one, other) in LINKS {
        cluster.network.add_link(address(one), address(other)).await;
    }
    sleep(Duration::from_secs(600)).await;
    let owner = cluster.nodes[OWNER].chitchat_id();
    let mut has_key = Vec::new();
    for node in &cluster.nodes {
        let library = node.chitchat();
        let library = library.lock().await;
        has_key.push(library.node_state(owner).unwrap().contains_key("second"));
    }
    has_key
}

#[tokio::test(start_paused = true)]
async fn deleted_key() {
    let [short, long] = [2, 3_600].map(Duration::from_secs);
    assert_eq!(has_deleted_key(short).await, [false, true, false]);
    assert_eq!(has_deleted_key(long).await, [false, false, false]);
}
