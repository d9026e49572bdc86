//! Nodes with one planted bug each, and the correct version of each node.

pub mod broadcast;
pub mod counter;
pub mod kafka;
pub mod lease;
pub mod primary;
pub mod raft;
pub mod tally;
pub mod two_phase;

use std::process::ExitCode;

use glomer_runtime::sim::Program;

/// The environment variable that stands for the fix of a mistake, so that a printed command can run the
/// correct node as it is.
pub const FIXED: &str = "PLANTED_FIXED";

/// Returns the name of the mistake that [`FIXED`] fixes.
pub fn fixed() -> Option<String> {
    std::env::var(FIXED).ok()
}

/// Usage: `planted NAME`, or `planted NAME mended` for the fixed node. Stored runs contain the argument `mended`.
pub fn main() -> ExitCode {
    let name = std::env::args().nth(1).unwrap_or_default();
    let fixed = std::env::args().any(|arg| arg == "mended") || fixed().as_ref() == Some(&name);
    glomer_runtime::Stdio::new().run_programs(move |_| program(&name, fixed))
}

/// Returns the node with the mistake of this name, or its fixed version.
pub fn program(name: &str, fixed: bool) -> Program {
    let raft = |mistake| Program::with(move |_| raft::Raft::new(mistake, fixed));
    let primary = |mistake| Program::with(move |_| primary::Replica::new(mistake, fixed));
    let two_phase = |mistake| Program::with(move |_| two_phase::Store::new(mistake, fixed));
    let lease = |mistake| Program::with(move |_| lease::Leases::new(mistake, fixed));
    let tally = |mistake| Program::with(move |_| tally::Tally::new(mistake, fixed));
    match name {
        // This node has no disk either, and the kills in the schedules of `tests/stored` rely on that.
        "broadcast-does-not-retry" => Program::with(move |_| broadcast::Gossip::new(fixed, fixed)),
        "broadcast-forgets" => Program::with(move |_| broadcast::Gossip::new(true, fixed)),
        "counter-loses-adds" => Program::with(move |_| counter::Counter::new(fixed)),
        "lock-has-two-holders" if fixed => Program::of::<locks::Server>(),
        "lock-has-two-holders" => Program::with(|_| locks::Server::trusting_its_clock()),
        "kafka-gives-an-offset-twice" => Program::with(move |_| kafka::Logs::new(fixed)),
        "raft-acknowledges-early" => raft(raft::Mistake::AcknowledgesEarly),
        "raft-votes-twice" => raft(raft::Mistake::VotesTwice),
        "raft-counts-older-terms" => raft(raft::Mistake::CountsOlderTerms),
        "raft-truncates-log" => raft(raft::Mistake::TruncatesLog),
        "raft-counts-old-votes" => raft(raft::Mistake::CountsOldVotes),
        "raft-elects-with-half" => raft(raft::Mistake::ElectsWithHalf),
        "raft-confirms-old-rounds" => raft(raft::Mistake::ConfirmsOldRounds),
        "primary-acknowledges-early" => primary(primary::Mistake::AcknowledgesEarly),
        "primary-old-primary-answers" => primary(primary::Mistake::OldPrimaryAnswers),
        "primary-lagging-backup-takes-over" => primary(primary::Mistake::LaggingBackupTakesOver),
        "primary-obeys-old-primary" => primary(primary::Mistake::ObeysOldPrimary),
        "primary-adds-lagging-backup" => primary(primary::Mistake::AddsLaggingBackup),
        "primary-restarts-empty" => primary(primary::Mistake::RestartsEmpty),
        "two-phase-forgets-promise" => two_phase(two_phase::Mistake::ForgetsPromise),
        "two-phase-decides-anew" => two_phase(two_phase::Mistake::DecidesAnew),
        "two-phase-gives-up-alone" => two_phase(two_phase::Mistake::GivesUpAlone),
        "two-phase-takes-silence-for-consent" => {
            two_phase(two_phase::Mistake::TakesSilenceForConsent)
        }
        "two-phase-reads-without-locks" => two_phase(two_phase::Mistake::ReadsWithoutLocks),
        "lease-ignores-clock-error" => lease(lease::Mistake::IgnoresClockError),
        "lease-counts-from-reply" => lease(lease::Mistake::CountsFromReply),
        "lease-revives-lease" => lease(lease::Mistake::RevivesLease),
        "lease-releases-for-others" => lease(lease::Mistake::ReleasesForOthers),
        "lease-forgets-leases" => lease(lease::Mistake::ForgetsLeases),
        "tally-counts-twice" => tally(tally::Mistake::CountsTwice),
        "tally-takes-old-parts" => tally(tally::Mistake::TakesOldParts),
        "tally-forgets-parts" => tally(tally::Mistake::ForgetsParts),
        _ => panic!("unknown mistake {name:?}; tests/nodes/planted/mod.rs lists the names"),
    }
}
