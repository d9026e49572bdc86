//! The runs of one second around the official ones: a first one that finds most bugs sooner, and a last one with
//! many clients. Neither may blame a node for being slow.

use std::io;
use std::time::Duration;

use glomer_checkers_core::internal::ReasonExt;
use glomer_engine::internal::Answer;
use glomer_test::internal::case::{Case, Concurrency, option};
use glomer_test::internal::checks::finding::{Finding, Kind};
use glomer_test::internal::results::Ending;
use glomer_test::internal::results::tested::Tested;

use super::outcome::ChallengeRun;
use super::series::{Part, Series};
use crate::command::terminal::shell::{shell_command, this_program};

const LENGTH: Duration = Duration::from_secs(1);

pub(super) fn shortened(official: Case) -> Case {
    Case {
        time_limit: Some(LENGTH),
        rate: Some(100.0),
        ..official
    }
}

impl Series<'_> {
    /// Returns whether the short run has a failure that an official run would count, too.
    pub(super) fn ends_challenge(&self, short: &Tested) -> io::Result<bool> {
        let failure = match (short.ending(), short.failure()) {
            (Ending::Broken, _) => return Ok(true),
            (Ending::Invalid, Some(failure)) => failure,
            _ => return Ok(false),
        };
        let kind = failure.kind();
        // The final reads of an official run come much later, so a late value may be in time there.
        let epilogue = &short.run.epilogue;
        if kind == Kind::BrokenPromise && epilogue.accepted.is_some() && epilogue.refuted.is_none()
        {
            return Ok(false);
        }

        // Only a run of the official length tells a missing handler or a lost write from a slow start.
        let mut operations = short.run.history.pairs().into_iter();
        let is_rejected = operations
            .any(|(invoked, completed)| Answer::new(invoked, completed) == Answer::Rejected);
        let waited_in_vain = matches!(kind, Kind::NoProgress | Kind::FailedCheck)
            || matches!(failure, Finding::Rejected { reason, .. } if reason.is_of_convergence());
        if !is_rejected && !waited_in_vain {
            return Ok(true);
        }
        let mut sparse = self.with_part(Part::Official).case();
        sparse.rate = Some(5.0);
        if is_rejected {
            sparse.nemesis = None;
        }
        Ok(self.run_silently(sparse, short.seed)?.ending() >= Ending::Invalid)
    }

    /// Adds a caveat to a challenge that is done, if many clients expose a safety violation. With the official
    /// options, requests hardly ever overlap at a node.
    pub(super) fn add_contention(&self, done: &mut ChallengeRun) -> io::Result<()> {
        let case = Case {
            node_count: self.case().node_count,
            concurrency: Some(Concurrency::PerNode(4)),
            time_limit: Some(LENGTH),
            rate: Some(1_000.0),
            latency: Some(Duration::from_millis(5)),
            ..self.given.clone()
        };
        let tested = self.run_silently(case, done.seed)?;
        let is_unsafe = match tested.failure() {
            // A node that no longer answers may still have what its last reads lack.
            Some(Finding::Rejected {
                kind: Kind::BrokenPromise,
                reason,
                ..
            }) => !reason.is_of_convergence() || tested.run.epilogue.stuck.is_empty(),
            failure => failure.is_some_and(|failure| failure.kind() == Kind::BrokenProtocol),
        };
        if !is_unsafe && tested.ending() != Ending::Broken {
            return Ok(());
        }
        let Some(reason) = tested.decisive_reason() else {
            return Ok(());
        };

        let headline = format!("with many clients, {}", reason.headline());
        let further = [self.args.options.kept.clone(), option("seed", done.seed)].concat();
        let words = [
            this_program(),
            tested.case.arguments(self.workload, &further),
        ]
        .concat();
        let warning = format!("{headline}. To see that run:\n  {}", shell_command(&words));
        done.outcome.warnings.push(warning.clone());
        done.warnings.push(warning);
        if is_unsafe {
            done.outcome.caveat = Some(headline);
        }
        Ok(())
    }

    fn run_silently(&self, case: Case, seed: u64) -> io::Result<Tested> {
        let job = self.job(case)?;
        job.progress.hold();
        let tested = job.run_unstored(seed);
        job.progress.clear();
        tested
    }
}
