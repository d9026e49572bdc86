//! `glomer serve` over real connections.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use glomer_test_support::{Sandbox, Server, stderr};
use scraper::{ElementRef, Html, Selector};
use tempfile::TempDir;

use crate::GLOMER;

const TIMEOUT: Duration = Duration::from_secs(60);

fn serve(store: &Path, options: &[&str]) -> Server {
    Server::start(
        Command::new(GLOMER)
            .args(["serve", "--store"])
            .arg(store)
            .args(options),
    )
}

fn keep(store: &Path, run: &str, (file, contents): (&str, &str)) {
    let run = store.join(run);
    fs::create_dir_all(&run).unwrap();
    fs::write(run.join("index.html"), "<p>the page of the run").unwrap();
    fs::write(run.join(file), contents).unwrap();
}

/// Returns the text of each run in the list.
fn runs(list: &str) -> Vec<String> {
    let (_, page) = list.split_once("\r\n\r\n").unwrap();
    let page = Html::parse_document(page);
    let text = |element: ElementRef<'_>| {
        let words: Vec<&str> = element.text().flat_map(str::split_whitespace).collect();
        words.join(" ")
    };
    let runs = Selector::parse(".runs li").unwrap();
    page.select(&runs).map(text).collect()
}

#[test]
fn the_server_lists_runs_and_serves_only_their_files() {
    let home = tempfile::tempdir().unwrap();
    let store = home.path().join("store");
    keep(
        &store,
        "echo/20260101T000000.000+0100",
        ("results.json", r#"{"valid?": true}"#),
    );
    keep(
        &store,
        "kafka/20260102T000000.000+0100",
        ("results.json", r#"{"valid?": false}"#),
    );
    fs::write(home.path().join("secret"), "not for you").unwrap();
    let server = serve(&store, &[]);

    let list = server.get("/");
    assert!(list.contains("text/html"), "{list}");
    assert_eq!(
        runs(&list),
        [
            "invalid kafka 2026-01-02 00:00:00",
            "valid echo 2026-01-01 00:00:00"
        ],
        "the latest run comes first"
    );

    let run = "/echo/20260101T000000.000+0100";
    let page = server.get(&format!("{run}/index.html"));
    assert!(!page.contains("the page of the run"), "{page}");
    assert!(
        page.contains("neither schedule.json nor a history"),
        "{page}"
    );
    let to_page = server.get(run);
    assert!(
        to_page.contains(&format!("Location: {run}/index.html")),
        "{to_page}"
    );
    assert!(
        server
            .get(&format!("{run}/results.json"))
            .contains("application/json")
    );

    for path in ["/no/such/file", "/../secret", "/echo/../../secret"] {
        let answer = server.get(path);
        assert!(answer.contains(" 404 "), "{path}: {answer}");
        assert!(!answer.contains("not for you"));
    }
}

#[test]
fn only_requests_with_the_secret_of_the_printed_url_are_answered() {
    let store = three_runs();
    let server = serve(store.path(), &["-b", "127.0.0.2"]);
    assert!(server.address.starts_with("127.0.0.2:"), "{server:?}");
    let other = serve(store.path(), &[]);
    let file = "GET /broadcast/20260102T000000.000+0100/run.json";
    let wrong = format!("GET /?{}", other.query);
    for request in [
        "GET /",
        "GET /?token=",
        &wrong,
        file,
        "GET /missing",
        "POST /what-if",
    ] {
        let answer = server.ask_without_cookie(request, &other.cookie(), "");
        assert!(
            answer.contains(" 403 ") && answer.contains("?token="),
            "{answer}"
        );
        assert!(!answer.contains("Set-Cookie"), "{answer}");
    }

    let first = server.ask_without_cookie(&format!("GET /?{}", server.query), "", "");
    assert_eq!(runs(&first).len(), 3);
    let (_, cookie) = first.split_once("Set-Cookie: ").unwrap();
    let cookies = format!("Cookie: other=é; {}\r\n", cookie.split(';').next().unwrap());
    let answer = server.ask_without_cookie(file, &cookies, "");
    assert!(answer.contains(" 200 "), "{answer}");
}

/// A page of another site can have its name lead to this machine. The browser sends that name.
#[test]
fn only_requests_that_name_the_server_are_answered() {
    let store = three_runs();
    let server = serve(store.path(), &["--host", "runs.example"]);
    let port = server.address.rsplit(':').next().unwrap();
    for (host, is_own) in [
        ("localhost", true),
        ("LOCALHOST", true),
        ("127.0.0.1", true),
        ("127.8.9.1", true),
        ("[::1]", true),
        ("runs.example", true),
        ("evil.example", false),
        ("localhost.evil.example", false),
        ("127.0.0.1.evil.example", false),
        ("192.168.0.1", true),
        ("", false),
    ] {
        for host in [
            host.to_owned(),
            format!("{host}:{port}"),
            format!("{host}:80"),
        ] {
            for request in ["GET /", "HEAD /", "GET /favicon.ico", "POST /what-if"] {
                let answer = server.ask(request, &format!("Host: {host}\r\n"), "");
                let is_refused = answer.contains(" 403 ");
                // Without a secret, no request starts a run.
                let is_foreign = answer.contains("another site");
                let expected = match (is_own, request) {
                    (false, _) => is_refused && !is_foreign,
                    (true, "POST /what-if") => is_refused && is_foreign,
                    (true, _) => !is_refused,
                };
                assert!(expected, "{request} from {host}: {answer}");
            }
        }
    }
    let answer = server.ask("GET /", "Host: localhost\r\nHost: evil.example\r\n", "");
    assert!(answer.contains(" 403 "), "{answer}");
    let answer = server.ask("GET /", "Host: evil.example:80\r\n", "");
    assert!(
        answer.contains("start it with --host evil.example"),
        "{answer}"
    );
}

#[test]
fn a_slow_download_does_not_block_other_requests() {
    let store = three_runs();
    let large = store
        .path()
        .join("broadcast/20260102T000000.000+0100/history.edn");
    // No buffer of the system holds as much.
    fs::File::create(large).unwrap().set_len(1 << 30).unwrap();
    let server = serve(store.path(), &[]);
    let slow: Vec<TcpStream> = (0..8)
        .map(|_| {
            let mut stream = TcpStream::connect(&server.address).unwrap();
            stream.set_read_timeout(Some(TIMEOUT)).unwrap();
            let path = "/broadcast/20260102T000000.000+0100/history.edn";
            write!(stream, "GET {path} HTTP/1.0\r\n{}\r\n", server.cookie()).unwrap();
            // The server now sends the file.
            stream.read_exact(&mut [0; 64]).unwrap();
            stream
        })
        .collect();
    assert_eq!(runs(&server.get("/")).len(), 3);
    drop(slow);
}

#[test]
fn a_request_beyond_the_limits_is_refused_and_the_server_continues() {
    let store = three_runs();
    let server = serve(store.path(), &[]);
    for request in ["GET /", "POST /what-if"] {
        for length in ["65537", "99999999999999"] {
            let answer = server.ask(request, &format!("Content-Length: {length}\r\n"), "");
            assert!(answer.starts_with("HTTP/1.0 413 "), "{answer}");
            assert!(answer.contains("at most 64 KiB"), "{answer}");
        }
    }
    // The server may reset the connection before the client has sent everything, or read the refusal.
    let mut stream = TcpStream::connect(&server.address).unwrap();
    let cookie = |len: usize| format!("Cookie: {}\r\n", "x".repeat(len));
    let _ = write!(stream, "GET / HTTP/1.0\r\n{}\r\n", cookie(70_000));
    let mut answer = String::new();
    let _ = stream.read_to_string(&mut answer);
    assert!(answer.is_empty() || answer.contains(" 431 "), "{answer}");

    assert_eq!(runs(&server.ask("GET /", &cookie(60_000), "")).len(), 3);
    for request in ["DELETE /", "POST /"] {
        let answer = server.ask(request, "", "");
        assert!(answer.starts_with("HTTP/1.0 405 "), "{answer}");
    }
    let answer = server.ask("GET /", "Host: évil.example\r\n", "");
    assert!(answer.contains(" 403 "), "{answer}");
}

#[test]
fn stalled_requests_block_no_others_and_are_ended() {
    let store = three_runs();
    let server = serve(store.path(), &[]);
    let stall = |request: &str| {
        let mut stream = TcpStream::connect(&server.address).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        stream
    };
    let without_body = "POST /what-if HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000\r\n\r\n";
    let in_bodies: Vec<TcpStream> = (0..40).map(|_| stall(without_body)).collect();
    let mut in_headers = stall("GET / HTTP/1.1\r\nHo");
    assert_eq!(runs(&server.get("/")).len(), 3);
    for mut stream in in_bodies {
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        assert!(answer.starts_with("HTTP/1.1 408 "), "{answer}");
    }
    assert_eq!(in_headers.read(&mut [0]).unwrap(), 0);
}

/// Names of nodes can have characters that URLs encode.
#[test]
fn files_with_encoded_names_are_served() {
    let store = three_runs();
    let run = "broadcast/20260102T000000.000+0100";
    keep(store.path(), run, ("münchen #1%.log", "started"));
    let server = serve(store.path(), &[]);
    let log = server.get(&format!("/{run}/m%C3%BCnchen%20%231%25.log"));
    assert!(log.ends_with("started"), "{log}");
    for path in ["/%2e%2e/secret", "/%2E%2E%2Fsecret", "/%", "/%zz", "/%f"] {
        let answer = server.get(path);
        assert!(answer.contains(" 404 "), "{path}: {answer}");
    }
}

const LOST: &str = r#"{"verdict": "invalid", "reason": "value <7> is lost", "nodes": 5,
    "options": [["rate", "100 per s"], ["a-name-as-long-as-they-come", "and-a-value-without-a-space"]],
    "faults": ["partition", "kill"], "clock": "virtual", "seed": 12345678901234567890,
    "seconds": 30.04}"#;
const FINE: &str = r#"{"verdict": "valid", "reason": null, "nodes": 1, "options": [], "faults": [],
    "clock": "real", "seed": 7, "seconds": 10.0}"#;

/// A store with three runs. One of them has a shrunk run.
fn three_runs() -> TempDir {
    let store = TempDir::new().unwrap();
    for (run, contents) in [
        ("echo/20260101T000000.000+0100", FINE),
        ("broadcast/20260102T000000.000+0100", FINE),
        ("broadcast/20260103T000000.000+0100", LOST),
        ("broadcast/20260103T000000.000+0100/smallest", LOST),
    ] {
        keep(store.path(), run, ("run.json", contents));
    }
    store
}

#[test]
fn a_run_is_listed_with_its_options_and_its_problem() {
    let store = three_runs();
    let server = serve(store.path(), &[]);
    let list = server.get("/");
    assert_eq!(
        runs(&list),
        [
            "invalid broadcast 2026-01-03 00:00:00 value <7> is lost \
             The smallest run that fails in the same way \
             5 nodes partition, kill 30.0 s virtual time seed 12345678901234567890 \
             rate 100 per s a-name-as-long-as-they-come and-a-value-without-a-space",
            "valid broadcast 2026-01-02 00:00:00 1 node 10.0 s real time seed 7",
            "valid echo 2026-01-01 00:00:00 1 node 10.0 s real time seed 7",
        ]
    );
    let smallest = "/broadcast/20260103T000000.000+0100/smallest/index.html";
    assert!(list.contains(&format!("href=\"{smallest}\"")), "{list}");
    let missing = "smallest/schedule.json: the file is missing";
    assert!(server.get(smallest).contains(missing));
}

/// A search through many seeds stores such runs.
#[test]
fn runs_that_fail_in_the_same_way_have_one_card() {
    let store = three_runs();
    let broadcast = "broadcast/20260103T00000";
    let others = [
        (1, "value <7>", "1"),
        (2, "value <8>", "2"),
        (3, "another thing", "3"),
    ];
    for (number, what, seed) in others {
        let listed = LOST
            .replace("value <7>", what)
            .replace("12345678901234567890", seed);
        let run = format!("{broadcast}{number}.000+0100");
        keep(store.path(), &run, ("run.json", &listed));
    }
    let server = serve(store.path(), &[]);
    let list = runs(&server.get("/?verdict=invalid"));
    assert_eq!(list.len(), 2, "{list:?}");
    assert!(list[0].contains("another thing is lost"), "{list:?}");
    // The card shows the run that has a shrunk run.
    assert!(list[1].contains("The smallest run"), "{list:?}");
    assert!(
        list[1].ends_with("2 other runs failed in the same way 2026-01-03 00:00:02, seed 2 2026-01-03 00:00:01, seed 1"),
        "{list:?}"
    );
}

/// The list includes such a run, with the error of the unreadable file.
#[test]
fn a_file_of_a_newer_version_is_reported() {
    let store = TempDir::new().unwrap();
    let newer = r#"{"version": 2, "verdict": 1, "valid?": 1}"#;
    let run = "echo/20260101T000000.000+0100";
    keep(store.path(), run, ("run.json", newer));
    keep(store.path(), run, ("results.json", r#"{"valid?": false}"#));
    let run = "kafka/20260102T000000.000+0100";
    keep(store.path(), run, ("results.json", newer));
    let server = serve(store.path(), &[]);
    let said = "written by a newer version of Glomer, in version 2 of its format; this Glomer reads \
                version 1. Use that Glomer or a later one";
    assert_eq!(
        runs(&server.get("/")),
        [
            format!("no results kafka 2026-01-02 00:00:00 results.json: {said}"),
            format!("invalid echo 2026-01-01 00:00:00 run.json: {said}"),
        ]
    );
}

#[test]
fn links_filter_the_runs_by_workload_and_verdict() {
    let store = three_runs();
    let server = serve(store.path(), &[]);
    let links = |list: &str| {
        let page = Html::parse_document(list);
        let links = Selector::parse(".choices a").unwrap();
        let links = page.select(&links).map(|link| {
            let text: String = link.text().collect();
            let chosen = link.attr("aria-current").map_or("", |_| "*");
            (
                format!("{text}{chosen}"),
                link.attr("href").unwrap().to_owned(),
            )
        });
        links.collect::<Vec<_>>()
    };
    let list = server.get("/?workload=broadcast");
    assert_eq!(runs(&list).len(), 2);
    let links = links(&list);
    let texts: Vec<&str> = links.iter().map(|(text, _)| text.as_str()).collect();
    assert_eq!(
        texts,
        [
            "every workload 3",
            "broadcast 2*",
            "echo 1",
            "every verdict 2*",
            "invalid 1",
            "valid 1"
        ]
    );
    let followed = |index: usize| runs(&server.get(&links[index].1));
    assert_eq!(followed(0).len(), 3);
    assert!(followed(2)[0].starts_with("valid echo"));
    assert!(followed(4)[0].starts_with("invalid broadcast"));
    assert_eq!(followed(5).len(), 1);
    assert_eq!(runs(&server.get("/?workload=kafka")).len(), 0);
}

#[test]
fn the_list_fits_a_phone_and_a_desktop() {
    let store = three_runs();
    let list = serve(store.path(), &[]).get("/");
    let (_, page) = list.split_once("\r\n\r\n").unwrap();
    let file = store.path().join("list.html");
    fs::write(&file, page).unwrap();
    super::browser::fits(&file);
}

#[test]
fn a_missing_store_is_an_error_with_its_path() {
    let output = Sandbox::new(GLOMER).output("serve --store no-such-store");
    assert_eq!(output.status.code(), Some(255));
    let text = stderr(&output);
    assert!(
        text.contains("no-such-store") && text.contains("glomer test"),
        "{text}"
    );
}

/// A run in real time can be watched while it is in progress.
#[test]
fn a_run_has_a_page_before_it_ends() {
    let sandbox = Sandbox::new(GLOMER);
    fs::create_dir(sandbox.path("store")).unwrap();
    sandbox.executable("node.sh", crate::cli::NODE);
    let server = sandbox.serve("store");
    let options = "test -w echo --node-count 1 --time-limit 3600 --rate 50 --quiet --bin ./node.sh";
    let mut glomer = sandbox.command(options);
    let run = glomer.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    // Ends the run if the test fails.
    let mut run = Server {
        child: run.unwrap(),
        address: String::new(),
        query: String::new(),
    };

    let address = loop {
        let list = server.get("/");
        // In its first moment, a run is only a folder.
        if let Some((_, rest)) = list.split_once("href=\"/echo/")
            && !list.contains("<li class=\"half-written\">")
        {
            assert!(list.contains("running"), "{list}");
            break format!("/echo/{}", rest.split('"').next().unwrap());
        }
    };
    let live = address.replace("/index.html", "/live/index.html");
    while !server.get(&address).contains(&format!("Location: {live}")) {}
    let page = loop {
        let page = server.get(&live);
        if !page.contains("Waiting for the messages") {
            break page;
        }
    };
    for part in ["This run has not ended yet.", "Refresh: 2", "messages-head"] {
        assert!(page.contains(part), "{part}");
    }

    let pid = nix::unistd::Pid::from_raw(run.child.id().cast_signed());
    nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGINT).unwrap();
    run.child.wait().unwrap();
    assert!(server.get(&live).contains(&format!("Location: {address}")));
    assert!(server.get(&address).contains("interrupted"));
    let dir = sandbox.path("store/echo/latest");
    assert!(!dir.join("live").exists() && !dir.join("running").exists());
}
