use glomer_runtime::prelude::*;

#[handler("vote", from = "peers")]
fn vote() {}

#[handler("init", from = nodes)]
fn init() {}

fn main() {}
