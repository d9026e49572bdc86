use glomer_runtime::prelude::*;

#[derive(Default)]
struct Votes(u64);

#[handlers]
impl Votes {
    #[handler("add")]
    fn add(&mut self, count: u64 weight: u64) {
        self.0 += count * weight;
    }

    #[handler("vote")]
    fn vote(&mut self) {
        self.0 += 1;
    }

    #[every("1s")]
    fn campaign(&self, cx: &Context) {
        cx.send("n0", Vote {});
    }
}

fn main() {
    let _ = glomer_runtime::run::<Votes>();
}
