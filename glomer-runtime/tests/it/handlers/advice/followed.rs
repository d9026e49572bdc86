//! Follows each piece of advice in the runtime's messages. It only has to compile.

#![expect(dead_code)]

use std::rc::Rc;
use std::time::Duration;

use glomer_runtime::sim::{Cluster, Latency, Program, Turn, ms};
use glomer_runtime::{Stdio, prelude::*, run};

#[derive(Default, Parts)]
struct State {
    #[part(prefix = "first")]
    first: Counter,
}

#[derive(Parts)]
struct Owner {
    #[part]
    group: Group,
}

struct Group;

#[handlers]
impl Group {}

#[derive(Default)]
struct Counter(u8);

#[handlers(sealed)]
impl Counter {}

impl Counter {
    fn save(&self, cx: &Context) {
        let cx = cx.of(self);
        cx.disk().put("bits", &f64::NAN.to_bits());
    }

    fn contexts(part: &Self, this: &Shared<Self>, cx: &Context) {
        cx.of(part);
        this.read(|this| cx.of(this));
    }
}

#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[serde(tag = "kind")]
enum Field {
    Only,
}

#[derive(serde::Deserialize)]
struct T;

#[derive(serde::Serialize, serde::Deserialize)]
struct Reply {
    #[serde(rename = "sort")]
    r#type: Field,
}

#[handler("plain")]
fn plain(_: &State, field: Field) -> Result<Reply, Box<dyn std::error::Error>> {
    Ok(Reply { r#type: field })
}

#[handler("waiting", reply = "number")]
async fn waiting(_: &Shared<State>, cx: &Context, text: String) -> Result<u64, Error> {
    cx.sleep(Duration::ZERO).await;
    let message = text.parse().or_crash()?;
    cx.send("n1", Gossip { message });
    Err(Error::precondition_failed(text))
}

#[handler("whole")]
fn whole(_: &mut State, Body(body): Body<T>) -> Result<(), T> {
    Err(body)
}

impl From<T> for Error {
    fn from(_: T) -> Self {
        Error::abort("no")
    }
}

#[handler("gossip")]
fn gossip(message: u64) {
    let _ = message;
}

fn start(state: State) {
    Shared::new(state);
    let _ = Stdio::new().run_programs(|index| Program::with(move |_| index));
    let _ = run::<State>();
    let _ = Stdio::new().disk_or_memory().run::<State>();
    let _ = Cluster::<State>::new(1)
        .latency(Latency::constant(ms(1)))
        .always(|_: &mut (), _: &Turn<State>| {})
        .tolerate_panics()
        .start();
}

async fn work(_: &Shared<State>, cx: &Context) -> Result<(), Error> {
    cx.rpc("n1", Gossip { message: 1 }).await
}

#[rustfmt::skip]
fn spawn_work(state: &Shared<State>, cx: &Context) {
    cx.spawn_with::<State>(state, async move |state, cx| {
        if let Err(error) = work(state, cx).await { cx.log(error) }
    });
}

fn spawn_through(pointer: Rc<State>, cx: &Context) {
    cx.spawn_with::<State>(&*pointer, async |_, _| {});
}

#[handler("declared")]
fn declared_handler(_: &()) {}

#[handler("declared_waiting")]
async fn declared_waiting(_: &Shared<()>) {}
