//! Turns the table of settings into the fields of a case, and into the methods that treat all settings alike.

/// What the replay of a schedule does with a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InReplay {
    /// The setting has its usual effect.
    Applies,
    /// The schedule has a field of its own for it.
    Size,
    /// The operations of the schedule replace it.
    Operations,
    /// The faults of the schedule replace it.
    Faults,
    /// The run ends these faults, and they confine their probabilities, even if they never begin.
    FaultKinds,
}

/// A setting that has a value.
#[derive(PartialEq)]
pub(super) struct Entry {
    /// Name of the field.
    pub(super) name: &'static str,
    /// Value of the option.
    pub(super) text: String,
    pub(super) in_replay: InReplay,
}

macro_rules! table {
    (
        $(#[$attribute:meta])*
        pub struct Case { $($other_fields:tt)* }
        $($name:ident: $type:ty, $form:expr, $in_replay:ident $(, $apply:expr)?;)*
    ) => {
        $(#[$attribute])*
        pub struct Case {
            $($other_fields)*
            $(#[doc = "See the option of this name."] pub $name: Option<$type>,)*
        }

        impl Case {
            /// Takes the settings that this case lacks from another one.
            #[must_use]
            pub fn or(mut self, other: Case) -> Case {
                $(self.$name = self.$name.or(other.$name);)*
                self
            }

            /// Keeps only the programs, the checks and the rules.
            #[must_use]
            pub fn without_settings(mut self) -> Case {
                $(self.$name = None;)*
                self
            }

            /// Takes all settings that another case has.
            fn overridden_by(mut self, other: Case) -> Case {
                $(self.$name = other.$name.or(self.$name);)*
                self
            }

            /// Returns the settings that have a value.
            fn entries(&self) -> Vec<Entry> {
                use forms::*;
                let entries = [$(self.$name.as_ref().map(|value| Entry {
                    name: stringify!($name),
                    text: ($form.text)(value),
                    in_replay: InReplay::$in_replay,
                })),*];
                entries.into_iter().flatten().collect()
            }

            /// Sets a setting from the name and the value of its option. Returns `None` for any other option.
            fn set(&mut self, option: &str, text: &str) -> Option<Result<(), String>> {
                use forms::*;
                match &*option.replace('-', "_") {
                    $(stringify!($name) => Some(($form.read)(text).map(|value| self.$name = Some(value))),)*
                    _ => None,
                }
            }

            fn apply_to(&self, plan: &mut Plan) {
                $($(if let Some(value) = self.$name.clone() {
                    let apply: fn(&mut Plan, $type) = $apply;
                    apply(plan, value);
                })?)*
            }
        }
    };
}

pub(super) use table;
