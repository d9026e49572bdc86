use glomer_runtime::prelude::*;

#[derive(Default)]
struct Votes(u64);

#[handlers]
impl Votes {
    const QUORUM: u64 = 2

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
