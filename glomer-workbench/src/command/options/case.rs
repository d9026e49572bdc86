//! Converts between the options and the [`Case`] of a run.

use clap::{Args as _, Command, FromArgMatches};
use glomer_runtime::sim::{Delivery, Latency};

use super::{ClockKind, DeliveryOrder, GivenArguments, LatencyDist, TestOptions};
use crate::command::program::{self, ProgramOptions};
use crate::faults::plan::Plan;
use crate::outcome::case::{Case, Settings, millis, seconds};

impl TestOptions {
    /// Returns the case of the run with these options and this plan.
    pub(in crate::command) fn case(&self, plan: &Plan) -> Case {
        Case {
            settings: Settings {
                traced: self.traced,
                ..Settings::of(plan, self.turn_latency(plan.seed), self.availability)
            },
            program: (&self.program).into(),
            args: self.args.clone(),
            always: self.always.last().map(|it| it.display().to_string()),
            eventually: self.eventually.last().map(|it| it.display().to_string()),
            what_if: self.what_if.clone(),
        }
    }

    /// Returns the options that repeat a case. All others have their defaults.
    pub(in crate::command) fn of_case(workload: &str, case: Case) -> TestOptions {
        let arguments = GivenArguments::of_case(workload, &case);
        let Settings {
            latency,
            delivery,
            links,
            turn_latency,
            traced,
            nemesis,
            nemesis_interval,
            recovery_time,
            probes,
            init_timeout,
            require_progress,
            p_loss,
            p_duplicate,
            rate,
            topology,
            key_count,
            max_txn_length,
            max_writes_per_key,
            consistency_models,
            availability,
        } = case.settings;
        let defaults = TestOptions::defaults();
        TestOptions {
            workload: workload.to_owned(),
            program: ProgramOptions::from(case.program),
            args: case.args,
            always: case.always.into_iter().map(Into::into).collect(),
            eventually: case.eventually.into_iter().map(Into::into).collect(),
            what_if: case.what_if,
            latency: millis(latency.mean()),
            latency_dist: match latency {
                _ if latency == Latency::uniform(latency.mean()) => LatencyDist::Uniform,
                _ if latency == Latency::exponential(latency.mean()) => LatencyDist::Exponential,
                _ => LatencyDist::Constant,
            },
            delivery: match delivery {
                Delivery::InTurn => DeliveryOrder::InTurn,
                Delivery::OnTime => DeliveryOrder::OnTime,
            },
            links,
            clock: turn_latency.map_or(ClockKind::Real, |_| ClockKind::Virtual),
            turn_latency: turn_latency.map(millis),
            traced,
            nemesis: vec![nemesis],
            nemesis_interval: seconds(nemesis_interval),
            recovery_time: recovery_time.map_or(defaults.recovery_time, seconds),
            probes,
            init_timeout: seconds(init_timeout),
            require_progress,
            p_loss,
            p_duplicate,
            rate,
            topology,
            key_count,
            max_txn_length,
            max_writes_per_key,
            consistency_models,
            availability,
            arguments,
            ..defaults
        }
    }

    fn defaults() -> TestOptions {
        let command = TestOptions::augment_args(Command::new(""));
        let command = command.mut_group(program::GROUP, |group| group.required(false));
        let matches = command.try_get_matches_from([""]);
        let options = matches.and_then(|matches| TestOptions::from_arg_matches(&matches));
        options.expect("no option is required")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::to_value;

    use super::*;
    use crate::command::test;
    use crate::internal::Workloads;

    #[test]
    fn the_options_of_a_stored_case_give_the_same_plan_and_the_same_case() {
        let all = "test -w txn-list-append --bin -node --clock virtual --traced --turn-latency 7.5 \
            --latency 0.3 --latency-dist uniform --delivery on-time --links tcp --nemesis kill,loss \
            --nemesis-interval 1.14 --recovery-time 0.7 --require-progress --p-loss 0.1 --p-duplicate 0.25 \
            --rate 33.3 --topology line --key-count 3 --max-txn-length 7 --max-writes-per-key 9 \
            --consistency-models serializable --availability total --always check.sh \
            --probes false --init-timeout 12 --eventually agree.sh --what-if drop:n1:n2:3 -- --rate 1";
        let workloads = Workloads::default();
        let parse = |words: Vec<String>| test::options(&words, &workloads).unwrap();
        for command in [&all.replace("--bin ", "--bin="), "test -w echo --package p"] {
            let given = parse(command.split(' ').map(str::to_owned).collect());
            let plan = given.plan(&workloads, 1).unwrap();
            let stored = to_value(given.case(&plan)).unwrap();
            let case = serde_json::from_value(stored.clone()).unwrap();
            let read = TestOptions::of_case(&given.workload, case);
            // The printed command means the same, too.
            for options in [parse(read.arguments.to_words()), read] {
                let again = options.plan(&workloads, 1).unwrap();
                assert_eq!(format!("{again:?}"), format!("{plan:?}"));
                assert_eq!(to_value(options.case(&again)).unwrap(), stored);
            }
        }
    }
}
