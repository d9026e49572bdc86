//! Finds messages between nodes that their receiver could not read.

use glomer_runtime::Error;

use crate::drivers::run::Run;
use crate::faults::plan::Plan;
use crate::outcome::finding::{Finding, Kind};
use crate::verdict::Reason;

/// Returns a doubt about the first such message. Other errors, such as timeouts, also happen to correct nodes.
pub(super) fn finding(run: &Run, plan: &Plan) -> Option<Finding> {
    run.unhandled.iter().find_map(|event| {
        let (node, error) = (&event.node, &event.error);
        let sender: &String = error
            .sender
            .as_ref()
            .filter(|it| plan.setting.nodes.contains(it))?;
        let how: &str = match error.code {
            Error::MALFORMED_REQUEST => "malformed",
            Error::NOT_SUPPORTED => "not supported",
            _ => return None,
        };
        let reason = Reason::new(format!("{node} refused a message from {sender} as {how}"));
        Some(Finding::new(
            Kind::Doubt,
            reason.because(format!("It had {error}."), []),
        ))
    })
}
