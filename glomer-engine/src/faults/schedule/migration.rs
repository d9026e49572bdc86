//! Reads versions 1 to 12 of `schedule.json`.
//!
//! These have their settings as a command line. Everything but the operations poses as a fault, under a reserved name
//! or with a tagged value.
//!
//! | version | adds |
//! | --- | --- |
//! | 2 | the fault `message`, with a value such as `"drop:n1:n4:3"` |
//! | 3 | the fault `choice`, with a value such as `["pre_vote" "true"]`; `hold`, whose effect `partition` holds messages; `late-copy`, whose effect `duplicate` delays the copies |
//! | 4 | the message order of `--delivery in-turn` |
//! | 5 | the key `keeps-order`; the final crash, as the fault `power-loss` with the value `:after-probes` |
//! | 6 | the fault `trigger`; `time-jump`, whose value `:wall-clock` lets the effect `leap` set a wall clock |
//! | 7 | the tag `#glomer/crash`; the final crashes `[:after-probes :kill]` and `[:after-probes :power-loss]` |
//! | 8 to 10 | `:from-step` and `:in-restart` in that tag, and patterns for paths |
//! | 11 | the tag `#glomer/timing`, with `:tail-latency` or `:any-order?` |
//! | 12 | draws by time, unless the key `draws-by-count` is set; the key `shuffles-links` in place of `:any-order?` |

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use serde::Deserialize;

use super::check::ScheduleError;
use super::effects::NamedEffect;
use super::file::{FaultEntry, ScheduleFile, TriggerEntry};
use super::forms::{integer, seconds};
use super::{FinalCrash, Modes, Planned, Schedule};
use crate::faults::step_kind::Verb;
use crate::faults::{Aimed, TimeJump};

/// The options that were settings of a run. Others, such as `--store`, changed no replay.
const SETTINGS: &str = "bin package example always eventually client-nodes latency latency-dist delivery links \
    clock traced turn-latency nemesis nemesis-interval nemesis-targets nemesis-timing partition-services lose-replies \
    p-loss p-duplicate rate key-count max-txn-length max-writes-per-key topology probes client-timeout init-timeout \
    recovery-time require-progress require-failover tolerate-panics consistency-models availability disk-latency";

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct OldFile {
    #[serde(default)]
    version: u64,
    workload: String,
    #[serde(deserialize_with = "integer::deserialize")]
    seed: u64,
    nodes: Vec<String>,
    #[serde(deserialize_with = "integer::deserialize")]
    concurrency: usize,
    #[serde(with = "seconds")]
    time_limit: Duration,
    #[serde(default)]
    arguments: Vec<String>,
    shrunk: Option<bool>,
    keeps_order: Option<bool>,
    #[serde(default)]
    shuffles_links: bool,
    draws_by_count: Option<bool>,
    operations: Vec<Planned>,
    faults: Vec<FaultEntry>,
}

pub(super) fn read(text: &str, path: &Path) -> serde_json::Result<Schedule> {
    let mut old: OldFile = serde_json::from_str(text)?;
    // A schedule that serde wrote has its modes among the arguments.
    let mut take_flag = |flag: &str| old.arguments.extract_if(.., |word| word == flag).count() > 0;
    let modes = Modes {
        keeps_order: take_flag("--keeps-order") || old.keeps_order.unwrap_or(old.version >= 4),
        shuffles_links: take_flag("--shuffles-links") || old.shuffles_links,
        draws_by_count: take_flag("--draws-by-count")
            || old.draws_by_count.unwrap_or(old.version < 12),
        ..Modes::default()
    };
    let mut file = ScheduleFile {
        workload: old.workload,
        seed: old.seed,
        nodes: old.nodes,
        concurrency: old.concurrency,
        time_limit: old.time_limit,
        // At first, only the path said so.
        shrunk: old
            .shrunk
            .unwrap_or_else(|| path.ends_with("smallest/schedule.json")),
        modes,
        operations: old.operations.into(),
        ..ScheduleFile::default()
    };

    // For each list of the new file, the indices of its entries among the old faults.
    let mut origins: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (index, entry) in old.faults.into_iter().enumerate() {
        let invalid = |problem| ScheduleError::at("faults", index, problem).in_text(text);
        let list = add_entry(&mut file, entry).map_err(invalid)?;
        origins.entry(list).or_default().push(index);
    }
    add_settings(&mut file, &old.arguments);

    let mut schedule = file.into_schedule().map_err(|mut error| {
        if let Some((indices, index)) = origins.get(error.key).zip(error.index) {
            error = ScheduleError::at("faults", indices[index], error.problem);
        }
        error.in_text(text)
    })?;
    schedule.typed_command = old.arguments;
    Ok(schedule)
}

impl Schedule {
    /// Returns whether a missing setting has one default for `Test` and the command. An older file leaves it to them.
    #[doc(hidden)]
    pub fn has_common_defaults(&self) -> bool {
        self.typed_command.is_empty() && !self.settings.is_empty()
    }
}

fn add_settings(file: &mut ScheduleFile<'_>, words: &[String]) {
    let settings = &mut file.settings;
    for (name, value) in options_in(words) {
        let name = name.replace('_', "-");
        if SETTINGS.split(' ').any(|known| known == name) {
            settings.insert(name, value);
        }
    }
    let client_nodes = settings.remove("client-nodes");
    file.client_nodes = client_nodes.map(|names| names.split(',').map(str::to_owned).collect());

    let has_program = ["bin", "package", "example"]
        .iter()
        .any(|name| settings.contains_key(*name));
    let is_of_test = !has_program
        && settings
            .get("clock")
            .is_some_and(|clock| clock == "virtual");
    let mut imply = |name: &str, value: &str| {
        settings.entry(name.to_owned()).or_insert(value.to_owned());
    };
    // Only a whole command implies defaults. The schedule of a test may have options alone.
    if words.first().is_some_and(|word| !word.starts_with('-')) {
        imply("turn-latency", "2");
        imply("delivery", "in-turn");
        if is_of_test {
            imply("disk-latency", "exponential:1");
        }
    }
    if words.iter().rev().skip(1).any(|word| word == "--") {
        imply("has-arguments", "true");
    }

    let mut effects = file.faults.iter().flat_map(|fault| &fault.effects);
    file.modes.wakes_first = !has_program
        && effects.any(|effect| {
            matches!(
                effect,
                NamedEffect::Pause(_) | NamedEffect::Rate(..) | NamedEffect::Leap(..)
            )
        });
}

/// Returns the options of a stored command line by their names without dashes, in their order. Earlier versions and
/// Maelstrom stored the line as the user typed it.
pub fn options_in(words: &[String]) -> Vec<(&str, String)> {
    let mut words = words.iter().take_while(|word| *word != "--").peekable();
    let is_value = |word: &&String| !word.starts_with('-') || word.parse::<f64>().is_ok();
    let mut options: Vec<(&str, String)> = Vec::new();
    while let Some(word) = words.find(|word| !is_value(word)) {
        let word = word.trim_start_matches('-');
        let (name, value) = word
            .split_once('=')
            .unwrap_or_else(|| (word, words.next_if(is_value).map_or("true", |value| value)));
        let adds_up = matches!(name, "nemesis" | "consistency-models");
        match adds_up
            .then(|| options.iter_mut().find(|option| option.0 == name))
            .flatten()
        {
            Some((_, earlier)) => earlier.extend([",", value]),
            None => options.push((name, value.to_owned())),
        }
    }
    options
}

/// Adds an entry of the old faults under the key that it stands for, and returns that key. A custom fault may have the
/// name of a later built-in one, so the value counts, too.
fn add_entry(file: &mut ScheduleFile<'_>, entry: FaultEntry) -> Result<&'static str, String> {
    match (&*entry.fault, &*entry.value.to_string()) {
        ("choice", _) => {
            let names = entry
                .value
                .as_seq()
                .unwrap_or_default()
                .iter()
                .map(Edn::name);
            let [Some(name), Some(value)] = names.collect::<Vec<_>>()[..] else {
                return Err(
                    r#"a choice needs a name and a value, such as ["pre_vote" "true"]"#.to_owned(),
                );
            };
            file.choices.insert(name.to_owned(), value.to_owned());
            Ok("choices")
        }
        ("message", _) => {
            file.message_changes
                .push(entry.value.name().unwrap_or_default().to_owned());
            Ok("message-changes")
        }
        ("power-loss", ":after-probes") => Ok(add_final_crash(file, FinalCrash::AfterTurn)),
        ("power-loss", "[:after-probes :kill]") => Ok(add_final_crash(file, FinalCrash::Kill)),
        ("power-loss", "[:after-probes :power-loss]") => {
            Ok(add_final_crash(file, FinalCrash::PowerLoss))
        }
        ("trigger", ":acknowledged-write") => {
            let (Some(end), []) = (entry.end, &entry.effects[..]) else {
                return Err("a trigger needs an \"end\", and no effects".to_owned());
            };
            let begin = entry.begin;
            file.triggers.push(TriggerEntry { begin, end });
            Ok("triggers")
        }
        _ => {
            let fault = with_plain_effects(entry, file)?;
            file.faults.push(fault);
            Ok("faults")
        }
    }
}

fn add_final_crash(file: &mut ScheduleFile<'_>, crash: FinalCrash) -> &'static str {
    file.final_crash.get_or_insert(crash);
    "final-crash"
}

/// Moves what the name and the value of a fault say into its effects.
fn with_plain_effects(
    mut entry: FaultEntry,
    file: &mut ScheduleFile<'_>,
) -> Result<FaultEntry, String> {
    let is_keyword = |name: &str| entry.value == Edn::kw(name);
    let is_time_jump = entry.fault == "time-jump" && is_keyword(TimeJump::TARGET);
    let is_hold = entry.fault == "hold" || is_keyword(Aimed::HOLD_TARGET);
    for effect in &mut entry.effects {
        *effect = match effect.clone() {
            NamedEffect::Leap(node, offset) if is_time_jump => NamedEffect::WallClock(node, offset),
            NamedEffect::Duplicate(p) if entry.fault == "late-copy" => NamedEffect::LateCopy(p),
            NamedEffect::Partition(grudge) if is_hold => NamedEffect::Hold(grudge),
            other => other,
        };
    }

    // The target of a crash may have the tag of a timing.
    while let Edn::Tagged(tag, details) = entry.value.clone()
        && tag.starts_with("glomer/")
    {
        let invalid = || {
            format!(
                "#{tag} {details} is not valid; correct it, or use the effects that docs/formats.md lists"
            )
        };
        let is_known = tag == "glomer/crash" || tag == "glomer/timing";
        let details = details.as_map().filter(|_| is_known).ok_or_else(invalid)?;
        entry.value = Edn::Nil;
        for (key, value) in details {
            add_detail(&mut entry, key, value, &mut file.modes).ok_or_else(invalid)?;
        }
    }
    entry.effects.extend(one_message(&entry.value, &file.nodes));
    Ok(entry)
}

fn add_detail(entry: &mut FaultEntry, key: &Edn, value: &Edn, modes: &mut Modes) -> Option<()> {
    let effects = &mut entry.effects;
    match (key.name()?, value, value.as_seq()) {
        ("target", ..) => entry.value = value.clone(),
        ("after-steps", Edn::Int(steps), _) => {
            effects.push(NamedEffect::AfterSteps((*steps).try_into().ok()?))
        }
        ("in-restart", Edn::Int(steps), _) => {
            effects.push(NamedEffect::InRestart((*steps).try_into().ok()?))
        }
        ("from-step", _, None) if value.name()? == "never" => {
            effects.push(NamedEffect::FromStep(None))
        }
        ("from-step", _, Some([verb, object])) => {
            let verb: Verb = serde_json::from_value(verb.name()?.into()).ok()?;
            effects.push(NamedEffect::FromStep(Some((
                verb,
                object.name()?.to_owned(),
            ))));
        }
        ("drops-unsynced?", Edn::Bool(drops), _) => {
            for effect in effects {
                if *drops && let NamedEffect::Kill(node) = effect {
                    *effect = NamedEffect::PowerLoss(node.clone());
                }
            }
        }
        ("any-order?", Edn::Bool(shuffles), _) => modes.shuffles_links |= shuffles,
        ("tail-latency", _, Some([Edn::Float(p), Edn::Int(millis)])) => {
            effects.push(NamedEffect::TailLatency(*p, *millis as f64 / 1e3));
        }
        _ => return None,
    }
    Some(())
}

/// Returns the effect of a value such as `{:drop-next ["n0" "n1" "vote"]}`.
fn one_message(value: &Edn, nodes: &[String]) -> Option<NamedEffect> {
    let (how, link) = ["drop-next", "delay-next", "hold-next"]
        .into_iter()
        .find_map(|how| Some((how, value.get(how)?.as_seq()?)))?;
    let node = |index: usize| {
        nodes
            .iter()
            .find(|node| link.get(index).and_then(Edn::name) == Some(node))
    };
    let from = node(0)?.clone();
    let to = node(1)?.clone();
    let kind = link.get(2)?.name()?.to_owned();
    Some(match how {
        "drop-next" => NamedEffect::DropNext(from, to, kind),
        "delay-next" => NamedEffect::DelayNext(from, to, kind, link.get(3)?.as_int()? as f64 / 1e3),
        _ => NamedEffect::HoldNext(from, to, kind),
    })
}
