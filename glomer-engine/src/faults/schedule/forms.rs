//! How the file of a schedule writes numbers, times and values.

use std::time::Duration;

pub(super) fn time(seconds: f64) -> Result<Duration, String> {
    Duration::try_from_secs_f64(seconds)
        .map_err(|_| format!("{seconds:?} is not a time; use seconds from 0 upwards"))
}

/// An integer that is not negative.
pub(super) mod integer {
    use std::fmt;

    use serde::de::{Deserializer, Error, Visitor};

    struct IntegerVisitor;

    impl Visitor<'_> for IntegerVisitor {
        type Value = u64;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "an integer from 0 to {}", u64::MAX)
        }

        fn visit_u64<E: Error>(self, number: u64) -> Result<u64, E> {
            Ok(number)
        }
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>, T: TryFrom<u64>>(
        input: D,
    ) -> Result<T, D::Error> {
        let number = input.deserialize_u64(IntegerVisitor)?;
        T::try_from(number).map_err(|_| D::Error::custom(format!("{number} is too large")))
    }
}

/// A duration as a number of seconds.
pub(super) mod seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(crate) fn serialize<S: Serializer>(time: &Duration, output: S) -> Result<S::Ok, S::Error> {
        output.serialize_f64(time.as_secs_f64())
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Duration, D::Error> {
        super::time(f64::deserialize(input)?).map_err(de::Error::custom)
    }
}

/// An optional duration as a number of seconds.
pub(super) mod maybe_seconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

    pub(crate) fn serialize<S: Serializer>(
        time: &Option<Duration>,
        output: S,
    ) -> Result<S::Ok, S::Error> {
        time.map(|time| time.as_secs_f64()).serialize(output)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Option<Duration>, D::Error> {
        let seconds = Option::<f64>::deserialize(input)?;
        seconds
            .map(super::time)
            .transpose()
            .map_err(de::Error::custom)
    }
}

/// A value as EDN text.
pub(super) mod edn {
    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::workloads::text::excerpt;

    pub(crate) fn serialize<S: Serializer>(value: &Edn, output: S) -> Result<S::Ok, S::Error> {
        output.collect_str(value)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Edn, D::Error> {
        parsed(&String::deserialize(input)?)
    }

    pub(crate) fn parsed<E: de::Error>(text: &str) -> Result<Edn, E> {
        Edn::parse(text).map_err(|error| {
            let text = excerpt(text.as_bytes());
            E::custom(format!("the value {text:?} is not EDN: {error}"))
        })
    }
}

/// Named values as EDN strings.
pub(super) mod named_edn {
    use std::collections::BTreeMap;

    use glomer_checkers_core::edn::Edn;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(
        values: &[(String, Edn)],
        output: S,
    ) -> Result<S::Ok, S::Error> {
        output.collect_map(values.iter().map(|(name, value)| (name, value.to_string())))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        input: D,
    ) -> Result<Vec<(String, Edn)>, D::Error> {
        let texts = BTreeMap::<String, String>::deserialize(input)?;
        let texts = texts.into_iter();
        texts
            .map(|(name, text)| Ok((name, super::edn::parsed(&text)?)))
            .collect()
    }
}
