//! Tests the services on real servers.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use crate::support::registers::{Clients, answered, check};
use crate::support::{Output, Running, Server, TIMEOUT};
use async_nats::{Client, Request, ServerAddr, jetstream};
use glomer_runtime::Rng;
use serde_json::{Value, json};

/// Instances of the services, each in a process. They end with the test.
pub(crate) struct Instances(pub(crate) Vec<Running>);

impl Instances {
    /// Starts instances for a new cluster, and waits until they answer.
    pub(crate) fn start(count: usize, urls: &str) -> Instances {
        let start = |_| {
            Running::start(&[
                "services",
                "--create-streams",
                "--server",
                urls,
                "--cluster",
                "tested",
            ])
        };
        let instances: Vec<_> = (0..count).map(start).collect();
        for instance in &instances {
            instance.prints("the services of the cluster tested run");
        }
        Instances(instances)
    }
}

/// Returns the reply to a request, if it arrives in time.
pub(crate) async fn ask(client: &Client, service: &str, body: &Value) -> Option<Value> {
    let reply = ask_text(client, service, body.to_string()).await?;
    Some(serde_json::from_str(&reply).unwrap())
}

pub(crate) async fn ask_text(client: &Client, service: &str, body: String) -> Option<String> {
    let subject = format!("glomer.tested.node.{service}");
    let timeout = Some(Duration::from_secs(8));
    let request = Request::new().payload(body.into()).timeout(timeout);
    let reply = client.send_request(subject, request).await.ok()?;
    Some(String::from_utf8(reply.payload.to_vec()).unwrap())
}

#[tokio::test]
async fn the_replies_match_those_of_maelstrom() {
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let _instances = Instances::start(2, &server.url());
    let absent =
        json!({"type": "error", "in_reply_to": 1, "code": 20, "text": "key does not exist"});
    for store in ["seq-kv", "lin-kv", "lww-kv"] {
        // This key contains characters that a subject cannot contain. It equals a key in another
        // notation.
        let key = json!({"a.b": [1, "> *"], "c": 1.50});
        let ask = |mut body: Value| {
            body["key"] = key.clone();
            body["msg_id"] = json!(1);
            let client = &client;
            async move { ask(client, store, &body).await.unwrap() }
        };
        let done = |kind: &str| json!({"type": kind, "in_reply_to": 1});
        assert_eq!(ask(json!({"type": "read"})).await, absent);
        let cas = json!({"type": "cas", "from": 0, "to": 1});
        assert_eq!(ask(cas).await, absent);
        let create = json!({"type": "cas", "from": 0, "to": 1, "create_if_not_exists": true});
        let created = ask(create).await;
        if store == "lww-kv" {
            assert_eq!(created, absent, "{store}");
        } else {
            assert_eq!(created, done("cas_ok"), "{store}");
        }
        let write = json!({"type": "write", "value": {"list": [1, 2]}});
        assert_eq!(ask(write).await, done("write_ok"));
        let value = json!({"list": [1, 2]});
        let cas = json!({"type": "cas", "from": [], "to": 1});
        let text = "current value {\"list\" [1 2]} is not []";
        let differs = json!({"type": "error", "in_reply_to": 1, "code": 22, "text": text});
        assert_eq!(ask(cas).await, differs, "{store}");
        let cas = json!({"type": "cas", "from": value, "to": "é"});
        assert_eq!(ask(cas).await, done("cas_ok"));
        let mut read = done("read_ok");
        read["value"] = json!("é");
        assert_eq!(ask(json!({"type": "read"})).await, read);
        // An unknown request.
        let unknown = ask(json!({"type": "delete"})).await;
        assert_eq!(
            (&unknown["code"], &unknown["in_reply_to"]),
            (&json!(10), &json!(1))
        );
        assert_eq!(
            unknown["text"],
            format!("{store} does not support `delete`, only read, write and cas")
        );
    }
    for ts in 0..3 {
        let reply = ask(&client, "lin-tso", &json!({"type": "ts", "msg_id": 7})).await;
        let ok = json!({"type": "ts_ok", "in_reply_to": 7, "ts": ts});
        assert_eq!(reply, Some(ok));
    }
    let reply = ask_text(&client, "lin-kv", "no body".to_owned())
        .await
        .unwrap();
    assert!(reply.contains(r#""code":12"#), "{reply}");
}

#[tokio::test]
async fn the_services_log_lost_streams_and_do_not_replace_them_unasked() {
    let Some(mut server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let first = Instances::start(1, &server.url());
    for key in 0..2 {
        let write = json!({"type": "write", "key": key, "value": 1});
        ask(&client, "lin-kv", &write).await.unwrap();
    }
    let timestamp = json!({"type": "ts"});
    for _ in 0..3 {
        ask(&client, "lin-tso", &timestamp).await.unwrap();
    }
    drop(first);
    let url = server.url();
    let start = || Running::start(&["services", "--server", &url, "--cluster", "tested"]);
    let log = start();
    log.prints("the services of the cluster tested run");

    // The report includes what the services stored after their last look at the stream.
    ask(&client, "lin-tso", &timestamp).await.unwrap();
    server.kill();
    server.lose_data();
    server.serve();
    for loss in [
        "lin-kv: lin-kv has lost acknowledged writes (records lost: at least 2; keys at the last \
         look: 2).",
        "lin-tso: lin-tso may repeat its timestamps, at least up to 3.",
        "seq-kv: as far as this instance knows, seq-kv had stored nothing.",
    ] {
        log.prints(&format!("has lost the stream glomer-tested-{loss}"));
    }

    let mut refused = start();
    assert_eq!(refused.ends(), Some(1));
    refused.prints("once with --create-streams");
    Running::start(&["call", "lin-kv", r#"{"type": "read"}"#, "--server", &url])
        .prints("start them with `glomer-nats services");

    let client = async_nats::connect(&url).await.unwrap();
    let reply = ask(&client, "lin-tso", &timestamp).await.unwrap();
    assert_eq!(reply["code"], 11, "{reply}");
    assert!(reply.to_string().contains("--create-streams"), "{reply}");

    let restarted = Instances::start(1, &server.url());
    restarted.0[0].prints("created the empty stream glomer-tested-lin-tso");
    log.prints("the stream glomer-tested-lin-tso has gone back from record 4 to record 0");
}

#[tokio::test]
async fn a_stream_that_can_lose_values_is_refused() {
    use jetstream::stream::{Config, DiscardPolicy, PersistenceMode, RetentionPolicy, StorageType};

    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    drop(Instances::start(1, &url));
    let context = jetstream::new(async_nats::connect(&url).await.unwrap());
    let name = "glomer-tested-lin-kv";
    let safe = context.get_stream(name).await.unwrap();
    let changes: [fn(&mut Config); 6] = [
        |config| (config.discard, config.max_bytes) = (DiscardPolicy::Old, 1 << 20),
        |config| (config.discard, config.max_messages) = (DiscardPolicy::Old, 9),
        |config| config.max_age = Duration::from_secs(3600),
        |config| config.storage = StorageType::Memory,
        |config| config.retention = RetentionPolicy::Interest,
        |config| config.persist_mode = Some(PersistenceMode::Async),
    ];
    for change in changes {
        let mut config = safe.cached_info().config.clone();
        change(&mut config);
        context.delete_stream(name).await.unwrap();
        context.create_stream(&config).await.unwrap();

        let command = ["services", "--server", &url, "--cluster", "tested"];
        let mut services = Running::start(&command);
        assert!(services.prints("--allow-data-loss").contains(name));
        assert_eq!(services.ends(), Some(1), "{config:?}");
        Running::start(&[&command[..], &["--allow-data-loss"]].concat()).prints("tested run");
    }
}

#[test]
fn a_cluster_of_two_servers_gets_the_advice_that_works() {
    let Some(servers) = Server::cluster(2) else {
        return;
    };
    let command = [
        "services",
        "--create-streams",
        "--server",
        &servers[0].url(),
    ];
    Running::start(&command).prints("add --replicas 2");
    Running::start(&[&command[..], &["--replicas", "2"]].concat()).prints("default run");
}

#[tokio::test]
async fn replies_to_a_node_arrive_at_its_subject() {
    use futures_util::StreamExt;
    let Some(server) = Server::start() else {
        return;
    };
    let client = async_nats::connect(server.url()).await.unwrap();
    let _instances = Instances::start(1, &server.url());
    let mut n1 = client.subscribe("glomer.tested.node.n1").await.unwrap();
    let message = r#"{"src":"n1","dest":"lin-tso","body":{"type":"ts","msg_id":3}}"#;
    client
        .publish("glomer.tested.node.lin-tso", message.into())
        .await
        .unwrap();
    let answer = n1.next().await.unwrap();
    assert_eq!(
        std::str::from_utf8(&answer.payload).unwrap(),
        r#"{"src":"lin-tso","dest":"n1","body":{"in_reply_to":3,"ts":0,"type":"ts_ok"}}"#
    );
}

#[test]
fn replicas_need_a_cluster_of_servers() {
    let Some(server) = Server::start() else {
        return;
    };
    let url = server.url();
    let output = Output::run(&[
        "services",
        "--create-streams",
        "--server",
        &url,
        "--replicas",
        "3",
    ]);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(
        output.stderr.contains("--replicas 3 requires a cluster"),
        "{output:?}"
    );
}

/// Tests two instances of lin-kv on three servers, and kills the leader several times.
async fn killed(times: usize) {
    let Some(mut servers) = Server::cluster(3) else {
        return;
    };
    let urls: Vec<String> = servers.iter().map(Server::url).collect();
    let urls = urls.join(",");
    let addresses: Vec<ServerAddr> = urls.split(',').map(|url| url.parse().unwrap()).collect();
    let client = async_nats::connect(addresses).await.unwrap();
    let _instances = Instances::start(2, &urls);

    let answers = Arc::new(Replies::default());
    let enough = Arc::new(AtomicBool::new(false));
    let clients = {
        let client = client.clone();
        let answers = Arc::clone(&answers);
        let enough = Arc::clone(&enough);
        let ask = move |_, body: String| {
            let client = client.clone();
            let answers = Arc::clone(&answers);
            async move {
                let reply = ask_text(&client, "lin-kv", body).await?;
                // An error with an unknown outcome, or for a request that was not done, is not
                // progress.
                if reply.contains(r#""code":0"#) || reply.contains(r#""code":11"#) {
                    answers.without.lock().unwrap().clone_from(&reply);
                } else {
                    answers.answers.fetch_add(1, Ordering::SeqCst);
                }
                Some(reply)
            }
        };
        tokio::spawn(async move {
            let more = move |_| !enough.load(Ordering::SeqCst);
            Clients {
                count: 6,
                keys: 3,
                more,
            }
            .ask(Rng::seeded(1), ask)
            .await
        })
    };
    for time in 0..times {
        answers.more(300).await;
        let leader = up_to_date_leader(&client).await;
        servers[leader].kill();
        println!("kill {time}: server {leader}, after {:?}", answers.answers);
        answers.more(300).await;
        servers[leader].serve();
    }
    enough.store(true, Ordering::SeqCst);
    let history = clients.await.unwrap();
    println!(
        "{} of {} answered",
        answered(&history),
        history.operations().len()
    );
    check(&history).unwrap();
}

/// The replies that clients received.
#[derive(Default)]
struct Replies {
    /// The number of replies with a known outcome.
    answers: AtomicU64,
    /// The last reply without a known outcome.
    without: Mutex<String>,
}

impl Replies {
    /// Waits for this many further replies.
    async fn more(&self, more: u64) {
        let answers = || self.answers.load(Ordering::SeqCst);
        let until = answers() + more;
        let start = Instant::now();
        while answers() < until {
            assert!(
                start.elapsed() < Duration::from_secs(120),
                "{:?} replies, the last without a known outcome: {:?}",
                self.answers,
                self.without
            );
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

/// Waits until all servers have the whole stream of lin-kv, and returns its leader. If
/// a server lacked a part, killing the leader would leave no majority.
async fn up_to_date_leader(client: &Client) -> usize {
    let start = Instant::now();
    loop {
        let stream = jetstream::new(client.clone())
            .get_stream("glomer-tested-lin-kv")
            .await;
        let info = stream.map(|stream| stream.cached_info().cluster.clone());
        assert!(
            start.elapsed() < 4 * TIMEOUT,
            "not all servers are up to date: {info:?}"
        );
        if let Ok(Some(info)) = info
            && info.replicas.iter().all(|replica| replica.current)
            && let Some(leader) = info.leader
        {
            return leader.trim_start_matches('s').parse().unwrap();
        }
    }
}

#[tokio::test]
async fn lin_kv_is_linearizable_while_the_leader_of_its_stream_is_killed() {
    killed(1).await;
}

mod slow {
    use super::*;

    #[tokio::test]
    #[ignore = "slow"]
    async fn lin_kv_is_linearizable_while_its_leader_is_killed_repeatedly() {
        killed(10).await;
    }
}
