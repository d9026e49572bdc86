use glomer_test::prelude::*;

#[derive(Clone, Default)]
struct Jobs {
    enqueued: u64,
    is_drained: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Op {
    Enqueue(u64),
    Claim,
    Ack,
}

impl Workload for Jobs {
    const NAME: &'static str = "jobs";
    const ABOUT: &'static str = "No job is lost";
    type Op = Op;
    type Output = Option<Lease>;
    type Session = Option<Lease>;

    fn next(&mut self, cx: &mut OpContext<'_, Self>) -> Option<Op> {
        Some(if cx.session.is_some() && cx.rng.chance(0.8) {
            Op::Ack
        } else if cx.rng.chance(0.5) {
            self.enqueued += 1;
            Op::Enqueue(self.enqueued)
        } else {
            Op::Claim
        })
    }

    async fn perform(held: &mut Option<Lease>, client: &Client, op: &Op) -> Result<Option<Lease>, Error> {
        match *op {
            Op::Enqueue(job) => client.call(Enqueue { job }).await?,
            Op::Claim => *held = client.call(Claim {}).await?,
            Op::Ack => {
                let lease = held.take().ok_or(Error::abort("no lease"))?;
                client.call(Ack { token: lease.token }).await?;
            }
        }
        Ok(*held)
    }

    fn check(&self, history: &TypedHistory<Op, Option<Lease>>) -> Verdict {
        let mut open = std::collections::BTreeMap::new();
        let mut claimed = std::collections::BTreeMap::new();
        let mut done = Vec::new();
        for operation in history {
            match (&operation.op, &operation.outcome) {
                (Op::Enqueue(job), Outcome::Ok(_)) => _ = open.insert(*job, operation),
                (Op::Claim, Outcome::Ok(Some(lease))) => _ = claimed.insert(operation.process, lease.job),
                (Op::Ack, Outcome::Ok(_) | Outcome::Info) => done.extend(claimed.remove(&operation.process)),
                _ => {}
            }
        }
        open.retain(|job, _| !done.contains(job));
        let Some((job, enqueue)) = open.first_key_value() else {
            return Verdict::new(true).figure("done-count", done.len());
        };
        let reason = Reason::new(format!("job {job} is lost"))
            .about("job", job)
            .because("The queue accepted it, and nobody completed it.", [enqueue.invoked.index]);
        Verdict::new(false).because(reason)
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        if cx.thread > 0 || self.is_drained {
            FinalStep::Done
        } else if cx.session::<Self>().is_some() {
            FinalStep::Invoke(Op::Ack)
        } else {
            FinalStep::Invoke(Op::Claim)
        }
    }

    fn completed(&mut self, operation: &Operation<Op, Option<Lease>>) {
        let found_none = matches!((&operation.op, operation.output()), (Op::Claim, Some(None)));
        self.is_drained = operation.is_final && found_none;
    }

    fn probe(&mut self, _node: usize, done: usize) -> Option<Op> {
        (done == 0).then_some(Op::Claim)
    }
}

#[test]
fn no_job_is_lost() {
    glomer_test::Test::new(Jobs::default())
        .nodes(1)
        .nemesis(glomer_test::faults::Kill)
        .seeds(0..10)
        .run::<Queue>()
        .assert_valid();
}
