//! A failure follows the thing that its checker names.

use std::collections::BTreeMap;
use std::time::Duration;

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Latency, Program, ms, secs};
use glomer_test::faults::schedule::Schedule;
use glomer_test::prelude::*;
use glomer_test::{Test, Tests};
use glomer_test_support::{Sandbox, in_one_line};
use serde_json::json;

use crate::GLOMER;
use crate::output::failure;

/// The order that the shop cancels.
const CANCELLED: u64 = 7;

#[derive(Debug, Default)]
struct Shop {
    ages: BTreeMap<u64, u64>,
}

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
struct Order {
    id: u64,
}

#[handler("order", message = PlaceOrder)]
fn order(shop: &mut Shop, cx: &Context, id: u64) {
    shop.ages.insert(id, 0);
    cx.after(ms(300), Hold { id });
    if id == CANCELLED {
        cx.after(ms(100), Cancel { id });
    }
}

#[handler("hold", from = self)]
async fn hold(_: &Shared<Shop>, cx: &Context, id: u64) {
    _ = cx
        .rpc(
            "n1",
            Reserve {
                order: Order { id },
            },
        )
        .await;
}

#[handler("cancel", from = self)]
fn cancel(_: &Shop, cx: &Context, id: u64) {
    cx.send("n1", Release { id });
}

/// Changes each order once, without any message.
#[every("1s")]
fn age(shop: &mut Shop) {
    if let Some(age) = shop.ages.values_mut().find(|age| **age == 0) {
        *age = 1;
    }
}

#[derive(Debug, Default)]
struct Stock {
    held: Vec<u64>,
}

#[handler("reserve")]
fn reserve(stock: &mut Stock, order: Order) {
    stock.held.push(order.id);
}

/// The bug: a release that comes first leaves no trace.
#[handler("release")]
fn release(stock: &mut Stock, id: u64) {
    stock.held.retain(|held| *held != id);
}

#[handler("held", reply = "orders")]
fn held(stock: &Stock) -> Vec<u64> {
    stock.held.clone()
}

/// Has the field that its reason names.
#[derive(Clone)]
struct Orders(&'static str);

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
enum Op {
    Place(u64),
    Audit,
}

impl Workload for Orders {
    const NAME: &'static str = "orders";
    const ABOUT: &'static str = "A cancelled order holds no stock";
    type Op = Op;
    type Output = Vec<u64>;
    type Session = ();

    fn next(&mut self, _: &mut OpContext<'_, Self>) -> Option<Op> {
        None
    }

    async fn perform(_: &mut (), client: &Client, op: &Op) -> Result<Vec<u64>, Error> {
        match *op {
            Op::Place(id) => client.call(PlaceOrder { id }).await.map(|()| Vec::new()),
            Op::Audit => client.node("n1").call(Held {}).await,
        }
    }

    fn final_step(&mut self, cx: FinalContext<'_>) -> FinalStep<Op> {
        FinalStep::once(&cx, Op::Audit)
    }

    fn check(&self, history: &TypedHistory<Op, Vec<u64>>) -> Verdict {
        let mut operations = history.iter();
        let Some(audit) =
            operations.find(|op| op.output().is_some_and(|held| held.contains(&CANCELLED)))
        else {
            return Verdict::new(true);
        };
        let reason = Reason::new("a cancelled order holds stock")
            .about(self.0, CANCELLED)
            .because("The audit shows it.", [audit.invoked.index]);
        Verdict::new(false).because(reason)
    }
}

/// Places orders from 1 on, one each second.
fn run(field: &'static str, orders: u64, faults: serde_json::Value) -> Tests {
    let operations = (1..=orders)
        .map(|id| json!({"thread": 0, "at": id, "f": "place", "value": id.to_string()}));
    let schedule = json!({
        "version": 13, "workload": "orders", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 1,
        "time-limit": orders + 1, "operations": Vec::from_iter(operations), "faults": faults
    });
    Test::new(Orders(field))
        .schedule(Schedule::from_json(&schedule.to_string()).unwrap())
        .latency(Latency::constant(ms(10)))
        .shrink(Duration::ZERO)
        .run_programs(|node| {
            if node == 0 {
                Program::of::<Shop>()
            } else {
                Program::of::<Stock>()
            }
        })
}

#[test]
fn the_turns_and_the_diagram_of_a_long_run_follow_the_named_order() {
    let kill = json!([{"fault": "kill", "value": "nil", "begin": 20.5, "end": 20.6, "effects": [{"kill": "n0"}]}]);
    let tests = run("id", 40, kill);
    let turns = tests.refused().unwrap().results.why.turns.clone();
    let calls: Vec<String> = turns
        .rows
        .iter()
        .map(|turn| turn.cells()[2].clone())
        .collect();
    let position = |start: &str| calls.iter().position(|call| call.starts_with(start));

    let story = [
        "order id=7",
        "cancel id=7 (timer)",
        "release id=7",
        "hold id=7 (timer)",
        r#"reserve order={"id":7}"#,
        "hold, on reserve_ok",
    ];
    let positions = story.map(position);
    assert!(
        positions[0].is_some() && positions.is_sorted(),
        "{calls:#?}"
    );
    assert!(turns.rows[positions[2].unwrap()].changes.is_empty());
    let mut changes = turns.rows.iter().flat_map(|turn| &turn.changes);
    assert!(
        changes.any(|(path, [_, new])| path == "ages[7]" && new == "1"),
        "{turns:#?}"
    );
    assert!(
        calls.iter().any(|call| call.ends_with("restart")),
        "{calls:#?}"
    );

    let text = failure(tests);
    let drawn = |text: &str, part: &str| {
        text.lines()
            .any(|line| line.contains('●') && line.contains(part))
    };
    assert!(
        text.contains("release id=7 #") && text.contains(r#"reserve order={"id":7} #"#),
        "{text}"
    );

    // The command lacks the workload, and so reads all this from the folder.
    let (_, rest) = text.split_once("Report: ").unwrap();
    let folder = rest.split_once("/index.html").unwrap().0;
    let (_, explained) = Sandbox::new(GLOMER).glomer(&format!("explain {folder}"));
    assert!(drawn(&explained, "release id=7"), "{explained}");
    assert!(!drawn(&explained, "id=8"), "{explained}");
    assert!(explained.contains("cancel id=7 (timer)"), "{explained}");
}

#[test]
fn a_field_that_no_message_has_is_named() {
    let says_so =
        |field| in_one_line(&failure(run(field, 7, json!([])))).contains("found no message");
    assert_eq!(["order_id", "id"].map(says_so), [true, false]);
}

mod timeouts {
    use super::*;

    #[derive(Debug, Default)]
    pub(super) struct Impatient;

    /// The bug: the timeout of one order reserves the cancelled one.
    #[handler("order")]
    async fn order(_: &Shared<Impatient>, cx: &Context, id: u64) {
        let reserve = |id| {
            cx.rpc(
                "n1",
                Reserve {
                    order: super::Order { id },
                },
            )
        };
        if reserve(id).timeout(ms(500)).await.is_err() {
            cx.sleep(secs(1)).await;
            _ = reserve(CANCELLED).await;
        }
    }
}

#[test]
fn why_names_no_timeout_of_another_order() {
    let names_timeout = |field| {
        let schedule = json!({
            "version": 13, "workload": "orders", "seed": 1, "nodes": ["n0", "n1"], "concurrency": 1, "time-limit": 4,
            "operations": [{"thread": 0, "at": 1, "f": "place", "value": "1"}],
            "faults": [{"fault": "partition", "value": "nil", "begin": 0.5, "end": 1.5, "effects": [{"partition": {"n1": ["n0"]}}]}]
        });
        let tests = Test::new(Orders(field))
            .schedule(Schedule::from_json(&schedule.to_string()).unwrap())
            .latency(Latency::constant(ms(10)))
            .partition_services(true)
            .shrink(Duration::ZERO)
            .run_programs(|node| {
                if node == 0 {
                    Program::of::<timeouts::Impatient>()
                } else {
                    Program::of::<Stock>()
                }
            });
        let text = failure(tests);
        assert!(
            text.contains("n1 drops messages from n0\n") && !text.contains("the services"),
            "{text}"
        );
        text[text.find("Why: ").unwrap()..].contains("timed out")
    };
    assert_eq!(["other", "id"].map(names_timeout), [true, false]);
}
