#![allow(unused_variables, dead_code)]

use glomer_runtime::prelude::*;

#[derive(serde::Deserialize)]
struct AddRequest {
    delta: u64,
}

#[handler("add")]
fn add(sum: &mut u64, request: AddRequest) {}

fn main() {}
