//! Nodes with one planted bug each, and the correct version of each node.

pub(crate) mod broadcast;
pub(crate) mod counter;
pub(crate) mod kafka;
pub(crate) mod lease;
pub(crate) mod primary;
pub(crate) mod raft;
pub(crate) mod tally;
pub(crate) mod two_phase;

/// The environment variable that stands for the fix of a mistake, so that a printed command can run the
/// correct node as it is.
pub(crate) const FIXED: &str = "PLANTED_FIXED";

/// Returns the name of the mistake that [`FIXED`] fixes.
pub(crate) fn fixed() -> Option<String> {
    std::env::var(FIXED).ok()
}

/// Evaluates `$done` for the node with the mistake of this name. `$make` creates its state and
/// takes the argument `fixed`. Returns `None` for an unknown name.
macro_rules! by_name {
    ($name:expr, $make:ident => $done:expr) => {
        nodes::by_name! { $name, $make => $done;
            // This node has no disk either, and the kills in the schedules of `tests/stored` rely on that.
            "broadcast-does-not-retry": |fixed| nodes::broadcast::Gossip::new(fixed, fixed),
            "broadcast-forgets": |fixed| nodes::broadcast::Gossip::new(true, fixed),
            "counter-loses-adds": nodes::counter::Counter::new,
            "lock-has-two-holders": |fixed: bool| {
                if fixed {
                    ::locks::Server::default()
                } else {
                    ::locks::Server::trusting_its_clock()
                }
            },
            "kafka-gives-an-offset-twice": nodes::kafka::Logs::new,
            "raft-acknowledges-early": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::AcknowledgesEarly, fixed),
            "raft-votes-twice": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::VotesTwice, fixed),
            "raft-counts-older-terms": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::CountsOlderTerms, fixed),
            "raft-truncates-log": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::TruncatesLog, fixed),
            "raft-counts-old-votes": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::CountsOldVotes, fixed),
            "raft-elects-with-half": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::ElectsWithHalf, fixed),
            "raft-confirms-old-rounds": |fixed| nodes::raft::Raft::new(nodes::raft::Mistake::ConfirmsOldRounds, fixed),
            "primary-acknowledges-early":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::AcknowledgesEarly, fixed),
            "primary-old-primary-answers":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::OldPrimaryAnswers, fixed),
            "primary-lagging-backup-takes-over":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::LaggingBackupTakesOver, fixed),
            "primary-obeys-old-primary":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::ObeysOldPrimary, fixed),
            "primary-adds-lagging-backup":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::AddsLaggingBackup, fixed),
            "primary-restarts-empty":
                |fixed| nodes::primary::Replica::new(nodes::primary::Mistake::RestartsEmpty, fixed),
            "two-phase-forgets-promise":
                |fixed| nodes::two_phase::Store::new(nodes::two_phase::Mistake::ForgetsPromise, fixed),
            "two-phase-decides-anew":
                |fixed| nodes::two_phase::Store::new(nodes::two_phase::Mistake::DecidesAnew, fixed),
            "two-phase-gives-up-alone":
                |fixed| nodes::two_phase::Store::new(nodes::two_phase::Mistake::GivesUpAlone, fixed),
            "two-phase-takes-silence-for-consent":
                |fixed| nodes::two_phase::Store::new(nodes::two_phase::Mistake::TakesSilenceForConsent, fixed),
            "two-phase-reads-without-locks":
                |fixed| nodes::two_phase::Store::new(nodes::two_phase::Mistake::ReadsWithoutLocks, fixed),
            "lease-ignores-clock-error":
                |fixed| nodes::lease::Leases::new(nodes::lease::Mistake::IgnoresClockError, fixed),
            "lease-counts-from-reply":
                |fixed| nodes::lease::Leases::new(nodes::lease::Mistake::CountsFromReply, fixed),
            "lease-revives-lease":
                |fixed| nodes::lease::Leases::new(nodes::lease::Mistake::RevivesLease, fixed),
            "lease-releases-for-others":
                |fixed| nodes::lease::Leases::new(nodes::lease::Mistake::ReleasesForOthers, fixed),
            "lease-forgets-leases":
                |fixed| nodes::lease::Leases::new(nodes::lease::Mistake::ForgetsLeases, fixed),
            "tally-counts-twice":
                |fixed| nodes::tally::Tally::new(nodes::tally::Mistake::CountsTwice, fixed),
            "tally-takes-old-parts":
                |fixed| nodes::tally::Tally::new(nodes::tally::Mistake::TakesOldParts, fixed),
            "tally-forgets-parts":
                |fixed| nodes::tally::Tally::new(nodes::tally::Mistake::ForgetsParts, fixed),
        }
    };
    ($name:expr, $make:ident => $done:expr; $($mistake:literal: $how:expr,)*) => {
        match $name {
            $($mistake => {
                let $make = $how;
                Some($done)
            })*
            _ => None,
        }
    };
}

pub(crate) use by_name;
