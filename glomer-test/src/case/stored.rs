//! The stored forms of a case. `run.json` and a [`Schedule`] have its settings by the names of their options.

use std::collections::BTreeMap;
use std::sync::Arc;

use glomer_checkers_core::internal::Name;
use glomer_engine::faults::plan::Plan;
use glomer_engine::faults::schedule::{Schedule, TestCheck};
use glomer_engine::faults::{Duplicate, Fault, Loss, Needs};
use glomer_engine::internal::{AnyWorkload, options_in};
use serde::{Deserialize, Serialize};

use super::forms::BOOL;
use super::ignored::check_faults;
use super::{Case, DeliveryOrder, NodeProgram, Style};

/// A case that replays a schedule.
#[derive(Debug)]
pub struct Replay {
    /// The case.
    pub case: Case,
    /// The settings of the schedule.
    pub recorded: Case,
    /// What the replay changes or lacks.
    pub warnings: Vec<String>,
}

impl Case {
    /// Returns the settings that a run stores beside the fields of its schedule. They name the turn
    /// latency, so that another default in a later version does not change the run.
    #[must_use]
    pub fn to_record(&self, plan: &Plan) -> Case {
        Case {
            turn_latency: self.turn_latency_of(plan),
            lose_replies: plan.setting.loses_replies.then_some(true),
            choices: BTreeMap::new(),
            ..self.clone().without_size()
        }
    }

    /// Returns the settings for the schedule of this run. They lack the arguments of the nodes, which may have a secret.
    pub fn schedule_settings(&self, plan: &Plan) -> BTreeMap<String, String> {
        let mut case = self.to_record(plan);
        case.client_nodes = None;
        case.delivery.get_or_insert(DeliveryOrder::InTurn);
        let mut settings = case.settings();
        // A test may have only faults that the command lacks.
        settings.retain(|_, text| !text.is_empty());

        for (name, program) in self.program.options().chain(self.state_checks()) {
            settings.insert(name.to_owned(), program.clone());
        }
        for (name, is_set) in [
            ("has-arguments", !self.args.is_empty()),
            ("calms-down", self.calms_down),
        ] {
            settings.extend(is_set.then(|| (name.to_owned(), true.to_string())));
        }
        if let Some(challenge) = &self.targets_of
            && !self.rules.is_shrunk
        {
            settings.insert("targets-of".to_owned(), challenge.clone());
        }
        settings
    }

    fn settings(&self) -> BTreeMap<String, String> {
        let entries = self.entries().into_iter();
        entries
            .map(|entry| (entry.name.replace('_', "-"), entry.text))
            .collect()
    }

    fn without_size(self) -> Case {
        Case {
            nodes: None,
            node_count: None,
            concurrency: None,
            time_limit: None,
            ..self
        }
    }

    /// Returns the case that replays a schedule, and warnings about what the replay changes or lacks. `given` has the
    /// settings of this case that the user chose, and `checks` those of a `Test`.
    ///
    /// # Errors
    /// If the schedule has a wrong setting, or needs what this case lacks.
    pub fn prepare_replay(
        mut self,
        given: &Case,
        workload: &AnyWorkload,
        schedule: &Arc<Schedule>,
        checks: &[TestCheck],
        style: Style,
    ) -> Result<Replay, String> {
        let recorded = Case::recorded_in(schedule)?;
        // Sparing may leave a fault without a target.
        if recorded.spare.is_none() {
            check_faults(schedule)?;
        }
        self.check_checks(schedule, &recorded, checks, style)?;

        let plan = self.unchecked_plan(workload, 0);
        let mut warnings = given.replaced(&plan, schedule, &recorded, style);
        self.rules.is_shrunk = schedule.is_shrunk;
        let mut case = self.replaying(Arc::clone(schedule), recorded.clone());
        case.rules.is_replay = true;
        warnings.extend(case.lacking(&recorded, style));
        Ok(Replay {
            case,
            recorded,
            warnings,
        })
    }

    /// Reads the case of a schedule.
    ///
    /// # Errors
    /// If a setting is unknown, or its value is wrong.
    pub fn recorded_in(schedule: &Schedule) -> Result<Case, String> {
        let mut case = Case {
            client_nodes: schedule.client_nodes.clone(),
            ..Case::default()
        };
        for (name, text) in &schedule.settings {
            let read = case.read_setting(name, text);
            read.map_err(|error| format!("the setting {name:?}: {text:?}: {error}"))?;
        }
        if schedule.has_common_defaults() {
            case.delivery.get_or_insert(DeliveryOrder::OnTime);
        }

        for (name, text) in options_in(&schedule.typed_command) {
            if name == "what-if" {
                case.what_if.push(text.parse()?);
            }
        }
        if let Some(start) = schedule.typed_command.iter().position(|word| word == "--") {
            case.args = schedule.typed_command[start + 1..].to_vec();
        }
        Ok(case)
    }

    fn read_setting(&mut self, name: &str, text: &str) -> Result<(), String> {
        let program = Some(text.to_owned());
        match name {
            "bin" => self.program.bin = program,
            "package" => self.program.package = program,
            "example" => self.program.example = program,
            "always" => self.always = program,
            "eventually" => self.eventually = program,
            "what-if" => return Err("use the key \"message-changes\" instead".to_owned()),
            "has-arguments" => self
                .args
                .extend((BOOL.read)(text)?.then(|| Case::OMITTED_ARGUMENTS.to_owned())),
            "calms-down" => self.calms_down = (BOOL.read)(text)?,
            // Before version 17, these two stood for `deny`.
            "requires-replies" => self.add_denied((BOOL.read)(text)?.then_some(Name::Unanswered)),
            "requires-replication" => {
                self.add_denied((BOOL.read)(text)?.then_some(Name::NotReplicated));
            }
            "targets-of" => self.targets_of = Some(text.to_owned()),
            "nodes" | "node-count" | "client-nodes" | "concurrency" | "time-limit" => {
                return Err("the schedule has a key of its own for this; edit that key".to_owned());
            }
            _ => self
                .set(name, text)
                .ok_or("unknown setting; use the name of an option that describes a run")??,
        }
        Ok(())
    }

    /// Returns whether the given client nodes belong to another cluster than that of a schedule with its own.
    /// Shrinking renames nodes, so their names may mean other nodes there.
    pub(super) fn has_other_cluster(&self, schedule: &Schedule, recorded: &Case) -> bool {
        let count = self.node_count.or(self.nodes.as_ref().map(Vec::len));
        let mut given = self.client_nodes.iter().flatten();
        recorded.client_nodes.is_some()
            && (self.rules.is_shrunk
                || count.is_some_and(|count| count != schedule.nodes.len())
                || given.any(|name| !schedule.nodes.contains(name)))
    }

    /// Returns the case that replays a schedule. It has the `recorded` value of each setting that the user did not
    /// give, but no recorded program, because the schedule may come from another person.
    #[must_use]
    pub(crate) fn replaying(mut self, schedule: Arc<Schedule>, mut recorded: Case) -> Case {
        // The latency of a swarm is only the limit of what the recorded seed drew.
        if self.swarm && !schedule.settings.is_empty() {
            self.latency = None;
            self.latency_dist = None;
        }
        if self.has_other_cluster(&schedule, &recorded) {
            self.client_nodes = None;
        }
        // Leave out what the given settings rule out.
        self.clock = self.clock.or(recorded.clock);
        if !self.is_virtual() {
            recorded.turn_latency = None;
            recorded.disk_latency = None;
            recorded.traced = None;
            recorded.links = None;
            recorded.partition_services = None;
        }
        recorded
            .require_progress
            .take_if(|_| self.probes == Some(false));
        recorded.probes.take_if(|_| self.requires_every_node());
        recorded
            .require_failover
            .take_if(|_| self.probes == Some(false) || self.require_progress == Some(false));
        // A fault that never begins would turn off a probability that applied during the whole recorded run.
        for (fault, given, then) in [
            (Loss.name(), self.p_loss, recorded.p_loss),
            (Duplicate.name(), self.p_duplicate, recorded.p_duplicate),
        ] {
            if given.is_none() && then.is_some() && !recorded.has_fault(fault) {
                self.nemesis = Some(
                    self.faults()
                        .filter(|other| other.name() != fault)
                        .cloned()
                        .collect(),
                );
            }
        }
        let possible = recorded
            .faults()
            .filter(|fault| self.is_virtual() || fault.needs() == Needs::Nothing);
        let further = possible.filter(|fault| !self.has_fault(fault.name()));
        self.nemesis = Some(self.faults().chain(further).cloned().collect());
        self.calms_down |= recorded.calms_down;
        self.add_denied(recorded.deny.take().into_iter().flatten());
        self.targets_of = recorded.targets_of.take();
        self.schedule = Some(schedule);
        self.or(recorded).without_size()
    }
}

/// A case in `run.json`.
#[derive(Serialize, Deserialize)]
pub(super) struct CaseFile {
    settings: BTreeMap<String, String>,
    program: NodeProgram,
    args: Vec<String>,
    always: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    eventually: Option<String>,
    what_if: Vec<String>,
}

impl From<Case> for CaseFile {
    fn from(case: Case) -> CaseFile {
        CaseFile {
            settings: case.settings(),
            program: case.program,
            args: case.args,
            always: case.always,
            eventually: case.eventually,
            what_if: case.what_if.iter().map(ToString::to_string).collect(),
        }
    }
}

impl TryFrom<CaseFile> for Case {
    type Error = String;

    fn try_from(file: CaseFile) -> Result<Case, String> {
        let mut case = Case {
            program: file.program,
            args: file.args,
            always: file.always,
            eventually: file.eventually,
            what_if: file
                .what_if
                .iter()
                .map(|change| change.parse())
                .collect::<Result<_, String>>()?,
            ..Case::default()
        };
        for (name, text) in &file.settings {
            let unknown = || Err("unknown setting; a newer Glomer may know it".to_owned());
            let set = case.set(name, text).unwrap_or_else(unknown);
            set.map_err(|error| format!("{name:?}: {text:?}: {error}"))?;
        }
        Ok(case)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::{Value, from_value, json, to_value};

    use super::*;
    use crate::case::LatencyDist;

    fn read(settings: &Value) -> serde_json::Result<Case> {
        from_value(json!({"settings": settings, "program": {}, "args": [], "what_if": []}))
    }

    #[test]
    fn the_words_of_an_earlier_version_are_read_as_the_user_typed_them() {
        let typed = "test -qw echo --rate=5 -nn1 -n n2 --test-count 3 --traced --nemesis kill --rate 6 --bin=-b \
        --nemesis=network --require-progress -- --rate 7 --";
        let arguments: Vec<&str> = typed.split(' ').collect();
        let file = json!({
            "workload": "echo", "seed": 0, "nodes": ["n0"], "concurrency": 1, "time-limit": 1,
            "arguments": arguments, "operations": [], "faults": [],
        });
        let case = Case::recorded_in(&from_value(file).unwrap()).unwrap();
        let expected = "--bin=-b --delivery in-turn --traced true --turn-latency 2 --nemesis kill,network --rate 6 \
        --require-progress true";
        assert_eq!(case.options().join(" "), expected);
        assert_eq!(case.args, ["--rate", "7", "--"]);
    }

    #[test]
    fn each_setting_is_read_as_it_was_written() {
        let stored = json!({
            "availability": "0.5", "clock": "virtual", "consistency-models": "serializable,read-committed",
            "delivery": "on-time", "key-count": "3", "latency": "0.3", "latency-dist": "uniform",
            "links": "tcp", "max-txn-length": "7", "max-writes-per-key": "9", "nemesis": "kill,loss",
            "nemesis-interval": "1.14", "p-duplicate": "0.25", "p-loss": "0.1", "rate": "33.3",
            "recovery-time": "0", "require-progress": "true", "topology": "tree3", "traced": "true",
            "turn-latency": "7.5", "partition-services": "true", "client-timeout": "2.5",
            "probes": "false", "init-timeout": "12", "disk-latency": "uniform:0.5",
        });
        let case = read(&stored).unwrap();
        assert_eq!(case.latency, Some(Duration::from_micros(300)));
        assert_eq!(case.latency_dist, Some(LatencyDist::Uniform));
        assert_eq!(case.nemesis_interval, Some(Duration::from_millis(1_140)));
        assert_eq!(to_value(case).unwrap()["settings"], stored);
    }

    #[test]
    fn a_wrong_setting_is_named() {
        for (name, text, problem) in [
            ("latency", "NaN", "must be a number from 0"),
            (
                "key-count",
                "0",
                "must be an integer above 0, and at most 1000000",
            ),
            ("delivery", "never", "unknown value"),
            ("nemesis", "kill,flood", "must be one of partition"),
            ("store", "/elsewhere", "unknown setting"),
        ] {
            let error = read(&json!({ name: text })).unwrap_err();
            let expected = format!("{name:?}: {text:?}: {problem}");
            assert!(error.to_string().starts_with(&expected), "{error}");
        }
    }
}
