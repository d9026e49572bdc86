//! Prints a case as command-line options, as `Test` method calls, and for the report page.

use std::path::Path;

use glomer_engine::faults::LinkKind;
use glomer_engine::faults::plan::Plan;
use glomer_engine::internal::AnyWorkload;
use glomer_runtime::sim::Delivery;

use super::forms::SPARED;
use super::{Case, InReplay, millis, seconds};
use crate::printable::quoted;

/// The way in which a user gives settings.
#[derive(Clone, Copy, Debug)]
pub enum Style {
    /// Options of the command.
    Options,
    /// Methods of `Test`.
    Calls,
}

impl Style {
    /// Returns the name of a field as the user writes it.
    pub fn name(self, field: &str) -> String {
        match self {
            Style::Options => format!("--{}", field.replace('_', "-")),
            Style::Calls => format!("`{field}`"),
        }
    }
}

/// Returns the words of an option with its value.
pub fn option(field: &str, value: impl ToString) -> Vec<String> {
    let name = Style::Options.name(field);
    let value = value.to_string();
    if value.starts_with('-') {
        vec![format!("{name}={value}")]
    } else {
        vec![name, value]
    }
}

impl Case {
    /// Stands for the arguments of the nodes in the files that people share.
    pub const OMITTED_ARGUMENTS: &str = "<arguments>";

    /// Returns the case for a schedule or a page. It omits the arguments of the nodes, which may have a secret.
    #[must_use]
    pub fn shareable(&self) -> Case {
        let mut case = self.clone();
        if !case.args.is_empty() {
            case.args = vec![Case::OMITTED_ARGUMENTS.to_owned()];
        }
        case
    }

    /// Returns the options of the command for the settings and the programs.
    pub fn options(&self) -> Vec<String> {
        // A test may have only faults that the command lacks.
        let settings = self
            .entries()
            .into_iter()
            .filter(|entry| !entry.text.is_empty());
        let choices = self
            .choices
            .iter()
            .map(|(name, value)| format!("{name}={value}"));
        let programs = self.program.options().chain(self.state_checks());
        (programs.flat_map(|(name, value)| option(name, value)))
            .chain(settings.flat_map(|entry| option(entry.name, entry.text)))
            .chain(choices.flat_map(|choice| option("choose", choice)))
            .chain(
                self.what_if
                    .iter()
                    .flat_map(|change| option("what_if", change)),
            )
            .collect()
    }

    /// Returns the arguments of `glomer` for this case, with further options.
    pub fn arguments(&self, workload: &AnyWorkload, further: &[String]) -> Vec<String> {
        let command = ["test", "-w", workload.name()].map(str::to_owned);
        [&command, &*self.options(), further, &self.node_arguments()].concat()
    }

    /// Returns the end of a command, which has the arguments of the nodes.
    pub fn node_arguments(&self) -> Vec<String> {
        let separator = self.args.first().map(|_| "--".to_owned());
        separator.into_iter().chain(self.args.clone()).collect()
    }

    /// Returns the options that change a replay, and that this case has and the `given` one lacks.
    pub fn added_to(&self, given: &Case) -> Vec<String> {
        let all = self.entries().into_iter();
        let given = given.entries();
        let added =
            all.filter(|entry| entry.in_replay == InReplay::Applies && !given.contains(entry));
        added
            .flat_map(|entry| option(entry.name, entry.text))
            .collect()
    }

    /// Returns the line of Rust that keeps a failure as a test, for a node with this state type and a copy
    /// of the schedule in `file`. Returns `None` for a custom workload, whatever its name, and for a fault that
    /// needs the tracer.
    pub fn as_test(&self, workload: &AnyWorkload, state: &str, file: &Path) -> Option<String> {
        let workload = match workload.name() {
            _ if workload.is_custom() || self.faults().any(|fault| fault.needs_tracer()) => {
                return None;
            }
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
        Some(format!(
            "Test::new(workloads::{workload}).regression({file:?}).run::<{state}>().assert_valid();"
        ))
    }

    /// Returns the names and values for the page of the run with this plan.
    pub fn described(&self, plan: &Plan) -> Vec<(String, String)> {
        let mut shown: Vec<(String, String)> = Vec::new();
        let mut add = |name: &str, value: String| shown.push((name.to_owned(), value));
        add("workload", plan.workload.to_string());
        let program = self
            .program
            .options()
            .flat_map(|(name, value)| option(name, value));
        let program: Vec<String> = program
            .map(|word| quoted(&word))
            .chain(self.shareable().args)
            .collect();
        if !program.is_empty() {
            add("program", program.join(" "));
        }
        add("nodes", plan.setting.nodes.len().to_string());
        if let Some(names) = &self.client_nodes {
            add("client-nodes", names.join(", "));
        }
        let given = if plan.schedule.is_none() {
            self.concurrency
        } else {
            None
        };
        add(
            "concurrency",
            given.map_or(plan.setting.concurrency.to_string(), |clients| {
                clients.to_string()
            }),
        );
        add("time-limit", format!("{} s", seconds(plan.time_limit)));
        add(
            "rate",
            format!(
                "{} per s",
                self.rate
                    .or(plan.interval.map(|interval| 1.0 / seconds(interval)))
                    .unwrap_or(0.0)
            ),
        );
        let latency = millis(plan.latency.mean());
        let shape = plan.latency.shape();
        add("latency", format!("{latency} ms {shape}"));
        if latency > 0.0 {
            let delivery = match plan.delivery {
                Delivery::InTurn => "in turn, as under Maelstrom",
                Delivery::OnTime => "on time",
            };
            add("delivery", delivery.to_owned());
        }
        if plan.setting.links != LinkKind::Unordered {
            add("links", plan.setting.links.to_string());
        }
        if let Some(max) = self.turn_latency_of(plan) {
            add("clock", "virtual".to_owned());
            add("turn-latency", format!("0 to {} ms", millis(max)));
        }
        // A test may have faults that the command lacks.
        let faults: Vec<&str> = plan.faults.iter().map(|fault| fault.name()).collect();
        if !faults.is_empty() {
            add("nemesis", faults.join(", "));
            let interval = seconds(plan.nemesis_interval);
            add("nemesis-interval", format!("{interval} s"));
            if plan.setting.faults_in_rounds {
                add("nemesis-timing", "rounds".to_owned());
            }
        }
        if let Some(spare) = &self.spare {
            add("spare", (SPARED.text)(spare));
        }
        if plan.setting.partitions_services {
            add("partition-services", "true".to_owned());
        }
        if let Some(timeout) = plan.setting.client_timeout {
            add("client-timeout", format!("{} s", seconds(timeout)));
        }
        let chances = [("p-loss", plan.p_loss), ("p-duplicate", plan.p_duplicate)];
        for (name, p) in chances {
            if let Some(p) = p {
                add(name, p.to_string());
            }
        }
        for (name, value) in plan.workload.depends_on(&plan.setting) {
            add(name, value);
        }
        if !self.what_if.is_empty() {
            let changes: Vec<String> = self.what_if.iter().map(ToString::to_string).collect();
            add("what-if", changes.join(", "));
        }
        shown
    }

    /// Returns those of the [described](Case::described) settings that are not left to their defaults.
    pub fn listed(&self, plan: &Plan) -> Vec<(String, String)> {
        let names = self
            .entries()
            .into_iter()
            .map(|entry| entry.name.replace('_', "-"));
        let names: Vec<String> = names.chain(["what-if".to_owned()]).collect();
        let all = self.described(plan).into_iter();
        all.filter(|(name, _)| names.contains(name)).collect()
    }
}
