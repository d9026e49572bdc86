//! Tests the files of the deployment page.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::support::{Server, glomer_nats};
use tempfile::TempDir;
use yaml_rust2::{Yaml, YamlLoader};

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("src/deployment")
        .join(name)
}

fn read(name: &str) -> String {
    fs::read_to_string(file(name)).unwrap()
}

const UNITS: [&str; 3] = [
    "nats-server.service",
    "glomer-node@.service",
    "glomer-services.service",
];

/// Returns the variables of the environment file.
fn environment() -> Vec<(String, String)> {
    let text = read("environment");
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines
        .map(|line| {
            let (name, value) = line.split_once('=').unwrap();
            (name.to_owned(), value.to_owned())
        })
        .collect()
}

#[test]
fn the_server_accepts_its_configuration() {
    let Some(program) = Server::program() else {
        return;
    };
    let mut command = Command::new(program);
    let output = command.arg("-t").arg("-c").arg(file("nats-server.conf"));
    let output = output.env_clear().envs(environment()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn systemd_accepts_the_units() {
    let dir = TempDir::new().unwrap();
    for program in ["glomer-nats", "nats-server"] {
        symlink(env!("CARGO_BIN_EXE_glomer-nats"), dir.path().join(program)).unwrap();
    }
    let mut command = Command::new("systemd-analyze");
    command.arg("verify").env("SYSTEMD_LOG_TARGET", "console");
    for unit in UNITS {
        // Only an instance of a template unit can be verified.
        let path = dir.path().join(unit.replace('@', "@n1"));
        let programs = format!("{}/", dir.path().display());
        let text = read(unit).replace("/usr/local/bin/", &programs);
        fs::write(&path, text).unwrap();
        command.arg(path);
    }
    let Ok(Output { status, stderr, .. }) = command.output() else {
        return glomer_test_support::skip("systemd-analyze is not installed");
    };
    let stderr = String::from_utf8(stderr).unwrap();
    assert!(status.success() && stderr.is_empty(), "{stderr}");
}

/// Checks that the command accepts these arguments and variables, without a server.
fn assert_accepted(args: &[&str], environment: impl IntoIterator<Item = (String, String)>) {
    let mut command = glomer_nats(args);
    let command = command
        .env_clear()
        .envs(environment)
        .env("NATS_URL", "127.0.0.1:1");
    let output = command.output().unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(1), "{args:?}: {stderr}");
    assert!(stderr.contains("no connection"), "{args:?}: {stderr}");
}

#[test]
fn the_command_accepts_the_arguments_of_the_units() {
    for unit in ["glomer-node@.service", "glomer-services.service"] {
        let text = read(unit)
            .replace("%i", "n1")
            .replace("127.0.0.1:9464", "127.0.0.1:0");
        let start = text
            .lines()
            .find_map(|line| line.strip_prefix("ExecStart="))
            .unwrap();
        let words: Vec<&str> = start.split(' ').collect();
        assert_eq!(words[0], "/usr/local/bin/glomer-nats");
        assert_accepted(&words[1..], environment());
    }
}

#[test]
fn the_command_accepts_the_arguments_of_the_compose_file() {
    let file = YamlLoader::load_from_str(&read("compose.yaml"))
        .unwrap()
        .remove(0);
    let services = file["services"].as_hash().unwrap();
    assert_eq!(services.len(), 7);
    let mut nodes = 0;
    for (name, service) in services {
        // The parser does not merge `<<`, so look there too.
        let get = |key: &str| match &service[key] {
            Yaml::BadValue => &service["<<"][key],
            value => value,
        };
        let name = name.as_str().unwrap();
        assert!(get("image").as_str().is_some(), "{name}");
        let words = get("command").as_vec().unwrap();
        let words: Vec<&str> = words.iter().map(|word| word.as_str().unwrap()).collect();
        if words[0] != "/usr/local/bin/glomer/glomer-nats" {
            assert_eq!(words, ["-c", "/etc/nats/nats-server.conf"], "{name}");
            continue;
        }
        let environment = get("environment");
        let all = environment["<<"].as_hash().into_iter().flatten();
        let all = all.chain(environment.as_hash().unwrap());
        let variables = all.filter_map(|(name, value)| {
            Some((name.as_str()?.to_owned(), value.as_str()?.to_owned()))
        });
        assert_accepted(&words[1..], variables);
        nodes += usize::from(words[1] == "node");
    }
    assert_eq!(nodes, 3);
}
