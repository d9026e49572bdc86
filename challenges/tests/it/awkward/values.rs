//! Values that JSON may not keep, and a panic at a chosen call of their code.

use std::cell::Cell;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

thread_local! {
    /// The number of calls up to the one that panics, or 0. A cluster runs on one thread.
    pub(super) static FUSE: Cell<u64> = const { Cell::new(0) };
}

pub(super) fn burn_fuse() {
    let left = FUSE.replace(FUSE.get().saturating_sub(1));
    assert!(left != 1, "the drawn panic");
}

/// A number that burns the fuse when it is cloned, written or read.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "u64", into = "u64")]
pub(super) struct Id(pub(super) u64);

impl Clone for Id {
    fn clone(&self) -> Self {
        self.0.into()
    }
}

impl From<u64> for Id {
    fn from(number: u64) -> Self {
        burn_fuse();
        Self(number)
    }
}

impl From<Id> for u64 {
    fn from(id: Id) -> Self {
        id.0
    }
}

/// A float with a total order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "f64", into = "f64")]
pub(super) struct Float(u64);

impl From<f64> for Float {
    fn from(number: f64) -> Self {
        Self(number.to_bits())
    }
}

impl From<Float> for f64 {
    fn from(float: Float) -> Self {
        Self::from_bits(float.0)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Awkward {
    #[default]
    Plain,
    IntegerKeys(BTreeMap<u64, u8>),
    TupleKeys(BTreeMap<(u8, u8), u8>),
    Nested(Option<Option<u8>>),
    Wide(u128),
    Float(Float),
    Skipped {
        #[serde(skip)]
        hidden: u8,
    },
    Tagged(Box<Tagged>),
    Untagged(Box<Untagged>),
    Flattened {
        #[serde(flatten)]
        inner: Box<Tagged>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "tag")]
pub(super) enum Tagged {
    Only { inner: Awkward },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Untagged {
    First(Awkward),
    Second(Awkward),
}

impl Awkward {
    /// Returns the value of a random number. Nodes get only the number, because the value may not travel.
    pub(super) fn new(number: u64) -> Self {
        let rest = number / 12;
        let pick = rest as usize % 3;
        let tagged = || {
            Box::new(Tagged::Only {
                inner: Self::new(rest),
            })
        };
        match number % 12 {
            0 => Self::Plain,
            1 | 2 => Self::IntegerKeys([(rest, 1)].into()),
            3 => Self::TupleKeys([((1, 2), 3)].into()),
            4 => Self::Nested([None, Some(None), Some(Some(1))][pick]),
            5 => Self::Wide(u128::MAX - u128::from(rest)),
            6 => Self::Float([rest as f64 / 7e9, -0.0, f64::NAN][pick].into()),
            7 => Self::Skipped { hidden: pick as u8 },
            8 => Self::Tagged(tagged()),
            9 => Self::Flattened { inner: tagged() },
            10 => Self::Untagged(Box::new(Untagged::First(Self::new(rest)))),
            _ => Self::Untagged(Box::new(Untagged::Second(Self::new(rest)))),
        }
    }
}
