//! No client of the metrics ends a carrier, or blocks another client.

use std::io::{Read, Write};
use std::net::TcpStream;

use crate::support::{Server, TIMEOUT, free_port};
use serde_json::json;

use crate::cluster::{PLAIN, TestClient, carrier};

#[test]
fn huge_and_stalled_requests_do_not_affect_others() {
    let Some(server) = Server::start() else {
        return;
    };
    let address = format!("127.0.0.1:{}", free_port());
    let node = carrier(&server, "n1", "n1", &["--metrics", &address], &PLAIN);
    node.prints("n1 is ready");
    let send = |request: &str| {
        let mut stream = TcpStream::connect(&address).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        stream
    };
    let stalled: Vec<TcpStream> = (0..100).map(|_| send("GET /met")).collect();
    for length in ["2000", "99999999999999", "0"] {
        let request =
            format!("GET /metrics HTTP/1.1\r\nHost: n1\r\nContent-Length: {length}\r\n\r\n");
        let mut page = String::new();
        send(&request).read_to_string(&mut page).unwrap();
        assert!(page.contains("glomer_messages_received"), "{page}");
    }
    for mut stream in stalled {
        let end = stream.read(&mut [0]).map_err(|error| error.kind());
        assert!(
            matches!(end, Ok(0) | Err(std::io::ErrorKind::ConnectionReset)),
            "{end:?}"
        );
    }
    let read = TestClient::new(&server).call("n1", &json!({"type": "read"}));
    assert_eq!(read["type"], "read_ok");
}
