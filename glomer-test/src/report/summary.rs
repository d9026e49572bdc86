//! Sums up the runs of a search: their failures, their evidence and their warnings.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write};

use glomer_checkers_core::internal::{Name, counted, listed, without_numbers};
use glomer_checkers_core::verdict::Validity;
use glomer_engine::faults::{Fault, Faults, PowerLoss};
use glomer_engine::internal::RoundCounts;
use glomer_engine::internal::engine::Hits;
use glomer_engine::internal::engine::impact::{Awaited, FaultUse};

use crate::case::rules::ErrorRule;
use crate::checks::finding::{Finding, Identity};
use crate::explanation::without_backtraces;
use crate::judge::{Ending, Inconclusive, Shortfall, Tally, Trial};
use crate::report::Report;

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
    /// Whether nodes used services that partitions did not reach.
    spared_services: bool,
    /// Whether a run was inconclusive in its final phase, which a longer recovery time may change.
    lacks_recovery: bool,
    /// Whether the runs have no probes.
    lacks_probes: bool,
    /// Warnings of the runs, by their common part.
    warnings: BTreeMap<String, Repeated>,
    /// The caveats of the runs, and their warnings that have a name.
    caveats: BTreeMap<Name, Repeated>,
    /// The names of the findings that failed a run.
    failed_by: BTreeSet<Name>,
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
        let mut summary = Summary::default();
        summary.tally.demands.allow_unreached(cases);
        summary
    }

    /// Returns the summary of a search that runs only a few of its seeds.
    pub(crate) fn partial() -> Summary {
        let mut summary = Summary::default();
        summary.tally.demands.is_partial = true;
        summary
    }

    /// Returns the summary of a single run.
    pub fn from_run(report: &Report) -> Summary {
        let mut summary = Summary::default();
        summary.add(report);
        summary
    }

    /// Says what a valid search has not shown, if its processes were killed and never lost power.
    pub fn untested_syncs(&self) -> Option<&'static str> {
        let is_untested =
            self.final_kills > 0 && !self.tally.demands.faults.contains_key(PowerLoss.name());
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
        self.tally.add(report);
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
        self.spared_services |= run.impact.spared_services;

        let causes = if report.rules.errors == ErrorRule::Warn {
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
        let caveats = report.caveats_and_warnings();
        let caveats: Vec<_> = caveats
            .map(|finding| (finding, report.headline(finding)))
            .collect();
        let kind = |warning: &str| {
            let own = caveats
                .iter()
                .find(|(_, headline)| warning.starts_with(headline));
            without_numbers(own.map_or(warning, |(finding, _)| finding.label()))
        };
        count(
            &mut self.warnings,
            seed,
            warnings.map(|warning| (kind(&warning), warning)),
        );
        let by_name = caveats
            .into_iter()
            .map(|(finding, headline)| (finding.name(), headline));
        count(&mut self.caveats, seed, by_name);
        if let Some(why) = &report.inquiry.unrepeatable {
            let runs = self.unrepeatable.get_or_insert_default();
            runs.add(seed, why.to_owned());
            self.tally.unrepeatable = Some(runs.seed);
        }

        if report.has_failed()
            && let Some(failure) = report.identity()
        {
            let alike = self.failures.entry(failure).or_default();
            alike.add(seed, report.main_failure());
            self.failed_by.extend(report.failures().map(Finding::name));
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
        self.tally.demands.offer(faults);
        self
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
        self.tally.total()
    }

    /// Returns the number of runs with this verdict.
    pub(crate) fn count(&self, validity: Validity) -> usize {
        self.validities[validity as usize]
    }

    /// Returns the verdict on all runs, and why the search fails if none of its runs did.
    pub fn verdict(&self) -> (Ending, Option<Shortfall>) {
        self.tally.judge()
    }

    /// Returns the verdict on all runs.
    pub fn ending(&self) -> Ending {
        self.verdict().0
    }

    /// Returns one line that says what the runs examined.
    pub fn evidence(&self) -> String {
        let demands = &self.tally.demands;
        let mut line = format!(
            "{}: {}",
            amount(self.total(), "run"),
            amount(self.operations, "operation")
        );
        if self.results < self.operations {
            let _ = write!(line, " ({} with a result)", grouped(self.results));
        }
        let effective = demands.faults.values().filter(|fault| fault.struck);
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
        if self.tally.inconclusive_runs > 0 {
            let _ = write!(
                line,
                "; {} inconclusive",
                amount(self.tally.inconclusive_runs, "run")
            );
        }
        if self.lacks_probes {
            line.push_str("; no probes, so progress was not examined");
        }
        if let Some(needless) = self.needless_faults() {
            let _ = write!(line, "; {needless}");
        }
        let idle = demands
            .faults
            .values()
            .filter(|fault| demands.is_idle(fault));
        let idle = idle.filter(|fault| demands.is_of_set(fault));
        let idle: Vec<String> = idle.map(|fault| format!("`{}`", fault.name)).collect();
        if !idle.is_empty() && !demands.is_of_schedule {
            let _ = write!(line, "; {} affected nothing", idle.join(", "));
        }
        let left_out = demands.undrawn().map(|name| format!("`{name}`"));
        let left_out: Vec<String> = left_out.collect();
        if !left_out.is_empty() && !demands.is_of_schedule {
            let _ = write!(line, "; no seed drew {}", left_out.join(", "));
        }
        line + &demands.coverage.evidence()
    }

    /// Names the faults of the network if the nodes do not use it. Such nodes are immune to these faults.
    pub fn needless_faults(&self) -> Option<String> {
        let demands = &self.tally.demands;
        let needless = demands
            .faults
            .values()
            .filter(|fault| demands.is_needless(fault));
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
        let demands = &self.tally.demands;
        let drops_nothing =
            |fault: &FaultUse| demands.is_needless(fault) && fault.awaits == Some(Awaited::Drop);
        (self.spared_services && demands.faults.values().any(drops_nothing)).then_some(
            "to let partitions cut nodes off from the services, set --partition-services or `Test::partition_services`",
        )
    }

    /// Returns the warnings about the search as a whole: many runs were inconclusive, or a fault
    /// did nothing.
    pub fn warnings(&self) -> Vec<String> {
        let (ending, shortfall) = self.verdict();
        let failed_by = shortfall.map(|shortfall| shortfall.to_string());
        let caveats = self.tally.caveats().filter_map(|caveat| {
            let text = match caveat.name {
                Name::ManyInconclusive => self.cause_of_inconclusive()?,
                Name::IdleSchedule if ending != Ending::Valid => return None,
                Name::IdleSchedule | Name::IdleFault => caveat.with_advice(),
                // Each output has its own line for that.
                _ => return None,
            };
            (failed_by.as_ref() != Some(&text)).then(|| caveat.name.after(&text))
        });
        caveats
            .chain(self.tally.demands.coverage.unknown_optional())
            .collect()
    }

    fn cause_of_inconclusive(&self) -> Option<String> {
        let runs = self.tally.inconclusive_runs;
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
            Inconclusive::Outage if commonest.setting.1 == 0.0 || !self.tally.demands.nodes_talked => {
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
        Some(match total {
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
        let demands = &self.tally.demands;
        Some(demands.coverage.unreached())
            .filter(|cases| !cases.is_empty() && !demands.is_whole_search())
            .map(|cases| Shortfall::Unreached(cases).to_string())
    }

    /// Returns the most important caveat or named warning of the runs. A challenge has fixed options, so caveats about
    /// these would not help.
    pub fn caveat_of_challenge(&self) -> Option<(Name, String)> {
        let (name, runs) = self.caveats.first_key_value()?;
        Some((*name, name.after(&self.describe(runs))))
    }

    /// Returns the names of the caveats and warnings of the runs.
    pub fn caveat_names(&self) -> impl Iterator<Item = Name> {
        self.caveats.keys().copied()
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

    /// Returns the caveats of single runs and of all together, each with its text.
    fn all_caveats(&self) -> impl Iterator<Item = (Name, String)> {
        let of_runs = self.caveats.iter().filter(|(name, _)| !name.is_warning());
        let of_runs = of_runs.map(|(name, runs)| (*name, self.describe(runs)));
        of_runs.chain(
            self.tally
                .caveats()
                .map(|caveat| (caveat.name, caveat.text)),
        )
    }

    /// Returns what the verdict would hide if it is valid, with its name.
    pub fn caveat(&self) -> Option<String> {
        let (name, text) = self.all_caveats().min_by_key(|(name, _)| *name)?;
        Some(name.after(&text))
    }

    /// Returns the names of what failed the runs, and of their caveats and warnings.
    pub fn findings(&self) -> BTreeSet<Name> {
        let shortfall = self.verdict().1.map(|shortfall| shortfall.name());
        let together = self.tally.caveats().map(|caveat| caveat.name);
        self.failed_by
            .iter()
            .copied()
            .chain(shortfall)
            .chain(self.caveat_names())
            .chain(together)
            .collect()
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
