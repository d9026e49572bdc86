//! The list of the runs in a store.

use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use std::time::SystemTime;
use std::{fs, io, iter};

use glomer_checkers_core::internal::counted;
use glomer_test::internal::judge::ending::{Ending, Reader};
use glomer_test::internal::stored::folder::SMALLEST;
use glomer_test::internal::stored::summary::RunSummary;
use jiff::ZonedDateTime;
use maud::{Html, html};

use super::responses::document;
use crate::command::stored::{self, has_related, live};
use crate::command::terminal::shell::{shell_command, this_program};
use crate::report::store::{NAME, has_name_of_link, is_copy, read_unstored};
use crate::report::{address, compare};

/// Maximum number of runs on a page.
const MAX_RUNS: usize = 500;
/// Maximum number of similar runs that an entry shows without a click.
const OTHERS: usize = 10;
/// Maximum number of warnings of a run.
const WARNINGS: usize = 3;

/// Returns the page with the runs of the store that the query selects.
///
/// # Errors
/// If a directory cannot be read.
pub(super) fn page(store: &Path, query: &str) -> io::Result<String> {
    let runs = if store.exists() {
        runs(store)?
    } else {
        Vec::new()
    };
    if !runs.is_empty() {
        return Ok(list(&runs, &Choice::from(query)));
    }

    let state = if store.exists() {
        "has no runs yet"
    } else {
        "no longer exists"
    };
    let test = ["test", "-w", "WORKLOAD", "--bin", "PROGRAM", "--store"].map(str::to_owned);
    let test = [
        this_program(),
        test.into(),
        vec![store.display().to_string()],
    ]
    .concat();
    let main = html! {
        p { "The store " code { (store.display()) } " " (state) ". To make a run:" }
        pre.replay { (shell_command(&test)) }
    };
    Ok(document("Runs", &main))
}

/// A run in the store.
struct ListedRun {
    workload: String,
    /// Path of its directory within the store, with a slash in front.
    path: String,
    /// Name of its directory: the time, or the name of a test.
    name: String,
    /// Time at which it began or, without a time in its name, was stored.
    time: Option<SystemTime>,
    summary: RunSummary,
    /// Whether the directory also has the smallest run that fails in the same way.
    has_smallest: bool,
    /// Whether the run has a changed message, and a page that compares it with the original.
    is_what_if: bool,
    /// Number of runs of its search that failed in the same way, and that the store lacks.
    unstored: u32,
}

impl ListedRun {
    fn verdict(&self) -> &str {
        if self.summary.is_incomplete {
            return Ending::NOT_COMPLETED;
        }
        self.summary.verdict.as_deref().unwrap_or("no results")
    }

    fn checkbox(&self) -> Html {
        html! { input.choose type="checkbox" form="compare" name="run" value=(self.path) title="Compare this run" aria-label="Compare this run"; }
    }

    /// Returns the address of a file of the run.
    fn address(&self, file: &str) -> String {
        address(&format!("{}/{file}", self.path))
    }

    /// Returns the program of the nodes with its arguments, if the run names one.
    fn program(&self) -> Option<String> {
        let case = self.summary.case.as_ref()?;
        let mut program = case.program.options().map(|(_, value)| value).peekable();
        program.peek()?;
        let words: Vec<String> = program.chain(&case.args).cloned().collect();
        Some(shell_command(&words))
    }
}

/// Returns the runs, the latest first. Those of the command are in a folder for each workload, and those
/// of tests directly in the store.
fn runs(store: &Path) -> io::Result<Vec<ListedRun>> {
    let mut runs = Vec::new();
    for folder in directories(store)? {
        if let Some(run) = listed(store, None, &folder) {
            runs.push(run);
            continue;
        }
        let names = directories(&store.join(&folder))?;
        runs.extend(
            names
                .iter()
                .filter_map(|name| listed(store, Some(&folder), name)),
        );
    }
    // In a copy of a store, links may have become folders.
    let dir = |run: &ListedRun| store.join(&run.path[1..]);
    let links: Vec<ListedRun> = runs
        .extract_if(.., |run| has_name_of_link(&dir(run)))
        .collect();
    for link in links {
        let mut alike = runs
            .iter()
            .filter(|run| run.summary.seed == link.summary.seed);
        if !alike.any(|run| is_copy(&dir(&link), &dir(run))) {
            runs.push(link);
        }
    }
    runs.sort_by(|a, b| (b.time, &b.path).cmp(&(a.time, &a.path)));
    Ok(runs)
}

/// Returns the run in the directory with this name, if it has one.
fn listed(store: &Path, folder: Option<&str>, name: &str) -> Option<ListedRun> {
    let path = folder.map_or(name.to_owned(), |folder| format!("{folder}/{name}"));
    let dir = store.join(&path);
    let summary = if live::is_running(&dir) {
        RunSummary::running()
    } else {
        stored::is_run(&dir).then(|| stored::upgrade::with_failure(RunSummary::read(&dir)))?
    };
    let named = start(name).and_then(|time| time.timestamp().try_into().ok());
    let workload = summary.workload.as_deref().or(folder);
    Some(ListedRun {
        workload: workload.unwrap_or("test").to_owned(),
        path: format!("/{path}"),
        name: name.to_owned(),
        time: named.or_else(|| dir.metadata().ok()?.modified().ok()),
        has_smallest: has_related(&dir, SMALLEST),
        is_what_if: has_related(&dir, compare::ORIGINAL),
        unstored: read_unstored(&dir).unwrap_or(0),
        summary,
    })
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
    fn shows(&self, run: &ListedRun) -> bool {
        let is = |wanted: &Option<String>, value: &str| {
            wanted.as_deref().is_none_or(|wanted| wanted == value)
        };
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
        runs: &[ListedRun],
        choices: impl Iterator<Item = Choice>,
        name: fn(&Choice) -> &str,
    ) -> Html {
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

fn list(runs: &[ListedRun], choice: &Choice) -> String {
    let workloads: BTreeSet<&str> = runs.iter().map(|run| &*run.workload).collect();
    let verdicts: BTreeSet<&str> = runs.iter().map(ListedRun::verdict).collect();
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
    let main = html! {
        (choice.links(runs, of_workloads, |choice| choice.workload.as_deref().unwrap_or("every workload")))
        (choice.links(runs, of_verdicts, |choice| choice.verdict.as_deref().unwrap_or("every verdict")))
        @if runs.len() > 1 {
            form #compare action="/compare" {
                button { "Compare two runs" }
                span.note { "Select them below." }
            }
        }
        ol.runs { @for runs in chosen.iter().take(MAX_RUNS) { (card(runs)) } }
        @if chosen.len() > MAX_RUNS {
            p.note { "The latest " (MAX_RUNS) " of " (chosen.len()) " entries." }
        }
    };
    document("Runs", &main)
}

/// Groups runs that failed in the same way with the same options but other seeds. If a run of the
/// group was shrunk, it comes first.
fn group_failures<'a>(runs: impl Iterator<Item = &'a ListedRun>) -> Vec<Vec<&'a ListedRun>> {
    let mut groups: Vec<Vec<&ListedRun>> = Vec::new();
    let mut group_indices: HashMap<String, usize> = HashMap::new();
    for run in runs {
        let RunSummary {
            failure,
            nodes,
            options,
            faults,
            clock,
            search,
            challenge,
            ..
        } = &run.summary;
        let Some(failure) = failure else {
            groups.push(vec![run]);
            continue;
        };
        let kind = (
            &run.workload,
            run.verdict(),
            failure,
            // The seeds of a search draw some of the options.
            search.as_ref().ok_or((nodes, options, faults, clock)),
            challenge.as_ref().map(|challenge| &challenge.name),
            run.program(),
            // Each test has an entry of its own.
            run.summary.test_command.as_ref().map(|_| &run.name),
        );
        let index = *group_indices
            .entry(format!("{kind:?}"))
            .or_insert(groups.len());
        match groups.get_mut(index) {
            None => groups.push(vec![run]),
            Some(group) if run.has_smallest && !group[0].has_smallest => group.insert(0, run),
            Some(group) => group.push(run),
        }
    }
    groups
}

/// Returns the entry for runs that differ only in their seeds.
fn card(runs: &[&ListedRun]) -> Html {
    let run = runs[0];
    let RunSummary {
        reason,
        nodes,
        options,
        faults,
        clock,
        seed,
        seconds,
        warnings,
        challenge,
        ..
    } = &run.summary;
    let caveat = run.summary.caveat();
    html! {
        li class=(run.verdict()) data-caveat[caveat.is_some()] {
            a.run href=(run.address("index.html")) { span.badge { (run.verdict()) } (run.workload) @if let Some(challenge) = challenge { ", challenge " (challenge.name) } @if run.is_what_if { ", what if" } }
            time { (moment(&run.name)) }
            (run.checkbox())
            @if let Some(reason) = reason { p.reason { (reason) } }
            @if caveat.is_some() { p.reason { (Ending::Valid.closing(caveat, Reader::Person)) } }
            @for warning in warnings.iter().take(WARNINGS) { p.warning { "Warning: " (warning) } }
            @if warnings.len() > WARNINGS { p.warning { (counted(warnings.len() - WARNINGS, "more warning")) } }
            @if run.has_smallest {
                p { a href=(run.address("smallest/index.html")) { "The smallest run that fails in the same way" } }
            }
            @if run.is_what_if {
                p { a href=(run.address(compare::FILE)) { "Compare with the original run" } }
            }
            p.facts {
                @if let Some(program) = run.program() { code { (program) } }
                @if let Some(nodes) = nodes { span { (counted(*nodes, "node")) } }
                @if !faults.is_empty() { span.faults { (faults.join(", ")) } }
                @if let Some(seconds) = seconds { span { (format!("{seconds:.1} s")) } }
                @if let Some(clock) = clock { span { (clock) " time" } }
                @if let Some(seed) = seed { span { "seed " (seed) } }
            }
            @if !options.is_empty() {
                p.options { @for (name, value) in options { span { (name) " " (value) } } }
            }
            (others(runs))
        }
    }
}

/// Returns the runs of an entry after its first one.
fn others(runs: &[&ListedRun]) -> Html {
    let stored = &runs[1..];
    let unstored: usize = runs.iter().map(|run| run.unstored as usize).sum();
    html! {
        @if stored.len() + unstored > 0 {
            details.others open[stored.len() <= OTHERS] {
                summary {
                    (counted(stored.len() + unstored, "other run")) " failed in the same way"
                    @if unstored > 0 { ". The store has " (stored.len()) " of them" }
                }
                @for run in stored {
                    p {
                        a href=(run.address("index.html")) { (name(&run.name, run.summary.seed)) }
                        (run.checkbox())
                    }
                }
            }
        }
    }
}

/// Names a run by its directory and its seed.
pub(super) fn name(directory: &str, seed: Option<u64>) -> String {
    let seed = seed.map(|seed| format!(", seed {seed}"));
    moment(directory) + &seed.unwrap_or_default()
}

/// Formats the start time of a run, which is the name of its directory.
fn moment(name: &str) -> String {
    match start(name) {
        Some(time) => time.strftime("%Y-%m-%d %H:%M:%S").to_string(),
        None => name.to_owned(),
    }
}

/// Reads the time in the name of a directory. Maelstrom writes `Z` for UTC.
fn start(name: &str) -> Option<ZonedDateTime> {
    ZonedDateTime::strptime(NAME, name.replace('Z', "+0000")).ok()
}
