//! Runs the nodes of a command for a search.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use std::{fs, io};

use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::Schedule;
use glomer_engine::internal::drivers::run::Run;
use glomer_test::internal::case::Case;
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::tested::Tested;
use glomer_test::internal::search::confirmation::{self, Outcome};
use glomer_test::internal::search::difference::{self, causes_in_process};
use glomer_test::internal::search::shrink::{Headway, Limits, TURNS};
use glomer_test::internal::search::{Nodes, Purpose, locked};

use super::job::{Job, Logs};
use super::output::live_warnings;
use crate::command::stored::live;
use crate::command::terminal::layout::fitted;
use crate::drivers::disks::Disks;
use crate::drivers::folders::remove;
use crate::drivers::process::stay_on_one_core;
use crate::drivers::progress::Progress;
use crate::drivers::virtual_processes::{self, RunControl, StateUse};
use crate::drivers::{NodeKind, node_names, processes};

impl Nodes for Job<'_> {
    fn run(&self, case: Case, plan: Plan, purpose: Purpose) -> io::Result<Tested> {
        let logs = match purpose {
            Purpose::Search(thread) => return self.run_seed(case, plan, thread),
            Purpose::Verdict(thread) => {
                stay_on_one_core(thread);
                self.logs.shrinking_dir().join(thread.to_string())
            }
            Purpose::Experiment => {
                let logs = self.logs.thread_dir(0).with_extension("experiment");
                let tested = self.judged(case, plan, &logs, false, None);
                remove(&logs)?;
                return tested;
            }
            Purpose::Page => self.logs.shrinking_dir(),
        };
        self.judged(case, plan, &logs, purpose == Purpose::Page, None)
    }

    fn repeat(&self, tested: Tested, thread: usize) -> Tested {
        if !tested.can_run_again() || tested.run.timing.unrepeatable().is_some() {
            return tested;
        }
        self.progress_of(tested.seed)
            .set_activity("repeating the run");
        match self.difference(&tested, &self.logs.thread_dir(thread)) {
            Ok(None) => tested,
            Ok(Some(why)) => tested.unrepeatable(why),
            // A full disk must not hide the failure.
            Err(error) => with_warning(
                tested,
                format!("the run could not be repeated, so its seed may not reproduce it: {error}"),
            ),
        }
    }

    fn limits(&self) -> Option<Limits> {
        if self.output.no_shrink || self.case.rules.is_shrunk {
            return None;
        }
        let limit = Duration::from_secs(self.output.shrink_limit);
        let mut limits = Limits::within(limit, TURNS, self.output.threads());
        limits.is_slow_to_start = self.clock.takes_long() || self.case.traced == Some(true);
        if limits.is_slow_to_start {
            limits.time = limit;
        }
        Some(limits)
    }

    fn given(&self) -> Option<Case> {
        self.schedule_file.is_none().then(|| Case {
            schedule: None,
            ..self.case.clone()
        })
    }

    fn announce(&self, tested: &Tested) {
        if let Some(failure) = tested.announcement() {
            self.progress.print(&fitted(failure));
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

    fn run_seed(&self, case: Case, plan: Plan, thread: usize) -> io::Result<Tested> {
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
        let plan = self.with_changed_messages(&case, plan, thread)?;
        // A search stores only a few of its runs, so it asks for no states.
        let states = self.jobs.is_none() && !locked(&self.stateless_seeds).contains(&plan.seed);
        let mut tested = self.judged(
            case,
            plan,
            &self.logs.thread_dir(thread),
            states,
            Some(&mut progress),
        )?;
        progress.set_follower(None);
        live_page.as_deref().map(live::end).transpose()?;
        if tested.ending() != Ending::Valid
            || (self.misses_target)(&tested)
            || confirmation::is_needed(&tested, || false)
        {
            tested = self.with_states(tested, thread);
        }
        Ok(self.confirmed(tested, &self.logs.thread_dir(thread), &mut progress))
    }

    /// Runs a seed of which only the result matters.
    pub(crate) fn run_unstored(&self, seed: u64) -> io::Result<Tested> {
        let (case, plan) = self.input(seed).map_err(io::Error::other)?;
        let logs = self.logs.thread_dir(0);
        let mut progress = self.progress_of(seed);
        let tested = self.judged(case, plan, &logs, false, Some(&mut progress))?;
        Ok(self.confirmed(tested, &logs, &mut progress))
    }

    /// Repeats the last run of a thread with node states, if its seed was stateless. The repetition replaces the run,
    /// unless nondeterministic nodes give it another result.
    pub(crate) fn with_states(&self, first: Tested, thread: usize) -> Tested {
        if !locked(&self.stateless_seeds).remove(&first.seed) || self.is_interrupted() {
            return first;
        }
        let logs = self.logs.thread_dir(thread);
        let result = |tested: &Tested| (tested.identity(), (self.misses_target)(tested));
        let repeat = || {
            let second = self.judged(first.case.clone(), silent(&first.plan), &logs, true, None)?;
            Ok((result(&second) == result(&first)).then_some(second))
        };
        match repeat_in(&logs, repeat, Option::is_some) {
            Ok(Some(second)) => second,
            Ok(None) => with_warning(
                first,
                "the run lacks node states, because its repetition had another result".to_owned(),
            ),
            Err(error) => with_warning(
                first,
                format!("the run could not be repeated for its node states: {error}"),
            ),
        }
    }

    /// Repeats a run without its shortcuts if it needs a [confirmation]. The logs are then those of the run that counts.
    fn confirmed(&self, first: Tested, logs: &Path, progress: &mut Progress) -> Tested {
        if !confirmation::is_needed(&first, || (self.misses_target)(&first)) {
            return first;
        }
        progress.print(&fitted(confirmation::announcement(&first)));
        progress.set_activity("repeating the run at full speed");

        let run = |plan: Plan| {
            remove(logs)?;
            fs::create_dir(logs)?;
            let run = self.record(&first.case, plan.clone(), logs, self.jobs.is_none(), None)?;
            confirmation::has_ended(&run)
                .then(|| self.judge(first.case.clone(), plan, run, logs))
                .transpose()
        };
        let counts = |outcome: &Outcome| matches!(outcome, Outcome::Replaced(_));
        let outcome = match repeat_in(logs, || confirmation::repeat(&first, run), counts) {
            Ok(outcome) => outcome,
            Err(error) => {
                let warning = format!("the run could not be repeated at full speed: {error}");
                return with_warning(first, warning);
            }
        };

        if let Outcome::Replaced(second) = &outcome {
            for warning in live_warnings(second) {
                if !first.run.warnings.contains(warning) {
                    progress.warn(warning);
                }
            }
        }
        outcome.conclude(first)
    }

    /// Returns the plan with the changes of `--what-if`, and keeps the run without them.
    fn with_changed_messages(&self, case: &Case, plan: Plan, thread: usize) -> io::Result<Plan> {
        if case.what_if.is_empty() {
            return Ok(plan);
        }
        let unchanged = Case {
            what_if: Vec::new(),
            ..case.clone()
        };
        let logs = self.logs.thread_dir(thread);
        let kept = self.logs.original_dir(thread);
        let original = self.judged(unchanged, plan.clone(), &logs, self.jobs.is_none(), None)?;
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

    /// Checks determinism: runs the plan again, and says why the runs differ, if they do.
    fn difference(&self, tested: &Tested, logs: &Path) -> io::Result<Option<String>> {
        // Nodes may use or print the path of their disk, so both runs have the same one.
        let first = logs.with_extension("first");
        let again = logs.with_extension("again");
        fs::rename(logs, &first)?;
        let second = self.record(&tested.case, silent(&tested.plan), logs, false, None);
        if logs.exists() {
            fs::rename(logs, &again)?;
        }
        fs::rename(&first, logs)?;
        let second = second?;
        let nodes = node_names(&tested.plan)?;
        let found = match &second.problem {
            Some(problem) if !problem.depends_on_the_seed() => None,
            // An early end kills nodes while they may still write.
            end => difference::between(&tested.run, &second).or_else(|| {
                let runs = [(&tested.run, logs), (&second, &*again)];
                difference::between_logs(&nodes, runs, end.is_some())
            }),
        };
        remove(&again)?;

        let Some(difference) = found else {
            return Ok(None);
        };
        let is_traced = self.clock.takes_long() || needs_tracer(&tested.case, &tested.plan);
        // The tracer seeds hash tables, too.
        if !is_traced && let Some(why) = difference::in_order_of_items(&tested.run, &second) {
            return Ok(Some(why));
        }
        Ok(Some(format!(
            "a second run with this seed was different, so the nodes are not deterministic; {}. {difference}",
            causes_in_process(is_traced)
        )))
    }

    /// Runs a plan, and judges the run. `states` says whether to record the states of nodes for a page.
    pub(super) fn judged(
        &self,
        case: Case,
        plan: Plan,
        logs: &Path,
        states: bool,
        mut progress: Option<&mut Progress>,
    ) -> io::Result<Tested> {
        remove(logs)?;
        fs::create_dir_all(logs)?;
        let run = self.record(&case, plan.clone(), logs, states, progress.as_deref_mut())?;
        if let Some(progress) = progress {
            progress.set_activity("checking the history");
        }
        self.judge(case, plan, run, logs)
    }

    fn judge(&self, case: Case, plan: Plan, mut run: Run, logs: &Path) -> io::Result<Tested> {
        run.doubts.extend(
            case.omitted_checks
                .iter()
                .map(|option| format!("the replay lacks the recorded --{option}")),
        );
        run.doubts.extend_from_slice(&self.caveats);
        let tested = Tested::of(case, plan, run);
        Disks::new(logs, &node_names(&tested.plan)?)?.remove(tested.ending() == Ending::Valid)?;
        Ok(tested)
    }

    fn record(
        &self,
        case: &Case,
        plan: Plan,
        logs: &Path,
        states: bool,
        progress: Option<&mut Progress>,
    ) -> io::Result<Run> {
        let mut quiet = Progress::new(true);
        let interrupt = &self.interrupt;
        let log_stderr = self.output.log_stderr;
        match (self.nodes, case.turn_latency_of(&plan)) {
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
                    recorded: states,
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
        }
    }
}

/// Repeats a run in the same folder, because nodes may use the path of their disk. Restores the first logs unless
/// the repetition counts.
fn repeat_in<T>(
    logs: &Path,
    repeat: impl FnOnce() -> io::Result<T>,
    counts: impl FnOnce(&T) -> bool,
) -> io::Result<T> {
    let first = logs.with_extension("first");
    fs::rename(logs, &first)?;
    let result = repeat();
    if result.as_ref().is_ok_and(counts) {
        // Leftover logs must not cost the result.
        let _ = remove(&first);
    } else {
        remove(logs)?;
        fs::rename(first, logs)?;
    }
    result
}

fn with_warning(tested: Tested, warning: String) -> Tested {
    tested.amended(|_, remarks| remarks.warnings.push(warning))
}

fn silent(plan: &Plan) -> Plan {
    Plan {
        log_net_send: false,
        log_net_recv: false,
        ..plan.clone()
    }
}

/// Returns whether even nodes that speak the clock protocol run under the tracer.
fn needs_tracer(case: &Case, plan: &Plan) -> bool {
    case.traced == Some(true) || plan.fault_for_tracer().is_some()
}
