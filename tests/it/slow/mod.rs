//! Each of these modules is a job of `.ci/full`.

mod how_to;
mod languages;
mod limits;
mod packages;
mod released;
