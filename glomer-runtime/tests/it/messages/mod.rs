//! How a node reads and writes messages.

mod floats;
mod headers;
mod json;
mod json_agreement;
mod lines;
mod tags;
mod variants;
