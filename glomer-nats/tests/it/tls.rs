//! Tests encrypted connections, with certificates that the test creates.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::support::{Output, Running, Server, until};
use tempfile::TempDir;

use crate::cluster::{PLAIN, carrier_at};

/// A certificate authority, and its certificates for the servers' address and for a client.
struct Certificates {
    folder: TempDir,
}

impl Certificates {
    fn new() -> Certificates {
        Certificates::issued_for("IP:127.0.0.1")
    }

    fn issued_for(subject: &str) -> Certificates {
        let certificates = Certificates {
            folder: TempDir::new().unwrap(),
        };
        certificates.create("ca", "-addext basicConstraints=critical,CA:true");
        for name in ["server", "client"] {
            certificates.create(
                name,
                &format!("-CA ca.pem -CAkey ca-key.pem -addext subjectAltName={subject}"),
            );
        }
        certificates
    }

    /// Creates a key and its certificate, with these options of `openssl req`.
    fn create(&self, name: &str, options: &str) {
        let words = format!(
            "req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \
             -subj /CN={name} -keyout {name}-key.pem -out {name}.pem {options}"
        );
        let output = Command::new("openssl")
            .args(words.split(' '))
            .current_dir(self.folder.path())
            .output()
            .expect("these tests need `openssl`, version 3 or later");
        assert!(output.status.success(), "{output:?}");
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Returns options, each with the path of a file.
    fn options<const N: usize>(&self, options: [(&str, &str); N]) -> Vec<String> {
        let words = options.map(|(option, file)| {
            let path = self.path(file).to_str().unwrap().to_owned();
            [option.to_owned(), path]
        });
        words.concat()
    }

    /// Returns the options of a server that requires client certificates.
    fn server_options(&self) -> Vec<String> {
        let files = [
            ("--tlscert", "server.pem"),
            ("--tlskey", "server-key.pem"),
            ("--tlscacert", "ca.pem"),
        ];
        let mut options = self.options(files);
        options.extend(["--tls".to_owned(), "--tlsverify".to_owned()]);
        options
    }

    /// Returns the options of the command for such a server.
    fn client_options(&self) -> Vec<String> {
        self.options([
            ("--tls-ca", "ca.pem"),
            ("--tls-cert", "client.pem"),
            ("--tls-key", "client-key.pem"),
        ])
    }
}

fn words(options: &[String]) -> Vec<&str> {
    options.iter().map(String::as_str).collect()
}

fn call(server: &Server, options: &[String]) -> Output {
    let url = server.url();
    let args = ["call", "n1", r#"{"type": "read"}"#, "--server", &url];
    Output::run(&[&args[..], &words(options)].concat())
}

#[test]
fn client_and_server_verify_their_certificates() {
    let certificates = Certificates::new();
    let Some(server) = Server::with(&words(&certificates.server_options())) else {
        return;
    };
    let output = call(&server, &certificates.client_options());
    assert!(output.stderr.contains("does not run"), "{output:?}");
    // The system does not trust the authority.
    let output = call(&server, &[]);
    assert!(output.stderr.contains("check --tls-ca"), "{output:?}");
}

#[test]
fn a_client_with_a_certificate_rejects_a_server_without_tls() {
    let certificates = Certificates::new();
    let Some(server) = Server::with(&["--user", "ann", "--pass", "secret"]) else {
        return;
    };
    let mut options = certificates.client_options().split_off(2);
    options.extend(["--user", "ann", "--password", "secret"].map(str::to_owned));
    let output = call(&server, &options);
    assert_eq!(output.code, 1, "{output:?}");
    assert!(output.stderr.contains("check --tls-ca"), "{output:?}");
}

#[test]
fn a_node_reconnects_to_another_server_of_an_encrypted_cluster() {
    let certificates = Certificates::new();
    let options = certificates.server_options();
    let Some(mut servers) = Server::cluster_with(2, &words(&options)) else {
        return;
    };
    let url = servers[0].url();
    let node = ["node", "--server", &url, "--id", "n1", "--nodes", "n1"];
    let options = certificates.client_options();
    let node = Running::start(&[&node[..], &words(&options), &["--"], &PLAIN].concat());
    node.prints("n1 is ready");
    servers[0].kill();
    node.prints("connected to NATS again");
    until("reached", || {
        let output = call(&servers[1], &certificates.client_options());
        output.stdout.contains("read_ok")
    });
}

#[test]
fn the_services_leave_a_lame_duck_for_a_server_with_the_same_host_name() {
    let certificates = Certificates::issued_for("DNS:localhost");
    let options = certificates.server_options();
    let Some(mut servers) = Server::cluster_with(3, &words(&options)) else {
        return;
    };
    let url = servers[0].url().replace("127.0.0.1", "localhost");
    let options = certificates.client_options();
    let services = Running::start(
        &[
            &["services", "--create-streams", "--server", &url],
            &words(&options)[..],
        ]
        .concat(),
    );
    services.prints("the services of the cluster default run");
    servers[0].end_as_lame_duck();
    services.prints("the services have moved");
}

#[test]
fn a_carrier_logs_the_certificate_that_keeps_it_from_reconnecting() {
    let certificates = Certificates::new();
    let Some(mut server) = Server::with(&words(&certificates.server_options())) else {
        return;
    };
    let options = certificates.client_options();
    let node = carrier_at(&server.url(), "n1", "n1", &words(&options), &PLAIN);
    node.prints("n1 is ready");
    server.kill();
    let untrusted = Certificates::new();
    for file in ["server.pem", "server-key.pem"] {
        fs::copy(untrusted.path(file), certificates.path(file)).unwrap();
    }
    server.serve();
    node.prints("invalid peer certificate");
}
