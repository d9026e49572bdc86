//! Tests that logins stay secret, and that a node reads renewed credentials when it connects again.

use std::fs;
use std::io::Write;
use std::process::Command;

use crate::support::{Output, Running, Server, example, glomer_nats};
use nkeys::KeyPair;
use serde_json::{Value, json};
use tempfile::NamedTempFile;

use crate::cluster::PLAIN;
use crate::limits::configured;

/// Encodes bytes as base64url without padding.
fn base64(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    let digits = |chunk: &[u8]| {
        let bits = chunk
            .iter()
            .fold(0, |bits, byte| bits << 8 | u32::from(*byte));
        let bits = bits << (8 * (3 - chunk.len()));
        let digit = move |index| DIGITS[(bits >> (18 - 6 * index)) as usize % 64];
        (0..=chunk.len())
            .map(digit)
            .map(char::from)
            .collect::<String>()
    };
    bytes.chunks(3).map(digits).collect()
}

/// Returns a JWT in which one key describes another.
fn jwt(issuer: &KeyPair, subject: &KeyPair, nats: Value) -> String {
    let header = json!({"typ": "JWT", "alg": "ed25519-nkey"});
    let iss = issuer.public_key();
    let sub = subject.public_key();
    let claims =
        json!({"jti": "test", "iat": 0, "iss": iss, "sub": sub, "name": "test", "nats": nats});
    let text = [header, claims].map(|part| base64(part.to_string().as_bytes()));
    let text = text.join(".");
    let signature = base64(&issuer.sign(text.as_bytes()).unwrap());
    format!("{text}.{signature}")
}

/// Returns the configuration of a server, and the only credentials that it accepts.
fn credentials() -> (String, String) {
    let operator = KeyPair::new_operator();
    let [account, system] = [(); 2].map(|()| KeyPair::new_account());
    let user = KeyPair::new_user();
    let limits = json!({
        "subs": -1, "data": -1, "payload": -1, "imports": -1, "exports": -1, "wildcards": true,
        "conn": -1, "leaf": -1,
    });
    let of_operator = json!({"type": "operator", "version": 2});
    let of_account = json!({"type": "account", "version": 2, "limits": limits});
    let of_user = json!({"type": "user", "version": 2, "subs": -1, "data": -1, "payload": -1});
    let of_user = jwt(&account, &user, of_user);
    let preloaded = [&account, &system].map(|account| {
        let jwt = jwt(&operator, account, of_account.clone());
        format!("{}: {jwt}", account.public_key())
    });
    let config = format!(
        "operator: {}\nsystem_account: {}\nresolver: MEMORY\nresolver_preload: {{ {} }}",
        jwt(&operator, &operator, of_operator),
        system.public_key(),
        preloaded.join(", ")
    );
    let seed = user.seed().unwrap();
    let file = format!(
        "-----BEGIN NATS USER JWT-----\n{of_user}\n------END NATS USER JWT------\n\n\
         Keep this secret.\n\n\
         -----BEGIN USER NKEY SEED-----\n{seed}\n------END USER NKEY SEED------\n"
    );
    (config, file)
}

/// Like [`credentials`], with an nkey.
fn nkey() -> (String, String) {
    let user = KeyPair::new_user();
    let config = format!(
        "authorization {{ users: [{{nkey: {}}}] }}",
        user.public_key()
    );
    (config, user.seed().unwrap())
}

fn a_node_connects_again_with_a_renewed_file(option: &str, make: fn() -> (String, String)) {
    let (config, key) = make();
    let Some((mut server, config_file)) = configured(&config) else {
        return;
    };
    let mut key_file = NamedTempFile::new().unwrap();
    key_file.write_all(key.as_bytes()).unwrap();
    let url = server.url();
    let node = ["node", "--id", "n1", "--nodes", "n1", "--server", &url];
    let login = [option, key_file.path().to_str().unwrap(), "--"];
    let node = Running::start(&[&node[..], &login, &PLAIN].concat());
    node.prints("n1 is ready");

    server.kill();
    node.prints("the connection to NATS is lost");
    let (config, key) = make();
    fs::write(&config_file, config).unwrap();
    server.serve();
    // The server knows the new key first, as when an administrator replaces a lost one.
    node.prints("authorization violation");
    fs::write(&key_file, key).unwrap();
    node.prints("connected to NATS again");
}

#[test]
fn renewed_credentials_are_read() {
    a_node_connects_again_with_a_renewed_file("--creds", credentials);
}

#[test]
fn a_renewed_nkey_is_read() {
    a_node_connects_again_with_a_renewed_file("--nkey", nkey);
}

#[test]
fn the_token_of_a_url_is_sent_and_never_printed() {
    let Some(server) = Server::with(&["--auth", "s3@cret"]) else {
        return;
    };
    for (token, said) in [("s3%40cret", "does not run"), ("no-cret", "nats://TOKEN@")] {
        let url = server.url().replace("//", &format!("//{token}@"));
        let body = r#"{"type": "read"}"#;
        let output = Output::run(&["call", "n1", body, "--server", &url, "--log", "debug"]);
        assert!(output.stderr.contains(said), "{output:?}");
        assert!(!output.stderr.contains("cret"), "{output:?}");
    }
}

#[test]
fn the_help_does_not_print_the_password_of_the_environment() {
    let mut help = glomer_nats(&["call", "--help"]);
    let output = help
        .env("NATS_URL", "nats://ann:hunter2@127.0.0.1:1")
        .output();
    let help = String::from_utf8(output.unwrap().stdout).unwrap();
    assert!(
        help.contains("NATS_URL") && !help.contains("hunter2"),
        "{help}"
    );
}

#[cfg(feature = "test")]
#[test]
fn a_test_neither_prints_nor_stores_its_password() {
    let Some(server) = Server::with(&["--user", "ann", "--pass", "hunter2"]) else {
        return;
    };
    let url = server.url().replace("//", "//ann:hunter2@");
    let node = crate::cluster::carrier_at(&url, "n1", "n1", &[], &PLAIN);
    node.prints("n1 is ready");
    let store = tempfile::tempdir().unwrap();
    let words = format!(
        "test --server {url} --user ann --password hunter2 --cluster test -w echo --time-limit 1 \
         --probes false --store"
    );
    let args: Vec<_> = words.split(' ').chain(store.path().to_str()).collect();
    let mut text = format!("{:?}", Output::run(&args));
    for file in ["schedule.json", "index.html"] {
        let stored = fs::read_to_string(store.path().join("latest").join(file)).unwrap();
        // Only the page has a command.
        assert_eq!(stored.contains(&server.url()), file == "index.html");
        text += &stored;
    }
    assert!(!text.contains("hunter2"));
    assert!(!text.contains("--fresh"), "a command would delete data");
}

#[test]
fn no_error_repeats_the_login_of_a_url() {
    for url in [
        "nats://ann:1234/5678@127.0.0.1:1",
        "nats://ann:1234,5678@127.0.0.1:1",
        "nats://ann:1234#5678@127.0.0.1:1",
        "nats://ann:1234?5678@127.0.0.1:1",
        "nats://ann:x1234/5678@127.0.0.1:1",
        "nats://ann:1234@127.0.0.1:port",
        "nats://127.0.0.1:1?token=1234",
        "nats://x1234/5678@127.0.0.1:1",
        "nats://127.0.0.1:1,nats://ann:1234@",
        "nats:/ann:1234@127.0.0.1:1",
        "http://ann:1234@127.0.0.1:1",
        "ann:x1234://5678@127.0.0.1:1",
    ] {
        let mut from_environment = glomer_nats(&["services"]);
        from_environment.env("NATS_URL", url);
        for mut command in [
            from_environment,
            glomer_nats(&["services", "--server", url]),
        ] {
            let output = command.output().unwrap();
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(
                error.contains("NATS_URL has an invalid URL"),
                "{url}: {error}"
            );
            assert!(
                !error.contains("1234") && !error.contains("5678"),
                "{error}"
            );
        }
    }
}

#[test]
fn no_error_repeats_a_url_that_is_not_given_as_the_server() {
    let in_process = example("tally");
    let assert_hidden = |command: &mut Command| {
        // A command that accepts its arguments must find no server.
        let output = command.env("NATS_URL", "127.0.0.1:1").output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!error.contains("hunter2"), "{command:?}: {error}");
        assert!(error.contains("only --server"), "{command:?}: {error}");
    };
    for url in [
        "nats://ann:hunter2@127.0.0.1:1",
        "nats://hunter2@localhost:1",
        "ann:hunter2@localhost",
    ] {
        for line in [
            "URL",
            "services URL",
            "services --server 127.0.0.1:1 URL",
            "services --timeout=URL",
            "services --cluster URL",
            "services --creds URL",
            "call URL {}",
            "node --id n1 --nodes n1,URL -- cat",
            "up -- URL",
            #[cfg(feature = "test")]
            "test -w echo URL",
            #[cfg(feature = "test")]
            "test -w URL",
        ] {
            let line = line.replace("URL", url);
            assert_hidden(glomer_nats(&[]).args(line.split(' ')));
        }
        assert_hidden(glomer_nats(&["services"]).env("NATS_CREDS", url));
        assert_hidden(Command::new(&in_process).arg(url));
    }
    assert_hidden(&mut glomer_nats(&["services", "hunter2@localhost"]));
}

#[test]
fn a_password_a_body_and_the_arguments_of_a_node_may_look_like_a_login() {
    let url = "db://ann:x@localhost";
    let Some(server) = Server::with(&["--user", "ann", "--pass", url]) else {
        return;
    };
    let login = ["--user", "ann", "--password", url];
    let node = crate::cluster::carrier(&server, "n1", "n1", &login, &[PLAIN[0], PLAIN[1], url]);
    node.prints("n1 is ready");
    let body = json!({"type": "echo", "echo": url}).to_string();
    let call = ["call", "n1", &body, "--cluster", "test"];
    let output = Output::run(&[&call[..], &["--server", &server.url()], &login].concat());
    assert!(output.stdout.contains(url), "{output:?}");
}

#[test]
fn a_node_does_not_inherit_the_login_of_its_carrier() {
    let Some(server) = Server::with(&["--user", "ann", "--pass", "hunter2"]) else {
        return;
    };
    let url = server.url().replace("//", "//ann:hunter2@");
    let node =
        "env | grep -e ^NATS_ -e hunter2 -e ^OTHER= | xargs echo inherited >&2; cat >/dev/null";
    for subcommand in ["node --id n1 --nodes n1", "up --nodes 1"] {
        // `Running` would remove a NATS_URL of the command itself.
        let mut command = Command::new("env");
        command
            .arg(format!("NATS_URL={url}"))
            .arg(format!("NATS_ROUTES=[{url}]"))
            .args(["NATS_USER=ann", "NATS_PASSWORD=hunter2", "OTHER=kept"])
            .arg(env!("CARGO_BIN_EXE_glomer-nats"))
            .args(subcommand.split(' '))
            .args(["--", "sh", "-c", node]);
        let carrier = Running::spawn(command);
        let log = carrier.prints("n1: inherited");
        assert!(log.contains("n1: inherited OTHER=kept\n"), "{log}");
        carrier.stop();
    }
}
