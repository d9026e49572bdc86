#![allow(unused_variables, dead_code)]

use std::sync::{Arc, Mutex};

use glomer_runtime::prelude::*;

struct App;
struct State<T>(T);
struct Json<T>(T);

#[derive(serde::Deserialize)]
struct AddRequest {
    delta: u64,
}

#[handler("add")]
async fn add(State(app): State<Arc<Mutex<App>>>, Json(request): Json<AddRequest>) {}

#[handler("read")]
fn read(State(app): State<App>) {}

fn main() {}
