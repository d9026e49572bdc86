//! Puts facts into words.

use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::{
    Excerpt, Prominence, ReasonExt, Subject, counted, error_in_words, listed, shortened,
};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::drivers::run::Run;
use glomer_engine::internal::engine::epilogue::Epilogue;
use glomer_engine::internal::engine::journal::{CrashEvent, NetEvent};
use glomer_engine::internal::engine::problem::MAX_LOG_LINE;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_runtime::internal::SourceFunction;
use glomer_runtime::sim::Crash;

use super::copied_requests::CopiedRequest;
use super::facts::Fact;
use super::index::Experiments;
use super::stale_reads::StaleRead;
use super::stall::RestartChanges;
use super::states::with_states;
use super::stuck::{Request, on};
use super::suspects::Suspect;
use super::traffic::{Message, kind_of};
use super::{follow_values, seconds};
use crate::checks::Symptom;
use crate::printable::printable;

/// Maximum number of writes that a sentence cites.
const MAX_WRITES: usize = 5;
/// Maximum number of characters of an old and a new value that a sentence quotes.
const MAX_CHANGE: usize = 18;
/// Maximum number of characters of a list of receivers.
const MAX_RECEIVERS: usize = 40;

impl Fact<'_> {
    /// Adds the sentences of the fact to a reason.
    pub(super) fn add_to(
        self,
        mut reason: Reason,
        prominence: Prominence,
        run: &Run,
        experiments: &Experiments,
    ) -> Reason {
        let handler = |message: &Message<'_>| experiments.stall.handlers.get(&message.sent.id);
        let reason = match self {
            Fact::StaleRead(read) => marking(reason, &stale_read(&read), [read.message]),
            Fact::CopiedRequest(copy) => {
                marking(reason, &copied_request(&copy), [copy.first.request_id])
            }
            Fact::FinalCrash(time) => reason.conclude(&format!(
                "At {}, all nodes {} right after an acknowledged write.",
                seconds(time),
                crashed(&run.epilogue)
            )),
            Fact::KillOfAll => reason.conclude("Faults killed all nodes at once."),
            Fact::Crash(event) => {
                reason.name_nodes([event.node.as_str()]);
                let reason = reason.conclude(&crash(event));
                if run.violation.is_some() && event.crash.was_seen {
                    reason.conclude(Crash::ADVICE)
                } else {
                    reason
                }
            }
            Fact::Restart(event) => reason.conclude(&format!(
                "{} It kept only what was on its disk.",
                crash(event)
            )),
            Fact::Error(event, delivery) => {
                let when = event.time.map(|time| format!("At {}, ", seconds(time)));
                let text = format!(
                    "{}{} had {}",
                    when.unwrap_or_default(),
                    event.node,
                    event.error
                );
                reason.name_nodes([&*event.node]);
                let text = format!("{}.", text.trim_end_matches('.'));
                reason.conclude(&text).about(delivery)
            }
            Fact::Suspect(suspect) => with_suspect(reason, &suspect),

            Fact::LastLine(node, line) => {
                reason.conclude(&format!("The last log line of {node} is {}.", quoted(line)))
            }
            Fact::LastMessage(event) => {
                let text = format!(
                    "The last message that {} got was {}.",
                    event.dest,
                    delivery(&event)
                );
                reason.name_nodes([&*event.dest]);
                reason
                    .conclude(&text)
                    .about([Subject::Ended(event.id, event.time)])
            }

            Fact::SilentSince(event) => {
                let text = format!(
                    "{} has sent nothing since it got {}.",
                    event.dest,
                    delivery(&event)
                );
                reason
                    .conclude(&text)
                    .about([Subject::Ended(event.id, event.time)])
            }
            Fact::PassedOn { call, error } => {
                let text = passed_on(call, error) + &within(handler(error)) + ".";
                reason.conclude(&text).about([error, call].map(sending))
            }
            Fact::SentInVain(messages) => {
                let last = messages[messages.len() - 1];
                reason.name_nodes(messages.iter().map(|message| &*message.sent.dest));
                let text = sent_in_vain(&messages) + &within(handler(last)) + ".";
                reason.conclude(&text).about([sending(last)])
            }
            Fact::RestartChanges(restart) => reason.conclude(&restart_changes(restart)),
            Fact::FirstFailure(node, request) => {
                reason.name_nodes([node]);
                let text = format!(
                    "The first such failure at {node} was the {}.",
                    cited(&request)
                );
                reason.because(text, [request.operation.index])
            }
            Fact::Loop(found) => reason.conclude(&format!("{found}.")),
            Fact::Shortcuts(taken) => reason.conclude(&shortcut_advice(taken)),
            Fact::LastEvent {
                message,
                unanswered,
                until,
            } => {
                let named = [message].into_iter().chain(unanswered);
                let mut text = last_event(message, unanswered, until);
                let function = handler(unanswered.unwrap_or(message)).map(located);
                text.extend(function.map(|function| format!(" See {function}.")));
                let reason = reason.conclude(&text);
                reason.about(named.map(sending))
            }
            Fact::LackedWrite {
                lacks,
                write: (begun, ended),
                writer,
            } => {
                let (verb, time) = match ended.kind {
                    OpType::Ok => ("acknowledged", ended.time),
                    _ => ("was sent", begun.time),
                };
                reason.name_nodes(writer.as_deref());
                let writer = writer.as_deref().unwrap_or("A node");
                let text = format!("{writer} {verb} {lacks} at {}.", seconds(time));
                reason.because(text, [begun.index])
            }
            Fact::LastWrites(writes) => reason.because(
                "The reads do not show which write is missing; these were the last ones.",
                writes.iter().copied().take(MAX_WRITES),
            ),
            Fact::Path(value, workload) => {
                reason = reason.carried(value);
                follow_values(std::slice::from_mut(&mut reason), run, workload);
                reason
            }
            Fact::Tries(symptom, last) => {
                reason.name_nodes([symptom.node.as_str()]);
                reason.because(tries(symptom, &last, &run.epilogue), [symptom.last.index])
            }
            Fact::UnusualLines(node, lines) => {
                let quoted = Vec::from_iter(lines.iter().map(|line| quoted(&line.text)));
                reason.conclude(&format!(
                    "Apart from routine lines, the standard error of {node} ends with {}.",
                    quoted.join(", ")
                ))
            }
            Fact::AlsoStuck(others) => {
                let others = others
                    .iter()
                    .map(|other| other.node.clone() + &on(&other.scope));
                reason.conclude(&format!(
                    "Also stuck: {}.",
                    Vec::from_iter(others).join(", ")
                ))
            }
            Fact::States(states, nodes) => return with_states(reason, &states, nodes, prominence),

            Fact::CutOff(failover) => {
                let cut = if failover.is_one_way {
                    "could send to its peers, but received nothing from them"
                } else {
                    "was cut off from its peers in both directions"
                };
                let node = failover.node.as_str();
                reason.name_nodes([node]);
                reason.conclude(&format!("From {}, {node} {cut}.", seconds(failover.start)))
            }
            Fact::TurnedTo(message @ Message { sent, kind, .. }) => {
                let text = format!(
                    "{} still turned to {}: its `{kind}` of {} was dropped.",
                    sent.src,
                    sent.dest,
                    seconds(sent.time)
                );
                reason.conclude(&text).about([sending(message)])
            }
            Fact::LookedAlive(message @ Message { sent, kind, .. }) => {
                let text = format!(
                    "{} still looked alive: {} got its `{kind}` of {}.",
                    sent.src,
                    sent.dest,
                    seconds(sent.time)
                );
                reason.conclude(&text).about([sending(message)])
            }
            Fact::NoMajority => reason.conclude(
                "One of two nodes is no majority. If the protocol needs one, test three nodes.",
            ),
            Fact::Recovered(node, healed) => {
                let healed = seconds(healed);
                let mut text = format!("Once the network healed at {healed}, {node} served again.");
                if !run.last_states.is_empty() {
                    text += " The states below are from after that.";
                }
                reason.conclude(&text)
            }
        };
        reason.ranked(prominence)
    }
}

/// Adds a sentence about these messages, and marks them for the page.
fn marking(reason: Reason, text: &str, ids: impl IntoIterator<Item = u64> + Clone) -> Reason {
    let mut reason = reason.conclude(text);
    reason.mark(ids.clone());
    reason.about(ids.into_iter().map(Subject::Sent))
}

fn sending(message: &Message<'_>) -> Subject {
    Subject::Sent(message.sent.id)
}

/// Names a message: `cas #5 from n0 to seq-kv`.
fn name(Message { kind, sent, .. }: &Message<'_>) -> String {
    format!("{kind} #{} from {} to {}", sent.id, sent.src, sent.dest)
}

fn cited(request: &Request<'_>) -> String {
    let time = seconds(request.time);
    format!(
        "`{}` of {} (operation {})",
        request.kind, time, request.operation.index
    )
}

fn delivery(event: &NetEvent) -> String {
    format!(
        "the `{}` #{} from {}, of {}, at {}",
        kind_of(event),
        event.id,
        event.src,
        counted(event.size(), "byte"),
        seconds(event.time)
    )
}

/// Quotes a log line. Of a long one, it keeps both ends, since a structured log has its text after the time and the source.
fn quoted(line: &str) -> String {
    let mut shown = Vec::from_iter(printable(line.trim()).chars());
    if shown.len() > MAX_LOG_LINE {
        shown.splice(MAX_LOG_LINE / 3..shown.len() - MAX_LOG_LINE * 2 / 3, ['…']);
    }
    format!("`{}`", String::from_iter(shown))
}

/// Names a function: `` `join` at src/main.rs:17 ``.
fn located(SourceFunction { name, location }: &SourceFunction) -> String {
    let name = name
        .as_ref()
        .map_or("a task".to_owned(), |name| format!("`{name}`"));
    format!("{name} at {location}").replace(char::is_control, " ")
}

fn within(function: Option<&SourceFunction>) -> String {
    function.map_or(String::new(), |function| {
        format!(" in {}", located(function))
    })
}

fn passed_on(call: &Message<'_>, error: &Message<'_>) -> String {
    let field = |message: &Message<'_>, name| {
        message
            .body
            .field(name)
            .map(|value| Excerpt(value).to_string())
    };
    let key = field(call, "key").map(|key| format!(" of key {key}"));
    let text = field(error, "text").map(|text| format!(", {text}"));
    format!(
        "{} answered the `{}`{} with error {}{}, which {} got",
        call.sent.dest,
        call.kind,
        key.unwrap_or_default(),
        field(error, "code").unwrap_or_default(),
        text.unwrap_or_default(),
        call.sent.src
    )
}

fn sent_in_vain(messages: &[&Message<'_>]) -> String {
    let mut receivers = Vec::from_iter(messages.iter().map(|message| &*message.sent.dest));
    receivers.dedup();
    format!(
        "{} kept sending `{}` to {}: the last {} caused no message",
        messages[0].sent.src,
        messages[0].kind,
        shortened(&listed(&receivers), MAX_RECEIVERS),
        messages.len()
    )
}

fn restart_changes(restart: &RestartChanges) -> String {
    let fields = restart.fields.iter().map(|(path, [before, after])| {
        let name = if path.is_empty() {
            "its state".to_owned()
        } else {
            format!("`{path}`")
        };
        if before.len() + after.len() > MAX_CHANGE {
            name
        } else {
            format!("{name} ({before} → {after})")
        }
    });
    let others = (restart.left_out > 0).then(|| counted(restart.left_out, "other field"));
    let fields = Vec::from_iter(fields.chain(others));
    format!(
        "{} last restarted at {}{}, which changed {}.",
        restart.node,
        seconds(restart.time),
        within(restart.function.as_ref()),
        listed(&Vec::from_iter(fields.iter().map(String::as_str)))
    )
}

fn stale_read(read: &StaleRead) -> String {
    let returned = read
        .returned
        .as_ref()
        .map(|value| Excerpt(value).to_string());
    format!(
        "seq-kv returned an old value to {} at {}: {} for key {}, which had {} by then. seq-kv allows \
         stale reads; a node that first writes a new value to any key reads the latest state.",
        read.node,
        seconds(read.time),
        returned.as_deref().unwrap_or("no value"),
        Excerpt(&read.key),
        Excerpt(&read.latest)
    )
}

/// The node may cope with copies, so the text names no certain cause.
fn copied_request(CopiedRequest { first, second }: &CopiedRequest) -> String {
    let node = &first.replied.dest;
    let service = &first.replied.src;
    let key = first.request.field("key").cloned().unwrap_or_default();
    let effect = match (first.stored(), second.stored()) {
        (_, None) => format!("applied the first, but {node} first got the error for the second"),
        (None, Some(_)) => "refused the first, and applied the second".to_owned(),
        (Some(_), Some(_)) => "applied both, with another change of the key in between".to_owned(),
    };
    format!(
        "The network delivered a {} of key {} from {node} to {service} twice, at {} and at {}. \
         {service} {effect}. This may be the cause.",
        first.request.kind,
        Excerpt(&key),
        seconds(first.replied.time),
        seconds(second.replied.time),
    )
}

pub(crate) fn crash(event: &CrashEvent) -> String {
    format!(
        "At {}, {} {}.",
        seconds(event.time),
        event.node,
        event.crash
    )
}

fn crashed(epilogue: &Epilogue) -> &'static str {
    if epilogue.drops_unsynced {
        "lost power"
    } else {
        "were killed"
    }
}

fn with_suspect(reason: Reason, suspect: &Suspect<'_>) -> Reason {
    let text = match *suspect {
        Suspect::LostMemory => {
            "If the killed nodes keep their memory, the run is valid. So they fail to store \
            something on their disks, or to restore it."
                .to_owned()
        }
        Suspect::Timeout {
            request,
            reply,
            time,
        } => format!(
            "The {} timed out at {}. {}.",
            name(request),
            seconds(time),
            fate_of_call(request, reply)
        ),
        Suspect::Copy { message, times } => format!(
            "The network delivered the {} twice, at {} and at {}.",
            name(message),
            seconds(times[0]),
            seconds(times[1])
        ),
        Suspect::Overtaken { old, new, time } => format!(
            "The {} arrived at {}, after the newer {} #{} had overtaken it.",
            name(old),
            seconds(time),
            new.kind,
            new.sent.id
        ),
    };
    marking(reason, &text, suspect.messages())
}

fn fate_of_call(request: &Message<'_>, reply: Option<&Message<'_>>) -> String {
    let arrival = |message: &Message<'_>| match message.arrivals().next() {
        Some(time) => Ok(seconds(time)),
        None if message.ends.is_empty() => Err("was still in flight at the end"),
        None => Err("never arrived"),
    };
    let dest = &request.sent.dest;
    match (arrival(request), reply) {
        (Err(fate), _) => format!("It {fate}"),
        (Ok(time), None) => format!("{dest} got it at {time}, and sent no reply"),
        (Ok(time), Some(reply)) => {
            let fate =
                arrival(reply).map_or_else(str::to_owned, |time| format!("arrived only at {time}"));
            format!(
                "But {dest} handled it at {time}, and its {} #{} {fate}",
                reply.kind, reply.sent.id
            )
        }
    }
}

fn last_event(message: &Message<'_>, unanswered: Option<&Message<'_>>, until: i64) -> String {
    let fate = match message.ends[..] {
        [] => "left",
        _ if message.is_dropped() => "was dropped",
        _ if message.is_ignored => "arrived, with no RPC waiting for it,",
        _ => "arrived",
    };
    let time = seconds(message.last_time());
    let text = if message.involves_client() {
        let dest = &message.sent.dest;
        format!(
            "The request {fate} at {time}, and caused no message from {dest} to a peer or a service."
        )
    } else {
        format!(
            "The last event that it caused until {}: the {} {fate} at {time}.",
            seconds(until.max(message.last_time())),
            name(message)
        )
    };
    // A reply may still follow after the operation has ended.
    let lack = format!("had no reply by {}", seconds(until));
    match unanswered {
        Some(call) if call.sent.id != message.sent.id => {
            format!("{text} The {} {lack}.", name(call))
        }
        Some(_) if !message.is_dropped() => format!("{text} It {lack}."),
        _ => text,
    }
}

fn tries(symptom: &Symptom, last: &Request<'_>, epilogue: &Epilogue) -> String {
    let conditions = match (epilogue.power_loss, &epilogue.failover) {
        (Some(time), _) => format!(
            "After all nodes {} at {} and restarted",
            crashed(epilogue),
            seconds(time)
        ),
        (None, Some(failover)) => match failover.healed {
            Some(time) if !failover.is_to_blame => format!(
                "After {} was cut off and the network healed at {}",
                failover.node,
                seconds(time)
            ),
            _ => format!("Without {}", failover.node),
        },
        (None, None) => "On a healed network".to_owned(),
    };
    let client = if symptom.home == symptom.node {
        format!("{}'s client", symptom.node)
    } else {
        "a client".to_owned()
    };
    let end = match (&symptom.lacks, &symptom.error) {
        (Some(lacks), _) => format!("still lacks {lacks}"),
        (None, Some(error)) => format!("ended with {}", error_in_words(error)),
        (None, None) => "got no reply in time".to_owned(),
    };
    format!(
        "{conditions}, {client} tried {} times in {:.0} s. The {} {end}.",
        symptom.tries,
        (symptom.given_up.unwrap_or(symptom.last.time) - symptom.first_try) as f64 / 1e9,
        cited(last)
    )
}

/// Says which shortcuts a run has taken.
pub(crate) fn shortcuts(taken: Shortcuts) -> &'static str {
    match (taken.delayed_loop, taken.paused_poller) {
        (true, true) => "Glomer delayed a message loop and paused a polling loop",
        (true, false) => "Glomer delayed a message loop",
        (false, _) => "Glomer paused a polling loop",
    }
}

pub(crate) fn shortcut_advice(taken: Shortcuts) -> String {
    format!(
        "{} to save time. If the node is only too slow because of that, judge it with `--clock real`.",
        shortcuts(taken)
    )
}
