//! Keeps real clients from a node whose writes a test will discard.

/// The clients that a carrier serves.
pub(super) enum Admission {
    All,
    /// Only the clients of a test, whose reply subjects begin with its inbox. None until the carrier
    /// knows the inbox.
    Test {
        inbox: Option<String>,
    },
}

impl Admission {
    /// Learns the test's inbox from one of its reply subjects, which are `INBOX.NODE.CLIENT`.
    pub(super) fn learn(&mut self, reply: &str) {
        if let Self::Test { inbox } = self {
            *inbox = reply
                .rsplitn(3, '.')
                .nth(2)
                .map(|inbox| format!("{inbox}."));
        }
    }

    pub(super) fn admits(&self, reply: &str) -> bool {
        match self {
            Self::All => true,
            Self::Test { inbox } => inbox.as_ref().is_some_and(|inbox| reply.starts_with(inbox)),
        }
    }
}
