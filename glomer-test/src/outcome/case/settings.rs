//! The settings that a schedule lacks. `run.json` has them as texts, by the names of their options.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::time::Duration;

use glomer_runtime::sim::{Delivery, Latency};
use serde::{Deserialize, Serialize};

use crate::checker::{Availability, ConsistencyModel};
use crate::faults::plan::Plan;
use crate::faults::{self, Duplicate, Fault, Faults, LinkKind, Loss, Slow};
use crate::internal::limits::{LONGEST, MOST_KEYS, MOST_TXN_LENGTH};
use crate::workloads::{Asks, Echo, Topology};

/// The settings of a run that its schedule lacks. Each has the meaning of the option of that name.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(
    try_from = "BTreeMap<String, String>",
    into = "BTreeMap<String, String>"
)]
#[allow(missing_docs, reason = "the options of `glomer test` describe them")]
pub struct Settings {
    pub latency: Latency,
    pub delivery: Delivery,
    pub links: LinkKind,
    /// `None` in real time.
    pub turn_latency: Option<Duration>,
    pub traced: bool,
    /// Only the faults that the command offers.
    pub nemesis: Faults,
    pub nemesis_interval: Duration,
    /// `None` unless the user set it.
    pub recovery_time: Option<Duration>,
    pub require_progress: bool,
    pub probes: bool,
    pub init_timeout: Duration,
    pub p_loss: Option<f64>,
    pub p_duplicate: Option<f64>,
    pub rate: f64,
    pub topology: Topology,
    pub key_count: Option<usize>,
    pub max_txn_length: usize,
    pub max_writes_per_key: u64,
    pub consistency_models: Vec<ConsistencyModel>,
    pub availability: Option<Availability>,
}

/// Maelstrom's defaults.
impl Default for Settings {
    fn default() -> Settings {
        Settings::of(&Plan::new(Echo, 0), None, None)
    }
}

/// A setting as an option of the command, and as a call in a test.
pub(super) struct Printed {
    /// Name of the option, without its dashes. The method of `Test` has the same name.
    pub(super) name: &'static str,
    /// Value of the option.
    pub(super) value: String,
    /// Argument of the method; `None` if a test that replays the schedule must not or need not call it.
    pub(super) code: Option<String>,
}

/// Takes the fields of [`Printed`].
type Add<'a> = dyn FnMut(&'static str, String, Option<String>) + 'a;

impl Settings {
    /// Returns the settings of a plan.
    pub fn of(
        plan: &Plan,
        turn_latency: Option<Duration>,
        availability: Option<Availability>,
    ) -> Settings {
        let (setting, faults) = (&plan.setting, plan.faults.iter());
        Settings {
            latency: plan.latency,
            delivery: plan.delivery,
            links: setting.links,
            turn_latency,
            traced: false,
            nemesis: (faults.filter_map(|it| faults::named(it.name()).ok())).collect(),
            nemesis_interval: plan.nemesis_interval,
            recovery_time: plan.given_recovery_time(),
            probes: setting.asks != Asks::Nothing,
            init_timeout: setting.init_timeout,
            require_progress: setting.requires_progress,
            p_loss: plan.p_loss,
            p_duplicate: plan.p_duplicate,
            rate: plan.interval.map_or(0.0, rate),
            topology: setting.topology,
            key_count: setting.key_count,
            max_txn_length: setting.max_txn_length,
            max_writes_per_key: setting.max_writes_per_key,
            consistency_models: setting.consistency_models.clone(),
            availability,
        }
    }

    /// Returns the settings that a command or a test must name.
    pub(super) fn printed(&self) -> Vec<Printed> {
        let mut all: Vec<Printed> = Vec::new();
        let mut add = |name, value, code| all.push(Printed { name, value, code });
        self.print_network(&mut add);
        self.print_faults(&mut add);
        self.print_workload(&mut add);
        all
    }

    fn print_network(&self, add: &mut Add<'_>) {
        let (mean, shape) = (millis(self.latency.mean()), self.latency.shape());
        if mean > 0.0 {
            let code = match mean.fract() == 0.0 {
                true => format!("Latency::{shape}(ms({mean}))"),
                false => format!("Latency::{shape}({})", duration(self.latency.mean())),
            };
            add("latency", mean.to_string(), Some(code));
            add("latency-dist", shape.to_owned(), None);
        }
        if self.delivery != Delivery::InTurn {
            add("delivery", "on-time".to_owned(), None);
        } else if mean > 0.0 || self.nemesis.named(Slow.name()).is_some() {
            let code = "Delivery::InTurn".to_owned();
            add("delivery", "in-turn".to_owned(), Some(code));
        }
        if self.links != LinkKind::Unordered {
            let name = self.links.to_string();
            add("links", name.clone(), Some(parsing(&name)));
        }
        if let Some(most) = self.turn_latency {
            add("clock", "virtual".to_owned(), None);
            let code = Some(duration(most));
            add("turn-latency", millis(most).to_string(), code);
        }
        if self.traced {
            add("traced", "true".to_owned(), None);
        }
    }

    fn print_faults(&self, add: &mut Add<'_>) {
        let names: Vec<&str> = self.nemesis.iter().map(|fault| fault.name()).collect();
        if !names.is_empty() {
            add("nemesis", names.join(","), None);
            let interval = seconds(self.nemesis_interval).max(0.001);
            add("nemesis-interval", interval.to_string(), None);
        }
        if !self.probes {
            add("probes", "false".to_owned(), Some("false".to_owned()));
        }
        let time = self.init_timeout;
        if time != Settings::default().init_timeout {
            add(
                "init-timeout",
                seconds(time).to_string(),
                Some(duration(time)),
            );
        }
        if let Some(time) = self.recovery_time {
            let code = Some(duration(time));
            add("recovery-time", seconds(time).to_string(), code);
        }
        if self.require_progress {
            add("require-progress", "true".to_owned(), Some(String::new()));
        }
        for (name, p, fault) in [
            ("p-loss", self.p_loss, Loss.name()),
            ("p-duplicate", self.p_duplicate, Duplicate.name()),
        ] {
            // A schedule has the probability of its fault. Without the fault, a test would use it all the time.
            let is_permanent = self.nemesis.named(fault).is_none();
            if let Some(p) = p {
                add(name, p.to_string(), is_permanent.then(|| format!("{p:?}")));
            }
        }
    }

    fn print_workload(&self, add: &mut Add<'_>) {
        let usual = Settings::default();
        add("rate", self.rate.to_string(), None);
        if self.topology != usual.topology {
            let name = format!("{:?}", self.topology);
            let code = Some(format!("Topology::{name}"));
            add("topology", name.to_lowercase(), code);
        }
        let mut number = |name, value: String| add(name, value.clone(), Some(value));
        if let Some(count) = self.key_count {
            number("key-count", count.to_string());
        }
        if self.max_txn_length != usual.max_txn_length {
            number("max-txn-length", self.max_txn_length.to_string());
        }
        if self.max_writes_per_key != usual.max_writes_per_key {
            number("max-writes-per-key", self.max_writes_per_key.to_string());
        }
        if self.consistency_models != usual.consistency_models {
            let names: Vec<&str> = self.consistency_models.iter().map(|it| it.name()).collect();
            let code: Vec<String> = names.iter().copied().map(parsing).collect();
            let code = Some(format!("[{}]", code.join(", ")));
            add("consistency-models", names.join(","), code);
        }
        if let Some(share) = self.availability {
            let share = share.to_string();
            add("availability", share.clone(), Some(parsing(&share)));
        }
    }

    /// Sets one setting from its text. The folder may come from another person, so the limits of the
    /// options apply.
    fn set(&mut self, name: &str, text: &str) -> Result<(), String> {
        let unknown = || Err("unknown value".to_owned());
        match (name, text) {
            ("latency", _) => self.latency = Latency::constant(time(text, 1e3)?),
            // The names are sorted, so the mean is known.
            ("latency-dist", "constant") => {}
            ("latency-dist", "uniform") => self.latency = Latency::uniform(self.latency.mean()),
            ("latency-dist", "exponential") => {
                self.latency = Latency::exponential(self.latency.mean());
            }
            ("delivery", "in-turn") => self.delivery = Delivery::InTurn,
            ("delivery", "on-time") => self.delivery = Delivery::OnTime,
            // A run in virtual time also names its `turn-latency`.
            ("clock", "virtual") => {}
            ("latency-dist" | "delivery" | "clock", _) => return unknown(),
            ("links", _) => self.links = parse(text)?,
            ("turn-latency", _) => self.turn_latency = Some(time(text, 1e3)?),
            ("traced", _) => self.traced = parse(text)?,
            ("nemesis", _) => {
                let faults = text.split(',').map(faults::named);
                self.nemesis = faults.collect::<Result<Faults, String>>()?;
            }
            ("nemesis-interval", _) => self.nemesis_interval = time(text, 1.0)?,
            ("recovery-time", _) => self.recovery_time = Some(time(text, 1.0)?),
            ("probes", _) => self.probes = parse(text)?,
            ("init-timeout", _) => self.init_timeout = time(text, 1.0)?,
            ("require-progress", _) => self.require_progress = parse(text)?,
            ("p-loss", _) => self.p_loss = Some(within(text, 0.0..=1.0)?),
            ("p-duplicate", _) => self.p_duplicate = Some(within(text, 0.0..=1.0)?),
            ("rate", _) => self.rate = within(text, 0.0..=1e9)?,
            ("topology", _) => self.topology = Topology::named(text)?,
            ("key-count", _) => self.key_count = Some(within(text, 1..=MOST_KEYS)?),
            ("max-txn-length", _) => self.max_txn_length = within(text, 1..=MOST_TXN_LENGTH)?,
            ("max-writes-per-key", _) => self.max_writes_per_key = within(text, 1..=u64::MAX)?,
            ("consistency-models", _) => {
                let models = text.split_terminator(',').map(parse);
                self.consistency_models = models.collect::<Result<_, String>>()?;
            }
            ("availability", _) => self.availability = Some(parse(text)?),
            _ => return Err("unknown setting; a newer Glomer may know it".to_owned()),
        }
        Ok(())
    }
}

impl From<Settings> for BTreeMap<String, String> {
    fn from(settings: Settings) -> BTreeMap<String, String> {
        let printed = settings.printed().into_iter();
        printed.map(|it| (it.name.to_owned(), it.value)).collect()
    }
}

impl TryFrom<BTreeMap<String, String>> for Settings {
    type Error = String;

    fn try_from(texts: BTreeMap<String, String>) -> Result<Settings, String> {
        let mut settings = Settings::default();
        for (name, text) in &texts {
            let set = settings.set(name, text);
            set.map_err(|error| format!("{name:?}: {text:?}: {error}"))?;
        }
        Ok(settings)
    }
}

fn parse<T: FromStr<Err: Display>>(text: &str) -> Result<T, String> {
    text.parse().map_err(|error: T::Err| error.to_string())
}

fn within<T>(text: &str, range: RangeInclusive<T>) -> Result<T, String>
where
    T: FromStr + PartialOrd + Display,
{
    let number = text.parse().ok().filter(|number| range.contains(number));
    number.ok_or_else(|| format!("must be a number from {} to {}", range.start(), range.end()))
}

/// Reads a time in a unit of which a second has `per_second`.
fn time(text: &str, per_second: f64) -> Result<Duration, String> {
    let seconds = within(text, 0.0..=f64::from(u32::MAX) * per_second)? / per_second;
    Ok(Duration::from_secs_f64(seconds).min(LONGEST))
}

/// Returns the number of operations per second, with the fewest digits that give the same interval.
fn rate(interval: Duration) -> f64 {
    let interval = interval.max(Duration::from_nanos(1));
    let exact = 1.0 / seconds(interval);
    let mut rounded = (0..9).filter_map(|digits| format!("{exact:.digits$e}").parse().ok());
    let fits = |rate: &f64| Duration::try_from_secs_f64(1.0 / rate) == Ok(interval);
    rounded.find(fits).unwrap_or(exact)
}

/// Converts a duration with a single division, so that 1.14 s prints as 1.14.
pub fn seconds(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e9
}

/// Converts a duration to milliseconds in the same way.
pub fn millis(time: Duration) -> f64 {
    time.as_nanos() as f64 / 1e6
}

/// Returns the code of a duration.
fn duration(time: Duration) -> String {
    format!("Duration::from_secs_f64({:?})", seconds(time))
}

/// Returns the code that parses a value.
fn parsing(value: &str) -> String {
    format!("{value:?}.parse().unwrap()")
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json, to_value};

    use super::*;

    #[test]
    fn each_setting_is_read_as_it_was_written() {
        let stored = json!({
            "availability": "0.5", "clock": "virtual", "consistency-models": "serializable,read-committed",
            "delivery": "on-time", "key-count": "3", "latency": "0.3", "latency-dist": "uniform",
            "links": "tcp", "max-txn-length": "7", "max-writes-per-key": "9", "nemesis": "kill,loss",
            "nemesis-interval": "1.14", "p-duplicate": "0.25", "p-loss": "0.1", "rate": "33.3",
            "recovery-time": "0", "require-progress": "true", "topology": "tree3", "traced": "true",
            "turn-latency": "7.5", "probes": "false", "init-timeout": "12",
        });
        let settings: Settings = from_value(stored.clone()).unwrap();
        let mean = Duration::from_micros(300);
        assert_eq!(settings.latency, Latency::uniform(mean));
        assert_eq!(settings.nemesis_interval, Duration::from_millis(1_140));
        assert_eq!(to_value(settings).unwrap(), stored);
    }

    #[test]
    fn a_wrong_setting_is_named() {
        for (name, text, problem) in [
            ("latency", "NaN", "must be a number from 0"),
            ("key-count", "0", "must be a number from 1 to 1000000"),
            ("delivery", "never", "unknown value"),
            ("nemesis", "kill,flood", "must be one of partition"),
            ("store", "/elsewhere", "unknown setting"),
        ] {
            let error = from_value::<Settings>(json!({ name: text })).unwrap_err();
            let expected = format!("{name:?}: {text:?}: {problem}");
            assert!(error.to_string().starts_with(&expected), "{error}");
        }
    }
}
