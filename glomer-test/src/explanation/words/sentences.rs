//! Puts facts into words.

use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::{
    Excerpt, Prominence, ReasonExt, Subject, counted, error_in_words, listed, shortened,
};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::epilogue::Epilogue;
use glomer_engine::internal::engine::journal::{CrashEvent, EventKind, NetEvent};
use glomer_engine::internal::engine::problem::MAX_LOG_LINE;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_engine::internal::engine::stderr::LogLine;
use glomer_engine::internal::engine::{CALM_LATENCY, readable};
use glomer_runtime::internal::SourceFunction;
use glomer_runtime::sim::{Crash, Dropped};

use super::claims::on;
use super::states;
use crate::case::millis;
use crate::checks::Symptom;
use crate::checks::answers::Answers;
use crate::explanation::experiments::{RestartChanges, Stall};
use crate::explanation::facts::{CopiedRequest, Fact, Overwrite, Request, StaleRead, Suspect};
use crate::explanation::index::content::content;
use crate::explanation::index::traffic::{Message, kind_of};
use crate::explanation::text::seconds;
use crate::printable::printable;

/// Maximum number of quoted lines after a stray one.
const MAX_LATER_LINES: usize = 12;
/// Maximum number of characters of a body.
const MAX_BODY: usize = 90;
/// Maximum number of characters of an old and a new value that a sentence quotes.
const MAX_CHANGE: usize = 18;
/// Maximum number of characters of a list of receivers.
const MAX_RECEIVERS: usize = 40;

/// Adds the sentences of a fact to a reason.
pub(in crate::explanation) fn with_fact(
    mut reason: Reason,
    fact: &Fact<'_>,
    prominence: Prominence,
    stall: &Stall,
) -> Reason {
    reason.name_nodes(fact.nodes());
    reason.mark(fact.marked());

    let handler = |message: &Message<'_>| stall.handlers.get(&message.sent.id);
    let text = match fact {
        Fact::StaleRead(read) => stale_read(read),
        Fact::FreshReads => {
            "Without stale reads, the run passes. A node reads the latest state if it first writes a new \
            value to any key."
                .to_owned()
        }
        Fact::CopiedRequest(copy) => copied_request(copy),
        Fact::Overwrite(found) => overwrite(found),
        Fact::FinalCrash(time, epilogue) => format!(
            "At {}, all nodes {} right after an acknowledged write.",
            seconds(*time),
            crashed(epilogue)
        ),
        Fact::KillOfAll => "Faults killed all nodes at once.".to_owned(),
        Fact::Shortcuts(taken) => shortcut_advice(*taken),
        Fact::Crash(event) => crash(event),
        Fact::UndoneState => Crash::ADVICE.to_owned(),
        Fact::Restart(event) => format!("{} It kept only what was on its disk.", crash(event)),
        Fact::Error(event, _) => {
            let when = event.time.map(|time| format!("At {}, ", seconds(time)));
            let text = format!("{}{} had {}", when.unwrap_or_default(), event.node, event.error);
            format!("{}.", text.trim_end_matches('.'))
        }
        Fact::Suspect(found) => suspect(found),
        Fact::WorksWhenHealed(answers, latency) => works_when_healed(answers, *latency),
        Fact::NotRetried => {
            "Inconclusive: the faults may explain this, and no probe retried it on a healed network."
                .to_owned()
        }
        Fact::FirstError(begun, ended, node) => format!(
            "The first failure was the `{}` of {} at {} (operation {}): {}.",
            begun.f,
            seconds(begun.time),
            node.as_deref().unwrap_or("a node"),
            begun.index,
            ended.error.as_ref().map_or("no result".to_owned(), error_in_words)
        ),

        Fact::BrokenTurn(incident) => {
            let time = seconds(incident.time);
            let node = &incident.node;
            match &incident.step {
                Some(step) => format!("At {time}, {node} had just handled {step}."),
                None => format!("That turn of {node} was at {time}."),
            }
        }
        Fact::ErrorInTurn(event, text) => {
            let text = shortened(&text.to_string(), 2 * MAX_BODY);
            format!("In that turn, {} replied with an error: {text}.", event.src)
        }
        Fact::FirstReport(node, time) => format!("The first error of {node} was at {}.", seconds(*time)),
        Fact::LastMessages(node, events) => return with_last_messages(reason, node, events),

        Fact::LastLine(node, line) => format!("The last log line of {node} is {}.", quoted(line)),
        Fact::StrayLines(lines) => return with_later_output(reason, lines),
        Fact::LastMessage(event) => format!("The last message that {} got was {}.", event.dest, delivery(event)),

        Fact::SilentSince(event) => format!("{} has sent nothing since it got {}.", event.dest, delivery(event)),
        Fact::PassedOn { call, error } => passed_on(call, error) + &within(handler(error)) + ".",
        Fact::Repeated { requests, reply } => {
            let last = requests[requests.len() - 1];
            match reply {
                None => sent_in_vain(requests) + &within(handler(last)) + ".",
                Some(reply) => format!(
                    "{} kept sending `{}`{}, and {} answered `{}` {} times{}.",
                    last.sent.src,
                    shortened(&content(last), MAX_BODY),
                    within(handler(reply)),
                    last.sent.dest,
                    shortened(&content(reply), MAX_BODY),
                    requests.len(),
                    within(handler(last))
                ),
            }
        }
        Fact::RestartChanges(restart) => restart_changes(restart),
        Fact::FirstFailure(node, request) => format!("The first such failure at {node} was the {}.", cited(request)),
        Fact::Loop(found) => format!("{found}."),
        Fact::LastEvent { message, unanswered, until } => {
            let mut text = last_event(message, *unanswered, *until);
            let function = handler(unanswered.unwrap_or(message)).map(located);
            text.extend(function.map(|function| format!(" See {function}.")));
            text
        }
        Fact::LackedWrite { write: (begun, ended), writer } => {
            let (verb, time) = match ended.kind {
                OpType::Ok => ("acknowledged", ended.time),
                _ => ("was sent", begun.time),
            };
            let writer = writer.as_deref().unwrap_or("A node");
            format!("{writer} {verb} that write at {}.", seconds(time))
        }
        Fact::LastWrites(_) => "The reads do not show which write is missing. These were the last writes.".to_owned(),
        Fact::Path(path) => {
            let reason = reason.carried(path.value.clone());
            return reason.with_messages(|_| (path.sentence.clone(), Vec::new()));
        }
        Fact::NoPeerMessage => "The nodes sent each other no message.".to_owned(),
        Fact::LogAfterWrite(node, lines) => format!("During the write, {node} logged lines like {}.", all_quoted(lines)),
        Fact::Tries(symptom, last, epilogue) => tries(symptom, last, epilogue),
        Fact::UnusualLines(node, lines) => format!(
            "Apart from routine lines, the standard error of {node} ends with {}.",
            all_quoted(lines)
        ),
        Fact::AlsoStuck(others) => {
            let others = others.iter().map(|other| other.node.clone() + &on(&other.scope));
            format!("Also stuck: {}.", Vec::from_iter(others).join(", "))
        }
        Fact::States(states, nodes) => {
            let lines = states::lines(states, *nodes).into_iter();
            return lines.fold(reason, |reason, line| reason.conclude(&line).ranked(prominence));
        }

        Fact::CutOff(failover) => {
            let how = if failover.is_one_way {
                "could send to its peers, but received nothing from them"
            } else {
                "was cut off from its peers in both directions"
            };
            format!("From {}, {} {how}.", seconds(failover.start), failover.node)
        }
        Fact::TurnedTo(Message { sent, kind, .. }) => format!(
            "{} still turned to {}: its `{kind}` of {} was dropped.",
            sent.src, sent.dest, seconds(sent.time)
        ),
        Fact::LookedAlive(Message { sent, kind, .. }) => format!(
            "{} still looked alive: {} got its `{kind}` of {}.",
            sent.src, sent.dest, seconds(sent.time)
        ),
        Fact::NoMajority => "One of two nodes is no majority. If the protocol needs one, test three nodes.".to_owned(),
        Fact::Recovered { node, healed, has_states } => {
            let healed = seconds(*healed);
            let mut text = format!("Once the network healed at {healed}, {node} served again.");
            text.extend(has_states.then_some(" The states below are from after that."));
            text
        }
    };

    let operations = fact.operations();
    let reason = if operations.is_empty() {
        reason.conclude(&text)
    } else {
        reason.because(text, operations)
    };
    reason.about(fact.subjects()).ranked(prominence)
}

fn with_last_messages(mut reason: Reason, node: &str, events: &[(&NetEvent, bool)]) -> Reason {
    if !events.is_empty() {
        reason = reason.conclude(&format!("The last messages to {node}:"));
    }
    for (event, is_disconnected) in events {
        let fate = match event.kind {
            EventKind::Drop(_) if *is_disconnected => ", lost with its connection",
            EventKind::Drop(Dropped::Loss) => ", lost",
            EventKind::Drop(Dropped::Partition) => ", dropped by a partition",
            EventKind::Drop(Dropped::Down) => ", while the node was down",
            EventKind::Send | EventKind::Recv => "",
        };
        let body = shortened(&readable(&event.body), MAX_BODY);
        let time = seconds(event.time);
        let line = format!("  {time} #{} from {}{fate}: {body}", event.id, event.src);
        reason = reason
            .conclude(&line)
            .about([Subject::Ended(event.id, event.time)]);
    }
    reason
}

/// A crash report has its error at the start or at the end.
fn with_later_output(reason: Reason, lines: &[String]) -> Reason {
    let mut lines = Vec::from_iter(lines.iter().map(|line| quoted(line)));
    if lines.len() > MAX_LATER_LINES {
        lines.splice(
            MAX_LATER_LINES / 2..lines.len() - MAX_LATER_LINES / 2,
            ["…".to_owned()],
        );
    }
    let reason = reason.conclude("Its standard output then had:");
    lines
        .iter()
        .fold(reason, |reason, line| reason.conclude(&format!("  {line}")))
}

fn works_when_healed(answers: &Answers, latency: Duration) -> String {
    let what = if answers.has_answer {
        "too little"
    } else {
        "nothing"
    };
    let mut cause = String::new();
    if latency > CALM_LATENCY {
        cause += &format!(" at a latency of {} ms", millis(latency));
    }
    if answers.has_faults {
        cause += " under these faults";
    }
    if cause.is_empty() {
        cause += " before the time limit";
    }
    format!(
        "It works on a healed network, but {what} succeeded{cause}. So the run is inconclusive."
    )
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

fn all_quoted(lines: &[&LogLine]) -> String {
    Vec::from_iter(lines.iter().map(|line| quoted(&line.text))).join(", ")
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
         stale reads.",
        read.node,
        seconds(read.time),
        returned.as_deref().unwrap_or("no value"),
        Excerpt(&read.key),
        Excerpt(&read.latest)
    )
}

fn overwrite(Overwrite { earlier, write }: &Overwrite) -> String {
    let node = &write.replied.dest;
    let [key, new, old] = [write.request.field("key"), write.stored(), earlier.stored()]
        .map(|value| Excerpt(value.unwrap_or(&Edn::Nil)).to_string());
    let writer = match &earlier.replied.dest {
        writer if writer == node => "Another request of the node",
        writer => writer,
    };
    format!(
        "At {}, {node} wrote {new} to key {key} of {}, which had {old} by then. {writer} had stored that \
         value at {}, and {node} had not read it.",
        seconds(write.replied.time),
        write.replied.src,
        seconds(earlier.replied.time)
    )
}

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
         {service} {effect}.",
        first.request.kind,
        Excerpt(&key),
        seconds(first.replied.time),
        seconds(second.replied.time),
    )
}

fn crash(event: &CrashEvent) -> String {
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

fn suspect(suspect: &Suspect<'_>) -> String {
    match *suspect {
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
    }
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
