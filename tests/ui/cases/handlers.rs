#![allow(unused_variables)]

use glomer_runtime::prelude::*;

struct State;

#[handlers]
impl State {
    #[handler("waits")]
    async fn waits(&mut self) {}

    #[handler("consumes")]
    fn consumes(self) {}

    #[handler("other")]
    fn other(state: &mut u64) {}

    #[handler("generic")]
    fn generic<T>(&self) {}
}

#[handlers]
fn function() {}

#[handlers]
impl Default for State {
    fn default() -> Self {
        State
    }
}

struct Borrowing<'a>(&'a str);

#[handlers(prefix = "a")]
impl<'a> Borrowing<'a> {}

fn main() {}
