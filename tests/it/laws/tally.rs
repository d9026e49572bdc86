//! The laws, their checks, and how often each check examined something or failed.

use std::collections::BTreeMap;

const LAWS: [&str; 20] = [
    "Glomer neither crashes nor hangs, and its files have their formats.",
    "A correct node is never invalid, and each warning about it is true.",
    "The record is what happened.",
    "A node that refuses or ignores everything never looks good.",
    "A printed command or test line reproduces its verdict, and passes with the correct node.",
    "The run, its replay, `explain` and `check` agree.",
    "The diagram and the page show what *Why* names.",
    "The claims of an explanation hold.",
    "Words decide nothing.",
    "Real and virtual time give the same verdict, and similar latencies.",
    "A stuck node never looks good, and fails if progress is required.",
    "A node that is only slow violates no safety property.",
    "A fault that cannot affect a node changes no verdict and no caveat.",
    "`Test` and the command agree for a seed, with any number of jobs.",
    "Two bugs give two kinds of failures.",
    "A run tests what the cluster claims to survive.",
    "Renaming the nodes changes no verdict of a symmetric node.",
    "Random names of files change no bug's rate much.",
    "Shortcuts change no verdict of a correct node.",
    "Advice names only options that the user can give.",
];

macro_rules! checks {
    ($($law:literal: $($check:ident)*;)*) => {
        /// One demand of a law.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum Check { $($($check,)*)* }

        impl Check {
            pub(crate) const ALL: &[Check] = &[$($(Check::$check,)*)*];

            /// Returns the number of the law.
            pub(crate) fn law(self) -> usize {
                match self { $($(Check::$check)|* => $law,)* }
            }
        }
    };
}

checks! {
    0: CaseEnds;
    1: CorrectIsNotInvalid CorrectIsNotStuck CountsAreRight WarningIsTrue SeedRepeats CorrectReplicaPasses;
    2: InitIsFirst EventsHaveOrderOfNode DiagramHasOrderOfNode PageHasOrderOfNode;
    3: IdleFailsCommand IdleFailsChallenge IdleFailsTest IdleFailsExhaustive;
    4: CommandRepeats ChallengeRepeats ValidCommandRepeats CommandPassesAfterFix LineRepeats LinePassesAfterFix SeedOfTestRepeats
       SeedOfTestPassesAfterFix VariantsPassAfterFix CallsRepeat CallsPassAfterFix;
    5: ReplayAgrees ExplainAgrees ExplainClosesAlike FolderCheckAgrees InterruptedRunHasNoVerdict TruncatedRunIsRefused
       ReplayHasSameCalls;
    6: SmallestRunHasDiagram DiagramHasOperations DiagramHasMessages DiagramHasNodes PageOpensAtSubject
       FailureHasNoRawEdn;
    7: OperationIsAsCited MessageWasSent MessageWasNotSent ChangeMakesRunValid ChangeMakesTestPass TrailHasRealTurns;
    8: WordsKeepVerdict WordsKeepSmallestRun;
    9: ClocksAgreeOnVerdict VirtualTimeIsNotSlower NatsAgreesOnVerdict;
    10: StuckIsNamed StuckFailsIfRequired;
    11: SlowIsSafe;
    12: HarmlessFaultChangesNothing;
    13: TestAgreesWithCommand JobsChangeNothing;
    14: TwoBugsAreTwoKinds;
    15: PassHadFailovers OwnerIsNamed PassHadPowerLoss MemoryFailsPowerLoss SmallestRunKeepsNodes;
    16: NamesKeepVerdict;
    18: DelayKeepsVerdict PauseKeepsVerdict;
    19: AdvisedOptionExists;
}

impl Check {
    pub(crate) fn sentence_of_law(self) -> &'static str {
        LAWS[self.law()]
    }

    pub(crate) fn needs_real_time(self) -> bool {
        self.law() == 9
    }
}

/// The checks that fail today, each with the fault. The fixed seeds fail if such a check holds for all of them.
pub(crate) const EXPECTED_FAILURES: &[(Check, &str)] = &[];

/// The results of the checks of one case.
#[derive(Default)]
pub(crate) struct Tally {
    /// How often each check examined something.
    pub(crate) checked: BTreeMap<Check, u64>,
    /// The first failure of each check.
    pub(crate) broken: BTreeMap<Check, String>,
}

impl Tally {
    /// Counts a check. `evidence` says what is wrong if it does not hold.
    pub(crate) fn check(&mut self, check: Check, holds: bool, evidence: impl FnOnce() -> String) {
        *self.checked.entry(check).or_default() += 1;
        if !holds {
            self.broken.entry(check).or_insert_with(evidence);
        }
    }
}
