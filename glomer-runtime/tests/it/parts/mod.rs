//! States that consist of parts.

mod duplicates;
mod methods;
mod names;
mod panics;
mod prefixes;
mod seals;
