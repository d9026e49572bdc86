//! Sets what the links between nodes guarantee.

use super::Test;
use crate::faults::LinkKind;

impl Test {
    /// Sets what the links between nodes guarantee. Default: nothing; messages may overtake each other, get
    /// lost and arrive twice.
    ///
    /// If a test fails and passes with [`LinkKind::Ordered`], its failure needs reordering, copies or gaps.
    pub fn links(mut self, links: LinkKind) -> Test {
        self.given.push("links");
        self.plan.setting.links = links;
        self
    }
}
