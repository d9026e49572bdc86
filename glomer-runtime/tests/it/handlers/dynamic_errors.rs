//! The errors of `anyhow` and `eyre`, and `Box<dyn Error>`.

use anyhow::Context as _;
use eyre::WrapErr as _;
use glomer_runtime::prelude::*;
use glomer_runtime::sim::secs;
use serde_json::json;

use crate::support::{ask, log, start};

#[derive(Default)]
struct Shop(String);

fn check(count: u8) -> Result<(), Error> {
    match count {
        0 => Ok(()),
        _ => Err(Error::custom_definite(1001, "sold out")),
    }
}

#[handler("anyhow")]
fn with_anyhow(_: &Shop, count: String) -> anyhow::Result<()> {
    let count: u8 = anyhow::Context::context(count.parse(), "no sale")?;
    anyhow::Context::context(check(count), "no sale")
}

#[handler("eyre")]
async fn with_eyre(_: &Shared<Shop>, count: String) -> eyre::Result<()> {
    check(count.parse().wrap_err("no sale")?).wrap_err("no sale")
}

#[handler("boxed")]
fn boxed(_: &Shop, count: String) -> Result<(), Box<dyn std::error::Error>> {
    Ok(check(count.parse()?)?)
}

#[handler("sendable")]
fn sendable(_: &Shop, count: String) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    Ok(check(count.parse()?)?)
}

#[handler("borrowing", reply = "name")]
fn borrowing(shop: &Shop, count: String) -> anyhow::Result<&str> {
    check(count.parse()?)?;
    Ok(&shop.0)
}

#[every("1s")]
fn restock(_: &Shop) -> anyhow::Result<()> {
    None.context("no supplier")
}

#[every("1s")]
async fn audit(_: &Shared<Shop>) -> eyre::Result<()> {
    Ok(check(1)?)
}

#[test]
fn an_error_inside_keeps_its_code_and_any_other_is_a_crash() {
    let node = &mut start::<Shop>();
    for (kind, context) in [
        ("anyhow", "no sale: "),
        ("eyre", "no sale: "),
        ("boxed", ""),
        ("sendable", ""),
        ("borrowing", ""),
    ] {
        let [fine, custom, other] =
            ["0", "1", "x"].map(|count| ask(node, "c1", json!({"type": kind, "count": count})));
        assert_eq!(fine["type"], format!("{kind}_ok"));
        assert_eq!(custom["code"], 1001, "{kind}");
        assert_eq!(custom["definite"], true, "{kind}");
        assert_eq!(custom["text"], format!("{context}sold out"));
        assert_eq!(other["code"], 13, "{kind}");
        assert_eq!(
            other["text"],
            format!("{context}invalid digit found in string")
        );
    }
}

#[test]
fn periodic_functions_can_return_them() {
    let node = &mut start::<Shop>();
    node.tick(secs(1));
    let log = log(node);
    for part in [
        "error 13 in `restock`",
        "no supplier",
        "error 1001 in `audit`",
    ] {
        assert!(log.contains(part), "{log}");
    }
}

#[handler("missing")]
fn missing(_: &Shop) -> anyhow::Result<()> {
    None.context(Error::key_does_not_exist("no such key").with_fields(json!({"key": 7})))
}

#[handler("half_anyhow")]
fn half_anyhow(_: &Shop) -> anyhow::Result<()> {
    anyhow::Context::context(check(1), Error::crash("paid"))
}

#[handler("half_eyre")]
fn half_eyre(_: &Shop) -> eyre::Result<()> {
    check(1).wrap_err(Error::crash("paid"))
}

#[handler("reboxed")]
fn reboxed(_: &Shop) -> Result<(), Box<dyn std::error::Error>> {
    Ok(check(1).map_err(anyhow::Error::from)?)
}

#[derive(Debug)]
struct Quote(Error);

impl std::fmt::Display for Quote {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "paid, but {}", self.0)
    }
}

#[handler("quoted")]
fn quoted(_: &Shop) -> anyhow::Result<()> {
    None.context(Quote(Error::abort("no")))
}

#[test]
fn the_outermost_error_gives_the_code_even_as_a_context() {
    let node = &mut start::<Shop>();
    for (kind, code, text) in [
        ("missing", 20, "no such key"),
        ("half_anyhow", 13, "paid: sold out"),
        ("half_eyre", 13, "paid: sold out"),
        ("reboxed", 1001, "sold out"),
        ("quoted", 13, "paid, but abort (14): no"),
    ] {
        let reply = ask(node, "c1", json!({"type": kind}));
        assert!(reply["code"] == code && reply["text"] == text, "{reply}");
    }
    assert_eq!(ask(node, "c1", json!({"type": "missing"}))["key"], 7);
}
