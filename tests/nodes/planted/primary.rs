//! A primary with backups: registers that one node, the primary, copies to the others, its backups.
//!
//! `lin-kv` stores the current view: the primary and the members, which have everything that clients
//! know about. An operation succeeds once all members have confirmed it, also a read. If the primary
//! falls silent, a member starts a view of its own. A node ignores the primaries of earlier views.
//! So an old primary gets no more confirmations.

pub mod invariants;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use glomer_runtime::prelude::*;
use serde::{Deserialize, Serialize};

/// A node that sends nothing for this time counts as failed.
const SILENCE: Duration = Duration::from_secs(1);
/// Timeout of an operation that waits for confirmations.
const TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mistake {
    /// The primary answers before the backups have the operation.
    AcknowledgesEarly,
    /// The primary answers reads from its own copy. Another primary may have newer values. Jepsen found
    /// such reads in MongoDB 2.6.
    OldPrimaryAnswers,
    /// Any node can become the primary, also one that is not a member of the view. Kafka allows this
    /// with `unclean.leader.election.enable`.
    LaggingBackupTakesOver,
    /// A backup also accepts copies from primaries of earlier views.
    ObeysOldPrimary,
    /// The primary makes a backup a member before that backup has everything.
    AddsLaggingBackup,
    /// A node does not store its copy. After a restart, the others copy its empty one, as in Redis
    /// without persistence.
    RestartsEmpty,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct View {
    number: u64,
    primary: String,
    /// The primary and those backups that have all acknowledged operations.
    members: BTreeSet<String>,
}

impl View {
    fn first(cx: &Context) -> View {
        View {
            members: cx.node_ids().iter().cloned().collect(),
            ..View::default()
        }
    }
}

/// The view in which an operation began, and the number of the operation.
type Version = (u64, u64);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Data {
    version: Version,
    registers: BTreeMap<u64, u64>,
}

#[derive(Default)]
pub struct Replica {
    mistake: Option<Mistake>,
    view: View,
    data: Data,
    /// If this node is the primary: the view in which that began.
    leads_since: Option<u64>,
    /// The members of the view that the primary tries to start.
    next_members: BTreeSet<String>,
    /// What each backup has confirmed to this primary, and when it last did so.
    confirmed: BTreeMap<String, (Version, Duration)>,
    /// When this backup tries to become the primary.
    deadline: Duration,
    /// The newest operation that this node has acknowledged to a client.
    acknowledged: Version,
}

impl Replica {
    /// Creates a node with a mistake, or the correct node.
    pub fn new(mistake: Mistake, fixed: bool) -> Replica {
        Replica {
            mistake: (!fixed).then_some(mistake),
            ..Replica::default()
        }
    }

    fn has(&self, mistake: Mistake) -> bool {
        self.mistake == Some(mistake)
    }

    fn save(&self, cx: &Context) {
        if !self.has(Mistake::RestartsEmpty) {
            cx.disk().put("replica", &(&self.view, &self.data));
        }
    }

    fn wait_for_primary(&mut self, cx: &Context) {
        self.deadline = cx.now() + SILENCE + SILENCE.mul_f64(cx.rng().unit());
    }

    fn replicate(&self, cx: &Context) {
        if self.leads_since.is_some() {
            let view = self.view.clone();
            let data = self.data.clone();
            let message = Replicate { view, data };
            for peer in cx.peers() {
                cx.send(peer, &message);
            }
        }
    }

    /// Returns whether all members have this version, and those that may be members soon.
    fn is_confirmed(&self, cx: &Context, version: Version) -> bool {
        let has = |member: &String| {
            let confirmed = self.confirmed.get(member);
            member == cx.node_id() || confirmed.is_some_and(|(known, _)| *known >= version)
        };
        let ignores_new = self.has(Mistake::AddsLaggingBackup);
        self.view.members.iter().all(has) && (ignores_new || self.next_members.iter().all(has))
    }

    /// Returns the backups that answer and have everything, and this primary.
    fn suitable_members(&self, cx: &Context) -> BTreeSet<String> {
        let answering = self.confirmed.iter().filter(|(peer, (version, heard))| {
            let has_all = *version == self.data.version || self.has(Mistake::AddsLaggingBackup);
            cx.now() < *heard + SILENCE && (has_all || self.view.members.contains(*peer))
        });
        let members = answering.map(|(peer, _)| peer.clone());
        members.chain([cx.node_id().to_owned()]).collect()
    }
}

#[handler("init")]
fn init(replica: &mut Replica, cx: &Context) -> Result<(), Error> {
    replica.view = View::first(cx);
    if let Some(stored) = cx.disk().load("replica")? {
        (replica.view, replica.data) = stored;
    }
    replica.wait_for_primary(cx);
    Ok(())
}

/// Sends the newest copy again in case it was lost. This is also the heartbeat of the primary.
#[every("100ms")]
fn heartbeat(replica: &mut Replica, cx: &Context) {
    replica.replicate(cx);
}

#[handler("replicate")]
fn replicate(replica: &mut Replica, cx: &Context, view: View, data: Data) {
    let obeys = replica.has(Mistake::ObeysOldPrimary);
    if view.number < replica.view.number && !obeys {
        return;
    }
    if view.number != replica.view.number || data.version > replica.data.version {
        replica.view = view;
        replica.data = data;
        replica.leads_since = None;
        replica.save(cx);
    }
    replica.wait_for_primary(cx);
    let view = replica.view.number;
    let version = replica.data.version;
    cx.send(cx.sender(), Confirm { view, version });
}

#[handler("confirm")]
fn confirm(replica: &mut Replica, cx: &Context, view: u64, version: Version) {
    if replica.leads_since.is_some_and(|since| since <= view) {
        let confirmed = replica.confirmed.entry(cx.sender().to_owned()).or_default();
        *confirmed = (version.max(confirmed.0), cx.now());
    }
}

/// Removes members that fell silent, and adds backups that have everything.
#[every("100ms")]
async fn choose_members(replica: &Shared<Replica>, cx: &Context) {
    let changed = replica.with(|replica| {
        replica.leads_since?;
        replica.next_members = replica.suitable_members(cx);
        let view = replica.view.clone();
        let members = replica.next_members.clone();
        (view.members != members).then_some((view, members))
    });
    if let Some((view, members)) = changed {
        start_view(replica, cx, view, members).await;
    }
}

/// Makes this backup the primary if the primary is silent.
#[every("100ms")]
async fn take_over(replica: &Shared<Replica>, cx: &Context) {
    let waits =
        |replica: &mut Replica| replica.leads_since.is_some() || cx.now() < replica.deadline;
    if replica.with(waits) {
        return;
    }
    replica.with(|replica| replica.wait_for_primary(cx));
    let first = View::first(cx);
    let Ok(view) = cx.lin_kv().read_or("view", first).await else {
        return;
    };
    let mut members = view.members.clone();
    let is_new = members.insert(cx.node_id().to_owned());
    if !is_new || replica.with(|replica| replica.has(Mistake::LaggingBackupTakesOver)) {
        start_view(replica, cx, view, members).await;
    }
}

/// Starts the view after this one with this node as the primary, unless another node was faster.
async fn start_view(
    replica: &Shared<Replica>,
    cx: &Context,
    view: View,
    members: BTreeSet<String>,
) {
    let next = View {
        number: view.number + 1,
        primary: cx.node_id().to_owned(),
        members,
    };
    let started = cx.lin_kv().cas_or_create("view", &view, &next).await;
    replica.with(|replica| {
        if started.is_err() || replica.view.number > next.number {
            // Another primary may exist, or the request may still take effect.
            replica.leads_since = None;
            return;
        }
        if replica.leads_since.is_none() {
            replica.leads_since = Some(next.number);
            let members = next.members.iter().cloned();
            let unknown = members.map(|member| (member, (Version::default(), cx.now())));
            replica.confirmed = unknown.collect();
        }
        replica.view = next;
        replica.save(cx);
        replica.replicate(cx);
    });
}

/// Executes an operation on a register. `change` gets the value and returns the new one.
async fn execute(
    replica: &Shared<Replica>,
    cx: &Context,
    key: u64,
    is_read: bool,
    change: impl FnOnce(Option<u64>) -> Result<u64, Error>,
) -> Result<u64, Error> {
    let (result, version, since) = replica.with(|replica| {
        let since = replica.leads_since;
        let since = since.ok_or(Error::temporarily_unavailable("this is not the primary"))?;
        let registers = &mut replica.data.registers;
        // An error also says something about the value, so it needs confirmations, too.
        let result = change(registers.get(&key).copied());
        if let Ok(value) = &result {
            registers.insert(key, *value);
        }
        let (_, number) = replica.data.version;
        replica.data.version = (replica.view.number, number + 1);
        replica.save(cx);
        replica.replicate(cx);
        Ok::<_, Error>((result, replica.data.version, since))
    })?;
    let deadline = cx.now() + TIMEOUT;
    loop {
        let done = replica.with(|replica| {
            if replica.leads_since != Some(since) || cx.now() >= deadline {
                return Err(Error::timeout("some backup did not confirm the operation"));
            }
            let is_early = replica.has(Mistake::AcknowledgesEarly)
                || is_read && replica.has(Mistake::OldPrimaryAnswers);
            let done = is_early || replica.is_confirmed(cx, version);
            if done {
                replica.acknowledged = version.max(replica.acknowledged);
            }
            Ok(done)
        })?;
        if done {
            return result;
        }
        cx.sleep(Duration::from_millis(10)).await;
    }
}

#[handler("read", reply = "value")]
async fn read(replica: &Shared<Replica>, cx: &Context, key: u64) -> Result<u64, Error> {
    let missing = || Error::key_does_not_exist("nobody has written it");
    execute(replica, cx, key, true, |value| value.ok_or_else(missing)).await
}

#[handler("write")]
async fn write(replica: &Shared<Replica>, cx: &Context, key: u64, value: u64) -> Result<(), Error> {
    execute(replica, cx, key, false, |_| Ok(value)).await?;
    Ok(())
}

#[handler("cas")]
async fn cas(
    replica: &Shared<Replica>,
    cx: &Context,
    key: u64,
    from: u64,
    to: u64,
) -> Result<(), Error> {
    let change = |value| match value {
        None => Err(Error::key_does_not_exist("nobody has written it")),
        Some(value) if value == from => Ok(to),
        Some(value) => Err(Error::precondition_failed(format!("the value is {value}"))),
    };
    execute(replica, cx, key, false, change).await?;
    Ok(())
}
