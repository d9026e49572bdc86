//! Decides whether the failure of the first, short run ends a challenge.
//!
//! It does so only if it would also fail an official run, as missing replication does in 6b and 6c. A slow start, a
//! late value, and the targets for messages and latency do not count.
//!
//! One second cannot tell a stuck node or a missing write from a slow start. So these failures must also show in a
//! *sparse* run, which has the official length and few requests. If the failure may come from a shortcut, such as a
//! delayed message loop, only the sparse run is repeated at full speed. The challenge then reports that run.

use std::io;

use glomer_engine::internal::Answer;
use glomer_test::internal::case::Case;
use glomer_test::internal::inquiry::{Inquiry, confirmation};
use glomer_test::internal::judge::{Diagnosis, Ending, Trial};

use super::series::Series;
use crate::command::test::job::Job;

const SPARSE_RATE: f64 = 5.0;

/// Returns whether an invalid run has a request that a node did not understand.
pub(super) fn is_rejected(trial: &Trial) -> bool {
    let mut operations = trial.run.history.pairs().into_iter();
    trial.ending() == Ending::Invalid
        && operations
            .any(|(invoked, completed)| Answer::new(invoked, completed) == Answer::Rejected)
}

impl<'a> Series<'a> {
    /// Returns the run that ends the challenge, with its job, if the failure of the short run counts.
    pub(super) fn confirm(
        &self,
        job: Job<'a>,
        short: Inquiry,
    ) -> io::Result<Option<(Job<'a>, Inquiry)>> {
        let diagnosis = short.trial.diagnosis();
        let has_failed = match short.trial.ending() {
            Ending::Broken => true,
            // The final reads of an official run come much later, so a late value may be in time there.
            Ending::Invalid => diagnosis.is_some_and(|diagnosis| diagnosis != Diagnosis::Late),
            _ => false,
        };
        if !has_failed {
            return Ok(None);
        }

        let is_rejected = is_rejected(&short.trial);
        let waited_in_vain = matches!(diagnosis, Some(Diagnosis::LostWrite | Diagnosis::Stuck));
        let is_unconfirmed = confirmation::is_needed(&job.lab(), &short.trial);
        if !is_rejected && !waited_in_vain && !is_unconfirmed {
            return Ok(Some((job, short)));
        }

        let mut case = Case {
            rate: Some(SPARSE_RATE),
            targets_of: None,
            ..self.official_case().clone()
        };
        case.nemesis.take_if(|_| is_rejected);
        let sparse_job = self.silent_job(case)?;
        let sparse = sparse_job.run_seed(short.trial.seed)?;
        if sparse.trial.ending() < Ending::Invalid || job.is_interrupted() {
            return Ok(None);
        }
        // A repetition at full speed is slow, so only the sparse run has had one.
        Ok(Some(if is_unconfirmed {
            (sparse_job, sparse)
        } else {
            (job, short)
        }))
    }
}
