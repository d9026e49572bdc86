//! Tests servers that do not support the guarantees of the services.

use crate::support::{Output, Running, fake_server};

#[test]
fn a_cluster_of_outdated_servers_is_rejected() {
    let info =
        r#"{"server_id": "x", "version": "2.10.29", "max_payload": 1048576, "cluster": "c"}"#;
    let url = fake_server(info);
    let output = Output::run(&["services", "--server", &url]);
    assert_eq!(output.code, 1, "{output:?}");
    let expected = "is nats-server 2.10.29, and lin-kv needs 2.11.0";
    assert!(output.stderr.contains(expected), "{output:?}");
}

#[test]
fn a_server_version_that_may_lose_writes_is_refused_by_default() {
    let info = r#"{"server_id": "x", "version": "2.15.0", "max_payload": 1048576, "cluster": "c"}"#;
    let risk = "nats-server 2.15.0, which may lose acknowledged writes";
    let mut services = Running::start(&["services", "--server", &fake_server(info)]);
    assert_eq!(services.ends(), Some(1));
    assert!(services.prints("add --allow-data-loss").contains(risk));

    let url = fake_server(info);
    let services = Running::start(&["services", "--server", &url, "--allow-data-loss"]);
    services.prints(&format!("WARN the server is {risk}"));
}
