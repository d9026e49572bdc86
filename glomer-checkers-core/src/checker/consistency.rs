//! Consistency models by name, for the option `--consistency-models`.

use std::fmt;
use std::str::FromStr;

/// A consistency model for transactions. The crate `adya` defines the hierarchy of models and the
/// anomalies that each model forbids, as Elle does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ConsistencyModel(&'static str);

/// Adya's own names, which Elle accepts too.
const ADYAS_NAMES: [(&str, &str); 18] = [
    ("PL-1", "read-uncommitted"),
    ("PL-2", "read-committed"),
    ("PL-CS", "cursor-stability"),
    ("PL-2L", "monotonic-view"),
    ("PL-MSR", "monotonic-snapshot-read"),
    ("PL-2+", "consistent-view"),
    ("PL-FCV", "forward-consistent-view"),
    ("PL-SI", "snapshot-isolation"),
    ("PL-2.99", "repeatable-read"),
    ("PL-3U", "update-serializable"),
    ("PL-3", "serializable"),
    ("PL-SS", "strict-serializable"),
    ("strong-PL-1", "strong-read-uncommitted"),
    ("strong-PL-2", "strong-read-committed"),
    ("strong-session-PL-1", "strong-session-read-uncommitted"),
    ("strong-session-PL-2", "strong-session-read-committed"),
    ("conflict-serializable", "serializable"),
    ("strong-serializable", "strict-serializable"),
];

impl ConsistencyModel {
    /// The default model for transactions.
    pub const STRICT_SERIALIZABLE: Self = Self("strict-serializable");

    pub(crate) const SNAPSHOT_ISOLATION: Self = Self("snapshot-isolation");

    /// Returns all models, by name.
    pub fn all() -> Vec<Self> {
        adya::model::all_models().into_iter().map(Self).collect()
    }

    /// Returns the model that is left without real time: the order of each process stays. Returns
    /// `None` for a model that does not depend on real time.
    pub(crate) fn without_real_time(self) -> Option<Self> {
        let left = match self.0 {
            "strict-serializable" => "strong-session-serializable",
            "strong-snapshot-isolation" => "strong-session-snapshot-isolation",
            "strong-read-committed" => "strong-session-read-committed",
            "strong-read-uncommitted" => "strong-session-read-uncommitted",
            "linearizable" => "sequential",
            _ => return None,
        };
        Some(Self(left))
    }

    /// Returns the name for the option `--consistency-models`.
    pub fn name(self) -> &'static str {
        self.0
    }
}

impl fmt::Display for ConsistencyModel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.0)
    }
}

impl FromStr for ConsistencyModel {
    type Err = String;

    /// Ignores spaces around the name, because Maelstrom requires them between names and commas.
    fn from_str(name: &str) -> Result<Self, String> {
        let name = name.trim();
        let plain = ADYAS_NAMES
            .iter()
            .find(|(adyas, _)| *adyas == name)
            .map_or(name, |(_, plain)| plain);
        adya::model::canonical(plain).map(Self).ok_or_else(|| {
            let names: Vec<&str> = Self::all().into_iter().map(Self::name).collect();
            format!(
                "unknown consistency model `{name}`, expected one of: {}",
                names.join(", ")
            )
        })
    }
}
