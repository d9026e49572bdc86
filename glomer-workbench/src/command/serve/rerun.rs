//! Repeats a run with a change to one message.

use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};

use tiny_http::Request;

use super::{decoded, path_in_store};
use crate::command::attempt::Job;
use crate::command::options::GivenArguments;
use crate::command::test::{self, SavedRun};
use crate::drivers::NodeKind;
use crate::drivers::process::Launch;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::DetectedClock;
use crate::faults::MessageChange;
use crate::faults::schedule::Schedule;
use crate::report::compare;
use crate::report::store::SCHEDULE;
use crate::workloads::Workloads;

/// Maximum length of a form in bytes.
const LONGEST: u64 = 4 << 10;

/// The form that a page sends.
#[derive(Default)]
pub(super) struct WhatIfForm {
    pub(super) token: String,
    /// Path of the run's page.
    run: String,
    change: String,
}

impl WhatIfForm {
    /// Reads the form from the body of a request.
    ///
    /// # Errors
    /// If the body cannot be read.
    pub(super) fn read(request: &mut Request) -> io::Result<WhatIfForm> {
        let mut body = Vec::new();
        request.as_reader().take(LONGEST).read_to_end(&mut body)?;
        let mut form = WhatIfForm::default();
        for (name, value) in form_urlencoded::parse(&body) {
            match &*name {
                "token" => form.token = value.into_owned(),
                "run" => form.run = value.into_owned(),
                "change" => form.change = value.into_owned(),
                _ => {}
            }
        }
        Ok(form)
    }
}

/// Repeats the run with the change, and returns the address of the page that compares the two runs.
///
/// # Errors
/// If the run or the message does not exist, or the program cannot be run.
pub(super) fn run(store: &Path, workloads: &Workloads, form: &WhatIfForm) -> io::Result<String> {
    // Each run uses all cores, so allow one at a time.
    static RUNNING: Mutex<()> = Mutex::new(());
    let _running = RUNNING.lock().unwrap_or_else(PoisonError::into_inner);

    let change: MessageChange = form.change.parse().map_err(io::Error::other)?;
    let page = path_in_store(store, &decoded(&form.run))?;
    // The page that `glomer explain` wrote is in a folder of the run.
    let mut dirs = page.ancestors().skip(1).take(2);
    let file = dirs.find_map(|dir| Some(dir.join(SCHEDULE)).filter(|file| file.exists()));
    let file = file.filter(|file| file.starts_with(store));
    let file = file.ok_or_else(|| io::Error::other(format!("{}: not a run", form.run)))?;
    let schedule = Arc::new(Schedule::open(&file)?);
    let options = {
        let mut arguments = GivenArguments::read(schedule.arguments.iter().cloned());
        arguments.add("--what-if", &change);
        let mut options = test::options(&arguments.to_words(), workloads)?;
        options.store = PathBuf::from(store);
        options.schedule = Some(file);
        options
    };
    options
        .fit(workloads, Some(&schedule))
        .map_err(io::Error::other)?;
    let launch = Launch {
        program: options.program.find()?,
        args: options.args.clone(),
    };
    let job = Job {
        options: &options,
        workloads,
        nodes: NodeKind::Processes(&launch),
        schedule: Some(&schedule),
        interrupt: &Arc::new(AtomicBool::new(false)),
        clock: DetectedClock::default(),
    };
    let mut progress = Progress::new(true);
    let SavedRun { dir, .. } =
        test::run_and_save(&job, schedule.seed, &mut progress, |_, _, _| Ok(()))?;
    let path = dir.path().strip_prefix(store).map_err(io::Error::other)?;
    Ok(format!("/{}/{}", path.display(), compare::FILE))
}
