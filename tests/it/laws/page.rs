//! Reads the data from which the page of a run draws itself.

use serde_json::Value;

use crate::laws::stored::{Stored, list, number};

/// A message with one of its ends.
pub(crate) struct Arrow {
    pub(crate) id: u64,
    /// The steps at which the message was sent, and ended.
    pub(crate) steps: (u64, Option<u64>),
    pub(crate) is_received: bool,
}

pub(crate) struct Page {
    /// The first messages of the run.
    pub(crate) arrows: Vec<Arrow>,
    /// The step at which the page opens.
    pub(crate) opening: Option<u64>,
    /// The operations at which the page opens otherwise.
    pub(crate) conflict: Vec<u64>,
    /// The step in which a node failed.
    pub(crate) failure: Option<u64>,
}

impl Page {
    pub(crate) fn new(run: &Stored) -> Page {
        let html = run.read("index.html");
        let data = |id: &str| -> Option<Value> {
            let (_, rest) = html.split_once(&format!("<script id=\"{id}\""))?;
            let (json, _) = rest.split_once('>')?.1.split_once("</script>")?;
            Some(serde_json::from_str(json).unwrap())
        };
        let scene = data("scene").unwrap_or_default();
        let part = data("messages-part").unwrap_or_default();
        let arrows: Value = serde_json::from_str(part[0].as_str().unwrap_or("[]")).unwrap();
        let arrows = list(&arrows).iter().map(|arrow| Arrow {
            id: number(&arrow[0]),
            steps: (number(&arrow[2][0]), arrow[3][0].as_u64()),
            is_received: arrow[4] == "received",
        });
        Page {
            arrows: arrows.collect(),
            opening: scene["opening"].as_u64(),
            conflict: list(&scene["conflict"]).iter().map(number).collect(),
            failure: data("messages-head").and_then(|head| head["failure"][0].as_u64()),
        }
    }
}
