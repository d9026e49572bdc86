//! `glomer serve`: shows the results of runs in a browser.

mod guard;
mod rerun;

use std::collections::{BTreeSet, HashMap};
use std::fs::{self, File};
use std::io;
use std::iter;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread;

use jiff::Zoned;
use maud::{DOCTYPE, Markup, PreEscaped, html};
use tiny_http::{Header, Method, Request, Response, ResponseBox, Server};

use self::guard::Guard;
use self::rerun::WhatIfForm;
use super::explain;
use super::live_page;
use crate::drivers::terminal::print;
use crate::report;
use crate::report::compare::{self, ComparedRun};
use crate::report::store::NAME;
use crate::report::summary::RunSummary;
use crate::verdict::{counted, without_numbers};
use crate::workloads::Workloads;

const STYLE: &str = include_str!("serve.css");
/// Maximum number of runs on a page.
const MOST: usize = 500;
/// Path to which a page sends a run and a change to one of its messages.
const WHAT_IF: &str = "/what-if";
/// Number of requests that the server answers at the same time.
const THREADS: usize = 32;
/// Maximum number of links to similar runs.
const OTHERS: usize = 10;

/// The options of `glomer serve`.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Port on this machine's loopback address; 0 for any free port
    #[arg(short, long, value_name = "NUM", default_value_t = 8080)]
    pub port: u16,

    /// Directory of the results
    #[arg(long, value_name = "DIR", default_value = "store")]
    pub store: PathBuf,

    /// Name or address of this server besides localhost, for example that of a proxy in front of it.
    /// May be repeated
    #[arg(long, value_name = "NAME")]
    pub host: Vec<String>,
}

/// Serves the store until the process is killed.
///
/// # Errors
/// If the store does not exist, or the port is in use.
pub fn run(args: &Args, workloads: &Workloads) -> io::Result<ExitCode> {
    let store = args.store.canonicalize().map_err(|error| {
        let store = args.store.display();
        io::Error::new(
            error.kind(),
            format!("--store {store}: {error}; `glomer test` creates the directory"),
        )
    })?;
    let server = Server::http(("127.0.0.1", args.port)).map_err(|error| {
        io::Error::other(format!(
            "--port {}: {error}; --port 0 selects a free port",
            args.port
        ))
    })?;
    let address = server.server_addr().to_ip();
    let address = address.ok_or_else(|| io::Error::other("the server has no port"))?;
    let site = Site {
        store,
        workloads,
        guard: Guard::new(&args.host)?,
    };
    print(&format!("http://{address}/ shows the runs"))?;
    // A slow download, or a run for a page, keeps one thread.
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                for mut request in server.incoming_requests() {
                    let response = site.respond(&mut request);
                    // The browser may have closed the connection.
                    let _ = request.respond(response);
                }
            });
        }
    });
    Ok(ExitCode::SUCCESS)
}

/// The data for all responses.
struct Site<'a> {
    store: PathBuf,
    workloads: &'a Workloads,
    guard: Guard,
}

impl Site<'_> {
    fn respond(&self, request: &mut Request) -> ResponseBox {
        if let Err(why) = self.guard.check_host(request) {
            return refused(&why);
        }
        if *request.method() == Method::Post {
            return self.rerun(request);
        }
        let (path, query) = request.url().split_once('?').unwrap_or((request.url(), ""));
        let today = wants_page(request)
            .then(|| self.todays_page(path))
            .flatten();
        match today {
            Some(address) => redirect(&address),
            None => self
                .page(path, query)
                .unwrap_or_else(|error| failed(path, &error)),
        }
    }

    /// Returns the response for a path: a page of the server, or a file of the store.
    fn page(&self, path: &str, query: &str) -> io::Result<ResponseBox> {
        let store = &self.store;
        if path == "/" {
            return Ok(html_page(list(&runs(store)?, &Choice::from(query))));
        }
        if path == "/compare" {
            return compared(store, query);
        }
        // Browsers request an icon on their own.
        if path == "/favicon.ico" {
            return Ok(Response::empty(204).boxed());
        }
        if let Some(response) = self.live(path)? {
            return Ok(response);
        }
        let file = path_in_store(store, &decoded(path))?;
        if file.is_dir() {
            let index = format!("{}/index.html", path.trim_end_matches('/'));
            return Ok(redirect(&index));
        }
        let extension = file.extension().and_then(|extension| extension.to_str());
        if extension == Some("html") {
            let mut html = fs::read_to_string(&file)?;
            if let Some(head) = html.find("<head>") {
                let meta = html! { meta name="glomer-serve" content=(self.guard.token()); };
                html.insert_str(head + "<head>".len(), &meta.into_string());
            }
            return Ok(run_page(&html));
        }
        let kind = match extension {
            Some("js") => "text/javascript",
            Some("svg") => "image/svg+xml",
            Some("json") => "application/json",
            _ => "text/plain",
        };
        let response = Response::from_file(File::open(&file)?);
        Ok(response.with_header(content_type(kind)).boxed())
    }

    /// Returns the response for the page of a run that has not ended, or that has just ended.
    fn live(&self, path: &str) -> io::Result<Option<ResponseBox>> {
        let Some(run) = path.strip_suffix("/index.html") else {
            return Ok(None);
        };
        let (run, is_live) = match run.rsplit_once('/') {
            Some((run, live_page::LIVE)) => (run, true),
            _ => (run, false),
        };
        let Ok(dir) = path_in_store(&self.store, &decoded(run)) else {
            return Ok(None);
        };
        if !live_page::is_running(&dir) {
            // The final page is beside the folder of the live one.
            return Ok(is_live.then(|| redirect(&format!("{run}/index.html"))));
        }
        let has_page = live_page::watch(&dir)?;
        if !is_live && has_page {
            return Ok(Some(redirect(&format!(
                "{run}/{}/index.html",
                live_page::LIVE
            ))));
        }
        // At the moment in which a new page replaces the last one, there is none.
        let page = fs::read_to_string(dir.join(live_page::LIVE).join("index.html"));
        let html = page.unwrap_or_else(|_| {
            let text = "<p>Waiting for the messages of the run.</p>";
            format!("<!DOCTYPE html><html><head></head><body>{text}</body></html>")
        });
        let reload = "<head><meta http-equiv=\"refresh\" content=\"2\">";
        Ok(Some(run_page(&html.replacen("<head>", reload, 1))))
    }

    /// Returns the address of today's page of a run, if `path` is that of a page that another version
    /// of Glomer wrote. A run that cannot be read keeps its own page.
    fn todays_page(&self, path: &str) -> Option<String> {
        let file = path_in_store(&self.store, &decoded(path)).ok()?;
        let dir = file.parent().filter(|_| file.ends_with("index.html"))?;
        let page = explain::todays_page(dir, self.workloads).ok()??;
        let address = page.strip_prefix(&self.store).ok()?.to_str()?;
        Some(format!("/{address}"))
    }

    /// Repeats a run with a change to one message, if a page of this server asks for it. Redirects
    /// to the page that compares the two runs.
    fn rerun(&self, request: &mut Request) -> ResponseBox {
        if request.url() != WHAT_IF {
            return failed(request.url(), &io::ErrorKind::NotFound.into());
        }
        let form = match WhatIfForm::read(request) {
            Ok(form) => form,
            Err(error) => return failed(WHAT_IF, &error),
        };
        if let Err(why) = self.guard.check_origin(request, &form.token) {
            return refused(why);
        }
        match rerun::run(&self.store, self.workloads, &form) {
            Ok(page) => {
                let location = Header::from_bytes("Location", page).expect("a path is ASCII here");
                Response::empty(303).with_header(location).boxed()
            }
            Err(error) => failed(WHAT_IF, &error),
        }
    }
}

/// Returns whether a browser asks for a page to show. Other programs get files as they are stored.
fn wants_page(request: &Request) -> bool {
    let headers = request.headers().iter();
    let mut accepted = headers.filter(|header| header.field.equiv("Accept"));
    accepted.any(|header| header.value.as_str().contains("text/html"))
}

fn redirect(address: &str) -> ResponseBox {
    let location = Header::from_bytes("Location", address).expect("a path is ASCII here");
    Response::empty(302).with_header(location).boxed()
}

fn failed(path: &str, error: &io::Error) -> ResponseBox {
    let status = match error.kind() {
        io::ErrorKind::NotFound => 404,
        _ => 500,
    };
    let text = format!("{path}: {error}\n");
    Response::from_string(text).with_status_code(status).boxed()
}

fn refused(why: &str) -> ResponseBox {
    let text = format!("Refused: {why}.\n");
    Response::from_string(text).with_status_code(403).boxed()
}

/// Returns the path of a file in the store.
///
/// # Errors
/// If the file does not exist, or is not in the store.
fn path_in_store(store: &Path, path: &str) -> io::Result<PathBuf> {
    let file = store.join(path.trim_start_matches('/')).canonicalize()?;
    if file.starts_with(store) {
        Ok(file)
    } else {
        Err(io::Error::new(io::ErrorKind::NotFound, "not in the store"))
    }
}

/// Returns the response with the page of a run, from which a link leads back to the list.
fn run_page(html: &str) -> ResponseBox {
    let brand = "<p class=\"brand\">";
    html_page(html.replacen(brand, &format!("{brand}<a href=\"/\">All runs</a> / "), 1))
}

/// Returns the response with a page. Other sites cannot embed the page.
fn html_page(text: String) -> ResponseBox {
    let policy = Header::from_bytes("Content-Security-Policy", "frame-ancestors 'self'");
    Response::from_string(text)
        .with_header(content_type("text/html"))
        .with_header(policy.expect("it is ASCII"))
        .boxed()
}

/// Returns the page that compares the two runs whose paths are in the query.
fn compared(store: &Path, query: &str) -> io::Result<ResponseBox> {
    let chosen = form_urlencoded::parse(query.as_bytes());
    let chosen: Vec<String> = chosen
        .filter(|(name, _)| name == "run")
        .map(|(_, path)| path.into_owned())
        .collect();
    let [left, right] = &chosen[..] else {
        return Err(io::Error::other(format!(
            "choose two runs to compare, not {}; go back to the list",
            chosen.len()
        )));
    };
    let side = |path: &str| -> io::Result<(PathBuf, String, String)> {
        let dir = path_in_store(store, path)?;
        let time = dir.file_name().and_then(|name| name.to_str());
        let mut name = moment(time.unwrap_or_default());
        if let Some(seed) = RunSummary::read(&dir).seed {
            name += &format!(", seed {seed}");
        }
        Ok((dir, name, format!("{}/", path.trim_end_matches('/'))))
    };
    let sides = [side(left)?, side(right)?];
    let sides = [0, 1].map(|place| ComparedRun {
        dir: &sides[place].0,
        name: &sides[place].1,
        address: &sides[place].2,
    });
    Ok(run_page(&compare::page("Two runs side by side", sides)?))
}

/// Decodes the path of a URL, in which names of nodes may have `%` and two digits for a byte.
fn decoded(path: &str) -> String {
    let mut parts = path.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let digits = part
            .get(..2)
            .filter(|it| it.bytes().all(|it| it.is_ascii_hexdigit()));
        match digits.and_then(|digits| u8::from_str_radix(digits, 16).ok()) {
            Some(byte) => {
                bytes.push(byte);
                bytes.extend_from_slice(&part.as_bytes()[2..]);
            }
            None => bytes.extend([b"%", part.as_bytes()].concat()),
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

fn content_type(kind: &str) -> Header {
    let value = format!("{kind}; charset=utf-8");
    Header::from_bytes("Content-Type", value).expect("it is ASCII")
}

/// A run in the store.
struct StoredRun {
    workload: String,
    /// Name of its directory.
    time: String,
    summary: RunSummary,
    /// Whether the directory also has the smallest run that fails in the same way.
    has_smallest: bool,
    /// Whether the run has a changed message, and a page that compares it with the original.
    is_what_if: bool,
}

impl StoredRun {
    fn verdict(&self) -> &str {
        self.summary.verdict.as_deref().unwrap_or("no results")
    }
}

/// Returns the runs, the latest first.
fn runs(store: &Path) -> io::Result<Vec<StoredRun>> {
    let mut runs = Vec::new();
    for workload in directories(store)? {
        for time in directories(&store.join(&workload))? {
            let run = store.join(&workload).join(&time);
            let is_running = live_page::is_running(&run);
            if is_running || run.join("index.html").exists() {
                runs.push(StoredRun {
                    summary: match is_running {
                        true => RunSummary::running(),
                        false => RunSummary::read(&run),
                    },
                    has_smallest: run.join("smallest/index.html").exists(),
                    is_what_if: run.join(compare::FILE).exists(),
                    workload: workload.clone(),
                    time,
                });
            }
        }
    }
    runs.sort_by(|a, b| (&b.time, &b.workload).cmp(&(&a.time, &a.workload)));
    Ok(runs)
}

/// Returns the directories in a directory, without links such as `latest`.
fn directories(parent: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(parent)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            names.extend(entry.file_name().into_string());
        }
    }
    Ok(names)
}

/// The filter of the list: all runs, or those of a workload or with a verdict.
#[derive(Clone, Default, PartialEq)]
struct Choice {
    workload: Option<String>,
    verdict: Option<String>,
}

impl From<&str> for Choice {
    fn from(query: &str) -> Choice {
        let mut choice = Choice::default();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            match &*name {
                "workload" => choice.workload = Some(value.into_owned()),
                "verdict" => choice.verdict = Some(value.into_owned()),
                _ => {}
            }
        }
        choice
    }
}

impl Choice {
    fn shows(&self, run: &StoredRun) -> bool {
        let is =
            |wanted: &Option<String>, value: &str| wanted.as_deref().is_none_or(|it| it == value);
        is(&self.workload, &run.workload) && is(&self.verdict, run.verdict())
    }

    fn link(&self) -> String {
        let chosen = [("workload", &self.workload), ("verdict", &self.verdict)];
        let chosen = chosen
            .into_iter()
            .filter_map(|(name, value)| Some((name, value.as_ref()?)));
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(chosen)
            .finish();
        if query.is_empty() {
            "/".to_owned()
        } else {
            format!("/?{query}")
        }
    }

    /// Returns links to other filters, each with its number of runs.
    fn links(
        &self,
        runs: &[StoredRun],
        choices: impl Iterator<Item = Choice>,
        name: fn(&Choice) -> &str,
    ) -> Markup {
        html! {
            p.choices {
                @for choice in choices {
                    @let number = runs.iter().filter(|run| choice.shows(run)).count();
                    a href=(choice.link()) aria-current=[(choice == *self).then_some("true")] {
                        (name(&choice)) " " span { (number) }
                    }
                }
            }
        }
    }
}

fn list(runs: &[StoredRun], choice: &Choice) -> String {
    let workloads: BTreeSet<&str> = runs.iter().map(|run| &*run.workload).collect();
    let verdicts: BTreeSet<&str> = runs.iter().map(StoredRun::verdict).collect();
    let all_and = |names: BTreeSet<&str>| {
        let names = names.into_iter().map(|name| Some(name.to_owned()));
        iter::once(None).chain(names.collect::<Vec<_>>())
    };
    let of_workloads = all_and(workloads).map(|workload| Choice {
        workload,
        ..choice.clone()
    });
    let of_verdicts = all_and(verdicts).map(|verdict| Choice {
        verdict,
        ..choice.clone()
    });
    let chosen = group_failures(runs.iter().filter(|run| choice.shows(run)));
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { "glomer: runs" }
                style { (PreEscaped(report::STYLE)) (PreEscaped(STYLE)) }
            }
            body {
                header {
                    p.brand { "glomer serve" }
                    h1 { "Runs" }
                }
                main {
                    @if runs.is_empty() { p { "No runs yet." } }
                    @else {
                        (choice.links(runs, of_workloads, |choice| choice.workload.as_deref().unwrap_or("every workload")))
                        (choice.links(runs, of_verdicts, |choice| choice.verdict.as_deref().unwrap_or("every verdict")))
                    }
                    @if runs.len() > 1 {
                        form #compare action="/compare" {
                            button { "Compare two runs" }
                            span.note { "Select them below." }
                        }
                    }
                    ol.runs { @for runs in chosen.iter().take(MOST) { (card(runs)) } }
                    @if chosen.len() > MOST {
                        p.note { "The latest " (MOST) " of " (chosen.len()) " entries." }
                    }
                }
            }
        }
    };
    page.into_string()
}

/// Groups runs that failed in the same way with the same options but other seeds. If a run of the
/// group was shrunk, it comes first.
fn group_failures<'a>(runs: impl Iterator<Item = &'a StoredRun>) -> Vec<Vec<&'a StoredRun>> {
    let mut groups: Vec<Vec<&StoredRun>> = Vec::new();
    let mut places: HashMap<String, usize> = HashMap::new();
    for run in runs {
        let RunSummary {
            reason,
            nodes,
            options,
            faults,
            clock,
            ..
        } = &run.summary;
        let Some(reason) = reason else {
            groups.push(vec![run]);
            continue;
        };
        let (reason, verdict) = (without_numbers(reason), run.verdict());
        let kind = (
            &run.workload,
            verdict,
            reason,
            nodes,
            options,
            faults,
            clock,
        );
        let place = *places.entry(format!("{kind:?}")).or_insert(groups.len());
        match groups.get_mut(place) {
            None => groups.push(vec![run]),
            Some(group) if run.has_smallest && !group[0].has_smallest => group.insert(0, run),
            Some(group) => group.push(run),
        }
    }
    groups
}

/// Returns the entry for runs that differ only in their seeds.
fn card(runs: &[&StoredRun]) -> Markup {
    let (run, others) = (runs[0], &runs[1..]);
    let RunSummary {
        reason,
        nodes,
        options,
        faults,
        clock,
        seed,
        seconds,
        ..
    } = &run.summary;
    let page = format!("/{}/{}", run.workload, run.time);
    html! {
        li class=(run.verdict()) {
            a.run href={ (page) "/index.html" } { span.badge { (run.verdict()) } (run.workload) }
            time { (moment(&run.time)) }
            input.choose type="checkbox" form="compare" name="run" value=(page) title="Compare this run" aria-label="Compare this run";
            @if let Some(reason) = reason { p.reason { (reason) } }
            @if run.has_smallest {
                p { a href={ (page) "/smallest/index.html" } { "The smallest run that fails in the same way" } }
            }
            @if run.is_what_if {
                p { a href={ (page) "/" (compare::FILE) } { "Compare with the original run" } }
            }
            p.facts {
                @if let Some(nodes) = nodes { span { (counted(*nodes, "node")) } }
                @if !faults.is_empty() { span.faults { (faults.join(", ")) } }
                @if let Some(seconds) = seconds { span { (format!("{seconds:.1} s")) } }
                @if let Some(clock) = clock { span { (clock) " time" } }
                @if let Some(seed) = seed { span { "seed " (seed) } }
            }
            @if !options.is_empty() {
                p.options { @for (name, value) in options { span { (name) " " (value) } } }
            }
            @if !others.is_empty() {
                p.others {
                    (counted(others.len(), "other run")) " failed in the same way: "
                    @for other in others.iter().take(OTHERS) {
                        a href={ "/" (other.workload) "/" (other.time) "/index.html" } {
                            @match other.summary.seed {
                                Some(seed) => { "seed " (seed) }
                                None => { (moment(&other.time)) }
                            }
                        }
                        " "
                    }
                }
            }
        }
    }
}

/// Formats the start time of a run, which is the name of its directory.
fn moment(name: &str) -> String {
    match Zoned::strptime(NAME, name) {
        Ok(time) => time.strftime("%Y-%m-%d %H:%M:%S").to_string(),
        Err(_) => name.to_owned(),
    }
}
