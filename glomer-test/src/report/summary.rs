//! Sums up the runs of a search: their failures, their evidence and their warnings.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write};

use glomer_checkers_core::internal::{counted, listed, without_numbers};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::{Fault, Faults, PowerLoss};
use glomer_engine::internal::RoundCounts;
use glomer_engine::internal::engine::Hits;
use glomer_engine::internal::engine::impact::{Awaited, AwaitedStep, FaultUse};

use super::coverage::Coverage;
use super::scheduled::{self, Scheduled};
use crate::case::rules::{ErrorRule, Role};
use crate::checks::finding::{Identity, Kind};
use crate::explanation::without_backtraces;
use crate::judge::{Ending, Inconclusive, Shortfall, Tally, Trial};
use crate::report::Report;

/// A search warns if at least one in this many runs was inconclusive.
const MANY_INCONCLUSIVE: u64 = 5;

/// Maximum number of further seeds that are kept of runs that are alike.
const OTHER_SEEDS: usize = 5;

/// Maximum number of kinds of warnings.
const MAX_WARNINGS: usize = 1_000;

/// The judgements of all runs of a search.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// What decides the verdict.
    pub tally: Tally,
    /// What the faults affected.
    pub hits: Hits,
    /// The failed runs, by their kind of failure.
    pub failures: BTreeMap<Identity, Repeated>,
    /// The runs that their seeds may not reproduce, with the reason.
    pub unrepeatable: Option<Repeated>,
    /// The seeds whose runs the user interrupted, each with its last warning.
    pub interrupted: BTreeMap<u64, Option<String>>,
    validities: [usize; 3],
    inconclusive: BTreeMap<Inconclusive, InconclusiveRuns>,
    operations: u64,
    /// Number of operations with a result.
    results: u64,
    rounds: RoundCounts,
    failovers: u64,
    /// Numbers of runs that ended with a kill of all nodes, and with a power loss.
    final_kills: u64,
    power_losses: u64,
    invariants: usize,
    states: u64,
    coverage: Coverage,
    faults: BTreeMap<String, FaultUse>,
    /// The steps for which the kills of a schedule waited, each with whether it came in some run.
    awaited_steps: Vec<AwaitedStep>,
    scheduled: Scheduled,
    wrote_to_disk: bool,
    /// The faults from which the seeds draw.
    offered: Vec<String>,
    /// The faults that the user asked for only through a set.
    of_set: BTreeSet<String>,
    /// Whether a node sent a message to another one.
    nodes_talked: bool,
    /// Whether nodes used services that partitions did not reach.
    spared_services: bool,
    role: Role,
    /// Whether the search runs only a few of its seeds.
    is_partial: bool,
    /// Whether a run was inconclusive in its final phase, which a longer recovery time may change.
    lacks_recovery: bool,
    /// Whether the runs have no probes.
    lacks_probes: bool,
    /// Warnings of the runs, by their common part.
    warnings: BTreeMap<String, Repeated>,
    /// What the valid runs would hide, by its kind.
    caveats: BTreeMap<Identity, Repeated>,
    /// The runs with a reply after which Maelstrom would stop reading a node.
    late_replies: Option<Repeated>,
    /// The runs that ended during a message loop.
    loops: Option<Repeated>,
}

/// The runs that are inconclusive for the same reason.
#[derive(Clone, Debug)]
struct InconclusiveRuns {
    runs: u64,
    /// The smallest of their seeds.
    seed: u64,
    /// The first reason of the run with that seed.
    reason: String,
    /// The range of the setting that causes such runs.
    setting: (f64, f64),
}

/// Something that several runs had.
#[derive(Clone, Debug, Default)]
pub struct Repeated {
    /// Number of the runs.
    pub runs: u64,
    /// The smallest of their seeds.
    pub seed: u64,
    /// The next few seeds.
    pub others: BTreeSet<u64>,
    /// The words of the run with the smallest seed.
    pub text: String,
}

impl Repeated {
    fn add(&mut self, seed: u64, text: String) {
        if self.runs > 0 {
            self.others.insert(seed.max(self.seed));
        }
        if self.others.len() > OTHER_SEEDS {
            self.others.pop_last();
        }
        if self.runs == 0 || seed < self.seed {
            self.seed = seed;
            self.text = text;
        }
        self.runs += 1;
    }
}

impl Summary {
    /// Returns the summary of a search that need not reach these cases of `sometimes`.
    pub fn allowing_unreached(cases: &[String]) -> Summary {
        Summary {
            coverage: Coverage::with_optional(cases),
            ..Summary::default()
        }
    }

    /// Returns the summary of a search that runs only a few of its seeds.
    pub(crate) fn partial() -> Summary {
        Summary {
            is_partial: true,
            ..Summary::default()
        }
    }

    /// Returns the summary of a single run.
    pub fn from_run(report: &Report) -> Summary {
        let mut summary = Summary::default();
        summary.add(report);
        summary
    }

    /// Says what a valid search has not shown, if its processes were killed and never lost power.
    pub fn untested_syncs(&self) -> Option<&'static str> {
        let is_untested = self.final_kills > 0 && !self.faults.contains_key(PowerLoss.name());
        (is_untested && self.ending() == Ending::Valid).then_some(
            "A kill keeps unsynced writes. To drop them, add the fault `power-loss` in virtual time.",
        )
    }

    /// Adds a run.
    pub fn add(&mut self, report: &Report) {
        let seed = report.seed;
        let run = &report.run;
        self.hits += report.run.hits;
        self.validities[report.validity() as usize] += 1;
        let answers = &report.answers;
        let rules = report.rules;
        self.tally.add(seed, &report.judgement, answers, rules);
        if let Some(why) = report.judgement.inconclusive {
            self.add_inconclusive(report, why);
        }

        self.operations += answers.operations;
        self.lacks_probes = !report.plan.has_probes();
        self.results += answers.results;
        self.rounds.began += run.impact.rounds.began;
        self.rounds.with_write += run.impact.rounds.with_write;
        self.failovers += run.epilogue.failovers as u64;
        if run.epilogue.drops_unsynced {
            self.power_losses += 1;
        } else if run.epilogue.power_loss.is_some() {
            self.final_kills += 1;
        }
        self.invariants = run.checked_states.len();
        self.states += report.checked_states();
        self.coverage.add(&report.run);
        self.role = rules.role_of_search();
        self.nodes_talked |= report.run.impact.nodes_talked;
        self.spared_services |= report.run.impact.spared_services;

        self.wrote_to_disk |= run.impact.wrote_to_disk;
        self.scheduled.add(report);
        self.note_set(&report.plan.faults);
        for fault in &run.impact.faults {
            let all = self.faults.entry(fault.name.clone());
            all.and_modify(|all| all.add(fault))
                .or_insert_with(|| fault.clone());
        }
        for (index, step) in run.impact.awaited_steps.iter().enumerate() {
            match self.awaited_steps.get_mut(index) {
                Some(known) => known.came |= step.came,
                None => self.awaited_steps.push(step.clone()),
            }
        }

        let causes = if rules.errors == ErrorRule::Warn {
            report.run.node_errors.causes.as_slice()
        } else {
            &[]
        };
        let errors = causes.iter().map(|cause| {
            format!(
                "{} reported an error: {}",
                cause.node,
                without_backtraces(&cause.sample)
            )
        });
        let warnings = report.results.warnings.iter().cloned().chain(errors);
        // Checkers and nodes give their warnings as sentences. The warning of a caveat cites its first request, whose
        // function differs from run to run.
        let caveats: Vec<(Identity, String)> = report.caveats().collect();
        let kind = |warning: &str| {
            let mut doubts = caveats
                .iter()
                .filter(|(identity, _)| identity.kind == Kind::Doubt);
            let own = doubts.find(|(_, headline)| warning.starts_with(headline));
            without_numbers(own.map_or(warning, |(identity, _)| identity.what()))
        };
        count(
            &mut self.warnings,
            seed,
            warnings.map(|warning| (kind(&warning), warning)),
        );
        count(&mut self.caveats, seed, caveats.into_iter());
        if let Some(kind) = &run.epilogue.late_reply {
            let text = format!("the handler for `{kind}` replies too late for the real Maelstrom");
            self.late_replies.get_or_insert_default().add(seed, text);
        }
        if let Some(kind) = &run.epilogue.unfinished_loop {
            let text = format!("`{kind}` still loops when the run ends");
            self.loops.get_or_insert_default().add(seed, text);
        }
        if let Some(why) = &report.inquiry.unrepeatable {
            self.unrepeatable
                .get_or_insert_default()
                .add(seed, why.to_owned());
        }

        if report.has_failed()
            && let Some(failure) = report.identity()
        {
            let alike = self.failures.entry(failure).or_default();
            alike.add(seed, report.main_failure());
        }
    }

    /// Returns the number of runs with the failure of this one, once it is added. Returns 0 if it did not fail.
    pub(crate) fn number_in_kind(&self, trial: &Trial) -> u64 {
        match trial.identity() {
            Some(failure) if trial.has_failed() => {
                self.failures.get(&failure).map_or(0, |alike| alike.runs) + 1
            }
            _ => 0,
        }
    }

    fn add_inconclusive(&mut self, report: &Report, why: Inconclusive) {
        let seed = report.seed;
        let plan = &report.plan;
        let answers = &report.answers;
        let setting = match why {
            Inconclusive::NoData
            | Inconclusive::NoDependencies
            | Inconclusive::Undecided
            | Inconclusive::NoState => answers.operations as f64,
            Inconclusive::Outage | Inconclusive::NoReply | Inconclusive::Refused => {
                plan.latency.mean().as_millis() as f64
            }
        };
        let all = self.inconclusive.entry(why).or_insert(InconclusiveRuns {
            runs: 0,
            seed,
            reason: String::new(),
            setting: (setting, setting),
        });
        self.lacks_recovery |= answers.lacks_final;
        all.runs += 1;
        if let Some(reason) = report.reasons().next()
            && seed <= all.seed
        {
            all.seed = seed;
            all.reason = reason.headline().to_owned();
        }
        all.setting = (all.setting.0.min(setting), all.setting.1.max(setting));
    }

    /// Returns the summary of a search whose seeds draw from these faults.
    #[must_use]
    pub fn drawing(mut self, faults: &Faults) -> Summary {
        self.offered = faults.iter().map(|fault| fault.name().to_owned()).collect();
        self.note_set(faults);
        self
    }

    fn note_set(&mut self, faults: &Faults) {
        let of_set = faults.iter().filter(|fault| fault.is_of_set());
        self.of_set
            .extend(of_set.map(|fault| fault.name().to_owned()));
    }

    /// Returns a table of the failed runs, with a line for each kind.
    pub fn kinds_of_failure(&self) -> String {
        let mut table = "  runs  smallest seed  kind of failure".to_owned();
        for kind in by_frequency(&self.failures) {
            let _ = write!(table, "\n{:>6}  {:<14} {}", kind.runs, kind.seed, kind.text);
            let others: Vec<String> = kind.others.iter().map(u64::to_string).collect();
            if !others.is_empty() {
                let _ = write!(table, " (also {})", others.join(", "));
            }
        }
        table
    }

    /// Returns the number of runs.
    pub fn total(&self) -> u64 {
        self.tally.endings.iter().sum()
    }

    /// Returns the number of runs with this verdict.
    pub(crate) fn count(&self, validity: Validity) -> usize {
        self.validities[validity as usize]
    }

    fn inconclusive_runs(&self) -> u64 {
        self.inconclusive.values().map(|group| group.runs).sum()
    }

    /// Returns the verdict on all runs, and why the search fails if none of its runs did.
    pub fn verdict(&self) -> (Ending, Option<Shortfall>) {
        self.tally.judge(self.untested())
    }

    /// Returns a fault or the cases that the user asked for, if no run had them.
    fn untested(&self) -> Option<Shortfall> {
        if self.total() > 1
            && let Some(unmet) = self.scheduled.unmet()
        {
            let text = format!(
                "in all {} runs, {unmet}; {}",
                self.total(),
                scheduled::ADVICE
            );
            return Some(Shortfall::IdleFault(text));
        }
        if !self.is_whole_search() {
            return None;
        }

        let mut idle = self.idle_faults();
        if let Some(fault) = idle.find(|fault| !self.of_set.contains(&fault.name)) {
            return Some(Shortfall::IdleFault(idle_with_advice(fault)));
        }
        if let Some(name) = self
            .undrawn_faults()
            .find(|name| !self.of_set.contains(*name))
        {
            let text = format!("no seed drew the fault `{name}`; add seeds");
            return Some(Shortfall::IdleFault(text));
        }
        let cases = self.coverage.unreached();
        (!cases.is_empty()).then_some(Shortfall::Unreached(cases))
    }

    fn undrawn_faults(&self) -> impl Iterator<Item = &String> {
        self.offered
            .iter()
            .filter(|name| !self.faults.contains_key(*name))
    }

    /// Returns the verdict on all runs.
    pub fn ending(&self) -> Ending {
        self.verdict().0
    }

    /// Returns whether the runs must have each case and each named fault. A single run or a replay may leave one out.
    fn is_whole_search(&self) -> bool {
        self.total() > 1 && self.role != Role::Replay && !self.is_partial
    }

    /// Returns one line that says what the runs examined.
    pub fn evidence(&self) -> String {
        let mut line = format!(
            "{}: {}",
            amount(self.total(), "run"),
            amount(self.operations, "operation")
        );
        if self.results < self.operations {
            let _ = write!(line, " ({} with a result)", grouped(self.results));
        }
        let effective = self.faults.values().filter(|fault| fault.struck);
        let began: Vec<(&str, u64)> = effective
            .filter_map(|fault| Some((&*fault.name, fault.began?)))
            .collect();
        if !began.is_empty() {
            let all = amount(began.iter().map(|(_, count)| count).sum(), "fault");
            let kinds = began.iter().map(|(name, count)| match began.len() {
                1 => (*name).to_owned(),
                _ => format!("{} {name}", grouped(*count)),
            });
            let _ = write!(line, ", {all} ({})", kinds.collect::<Vec<_>>().join(", "));
        }
        if self.invariants > 0 {
            let states = amount(self.states, "state");
            let invariants = counted(self.invariants, "invariant");
            let _ = write!(line, ", {states} checked by {invariants}");
        }
        if self.rounds.began > 0 {
            let with_write = grouped(self.rounds.with_write);
            let rounds = amount(self.rounds.began, "round");
            let _ = write!(line, "; {with_write} of {rounds} ended with a write");
        }
        if self.failovers > 0 {
            let _ = write!(line, "; {}", amount(self.failovers, "failover"));
        }
        if self.final_kills > 0 {
            let runs = amount(self.final_kills, "run");
            let _ = write!(line, "; {runs} ended with a kill of all nodes");
        }
        if self.power_losses > 0 {
            let runs = amount(self.power_losses, "run");
            let _ = write!(line, "; {runs} ended with a power loss");
        }
        if self.inconclusive_runs() > 0 {
            let _ = write!(
                line,
                "; {} inconclusive",
                amount(self.inconclusive_runs(), "run")
            );
        }
        if self.lacks_probes {
            line.push_str("; no probes, so progress was not examined");
        }
        if let Some(needless) = self.needless_faults() {
            let _ = write!(line, "; {needless}");
        }
        let idle = self.faults.values().filter(|fault| self.is_idle(fault));
        let idle = idle.filter(|fault| self.of_set.contains(&fault.name));
        let idle: Vec<String> = idle.map(|fault| format!("`{}`", fault.name)).collect();
        if !idle.is_empty() && self.role != Role::Replay {
            let _ = write!(line, "; {} affected nothing", idle.join(", "));
        }
        let left_out = self.undrawn_faults().map(|name| format!("`{name}`"));
        let left_out: Vec<String> = left_out.collect();
        if !left_out.is_empty() && self.role != Role::Replay {
            let _ = write!(line, "; no seed drew {}", left_out.join(", "));
        }
        line + &self.coverage.evidence()
    }

    /// Names the faults of the network if the nodes do not use it. Such nodes are immune to these faults.
    pub fn needless_faults(&self) -> Option<String> {
        let needless = self.faults.values().filter(|fault| self.is_needless(fault));
        let names: Vec<String> = needless.map(|fault| format!("`{}`", fault.name)).collect();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        (!names.is_empty()).then(|| {
            let names = listed(&names);
            format!("the nodes sent each other no message, so {names} had no effect")
        })
    }

    /// Returns the [needless faults](Summary::needless_faults) with the way out.
    pub(crate) fn needless_faults_warning(&self) -> Option<String> {
        let mut warning = self.needless_faults()?;
        warning.extend(self.way_to_services().map(|advice| format!("; {advice}")));
        Some(warning)
    }

    /// Says how to give needless partitions an effect, if the nodes use services.
    pub fn way_to_services(&self) -> Option<&'static str> {
        let drops_nothing =
            |fault: &FaultUse| self.is_needless(fault) && fault.awaits == Some(Awaited::Drop);
        (self.spared_services && self.faults.values().any(drops_nothing)).then_some(
            "to let partitions cut nodes off from the services, set --partition-services or `Test::partition_services`",
        )
    }

    fn is_idle(&self, fault: &FaultUse) -> bool {
        let had_nothing_to_lose = fault.cuts_power && !self.wrote_to_disk;
        had_nothing_to_lose || !fault.struck && !self.is_needless(fault)
    }

    fn is_needless(&self, fault: &FaultUse) -> bool {
        // A user who aims a fault at a node or a message type expects messages.
        let is_aimed = fault.is_aimed || fault.awaits == Some(Awaited::OneMessage);
        !self.nodes_talked && !fault.struck && fault.awaits_messages() && !is_aimed
    }

    /// Returns the warnings about the search as a whole: many runs were inconclusive, or a fault
    /// did nothing.
    pub fn warnings(&self) -> Vec<String> {
        let (ending, shortfall) = self.verdict();
        let idle = self.idle_faults().map(idle_with_advice);
        let idle = idle.filter(|text| shortfall != Some(Shortfall::IdleFault(text.clone())));
        let missed = self.missed_crash_point().map(|missed| {
            missed + "; unless your fix has removed that call or message, search again for a new schedule"
        });
        let unmet = match (self.scheduled.unmet(), ending) {
            (Some(unmet), Ending::Valid) => Some(format!("{unmet}; {}", scheduled::ADVICE)),
            _ => None,
        };
        let all = self
            .many_inconclusive()
            .into_iter()
            .chain(missed.or(unmet))
            .chain(idle);
        all.chain(self.coverage.unknown_optional()).collect()
    }

    /// Names a crash point of a schedule that no run has reached. A variant may well miss one.
    fn missed_crash_point(&self) -> Option<String> {
        let step = self.awaited_steps.iter().find(|step| !step.came)?;
        Some(format!(
            "a crash of the schedule never reached its crash point {}, so its bug may still be there",
            step.kind
        ))
    }

    /// Returns the requested faults that took effect in no run. A schedule brings its own faults,
    /// and a set has done its job if any of its faults took effect.
    fn idle_faults(&self) -> impl Iterator<Item = &FaultUse> {
        let is_of_set = |fault: &FaultUse| self.of_set.contains(&fault.name);
        let set_took_effect = self
            .faults
            .values()
            .any(|fault| fault.struck && is_of_set(fault));
        let is_asked_for = move |fault: &&FaultUse| {
            (self.role != Role::Replay || fault.began.is_none())
                && !(set_took_effect && is_of_set(fault))
        };
        self.faults
            .values()
            .filter(is_asked_for)
            .filter(|fault| self.is_idle(fault))
    }

    fn many_inconclusive(&self) -> Option<String> {
        let runs = self.inconclusive_runs();
        let total = self.total();
        let (why, commonest) = self
            .inconclusive
            .iter()
            .max_by_key(|(_, group)| group.runs)?;
        let range = match commonest.setting {
            (min, max) if min == max => min.to_string(),
            (min, max) => format!("{min} to {max}"),
        };
        let remedy = if self.lacks_recovery {
            "raise the recovery time"
        } else {
            "raise the time limit, and set a higher rate"
        };
        let cause = match why {
            Inconclusive::Outage if commonest.setting.1 == 0.0 || !self.nodes_talked => {
                format!("faults kept operations from succeeding; {remedy}")
            }
            Inconclusive::Outage => format!(
                "operations failed under faults, at a mean latency of {range} ms; set a lower latency, or {remedy}"
            ),
            Inconclusive::NoState => commonest.reason.clone(),
            Inconclusive::Undecided => format!("the checker could not decide: {}", commonest.reason),
            Inconclusive::NoData | Inconclusive::NoDependencies => format!(
                "too few operations ran ({range}): {}; raise the rate or the time limit",
                commonest.reason
            ),
            Inconclusive::Refused if commonest.setting.1 == 0.0 => {
                format!("nodes refused operations without a fault: {}", commonest.reason)
            }
            Inconclusive::NoReply if commonest.setting.1 == 0.0 => {
                "operations failed without a fault and without latency; run that seed alone, and read the files in node-logs of its folder"
                    .to_owned()
            }
            Inconclusive::NoReply | Inconclusive::Refused => format!(
                "operations failed without a fault, at a mean latency of {range} ms; set a lower latency"
            ),
        };
        (runs * MANY_INCONCLUSIVE >= total).then(|| match total {
            1 => format!("the run was inconclusive: {cause}"),
            _ => format!(
                "{runs} of {total} runs were inconclusive. In {} of them, first with seed {}, {cause}",
                commonest.runs, commonest.seed
            ),
        })
    }

    /// Returns the warnings of the single runs, the most frequent first, each with the number of its runs.
    pub fn warnings_of_runs(&self) -> Vec<String> {
        let line = |Repeated {
                        runs, seed, text, ..
                    }: &Repeated| {
            format!(
                "in {}, first with seed {seed}: {text}",
                amount(*runs, "run")
            )
        };
        let of_runs = by_frequency(&self.warnings).into_iter().map(line);
        self.unreached_cases().into_iter().chain(of_runs).collect()
    }

    /// Returns the warning about cases that no run reached, unless they fail the search.
    pub fn unreached_cases(&self) -> Option<String> {
        Some(self.coverage.unreached())
            .filter(|cases| !cases.is_empty() && !self.is_whole_search())
            .map(|cases| Shortfall::Unreached(cases).to_string())
    }

    /// Returns the most important caveat about the nodes. A challenge has fixed options, so caveats about these
    /// would not help.
    pub fn caveat_of_challenge(&self) -> Option<String> {
        let kinds = [
            Kind::Panic,
            Kind::Unanswered,
            Kind::SlowReplies,
            Kind::Doubt,
        ];
        let group = kinds.into_iter().find_map(|kind| self.first_caveat(kind));
        Some(
            self.describe(
                group
                    .or(self.loops.as_ref())
                    .or(self.late_replies.as_ref())?,
            ),
        )
    }

    /// Returns whether a run had a caveat of this kind.
    pub fn has_caveat(&self, identity: &Identity) -> bool {
        self.caveats.contains_key(identity)
    }

    fn first_caveat(&self, kind: Kind) -> Option<&Repeated> {
        let groups = self
            .caveats
            .iter()
            .filter(|(identity, _)| identity.kind == kind);
        groups
            .map(|(_, group)| group)
            .min_by_key(|group| group.seed)
    }

    fn describe(
        &self,
        Repeated {
            runs, seed, text, ..
        }: &Repeated,
    ) -> String {
        match self.total() {
            1 => text.clone(),
            total => format!("{text} (seed {seed}; {runs} of {total} runs are like it)"),
        }
    }

    /// Returns what the verdict would hide if it is valid.
    pub fn caveat(&self) -> Option<String> {
        // No other caveat may hide a stuck node or request.
        let stuck = self
            .first_caveat(Kind::Stuck)
            .or(self.first_caveat(Kind::Unanswered));
        if stuck.is_none() && self.many_inconclusive().is_some() {
            return Some(format!(
                "{} of {} runs were inconclusive",
                self.inconclusive_runs(),
                self.total()
            ));
        }
        let unmet = self.scheduled.unmet().map(str::to_owned);
        if stuck.is_none()
            && let Some(missed) = self.missed_crash_point().or(unmet)
        {
            return Some(missed);
        }
        let most_frequent = by_frequency(&self.caveats).first().copied();
        let Some(group) = stuck.or(self.first_caveat(Kind::Panic)).or(most_frequent) else {
            let unrepeatable = if self.role == Role::Search {
                self.unrepeatable.as_ref()
            } else {
                None
            };
            let idle = self.idle_faults().next().map(idle);
            return idle
                .or(unrepeatable
                    .map(|group| format!("seed {} may not reproduce its run", group.seed)));
        };
        Some(self.describe(group))
    }

    /// Names the invalid runs of a search whose closing line speaks only of the runs that were cut short.
    pub fn mixed_failures(&self) -> Option<String> {
        let [_, _, invalid, broken] = self.tally.endings;
        (invalid > 0 && broken > 0).then(|| {
            let invalid = amount(invalid, "invalid run");
            format!("The search found {invalid}, and {broken} that could not be completed.")
        })
    }

    /// Shows the number of runs with each ending.
    pub fn counts(&self) -> String {
        let [valid, unknown, invalid, broken] = self.tally.endings;
        format!("{valid} valid, {invalid} invalid, {unknown} unknown, {broken} not completed")
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = if self.total() == 1 { "run" } else { "runs" };
        write!(f, "{} {runs}: {}", self.total(), self.counts())
    }
}

/// Says that a fault did nothing.
fn idle(fault: &FaultUse) -> String {
    match fault.began {
        // The crash of all nodes after the probes may still have been a power loss.
        Some(0) => format!("the fault `{}` never began in the load phase", fault.name),
        _ if fault.struck => format!("the fault `{}` had nothing to lose", fault.name),
        _ => format!("the fault `{}` had no effect", fault.name),
    }
}

fn idle_with_advice(fault: &FaultUse) -> String {
    match fault.began {
        Some(0) if fault.is_aimed => {
            idle(fault)
                + "; check that a node has its state type, meets its condition and is not spared, or raise the time limit"
        }
        Some(0) => idle(fault) + "; raise the time limit, or lower the nemesis interval",
        _ => format!("{}, because {}", idle(fault), fault.why_idle()),
    }
}

/// Counts the texts of a run, each kind once.
fn count<K: Ord>(
    all: &mut BTreeMap<K, Repeated>,
    seed: u64,
    texts: impl Iterator<Item = (K, String)>,
) {
    let mut kinds: BTreeMap<K, String> = BTreeMap::new();
    for (kind, text) in texts {
        kinds.entry(kind).or_insert(text);
    }
    for (kind, text) in kinds {
        if all.len() < MAX_WARNINGS || all.contains_key(&kind) {
            all.entry(kind).or_default().add(seed, text);
        }
    }
}

/// Sorts what runs had, the most frequent first.
pub fn by_frequency<K>(all: &BTreeMap<K, Repeated>) -> Vec<&Repeated> {
    let mut all: Vec<&Repeated> = all.values().collect();
    all.sort_by_key(|&group| (Reverse(group.runs), group.seed, &group.text));
    all
}

/// Returns a number of things: `18,204 operations`.
fn amount(count: u64, singular: &str) -> String {
    let plural = if count == 1 { "" } else { "s" };
    format!("{} {singular}{plural}", grouped(count))
}

fn grouped(count: u64) -> String {
    match count {
        0..1_000 => count.to_string(),
        _ => format!("{},{:03}", grouped(count / 1_000), count % 1_000),
    }
}
