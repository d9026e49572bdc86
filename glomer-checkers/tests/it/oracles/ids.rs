//! `unique-ids`: no two clients receive the same identifier.

use glomer_runtime::Rng;

use super::compare;
use super::histories::{Noted, nil, small};

#[derive(PartialEq)]
struct Id(u64);

impl Noted for Id {
    fn note(&self) -> (&'static str, String, String) {
        // 1, "1" and [1] are different identifiers.
        let number = self.0 / 3;
        let id = match self.0 % 3 {
            0 => number.to_string(),
            1 => format!("\"{number}\""),
            _ => format!("[{number}]"),
        };
        ("generate", nil(), id)
    }
}

#[test]
fn unique_ids() {
    let history = |rng: &Rng| {
        let (calls, _) = small(rng, 0, |last, turn| {
            *last += 1;
            Id(if turn.is_buggy { rng.below(6) } else { *last })
        });
        calls
    };
    compare("unique-ids", history, |calls| {
        let ids = || {
            calls
                .iter()
                .filter(|call| call.is_ok())
                .map(|call| &call.op)
        };
        ids()
            .all(|id| ids().filter(|other| *other == id).count() == 1)
            .into()
    });
}
