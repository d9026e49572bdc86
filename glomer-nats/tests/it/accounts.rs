//! Tests users and accounts with restricted rights.

use crate::support::{Output, Running, Server, glomer_nats};
use async_nats::jetstream;
use nix::sys::signal::Signal;
use serde_json::{Value, json};

use crate::cluster::PLAIN;
use crate::limits::configured;

/// Returns the configuration of a server with users who may publish and subscribe only to these
/// subjects. The name of a user is the password.
fn users(users: &[(&str, &[&str], &[&str])]) -> String {
    let user = |(name, publish, subscribe): &(&str, &[&str], &[&str])| {
        let permissions = json!({
            "publish": publish,
            "subscribe": subscribe,
            "allow_responses": true,
        });
        json!({"user": name, "password": name, "permissions": permissions})
    };
    let users: Vec<Value> = users.iter().map(user).collect();
    format!("authorization: {}", json!({"users": users}))
}

/// Returns arguments for a command as this user.
fn as_user<'a>(server: &'a str, user: &'a str, inboxes: &'a str) -> [&'a str; 8] {
    [
        "--server",
        server,
        "--user",
        user,
        "--password",
        user,
        "--inbox-prefix",
        inboxes,
    ]
}

#[test]
fn users_with_inboxes_of_their_own_run_nodes_and_call_them() {
    let config = users(&[
        (
            "node",
            &["glomer.>", "$JS.API.>"],
            &["glomer.>", "_INBOX_node.>"],
        ),
        ("ann", &["glomer.*.node.*"], &["_INBOX_ann.>"]),
        ("tester", &["glomer.>"], &["_INBOX_tester.>"]),
    ]);
    let Some((server, _file)) = configured(&config) else {
        return;
    };
    let url = server.url();
    let node = as_user(&url, "node", "_INBOX_node");
    let mut up =
        Running::start(&[&["up", "--nodes", "2"], &node[..], &["--"], &PLAIN[..]].concat());
    up.prints("Press Ctrl-C to end all of them");
    up.prints("also needs your options for login");
    let ann = as_user(&url, "ann", "_INBOX_ann");
    for (node, body, reply) in [
        ("n2", r#"{"type": "echo", "echo": 5}"#, "echo_ok"),
        (
            "lin-kv",
            r#"{"type": "write", "key": 1, "value": 2}"#,
            "write_ok",
        ),
        ("lww-kv", r#"{"type": "read", "key": 1}"#, "does not exist"),
    ] {
        let output = Output::run(&[&["call", node, body], &ann[..]].concat());
        assert!(output.stdout.contains(reply), "{node}: {output:?}");
    }
    #[cfg(feature = "test")]
    {
        let store = tempfile::TempDir::new().unwrap();
        let tester = as_user(&url, "tester", "_INBOX_tester");
        let test = ["test", "-w", "echo", "--time-limit", "1", "--store"];
        let store = [store.path().to_str().unwrap()];
        let output = Output::run(&[&test[..], &store, &tester].concat());
        assert_eq!(output.code, 0, "{output:?}");
    }
    up.signal(Signal::SIGINT);
    assert_eq!(up.ends(), Some(0));
    let printed = up.prints("");
    assert!(!printed.contains("may be lost"), "{printed}");
    assert!(!printed.contains("Permissions Violation"), "{printed}");
}

#[test]
fn a_missing_right_ends_each_command_with_the_error_of_the_server() {
    let inboxes = "_INBOX.>";
    let config = users(&[
        ("private", &[">"], &["_INBOX_private.>"]),
        ("mute", &["other"], &[inboxes, "glomer.>"]),
        ("deaf", &[">"], &[inboxes]),
        ("reader", &["$JS.API.STREAM.INFO.*"], &[inboxes, "glomer.>"]),
    ]);
    let Some((server, _file)) = configured(&config) else {
        return;
    };
    let url = server.url();
    let call = ["call", "n1", r#"{"type": "read"}"#];
    let node = ["node", "--id", "n1", "--nodes", "n1"];
    let services = ["services", "--create-streams"];
    let subscription = |subject| format!(r#"Permissions Violation for Subscription to "{subject}"#);
    let publish = |subject| format!(r#"Permissions Violation for Publish to "{subject}"#);
    let mut cases: Vec<(&str, &[&str], String)> = vec![
        ("private", &call, subscription("_INBOX.")),
        ("private", &node, subscription("_INBOX.")),
        ("private", &services, subscription("_INBOX.")),
        ("private", &call, "set --inbox-prefix".to_owned()),
        ("mute", &call, publish("glomer.default.node.n1")),
        ("mute", &node, publish("glomer.default.presence")),
        ("mute", &services, publish("$JS.API.STREAM.INFO.")),
        ("reader", &services, publish("$JS.API.STREAM.CREATE.")),
        ("deaf", &node, subscription("glomer.default.")),
        ("deaf", &services, subscription("glomer.default.node.")),
    ];
    if cfg!(feature = "test") {
        let test = &["test", "-w", "echo"];
        cases.push(("mute", test, publish("glomer.default.presence")));
    }
    for (user, args, expected) in cases {
        let user = &as_user(&url, user, "")[..6];
        let program: &[&str] = match args[0] {
            "node" => &["--", "sh", "-c", "echo started >&2; cat"],
            _ => &[],
        };
        let output = Output::run(&[args, user, program].concat());
        assert!(![0, 2].contains(&output.code), "{args:?}: {output:?}");
        assert!(output.stderr.contains(&expected), "{args:?}: {output:?}");
        assert!(!output.stderr.contains("started"), "{args:?}: {output:?}");
    }
}

#[test]
fn a_node_without_enough_subscriptions_ends_with_the_error_of_the_server() {
    let Some((server, _file)) = configured("max_subscriptions: 3") else {
        return;
    };
    let url = server.url();
    let node = ["node", "--id", "n1", "--nodes", "n1", "--server", &url];
    let output = Output::run(&[&node[..], &["--", "cat"]].concat());
    assert_eq!(output.code, 1, "{output:?}");
    let expected = "maximum subscriptions exceeded; raise the limit";
    assert!(output.stderr.contains(expected), "{output:?}");
}

#[test]
fn a_message_without_permission_is_lost_and_its_sender_continues() {
    let config = users(&[
        (
            "node",
            &["glomer.default.presence", "glomer.default.node.n1"],
            &[">"],
        ),
        (
            "services",
            &["$JS.API.>", "glomer.default.store.*.1"],
            &[">"],
        ),
        ("ann", &[">"], &[">"]),
    ]);
    let Some((server, _file)) = configured(&config) else {
        return;
    };
    let url = server.url();
    let start = |args: &[&str], user, program: &[&str]| {
        let user = as_user(&url, user, "");
        Running::start(&[args, &user[..6], program].concat())
    };
    let node = ["node", "--id", "n1", "--nodes", "n1,n2"];
    let node = start(&node, "node", &[&["--"], &PLAIN[..]].concat());
    node.prints("n1 is ready");
    let services = start(&["services", "--create-streams"], "services", &[]);
    services.prints("the services of the cluster default run");
    let call = |node: &str, body: Value| {
        let ann = as_user(&url, "ann", "");
        Output::run(&[&["call", node, &body.to_string()], &ann[..6]].concat()).stdout
    };

    let reply = call("n1", json!({"type": "add", "pass_on": ["n2"]}));
    assert!(reply.contains("add_ok"), "{reply}");
    node.prints(r#"a message from n1 was dropped: Permissions Violation for Publish to "glomer.default.node.n2""#);
    let reply = call("n1", json!({"type": "read"}));
    assert!(reply.contains(r#""value": 1"#), "{reply}");

    for service in ["lin-kv", "lww-kv"] {
        let write = |key: u64| call(service, json!({"type": "write", "key": key, "value": 0}));
        let reply = write(1);
        assert!(reply.contains("write_ok"), "{service}: {reply}");
        // The service knows that the write was not done.
        let reply = write(2);
        assert!(reply.contains(r#""code":11"#), "{service}: {reply}");
        assert!(
            reply.contains("Permissions Violation"),
            "{service}: {reply}"
        );
    }
}

#[test]
fn a_reply_that_the_server_refuses_is_logged() {
    let config = users(&[("node", &["glomer.>"], &[">"]), ("ann", &[">"], &[">"])]);
    let Some((server, _file)) = configured(&config) else {
        return;
    };
    let url = server.url();
    let node = ["node", "--id", "n1", "--nodes", "n1"];
    let node = Running::start(&[&node, &as_user(&url, "node", "")[..6], &["--"], &PLAIN].concat());
    assert!(!node.prints("n1 is ready").contains("dropped"));
    // As after a forwarded request, this carrier never got a request from that inbox.
    let body = json!({"type": "add", "pass_on": ["c:_INBOX.other.1"]}).to_string();
    Output::run(&[&["call", "n1", &body], &as_user(&url, "ann", "")[..6]].concat());
    node.prints(r#"was dropped: Permissions Violation for Publish to "_INBOX.other.1""#);
}

/// Returns the configuration of a server with one account, whose user is `ann`.
fn account(jetstream: &str) -> String {
    format!(
        "accounts {{ A {{ users: [{{user: ann, password: ann}}], jetstream: {jetstream} }} }}
        no_auth_user: ann"
    )
}

fn start_services(server: &Server, options: &[&str]) -> Running {
    let url = server.url();
    let target = [
        "services",
        "--create-streams",
        "--server",
        &url,
        "--cluster",
        "tested",
    ];
    Running::spawn(glomer_nats(&[&target[..], options].concat()))
}

#[test]
fn limits_of_an_account_that_no_waiting_changes_end_the_services_at_once() {
    for (jetstream, options, expected) in [
        (
            "{max_bytes_required: true}",
            &[][..],
            "error code 10113). Set the size with --max-bytes",
        ),
        (
            "{disk_max_stream_bytes: 1MB}",
            &["--max-bytes", "2MB"],
            "error code 10122). Set a smaller size with --max-bytes",
        ),
        (
            "{max_file: 3MB}",
            &["--max-bytes", "1MB"],
            "error code 10047). Set a smaller size with --max-bytes",
        ),
        (
            "{max_streams: 3}",
            &[],
            "error code 10027). The services of a cluster need four streams",
        ),
        (
            "disabled",
            &[],
            "error code 10039). Enable JetStream for the account",
        ),
    ] {
        let Some((server, _file)) = configured(&account(jetstream)) else {
            return;
        };
        let mut services = start_services(&server, options);
        assert_eq!(services.ends(), Some(1), "{jetstream}");
        let printed = services.prints(expected);
        assert!(!printed.contains("waiting for"), "{printed}");
    }
}

#[tokio::test]
async fn services_with_a_maximum_size_keep_their_values_when_it_is_reached() {
    let Some((server, _file)) = configured(&account("{max_bytes_required: true}")) else {
        return;
    };
    let mut services = start_services(&server, &["--max-bytes", "100KB", "--timeout", "100"]);
    services.prints("the services of the cluster tested run");
    let client = async_nats::connect(server.url()).await.unwrap();
    let context = jetstream::new(client.clone());
    for service in ["lin-kv", "lww-kv"] {
        let ask = async |body| crate::services::ask(&client, service, &body).await.unwrap();
        let value = "v".repeat(10_000);
        let mut written = 0;
        let refused = loop {
            let reply = ask(json!({"type": "write", "key": written, "value": value})).await;
            if reply["type"] == "error" {
                break reply;
            }
            written += 1;
            assert!(written < 20, "{service} has deleted values");
        };
        assert_eq!(refused["code"], 11, "{refused}");
        assert!((5..=10).contains(&written), "{written} values");

        let stream = context.get_stream(format!("glomer-tested-{service}"));
        let mut config = stream.await.unwrap().cached_info().config.clone();
        config.max_bytes = 1 << 20;
        context.update_stream(config).await.unwrap();
        for key in 0..written {
            let reply = ask(json!({"type": "read", "key": key})).await;
            assert_eq!(reply["value"], value, "{service}: {key}: {reply}");
        }
    }
    services.signal(Signal::SIGTERM);
    assert_eq!(services.ends(), Some(0));

    let mut services = start_services(&server, &["--max-bytes", "2MB"]);
    assert_eq!(services.ends(), Some(1));
    services.prints("`nats stream edit glomer-tested-lin-kv --max-bytes 2097152 --discard new`");
    // The option is only necessary for new streams.
    start_services(&server, &[]).prints("the services of the cluster tested run");
}
