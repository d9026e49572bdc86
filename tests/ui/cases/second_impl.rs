use glomer_runtime::prelude::*;

struct App;

#[handlers]
impl App {
    #[handler("add")]
    fn add(&mut self) {}
}

#[handlers]
impl App {
    #[handler("sub")]
    fn sub(&mut self) {}
}

fn main() {}
