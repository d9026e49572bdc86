#![allow(unused_variables)]

use glomer_runtime::prelude::*;

struct Point {
    x: u64,
}

// One error names all that the type lacks.
#[handler("move")]
fn go(to: Point, number: u64) {}

// Serde's own derives complain, too, but after that.
#[handler("draw")]
fn draw(#[serde(rename = "at")] point: Point) {}

fn main() {}
