//! `glomer-nats call`: sends one request to one node.

use std::io::Write;
use std::process::ExitCode;
use std::time::Duration;

use async_nats::{Request, RequestErrorKind};
use serde::Deserialize;

use crate::cluster_args::ClusterArgs;
use crate::subject::SERVICES;
use crate::{Name, Result};

/// The request and its receiver.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The node
    #[arg(value_name = "NODE")]
    node: Name,

    /// The body of the request, such as '{"type": "read"}'
    #[arg(value_name = "BODY")]
    body: String,

    /// Timeout for the reply, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 5000)]
    timeout: u64,

    #[command(flatten)]
    target: ClusterArgs,
}

/// The fields of a body that show an error.
#[derive(Deserialize)]
struct Kind<'a> {
    #[serde(rename = "type", borrow)]
    kind: std::borrow::Cow<'a, str>,
}

/// Sends the request, and prints the body of the reply. Returns exit code 1 if it is an error.
pub(crate) async fn run(args: Args) -> Result<ExitCode> {
    let Args { node, body, .. } = args;
    serde_json::from_str::<Kind<'_>>(&body).map_err(|error| {
        format!("not a message body: {error}. Write a JSON object with a `type`, such as '{{\"type\": \"read\"}}'")
    })?;
    let subject = args.target.cluster().node(node.as_str())?;
    let nats = args.target.server.connect("glomer-nats call").await?;
    let timeout = Duration::from_millis(args.timeout);
    let request = Request::new().payload(body.into()).timeout(Some(timeout));
    let reply = nats.client.send_request(subject.clone(), request);
    let reply = nats.unless_refused(&subject, reply).await;
    let reply = reply.map_err(|refusal| format!("the request to {node} was refused: {refusal}"))?;
    let reply = reply.map_err(|error| match error.kind() {
        RequestErrorKind::NoResponders if SERVICES.contains(&node.as_str()) => format!(
            "the services of the cluster {cluster} do not run: start them with \
             `glomer-nats services --cluster {cluster}`, or select another cluster with --cluster",
            cluster = args.target.cluster,
        ),
        RequestErrorKind::NoResponders => format!(
            "the node {node} of the cluster {cluster} does not run: start it with \
             `glomer-nats node --cluster {cluster} --id {node} …`, or select another cluster with \
             --cluster",
            cluster = args.target.cluster,
        ),
        RequestErrorKind::TimedOut => format!(
            "{node} did not reply within {timeout:?}, so the outcome of the request is unknown. Use \
             --timeout to wait longer"
        ),
        _ => format!("the request to {node} was not sent: {error}"),
    })?;
    let mut line = reply.payload.to_vec();
    line.push(b'\n');
    std::io::stdout().write_all(&line)?;
    let body = serde_json::from_slice::<Kind<'_>>(&reply.payload);
    Ok(match body {
        Ok(body) if body.kind != "error" => ExitCode::SUCCESS,
        _ => ExitCode::FAILURE,
    })
}
