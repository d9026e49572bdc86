//! Runs the nodes of a command for a search.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::{fs, io};

use glomer_engine::faults::Faults;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::drivers::run::Run;
use glomer_test::internal::case::Case;
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::shrink::{Headway, Limits};
use glomer_test::internal::search::{
    Detail, Hosting, Nodes, Purpose, Recording, confirmation, locked,
};

use super::job::{Job, Logs};
use super::output::live_warnings;
use crate::command::stored::live;
use crate::command::stored::scratch::Scratch;
use crate::command::terminal::layout::fitted;
use crate::drivers::disks::Disks;
use crate::drivers::folders::remove;
use crate::drivers::process::stay_on_one_core;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::{self, RunControl, StateUse, only_start};
use crate::drivers::{NodeKind, node_names, processes};

impl Nodes for Job<'_> {
    fn host(&self, tested: &Tested) -> Hosting {
        if self.clock.takes_long() || needs_tracer(&tested.case, &tested.plan) {
            Hosting::Traced
        } else {
            Hosting::Processes
        }
    }

    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested> {
        let logs = match purpose {
            Purpose::Search { thread, .. } => return self.run_first(case, plan, thread, purpose),
            Purpose::Verdict(thread) => {
                stay_on_one_core(thread);
                self.logs.shrinking_dir().join(thread.to_string())
            }
            Purpose::Experiment => {
                let logs = self.logs.thread_dir(0).with_extension("experiment");
                let tested = self.judged(case, plan, &logs, purpose, None);
                remove(&logs)?;
                return tested;
            }
            Purpose::Page => self.logs.shrinking_dir(),
        };
        self.judged(case, plan, &logs, purpose, None)
    }

    fn repeat(
        &self,
        case: &Case,
        plan: Plan,
        thread: usize,
        detail: Detail,
    ) -> io::Result<Recording> {
        self.progress_of(plan.seed)
            .set_activity("repeating the run");

        // Nodes may use or print the path of their disk, so both runs have the same one.
        let logs = self.logs.thread_dir(thread);
        let first = logs.with_extension("first");
        let again = self.logs.repetition_dir(thread);
        remove(&again)?;
        fs::rename(&logs, &first)?;
        let purpose = Purpose::Search {
            thread,
            with_states: detail == Detail::States,
        };
        let run = self.record(case, plan, &logs, purpose, None);
        if logs.exists() {
            fs::rename(&logs, &again)?;
        }
        fs::rename(&first, &logs)?;

        Ok(Recording {
            run: run?,
            records: None,
            logs: Some([logs, again]),
            took: Duration::ZERO,
        })
    }

    fn judge(&self, case: Case, plan: Plan, recording: Recording) -> Tested {
        Tested::of(case, plan, recording.run)
    }

    fn keep_logs(&self, thread: usize, repetition: Option<&Tested>) -> io::Result<()> {
        let again = self.logs.repetition_dir(thread);
        let Some(tested) = repetition else {
            return remove(&again);
        };
        let logs = self.logs.thread_dir(thread);
        remove(&logs)?;
        fs::rename(again, &logs)?;
        remove_disks(tested, &logs)
    }

    fn needs_confirmation(&self, tested: &Tested) -> bool {
        confirmation::is_needed(tested, || (self.misses_target)(tested))
    }

    fn limits(&self, host: Hosting) -> Option<Limits> {
        if self.output.no_shrink || self.case.rules.is_shrunk {
            return None;
        }
        let limit = Duration::from_secs(self.output.shrink_limit);
        Some(Limits::within(limit, host, self.output.threads()))
    }

    fn given(&self) -> Option<Case> {
        self.schedule_file.is_none().then(|| Case {
            schedule: None,
            ..self.case.clone()
        })
    }

    fn announce(&self, tested: &Tested) {
        self.progress.print(&fitted(tested.announcement()));
    }

    fn announce_confirmation(&self, first: &Tested) {
        let progress = self.progress_of(first.seed);
        progress.print_before_wait(&fitted(confirmation::announcement(first)));
    }

    fn announce_replacement(&self, first: &Tested, second: &Tested) {
        for warning in live_warnings(second) {
            if !first.run.warnings.contains(warning) {
                self.progress_of(first.seed).warn(warning);
            }
        }
    }

    fn show(&self, headway: Headway) {
        self.progress.set_activity(headway.to_string());
    }

    fn is_interrupted(&self) -> bool {
        self.interrupt.load(Ordering::Relaxed)
    }
}

impl Job<'_> {
    fn progress_of(&self, seed: u64) -> Progress {
        self.progress
            .of_seed(self.is_parallel(seed).then_some(seed))
    }

    pub(crate) fn is_parallel(&self, seed: u64) -> bool {
        self.jobs.is_some() || self.followed_seed.is_some_and(|followed| followed != seed)
    }

    fn run_first(
        &self,
        case: Case,
        plan: Plan,
        thread: usize,
        purpose: Purpose,
    ) -> io::Result<Tested> {
        let mut progress = self.progress_of(plan.seed);
        let mut live_page = None;
        if self.is_parallel(plan.seed) {
            stay_on_one_core(thread);
        }
        if let Logs::InStore(current) = &self.logs {
            let dir = self.create_dir()?;
            progress.print(&fitted(format!(
                "{} with seed {}, in {}",
                self.workload,
                plan.seed,
                dir.display()
            )));
            if !case.is_virtual() {
                progress.set_follower(Some(live::begin(&case, &dir)?));
                live_page = Some(dir.clone());
            }
            *locked(current) = dir;
        }

        let logs = self.logs.thread_dir(thread);
        let plan = self.with_changed_messages(&case, plan, thread, purpose)?;
        let tested = self.judged(case, plan, &logs, purpose, Some(&mut progress))?;
        progress.set_follower(None);
        live_page.as_deref().map(live::end).transpose()?;
        Ok(tested)
    }

    /// Returns the plan with the changes of `--what-if`, and keeps the run without them.
    fn with_changed_messages(
        &self,
        case: &Case,
        plan: Plan,
        thread: usize,
        purpose: Purpose,
    ) -> io::Result<Plan> {
        if case.what_if.is_empty() {
            return Ok(plan);
        }
        let unchanged = Case {
            what_if: Vec::new(),
            ..case.clone()
        };
        let logs = self.logs.thread_dir(thread);
        let kept = self.logs.original_dir(thread);
        let original = self.judged(unchanged, plan.clone(), &logs, purpose, None)?;
        remove(&kept)?;
        fs::rename(logs, kept)?;
        // A run without a schedule creates one.
        let schedule = plan
            .schedule
            .as_deref()
            .unwrap_or(&original.run.schedule)
            .clone();
        locked(&self.originals).insert(thread, original);
        let schedule = case.what_if.iter().fold(schedule, Schedule::with_message);
        Arc::new(schedule).plan(&plan).map_err(io::Error::other)
    }

    /// Runs a plan, and judges the run.
    pub(super) fn judged(
        &self,
        case: Case,
        plan: Plan,
        logs: &Path,
        purpose: Purpose,
        mut progress: Option<&mut Progress>,
    ) -> io::Result<Tested> {
        let run = self.record(&case, plan.clone(), logs, purpose, progress.as_deref_mut())?;
        if let Some(progress) = progress {
            progress.set_activity("checking the history");
        }
        let tested = Tested::of(case, plan, run);
        remove_disks(&tested, logs)?;
        Ok(tested)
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
        let logs = Scratch::new()?;
        self.record(
            &case,
            only_start(plan),
            logs.path(),
            Purpose::Experiment,
            None,
        )?;
        if case.traced == Some(true) || self.clock.takes_long() {
            self.case.nemesis = Some(faults);
        }
        Ok(())
    }

    fn record(
        &self,
        case: &Case,
        plan: Plan,
        logs: &Path,
        purpose: Purpose,
        progress: Option<&mut Progress>,
    ) -> io::Result<Run> {
        remove(logs)?;
        fs::create_dir_all(logs)?;

        // After Ctrl-C, the smallest run so far still gets its explanation. A second Ctrl-C ends the process.
        let interrupt = match purpose {
            Purpose::Experiment | Purpose::Page if self.is_interrupted() => &Arc::default(),
            _ => &self.interrupt,
        };
        let mut quiet = Progress::new(true);
        let log_stderr = self.output.log_stderr;
        let settings = case.schedule_settings(&plan);
        let mut run = match (self.nodes, case.turn_latency_of(&plan)) {
            (NodeKind::Remote(nodes), _) => {
                nodes.run(case, plan, interrupt, progress.unwrap_or(&mut quiet))
            }
            (NodeKind::Processes(launch), None) => processes::run(
                plan,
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
                    recorded: matches!(
                        purpose,
                        Purpose::Page
                            | Purpose::Search {
                                with_states: true,
                                ..
                            }
                    ),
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
                    plan,
                    turn_latency,
                    launch,
                    logs,
                    control,
                    states,
                )
            }
        }?;
        run.schedule.settings = settings;
        if case.schedule.is_none()
            && case
                .disk_latency
                .is_some_and(|latency| !latency.mean().is_zero())
        {
            run.impact.add_disk_latency();
        }
        Ok(run)
    }
}

fn remove_disks(tested: &Tested, logs: &Path) -> io::Result<()> {
    Disks::new(logs, &node_names(&tested.plan)?)?.remove(tested.ending() == Ending::Valid)
}

/// Returns whether even nodes that speak the clock protocol run under the tracer.
fn needs_tracer(case: &Case, plan: &Plan) -> bool {
    case.traced == Some(true) || plan.fault_for_tracer().is_some()
}
