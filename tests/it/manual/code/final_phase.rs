#[derive(Clone)]
struct Values;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
enum Op {
    Add(u64),
    Read,
}

impl Workload for Values {
    const NAME: &'static str = "values";
    const ABOUT: &'static str = "Every value reaches every node";
    type Op = Op;
    type Output = BTreeSet<u64>;
    type Session = ();

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(Op::Add(cx.rng.range(0..1000)))
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<BTreeSet<u64>, Error> {
        match *op {
            Op::Add(message) => {
                client.call(Broadcast { message }).await?;
                Ok(BTreeSet::new())
            }
            Op::Read => client.call(Read {}).await,
        }
    }

    fn has_final_phase(&self) -> bool {
        true
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        FinalStep::once(&cx, Op::Read)
    }

    fn check(&self, history: &TypedHistory<Op, BTreeSet<u64>>) -> Verdict {
        for read in history.iter().filter(|operation| operation.is_final) {
            let node = history.who(read.process);
            let Some(values) = read.output() else {
                let reason = Reason::new(format!("the final read of {node} failed"));
                return Verdict::new(false).because(reason);
            };
            for add in history {
                if let (Op::Add(value), Some(_)) = (&add.op, add.output())
                    && !values.contains(value)
                {
                    let reason = Reason::new(format!("{node} lacks value {value}"))
                        .because("Its addition was acknowledged.", [add.invoked.index])
                        .because("The final read does not have it.", [read.invoked.index]);
                    return Verdict::new(false).because(reason);
                }
            }
        }
        Verdict::new(true)
    }
}
