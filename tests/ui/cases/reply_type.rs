use glomer_runtime::prelude::*;
use serde::Serialize;

#[handler("one")]
fn one(names: &Vec<String>) -> &[String] {
    names
}

#[handler("two", reply = "names")]
fn two(names: &Vec<String>) -> Result<&dyn std::fmt::Debug, Error> {
    Ok(names)
}

#[handler("three")]
fn three() -> impl Serialize {}

#[handler("four")]
fn four() -> ! {
    panic!()
}

#[handler("five", reply = "value")]
fn five() {}

#[handler("six", reply = "value")]
fn six() -> Result<(), Error> {
    Ok(())
}

fn main() {}
