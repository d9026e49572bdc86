//! Replays a run with a change to one message.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::{env, io};

use glomer_engine::faults::MessageChange;
use glomer_engine::internal::Workloads;
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::Detail;
use glomer_test::internal::inquiry::locked;
use glomer_test::internal::report::summary::Summary;
use glomer_test::internal::stored::folder::SCHEDULE;
use glomer_test::internal::stored::summary::RunSummary;
use maud::html;

use super::responses::document;
use crate::command::options::Output;
use crate::command::options::program::ProgramOptions;
use crate::command::stored::{consent, live, settings};
use crate::command::test::fit;
use crate::command::test::job::{Job, Logs};
use crate::command::test::saving::Saver;
use crate::drivers::NodeKind;
use crate::drivers::process::Launch;

/// Path to which a page sends a run and a change to one of its messages.
pub(super) const WHAT_IF: &str = "/what-if";

/// The form that a page sends.
#[derive(Default)]
pub(super) struct WhatIfForm {
    pub(super) token: String,
    /// Path of the run's page.
    pub(super) run: String,
    change: String,
    /// The programs that the user has seen and agreed to.
    agreed: Option<String>,
}

impl WhatIfForm {
    /// Reads the form from the body of a request.
    pub(super) fn parse(body: &[u8]) -> WhatIfForm {
        let mut form = WhatIfForm::default();
        for (name, value) in form_urlencoded::parse(body) {
            match &*name {
                "token" => form.token = value.into_owned(),
                "run" => form.run = value.into_owned(),
                "change" => form.change = value.into_owned(),
                "agreed" => form.agreed = Some(value.into_owned()),
                _ => {}
            }
        }
        form
    }
}

/// The result of a form.
pub(super) enum Rerun {
    /// The directory of the new run.
    Stored(PathBuf),
    /// A page that shows the programs of the run, and asks whether to start them.
    Question(String),
}

/// Replays the run in `dir` with the change, if the user knows its programs.
///
/// # Errors
/// If the run or the message does not exist, or the program cannot be run.
pub(super) fn run(
    store: &Path,
    dir: &Path,
    workloads: &Workloads,
    form: &WhatIfForm,
) -> io::Result<Rerun> {
    // Each run uses all cores, so allow one at a time.
    static RUNNING: Mutex<()> = Mutex::new(());
    let _running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);

    let change: MessageChange = form.change.parse().map_err(io::Error::other)?;
    let schedule = Arc::new(settings::schedule(dir)?);
    let seed = schedule.seed;
    let (workload, recorded) = settings::workload_and_case(dir, &schedule, workloads)?;
    let stored = RunSummary::read(dir);
    let seen = stored.findings.unwrap_or_default();
    let mut case = Case {
        schedule: Some(Arc::clone(&schedule)),
        // The schedule has the earlier changes.
        what_if: vec![change],
        targets_of: Case::recorded_in(&schedule)
            .map_err(io::Error::other)?
            .targets_of,
        ..recorded
    };
    seen.rules.apply_to(&mut case);
    case.rules.is_replay = true;
    case.rules.tries_neighbours = false;
    case.rules.is_shrunk = schedule.is_shrunk;
    // Earlier schedules do not name their challenge.
    if !seen.missed_targets.is_empty() && case.targets_of.is_none() {
        case.targets_of = stored
            .challenge
            .as_ref()
            .map(|challenge| challenge.name.clone());
    }
    let advice = advice_on_directory(stored.directory.as_deref());
    let programs = consent::programs(&case);
    // As JSON, since a form changes line breaks.
    let agreed = serde_json::to_string(&programs)?;
    let is_allowed = form.agreed.as_ref() == Some(&agreed) || consent::is_trusted(&case);
    if !is_allowed && !case.program.is_empty() {
        return Ok(Rerun::Question(question(form, &programs, &agreed, &advice)));
    }
    let runs = store.join(workload.name());
    if runs
        .canonicalize()
        .is_ok_and(|runs| !runs.starts_with(store))
    {
        let text = format!("{}: a link leads out of the store", runs.display());
        return Err(io::Error::other(text));
    }
    let file = dir.join(SCHEDULE);
    fit::checked_plan(&case, &workload, Some(&file))?;
    let program = ProgramOptions::from(case.program.clone()).find();
    let launch = Launch {
        program: program
            .map_err(|error| io::Error::new(error.kind(), format!("{error}\n{advice}")))?,
        args: case.args.clone(),
    };
    let output = Output::new(store.to_owned(), true);
    let job = Job {
        schedule_file: Some(file),
        is_stored: true,
        ..Job::new(workload, case, NodeKind::Processes(&launch), output)
    };
    if let Some(challenge) = stored.challenge {
        job.challenge.get_or_init(|| challenge);
    }
    let mut saver = Saver::new(&job);
    let mut search = job.search(Summary::default(), true);
    search.detail = Detail::States;
    let ended = search.run(0..1, &|_| job.input(seed), &mut |mut event| {
        saver.follow(&mut event)
    });
    if let (Err(_), Logs::InStore(dir)) = (&ended, &job.logs) {
        live::abandon(&locked(dir));
    }
    ended.map(|_| Rerun::Stored(saver.dir))
}

/// Says where to start the server so that it finds the programs of a run. Empty if the server runs there.
fn advice_on_directory(directory: Option<&str>) -> String {
    match directory {
        Some(directory) if env::current_dir().is_ok_and(|own| own == Path::new(directory)) => {
            String::new()
        }
        Some(directory) => format!("Start `glomer serve` in {directory}, where the test ran."),
        None => "Start `glomer serve` in the folder where the test ran.".to_owned(),
    }
}

/// Returns the page that asks whether to start these programs. Its button sends the form again.
fn question(form: &WhatIfForm, programs: &str, agreed: &str, advice: &str) -> String {
    let fields = [
        ("token", &*form.token),
        ("run", &form.run),
        ("change", &form.change),
        ("agreed", agreed),
    ];
    let main = html! {
        p { "This run names a program or arguments that you have not used with Glomer on this machine:" }
        pre.programs { (programs) }
        p { "The program would run with your permissions. Start it only if you trust it." }
        @if !advice.is_empty() { p { "Is the program yours? " (advice) } }
        form method="post" action=(WHAT_IF) {
            @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
            button { "Start this program" }
        }
    };
    document("Start this program?", &main)
}
