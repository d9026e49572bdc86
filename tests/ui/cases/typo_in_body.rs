use glomer_runtime::prelude::*;

#[derive(Default)]
struct Votes(u64);

#[handlers]
impl Votes {
    #[handler("double")]
    fn double(&mut self) {
        let twice = 2 * self.0
        self.0 = twice;
    }

    fn announce(&self, cx: &Context) {
        cx.send("n0", Double {});
        let votes =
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
