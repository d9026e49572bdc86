#![allow(unused_variables)]

use glomer_runtime::prelude::*;

#[handler("add")]
#[serde(rename_all = "camelCase")]
fn add(sum: &mut u64, by_how_much: u64) {}

struct App;

#[handlers]
impl App {
    #[serde(deny_unknown_fields)]
    #[handler("sub")]
    fn sub(&mut self, by_how_much: u64) {}
}

fn main() {}
