//! Runs the nodes of a command for a search.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use glomer_engine::faults::Faults;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::{Detail, Hosting, Nodes, Purpose, locked};
use glomer_test::internal::judge::Trial;
use glomer_test::internal::judge::recording::{self, LogFolder, Recording};
use glomer_test::internal::stored::folder::NODE_LOGS;

use super::job::{Job, Logs};
use crate::command::stored::live;
use crate::command::stored::scratch::Scratch;
use crate::command::terminal::layout::fitted;
use crate::drivers::folders::remove;
use crate::drivers::process::stay_on_one_core;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::{self, RunControl, StateUse, only_start};
use crate::drivers::{NodeKind, processes};

impl Nodes for Job<'_> {
    fn hosting(&self, trial: &Trial) -> Hosting {
        if self.clock.takes_long() || trial.plan.fault_for_tracer().is_some() {
            Hosting::Traced
        } else {
            Hosting::Processes
        }
    }

    fn run(&self, case: &Case, plan: Plan, purpose: Purpose<'_>) -> io::Result<Recording> {
        match purpose {
            Purpose::Seed(thread, _) => return self.run_first(case, plan, thread, purpose),
            Purpose::Repetition(first, _) => {
                self.progress_of(plan.seed)
                    .set_activity("repeating the run");
                if let Some(folder) = &first.logs.folder {
                    return self.run_aside(case, plan, &folder.seen_by_nodes, purpose);
                }
            }
            Purpose::Verdict(thread) => stay_on_one_core(thread),
            Purpose::Experiment | Purpose::Page => {}
        }
        self.record(
            case,
            plan,
            temporary(self.logs.unused_path()),
            purpose,
            None,
        )
    }
}

impl Job<'_> {
    /// Makes a run that the user asked for, and shows its progress.
    fn run_first(
        &self,
        case: &Case,
        mut plan: Plan,
        thread: usize,
        purpose: Purpose<'_>,
    ) -> io::Result<Recording> {
        let mut progress = self.progress_of(plan.seed);
        if self.is_parallel(plan.seed) {
            stay_on_one_core(thread);
        }
        let mut live_page = None;
        let logs = if let Logs::InStore(current) = &self.logs {
            let dir = self.create_dir(case)?;
            progress.print(&fitted(format!(
                "{} with seed {}, in {}",
                self.workload,
                plan.seed,
                dir.display()
            )));
            if !case.is_virtual() {
                progress.set_follower(Some(live::begin(case, &dir)?));
                live_page = Some(dir.clone());
            }
            let mut logs = temporary(dir.join(NODE_LOGS));
            logs.discard = |_| {};
            *locked(current) = dir;
            logs
        } else {
            temporary(self.logs.unused_path())
        };

        let mut original = None;
        if !case.what_if.is_empty() {
            let unchanged = Case {
                what_if: Vec::new(),
                ..case.clone()
            };
            let first = self.run_aside(&unchanged, plan.clone(), &logs.path, purpose)?;
            // A run without a schedule creates one.
            let schedule = plan.schedule.as_deref().unwrap_or(&first.run.schedule);
            let schedule = case
                .what_if
                .iter()
                .fold(schedule.clone(), Schedule::with_message);
            plan = Arc::new(schedule).plan(&plan).map_err(io::Error::other)?;
            original = Some(Box::new(first));
        }

        let recording = self.record(case, plan, logs, purpose, Some(&mut progress))?;
        progress.set_follower(None);
        live_page.as_deref().map(live::end).transpose()?;
        progress.set_activity("checking the history");
        Ok(Recording {
            original,
            ..recording
        })
    }

    /// Makes a run whose nodes have their files at the path of another run, and then moves these files aside.
    fn run_aside(
        &self,
        case: &Case,
        plan: Plan,
        path: &Path,
        purpose: Purpose<'_>,
    ) -> io::Result<Recording> {
        let other = path.exists().then(|| self.logs.unused_path());
        if let Some(other) = &other {
            fs::rename(path, other)?;
        }
        let recorded = self.record(case, plan, temporary(path.to_owned()), purpose, None);
        let moved = recorded.and_then(|mut recording| {
            if let Some(folder) = &mut recording.logs.folder {
                let aside = self.logs.unused_path();
                fs::rename(path, &aside)?;
                folder.path = aside;
            }
            Ok(recording)
        });
        if let Some(other) = other {
            fs::rename(other, path)?;
        }
        moved
    }

    /// Adds the faults that a set has only for programs that run under the tracer anyway.
    pub(super) fn complete_faults(&mut self) -> io::Result<()> {
        let Some(faults) = self.case.nemesis.as_ref().and_then(Faults::under_tracer) else {
            return Ok(());
        };
        if !self.case.is_virtual() || self.case.schedule.is_some() {
            return Ok(());
        }

        let (case, plan) = self.input(0).map_err(io::Error::other)?;
        let scratch = Scratch::new()?;
        let logs = temporary(scratch.path().to_owned());
        self.record(&case, only_start(plan), logs, Purpose::Experiment, None)?;
        if case.traced == Some(true) || self.clock.takes_long() {
            self.case.nemesis = Some(faults);
        }
        Ok(())
    }

    fn record(
        &self,
        case: &Case,
        plan: Plan,
        folder: LogFolder,
        purpose: Purpose<'_>,
        progress: Option<&mut Progress>,
    ) -> io::Result<Recording> {
        let logs = &*folder.path;
        fs::create_dir_all(logs)?;

        // After Ctrl-C, the smallest run so far still gets its explanation. A second Ctrl-C ends the process.
        let interrupt = match purpose {
            Purpose::Experiment | Purpose::Page if self.is_interrupted() => &Arc::default(),
            _ => &self.interrupt,
        };
        let mut quiet = Progress::new(true);
        let log_stderr = self.output.log_stderr;
        let has_states = purpose.detail() == Detail::States;
        let mut run = match (self.nodes, case.turn_latency_of(&plan)) {
            (NodeKind::Remote(nodes), _) => nodes.run(
                case,
                plan.clone(),
                interrupt,
                progress.unwrap_or(&mut quiet),
            ),
            (NodeKind::Processes(launch), None) => processes::run(
                plan.clone(),
                launch,
                logs,
                log_stderr,
                interrupt,
                progress.unwrap_or(&mut quiet),
            ),
            (NodeKind::Processes(launch), Some(turn_latency)) => {
                let control = RunControl {
                    interrupt,
                    progress,
                    log_stderr,
                };
                let states = StateUse {
                    recorded: has_states,
                    steps: purpose.steps(),
                    always: case.always.as_ref().map(Path::new),
                    eventually: case.eventually.as_ref().map(Path::new),
                };
                let run = if needs_tracer(case, &plan) {
                    virtual_processes::run_traced
                } else {
                    virtual_processes::run_any
                };
                run(
                    &self.clock,
                    plan.clone(),
                    turn_latency,
                    launch,
                    logs,
                    control,
                    states,
                )
            }
        }?;
        run.schedule.settings = case.schedule_settings(&plan);
        if case.schedule.is_none()
            && case
                .disk_latency
                .is_some_and(|latency| !latency.mean().is_zero())
        {
            run.impact.add_disk_latency();
        }
        let logs = recording::Logs {
            has_states,
            records: None,
            folder: Some(folder),
        };
        Ok(Recording {
            plan,
            run,
            logs,
            took: Duration::ZERO,
            original: None,
        })
    }
}

/// Returns a folder that is deleted with its run.
fn temporary(path: PathBuf) -> LogFolder {
    LogFolder {
        seen_by_nodes: path.clone(),
        path,
        discard: |path| drop(remove(path)),
    }
}

/// Returns whether even nodes that speak the clock protocol run under the tracer.
fn needs_tracer(case: &Case, plan: &Plan) -> bool {
    case.traced == Some(true) || plan.fault_for_tracer().is_some()
}
