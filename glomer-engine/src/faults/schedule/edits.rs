//! Changes of schedules, which shrinking makes, and other methods that only the crates of Glomer use.

use super::*;

/// The methods of [`Schedule`] that are not part of the API.
pub trait ScheduleExt {
    /// Returns the arguments of the command that created the schedule, as its file has them.
    fn command(&self) -> &[String];

    /// Sets the arguments that [`command`](ScheduleExt::command) returns.
    fn set_command(&mut self, words: Vec<String>);

    /// Returns the schedule without these operations, and without the operations that depend on
    /// them.
    fn without_operations(&self, removed: Range<usize>, workload: &AnyWorkload) -> Schedule;

    /// Returns the schedule with these operations only.
    fn with_operations(&self, kept: &BTreeSet<usize>) -> Schedule;

    /// Returns the schedule up to a time.
    fn until(&self, end: Duration) -> Schedule;

    /// Returns the number of entries in [`Schedule::faults`] that shrinking may remove. Triggers do not
    /// count, because they leave with their writes.
    fn removable_faults(&self) -> usize;

    /// Returns the schedule without some of its [removable](ScheduleExt::removable_faults) faults.
    fn without_faults(&self, removed: Range<usize>) -> Schedule;

    /// Returns the schedule with the values that the nodes' options have in another one.
    fn with_choices_of(&self, other: &Schedule) -> Schedule;

    /// Returns the threads that have operations.
    fn used_threads(&self) -> Vec<usize>;

    /// Returns the schedule without the operations of some threads. The range selects among the
    /// threads that have operations.
    fn without_threads(&self, removed: Range<usize>) -> Schedule;

    /// Returns the schedule without a node, its clients, and the effects on it. The clients of
    /// other nodes stay with their nodes. Each later node takes the name of the one before it, since
    /// programs may count on names without gaps.
    fn without_node(&self, removed: usize) -> Schedule;

    /// Returns the time at which the last operation or fault starts or ends.
    fn last(&self) -> Duration;

    /// Returns whether the schedule has neither operations nor faults.
    fn is_empty(&self) -> bool;

    /// Returns whether the schedule changes the fate of a single message.
    fn changes_messages(&self) -> bool;

    /// Writes the JSON of the schedule with these arguments, a line at a time. `is_shrunk` marks it as
    /// that of a smallest run.
    ///
    /// # Errors
    /// As [`to_json`](Schedule::to_json), and if `output` returns an error.
    fn write_json(
        &self,
        arguments: &[String],
        is_shrunk: bool,
        output: &mut impl Write,
    ) -> io::Result<()>;
}

impl ScheduleExt for Schedule {
    fn command(&self) -> &[String] {
        &self.arguments[..self.arguments.len() - usize::from(self.keeps_order())]
    }

    fn set_command(&mut self, words: Vec<String>) {
        self.arguments.splice(..self.command().len(), words);
    }

    fn without_operations(&self, removed: Range<usize>, workload: &AnyWorkload) -> Schedule {
        let operations = self.operations.iter().map(|op| (op.thread, op.notation()));
        let operations: Vec<(usize, Notation)> = operations.collect();
        let mut kept = BTreeSet::new();
        for (index, needed) in workload.dependencies(&operations).into_iter().enumerate() {
            let has_needed = needed.is_none_or(|needed| kept.contains(&needed));
            if has_needed && !removed.contains(&index) {
                kept.insert(index);
            }
        }
        self.with_operations(&kept)
    }

    fn with_operations(&self, kept: &BTreeSet<usize>) -> Schedule {
        let operations = self.operations.iter().enumerate();
        let operations = operations.filter(|(index, _)| kept.contains(index));
        Schedule {
            operations: operations.map(|(_, op)| op.clone()).collect(),
            ..self.clone()
        }
        .without_idle_triggers()
    }

    fn until(&self, end: Duration) -> Schedule {
        let mut shorter = self.clone();
        shorter.time_limit = end;
        shorter.operations.retain(|op| op.at < end);
        shorter.faults.retain(|fault| fault.begin < end);
        shorter.without_idle_triggers()
    }

    fn removable_faults(&self) -> usize {
        self.faults
            .iter()
            .filter(|entry| entry.trigger().is_none())
            .count()
    }

    fn without_faults(&self, removed: Range<usize>) -> Schedule {
        let mut smaller = self.clone();
        let mut indices = 0..;
        smaller.faults.retain(|entry| {
            entry.trigger().is_some()
                || indices
                    .next()
                    .is_some_and(|index| !removed.contains(&index))
        });
        smaller.without_idle_triggers()
    }

    fn with_choices_of(&self, other: &Schedule) -> Schedule {
        let choices = other
            .faults
            .iter()
            .filter(|fault| fault.meaning() == Meaning::Choice);
        let faults = self
            .faults
            .iter()
            .filter(|fault| fault.meaning() != Meaning::Choice);
        Schedule {
            faults: choices.chain(faults).cloned().collect(),
            ..self.clone()
        }
    }

    fn used_threads(&self) -> Vec<usize> {
        let threads: BTreeSet<usize> = self.operations.iter().map(|op| op.thread).collect();
        threads.into_iter().collect()
    }

    fn without_threads(&self, removed: Range<usize>) -> Schedule {
        let removed = &self.used_threads()[removed];
        let mut smaller = self.clone();
        smaller
            .operations
            .retain(|op| !removed.contains(&op.thread));
        smaller.without_idle_triggers()
    }

    fn without_node(&self, removed: usize) -> Schedule {
        let before = self.nodes.len();
        let nodes = self.nodes[..before - 1].to_vec();
        let indices = self.node_indices();
        let renamed = |name: &str| {
            let node = *indices.get(name).filter(|node| **node != removed)?;
            Some(nodes[node - usize::from(node > removed)].clone())
        };
        let renumbered = |thread: usize| {
            let round = thread / before;
            let node = thread % before;
            let node = node - usize::from(node > removed);
            round * (before - 1) + node
        };
        let of_others = self
            .operations
            .iter()
            .filter(|op| op.thread % before != removed);
        let operations = of_others.map(|op| Planned {
            thread: renumbered(op.thread),
            ..op.clone()
        });
        let operations: Vec<Planned> = operations.collect();
        let faults = self.faults.iter().filter_map(|fault| {
            if matches!(
                fault.meaning(),
                Meaning::Choice | Meaning::FinalCrash(_) | Meaning::Trigger
            ) {
                return Some(fault.clone());
            }
            if fault.meaning() == Meaning::Message {
                return fault.renamed_message(renamed);
            }
            let effects = fault.effects.iter();
            let effects: Vec<NamedEffect> = effects
                .filter_map(|effect| effect.renamed(renamed))
                .collect();
            (!effects.is_empty()).then(|| PlannedFault {
                effects,
                ..fault.clone()
            })
        });
        let faults = faults.collect();
        let removed_threads = (0..self.concurrency).filter(|thread| thread % before == removed);
        let concurrency = self.concurrency - removed_threads.count();
        Schedule {
            nodes,
            operations,
            faults,
            concurrency: concurrency.max(1),
            ..self.clone()
        }
        .without_idle_triggers()
    }

    fn last(&self) -> Duration {
        let operations = self.operations.iter().map(|op| op.at);
        let faults = self.faults.iter();
        let faults = faults.flat_map(|fault| [Some(fault.begin), fault.end].into_iter().flatten());
        operations.chain(faults).max().unwrap_or_default()
    }

    fn changes_messages(&self) -> bool {
        self.faults
            .iter()
            .any(|fault| fault.meaning() == Meaning::Message)
    }

    fn is_empty(&self) -> bool {
        self.operations.is_empty() && self.faults.is_empty()
    }

    fn write_json(
        &self,
        arguments: &[String],
        is_shrunk: bool,
        output: &mut impl Write,
    ) -> io::Result<()> {
        let head = serde_json::to_value(Schedule {
            workload: self.workload.clone(),
            seed: self.seed,
            nodes: self.nodes.clone(),
            concurrency: self.concurrency,
            time_limit: self.time_limit,
            arguments: arguments.to_vec(),
            operations: Vec::new(),
            faults: Vec::new(),
        })?;
        // Older versions of Glomer can read the lower versions.
        let versions = self.faults.iter().map(|fault| match fault.meaning() {
            Meaning::Trigger | Meaning::TimeJump => 6,
            Meaning::FinalCrash(FinalCrash::AfterTurn) => 5,
            Meaning::FinalCrash(_) | Meaning::Crash => 7,
            Meaning::Choice | Meaning::LateCopy | Meaning::Hold => 3,
            Meaning::Message => 2,
            Meaning::Plain => 1,
        });
        let version = versions.fold(if self.keeps_order() { 4 } else { 1 }, u64::max);
        writeln!(output, "{{\n  \"version\": {version},")?;
        if version >= 5 {
            writeln!(output, "  \"keeps-order\": {},", self.keeps_order())?;
        }
        if is_shrunk {
            writeln!(output, "  \"shrunk\": true,")?;
        }
        let names = [
            "workload",
            "seed",
            "nodes",
            "concurrency",
            "time-limit",
            "arguments",
        ];
        for name in names {
            if let Some(value) = head.get(name) {
                writeln!(output, "  \"{name}\": {value},")?;
            }
        }
        write!(output, "  \"operations\": ")?;
        write_lines(&self.operations, output)?;
        write!(output, ",\n  \"faults\": ")?;
        write_lines(&self.faults, output)?;
        writeln!(output, "\n}}")
    }
}
