//! What a run needs besides its schedule. The command, `Test` and `run.json` all make this value, and it
//! prints itself: for the page, as options of the command, and as the code of a test.

mod settings;

use std::collections::BTreeMap;
use std::path::Path;

use glomer_runtime::sim::Delivery;
use serde::{Deserialize, Serialize};

pub use self::settings::{Settings, millis, seconds};
use super::tested::Tested;
use crate::drivers::Timing;
use crate::faults::plan::Plan;
use crate::faults::{LinkKind, MessageChange};
use crate::internal::AnyWorkload;

/// The settings and the programs of a run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Case {
    /// The settings that a schedule lacks.
    pub settings: Settings,
    /// The program of the nodes. Empty for a test.
    pub program: NodeProgram,
    /// Arguments of that program.
    pub args: Vec<String>,
    /// The program of `--always`.
    pub always: Option<String>,
    /// The program of `--eventually`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eventually: Option<String>,
    /// The changes of `--what-if`.
    #[serde(with = "changes")]
    pub what_if: Vec<MessageChange>,
}

/// The program of the nodes, by the options that select it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NodeProgram {
    /// Path of the program, or the name of a binary of the package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bin: Option<String>,
    /// Name of an example.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub example: Option<String>,
    /// Name of a package.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub package: Option<String>,
}

impl NodeProgram {
    /// Returns the names and values of the options.
    pub fn options(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let all = [
            ("bin", &self.bin),
            ("example", &self.example),
            ("package", &self.package),
        ];
        all.into_iter()
            .filter_map(|(name, value)| Some((name, value.as_ref()?)))
    }
}

impl Tested {
    /// Returns the settings of the run, without a program.
    #[doc(hidden)]
    pub fn case(&self) -> Case {
        let turn_latency = match self.run.timing {
            Timing::Virtual { turn_latency, .. } => Some(turn_latency),
            Timing::Real { .. } | Timing::Elsewhere => None,
        };
        Case {
            settings: Settings::of(&self.plan, turn_latency, self.expected.availability),
            ..Case::default()
        }
    }
}

impl Case {
    /// Returns the names and values for the page of the run with this plan.
    pub fn described(&self, plan: &Plan) -> Vec<(String, String)> {
        let settings = &self.settings;
        let mut shown: Vec<(String, String)> = Vec::new();
        let mut add = |name: &str, value: String| shown.push((name.to_owned(), value));
        add("workload", plan.workload.to_string());
        add("nodes", plan.setting.nodes.len().to_string());
        add("concurrency", plan.setting.concurrency.to_string());
        add("time-limit", format!("{} s", seconds(plan.time_limit)));
        add("rate", format!("{} per s", settings.rate));
        let (latency, shape) = (millis(settings.latency.mean()), settings.latency.shape());
        add("latency", format!("{latency} ms {shape}"));
        if latency > 0.0 {
            let delivery = match settings.delivery {
                Delivery::InTurn => "in turn, as under Maelstrom",
                Delivery::OnTime => "on time",
            };
            add("delivery", delivery.to_owned());
        }
        if settings.links != LinkKind::Unordered {
            add("links", settings.links.to_string());
        }
        if let Some(most) = settings.turn_latency {
            add("clock", "virtual".to_owned());
            add("turn-latency", format!("0 to {} ms", millis(most)));
        }
        // A test may have faults that the command lacks.
        let faults: Vec<&str> = plan.faults.iter().map(|fault| fault.name()).collect();
        if !faults.is_empty() {
            add("nemesis", faults.join(", "));
            let interval = seconds(settings.nemesis_interval);
            add("nemesis-interval", format!("{interval} s"));
        }
        let chances = [
            ("p-loss", settings.p_loss),
            ("p-duplicate", settings.p_duplicate),
        ];
        for (name, p) in chances {
            if let Some(p) = p {
                add(name, p.to_string());
            }
        }
        for (name, value) in plan.workload.depends_on(&plan.setting) {
            add(name, value);
        }
        shown
    }

    /// Returns the names and values of the options of `glomer test` for this case.
    pub fn options(&self) -> Vec<(String, String)> {
        let named = |name: &str, value: &dyn ToString| (name.to_owned(), value.to_string());
        let program = self.program.options().map(|(name, it)| named(name, it));
        program
            .chain(BTreeMap::from(self.settings.clone()))
            .chain(self.always.iter().map(|it| named("always", it)))
            .chain(self.eventually.iter().map(|it| named("eventually", it)))
            .chain(self.what_if.iter().map(|it| named("what-if", it)))
            .collect()
    }

    /// Returns the arguments of a command that replays the schedule of the run. They name neither the
    /// schedule nor a program.
    pub(crate) fn arguments(&self, workload: &AnyWorkload) -> Vec<String> {
        let command = ["test", "--workload", workload.name()].map(str::to_owned);
        let options = self.settings.printed().into_iter();
        let options = options.flat_map(|it| [format!("--{}", it.name), it.value]);
        command.into_iter().chain(options).collect()
    }

    /// Returns the line of Rust that replays a schedule, for a node with the state type `State`. Returns
    /// `None` for a workload of another crate, whatever its name.
    ///
    /// The disks of processes take no virtual time, so those of the test must not either.
    pub fn as_test(&self, workload: &AnyWorkload, schedule: &Path) -> Option<String> {
        let workload = match workload.name() {
            _ if workload.is_own() => return None,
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
        let calls = self.settings.printed().into_iter();
        let calls =
            calls.filter_map(|it| Some(format!(".{}({})", it.name.replace('-', "_"), it.code?)));
        let calls: String = calls.collect();
        Some(format!(
            "Test::new(workloads::{workload}){calls}.disk_latency(Latency::constant(ms(0)))\
             .schedule_file({schedule:?}).run::<State>().assert_valid();"
        ))
    }
}

/// Changes to messages as texts.
mod changes {
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::faults::MessageChange;

    pub(super) fn serialize<S: Serializer>(
        changes: &[MessageChange],
        output: S,
    ) -> Result<S::Ok, S::Error> {
        output.collect_seq(changes.iter().map(ToString::to_string))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Vec<MessageChange>, D::Error> {
        let texts = Vec::<String>::deserialize(input)?.into_iter();
        texts
            .map(|text| text.parse().map_err(de::Error::custom))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stored::stand_in;
    use crate::verdict::Verdict;
    use crate::workloads::Echo;

    #[test]
    fn an_own_workload_with_a_known_name_gets_no_line_of_code() {
        let line = |workload| Case::default().as_test(&workload, Path::new("s.json"));
        let known = line(AnyWorkload::new(Echo)).unwrap();
        assert!(known.starts_with("Test::new(workloads::Echo)"), "{known}");
        assert_eq!(line(stand_in::workload("echo", Verdict::new(true))), None);
    }
}
