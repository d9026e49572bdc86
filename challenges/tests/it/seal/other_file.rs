//! A helper of the application in `seal.rs`.

use glomer_runtime::Context;

pub(super) fn audit(cx: &Context, text: &str) {
    cx.disk().append("log", text);
}
