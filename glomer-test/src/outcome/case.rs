//! The settings of a run, which print themselves: for its page, as options of the command, and as the code
//! of a test.

use std::path::Path;
use std::time::Duration;

use glomer_runtime::sim::Delivery;

use super::tested::Tested;
use crate::checker::Availability;
use crate::drivers::Timing;
use crate::faults::plan::Plan;
use crate::faults::{self, Duplicate, Fault, LinkKind, Loss, Slow};

/// All settings of a run.
#[derive(Clone, Copy, Debug)]
pub struct Case<'a> {
    /// The plan of the run.
    pub plan: &'a Plan,
    /// Maximum delay before a node handles a message; `None` in real time.
    pub turn_latency: Option<Duration>,
    /// Fraction of operations that must succeed.
    pub availability: Option<Availability>,
}

impl Tested {
    /// Returns the settings of the run.
    #[doc(hidden)]
    pub fn case(&self) -> Case<'_> {
        Case {
            plan: &self.plan,
            turn_latency: match self.run.timing {
                Timing::Virtual { turn_latency, .. } => Some(turn_latency),
                Timing::Real { .. } | Timing::Elsewhere => None,
            },
            availability: self.expected.availability,
        }
    }
}

/// A setting that a schedule lacks.
struct Condition {
    /// Name of the option, without its dashes. The method of `Test` has the same name.
    name: &'static str,
    /// Value of the option.
    value: String,
    /// Argument of the method; `None` if a test that replays the schedule must not or need not call it.
    code: Option<String>,
}

impl Case<'_> {
    /// Returns the names and values for the page.
    pub fn described(&self) -> Vec<(String, String)> {
        let plan = self.plan;
        let mut shown: Vec<(String, String)> = Vec::new();
        let mut add = |name: &str, value: String| shown.push((name.to_owned(), value));
        add("workload", plan.workload.to_string());
        add("nodes", plan.setting.nodes.len().to_string());
        add("concurrency", plan.setting.concurrency.to_string());
        add("time-limit", format!("{} s", seconds(plan.time_limit)));
        add("rate", format!("{} per s", self.rate()));
        let latency = millis(plan.latency.mean());
        add("latency", format!("{latency} ms {}", plan.latency.shape()));
        if latency > 0.0 {
            let delivery = match plan.delivery == Delivery::InTurn {
                true => "in turn, as under Maelstrom",
                false => "on time",
            };
            add("delivery", delivery.to_owned());
        }
        if plan.setting.links != LinkKind::Unordered {
            add("links", plan.setting.links.to_string());
        }
        if let Some(most) = self.turn_latency {
            add("clock", "virtual".to_owned());
            add("turn-latency", format!("0 to {} ms", millis(most)));
        }
        if !self.faults().is_empty() {
            add("nemesis", self.faults().join(", "));
            add(
                "nemesis-interval",
                format!("{} s", seconds(plan.nemesis_interval)),
            );
        }
        for (name, p) in [("p-loss", plan.p_loss), ("p-duplicate", plan.p_duplicate)] {
            if let Some(p) = p {
                add(name, p.to_string());
            }
        }
        for (name, value) in plan.workload.depends_on(&plan.setting) {
            add(name, value);
        }
        shown
    }

    /// Returns the arguments of a command that replays the schedule of the run. They name neither the
    /// schedule nor a program.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let command = ["test", "--workload", self.plan.workload.name()].map(str::to_owned);
        let conditions = self.conditions().into_iter();
        let options = conditions.flat_map(|it| [format!("--{}", it.name), it.value]);
        command.into_iter().chain(options).collect()
    }

    /// Returns the settings that a schedule lacks, by the names of their options, with exact values.
    pub fn settings(&self) -> impl Iterator<Item = (String, String)> {
        let conditions = self.conditions().into_iter();
        conditions.map(|it| (it.name.to_owned(), it.value))
    }

    /// Returns the line of Rust that replays a schedule, for a node with the state type `State`. Returns
    /// `None` for a workload of another crate.
    ///
    /// The disks of processes take no virtual time, so those of the test must not either.
    pub fn as_test(&self, schedule: &Path) -> Option<String> {
        let workload = match self.plan.workload.name() {
            "echo" => "Echo",
            "unique-ids" => "UniqueIds",
            "broadcast" => "Broadcast::default()",
            "g-set" => "GSet::default()",
            "g-counter" => "GCounter",
            "pn-counter" => "PnCounter",
            "lin-kv" => "LinKv::default()",
            "kafka" => "Kafka::default()",
            "txn-list-append" => "TxnListAppend::default()",
            "txn-rw-register" => "TxnRwRegister::default()",
            _ => return None,
        };
        let call = |it: Condition| Some(format!(".{}({})", it.name.replace('-', "_"), it.code?));
        let calls: String = self.conditions().into_iter().filter_map(call).collect();
        Some(format!(
            "Test::new(workloads::{workload}){calls}.disk_latency(Latency::constant(ms(0)))\
             .schedule_file({schedule:?}).run::<State>().assert_valid();"
        ))
    }

    /// Returns the names of the faults.
    pub(crate) fn faults(&self) -> Vec<&str> {
        self.plan.faults.iter().map(|fault| fault.name()).collect()
    }

    /// Returns the number of operations per second, with the fewest digits that give the same interval.
    fn rate(&self) -> f64 {
        let Some(interval) = self.plan.interval else {
            return 0.0;
        };
        let interval = interval.max(Duration::from_nanos(1));
        let exact = 1.0 / seconds(interval);
        let mut rounded = (0..9).filter_map(|digits| format!("{exact:.digits$e}").parse().ok());
        let fits = |rate: &f64| Duration::try_from_secs_f64(1.0 / rate) == Ok(interval);
        rounded.find(fits).unwrap_or(exact)
    }

    fn conditions(&self) -> Vec<Condition> {
        let mut all: Vec<Condition> = Vec::new();
        let mut add = |name, value, code| all.push(Condition { name, value, code });
        self.of_network(&mut add);
        self.of_faults(&mut add);
        self.of_workload(&mut add);
        all
    }

    fn of_network(&self, add: &mut Add<'_>) {
        let plan = self.plan;
        let (mean, shape) = (millis(plan.latency.mean()), plan.latency.shape());
        if mean > 0.0 {
            let code = match mean.fract() == 0.0 {
                true => format!("Latency::{shape}(ms({mean}))"),
                false => format!("Latency::{shape}({})", duration(plan.latency.mean())),
            };
            add("latency", mean.to_string(), Some(code));
            add("latency-dist", shape.to_owned(), None);
        }
        if plan.delivery != Delivery::InTurn {
            add("delivery", "on-time".to_owned(), None);
        } else if mean > 0.0 || plan.faults.named(Slow.name()).is_some() {
            add(
                "delivery",
                "in-turn".to_owned(),
                Some("Delivery::InTurn".to_owned()),
            );
        }
        if plan.setting.links != LinkKind::Unordered {
            let name = plan.setting.links.to_string();
            add("links", name.clone(), Some(parsed(&name)));
        }
        if let Some(most) = self.turn_latency {
            add("clock", "virtual".to_owned(), None);
            add(
                "turn-latency",
                millis(most).to_string(),
                Some(duration(most)),
            );
        }
    }

    fn of_faults(&self, add: &mut Add<'_>) {
        let plan = self.plan;
        let mut offered = self.faults();
        offered.retain(|name| faults::named(name).is_ok());
        if !offered.is_empty() {
            add("nemesis", offered.join(","), None);
            let interval = seconds(plan.nemesis_interval).max(0.001);
            add("nemesis-interval", interval.to_string(), None);
        }
        let time = plan.recovery_time;
        if time != self.usual().recovery_time {
            add(
                "recovery-time",
                seconds(time).to_string(),
                Some(duration(time)),
            );
        }
        if plan.setting.requires_progress {
            add("require-progress", "true".to_owned(), Some(String::new()));
        }
        for (name, p, fault) in [
            ("p-loss", plan.p_loss, Loss.name()),
            ("p-duplicate", plan.p_duplicate, Duplicate.name()),
        ] {
            // A schedule has the probability of its fault. Without the fault, a test would use it all the time.
            let is_permanent = plan.faults.named(fault).is_none();
            if let Some(p) = p {
                add(name, p.to_string(), is_permanent.then(|| format!("{p:?}")));
            }
        }
    }

    fn of_workload(&self, add: &mut Add<'_>) {
        let (setting, usual) = (&self.plan.setting, self.usual().setting);
        add("rate", self.rate().to_string(), None);
        if setting.topology != usual.topology {
            let name = format!("{:?}", setting.topology);
            add(
                "topology",
                name.to_lowercase(),
                Some(format!("Topology::{name}")),
            );
        }
        let mut number = |name, value: String| add(name, value.clone(), Some(value));
        if let Some(count) = setting.key_count {
            number("key-count", count.to_string());
        }
        if setting.max_txn_length != usual.max_txn_length {
            number("max-txn-length", setting.max_txn_length.to_string());
        }
        if setting.max_writes_per_key != usual.max_writes_per_key {
            number("max-writes-per-key", setting.max_writes_per_key.to_string());
        }
        if setting.consistency_models != usual.consistency_models {
            let names: Vec<&str> = setting
                .consistency_models
                .iter()
                .map(|it| it.name())
                .collect();
            let code: Vec<String> = names.iter().copied().map(parsed).collect();
            add(
                "consistency-models",
                names.join(","),
                Some(format!("[{}]", code.join(", "))),
            );
        }
        if let Some(share) = self.availability {
            add(
                "availability",
                share.to_string(),
                Some(parsed(&share.to_string())),
            );
        }
    }

    /// Returns a plan with all defaults.
    fn usual(&self) -> Plan {
        Plan::of(self.plan.workload.clone(), 0)
    }
}

/// Takes the fields of a [`Condition`].
type Add<'a> = dyn FnMut(&'static str, String, Option<String>) + 'a;

/// Converts a duration with a single division, so that 1.14 s prints as 1.14.
fn seconds(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e9
}

fn millis(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e6
}

/// Returns the code of a duration.
fn duration(time: Duration) -> String {
    format!("Duration::from_secs_f64({:?})", seconds(time))
}

/// Returns the code that parses a value.
fn parsed(value: &str) -> String {
    format!("{value:?}.parse().unwrap()")
}
