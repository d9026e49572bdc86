//! Puts facts into words.

use std::borrow::Cow;
use std::time::Duration;

use glomer_checkers_core::edn::Edn;
use glomer_checkers_core::history::OpType;
use glomer_checkers_core::internal::{
    Excerpt, Prominence, ReasonExt, Subject, Topic, counted, error_in_words, listed, shortened,
};
use glomer_checkers_core::verdict::Reason;
use glomer_engine::internal::engine::epilogue::Epilogue;
use glomer_engine::internal::engine::journal::{CrashEvent, EventKind, NetEvent};
use glomer_engine::internal::engine::problem::without_middle;
use glomer_engine::internal::engine::shortcuts::Shortcuts;
use glomer_engine::internal::engine::stderr::Panic;
use glomer_engine::internal::engine::{CALM_LATENCY, readable};
use glomer_runtime::Error;
use glomer_runtime::driver::is_service;
use glomer_runtime::internal::SourceFunction;
use glomer_runtime::sim::{Crash, Dropped};

use super::claims::on;
use super::states;
use crate::case::millis;
use crate::checks::Symptom;
use crate::checks::answers::Answers;
use crate::explanation::experiments::{Experiments, RestartChanges};
use crate::explanation::facts::{
    CopiedRequest, Evidence, Fact, Overwrite, Request, StaleRead, Suspect, UnseenError,
};
use crate::explanation::text::{seconds, without_middle_lines};
use crate::printable::printable;
use crate::trace::Message;

/// Maximum number of characters of a body.
const MAX_BODY: usize = 90;
/// Maximum number of characters of an old and a new value that a sentence quotes.
const MAX_CHANGE: usize = 18;

const FRESH_READS: &str = "Without stale reads, the run passes. A node reads the latest state if it first writes a \
    new value to any key.";

/// Adds the sentences of a fact to a reason.
pub(in crate::explanation) fn with_fact(
    reason: Reason,
    fact: &Fact<'_>,
    experiments: &Experiments,
) -> Reason {
    match fact {
        Fact::Evidence(evidence) => with_evidence(reason, evidence, experiments),
        Fact::Suspect(suspect) => with_suspect(reason, suspect, experiments),
    }
}

/// Lists errors below a heading, which claims no more than that they happened.
pub(in crate::explanation) fn with_errors(
    mut reason: Reason,
    errors: &[UnseenError<'_>],
) -> Reason {
    if !errors.is_empty() {
        reason = reason.conclude("Errors that no client saw:");
    }
    for UnseenError { event, delivery } in errors {
        let when = event.time.map(|time| format!("At {}, ", seconds(time)));
        let text = format!(
            "  {}{} had {}",
            when.unwrap_or_default(),
            event.node,
            event.error
        );
        reason.name_nodes([&*event.node]);
        reason = reason
            .conclude(&format!("{}.", text.trim_end_matches('.')))
            .with_subjects(*delivery);
    }
    reason
}

fn with_evidence(mut reason: Reason, evidence: &Evidence<'_>, experiments: &Experiments) -> Reason {
    reason.name_nodes(evidence.nodes());
    reason.mark(evidence.marked());

    let text = match evidence {
        Evidence::StaleRead(read) => stale_read(read),
        Evidence::Overwrite(found) => overwrite(found),
        Evidence::FinalCrash(time, epilogue) => format!(
            "At {}, all nodes {} right after an acknowledged write.",
            seconds(*time),
            crashed(epilogue)
        ),
        Evidence::KillOfAll => "Faults killed all nodes at once.".to_owned(),
        Evidence::SilentNodes => "The nodes sent each other no message in the whole run, and used no service.".to_owned(),
        Evidence::Shortcuts(taken) => shortcut_advice(*taken),
        Evidence::WorksWhenHealed(answers, latency) => works_when_healed(answers, *latency),
        Evidence::NotRetried => {
            "Inconclusive: the faults may explain this, and no probe retried it on a healed network."
                .to_owned()
        }
        Evidence::FirstError(begun, ended, node) => format!(
            "The first failure was the `{}` of {} at {} (operation {}): {}.",
            begun.f,
            seconds(begun.time),
            node.as_deref().unwrap_or("a node"),
            begun.index,
            ended.error.as_ref().map_or("no result".to_owned(), error_in_words)
        ),

        Evidence::Topics(topics, messages) if messages.is_empty() => format!(
            "Glomer found no message on the network with {}. Check the field and the value of `about`.",
            fields(topics)
        ),
        Evidence::Topics(topics, _) => {
            let reason = reason.conclude(&format!("See the messages with {}.", fields(topics)));
            return reason.with_subjects(evidence.subjects()).ranked(Prominence::Detail);
        }
        Evidence::Logged(log) => {
            let heading = format!(
                "In the turn at {}, in which it got operation {}, {} logged:",
                seconds(log.time),
                log.operation,
                log.node
            );
            return with_quoted_lines(reason, &heading, &log.lines);
        }

        Evidence::BrokenTurn(incident) => {
            let time = seconds(incident.time);
            let node = &incident.node;
            match &incident.step {
                Some(step) => format!("At {time}, {node} had just handled {step}."),
                None => format!("That turn of {node} was at {time}."),
            }
        }
        Evidence::ErrorInTurn(event, text) => {
            let text = shortened(&text.to_string(), 2 * MAX_BODY);
            format!("At that time, {} replied with an error: {text}.", event.src)
        }
        Evidence::FirstReport(node, time) => format!("The first error of {node} was at {}.", seconds(*time)),
        Evidence::LastMessages(node, events) => return with_last_messages(reason, node, events, beside_steps(experiments)),
        Evidence::LastPanic(panic) => last_panic(panic),
        Evidence::StrayLines(lines) => return with_quoted_lines(reason, "Its standard output then had:", lines),

        Evidence::FirstFailure(node, request) => format!("The first such failure at {node} was the {}.", cited(request)),
        Evidence::Loop(found) => format!("{found}."),
        Evidence::LastEvent { message, unanswered, until } => {
            let mut text = last_event(message, *unanswered, *until);
            let function = experiments.stall.handlers.get(&unanswered.unwrap_or(message).sent.id).map(located);
            text.extend(function.map(|function| format!(" See {function}.")));
            text
        }
        Evidence::LackedWrite { write: (begun, ended), writer } => {
            let (verb, time) = match ended.kind {
                OpType::Ok => ("acknowledged", ended.time),
                _ => ("was sent", begun.time),
            };
            let writer = writer.as_deref().unwrap_or("A node");
            format!("{writer} {verb} that write at {}.", seconds(time))
        }
        Evidence::LastWrites(_) => "The reads do not show which write is missing. These were the last writes.".to_owned(),
        Evidence::Path(path) => {
            let reason = reason.carried(path.value.clone());
            return reason.with_messages(|_| (path.sentence.clone(), Vec::new()));
        }
        Evidence::Tries(symptom, last, epilogue) => tries(symptom, last, epilogue),
        Evidence::UndefinedCode { sent, examined } => undefined_code(sent, examined),
        Evidence::AlsoStuck(others) => {
            let others = others.iter().map(|other| other.node.clone() + &on(&other.scope));
            format!("Also stuck: {}.", Vec::from_iter(others).join(", "))
        }
        Evidence::States(states, nodes) => {
            let lines = states::lines(states, *nodes, &experiments.turns.always_different).into_iter();
            return lines.fold(reason, |reason, line| reason.conclude(&line));
        }

        Evidence::CutOff(failover) => {
            let how = if failover.is_one_way {
                "could send to its peers, but received nothing from them"
            } else {
                "was cut off from its peers in both directions"
            };
            format!("From {}, {} {how}.", seconds(failover.start), failover.node)
        }
        Evidence::NoMajority => "One of two nodes is no majority. If the protocol needs one, test three nodes.".to_owned(),
        Evidence::Recovered { node, healed, has_states } => {
            let healed = seconds(*healed);
            let mut text = format!("Once the network healed at {healed}, {node} served again.");
            text.extend(has_states.then_some(" The states below are from after that."));
            text
        }
    };

    let operations = evidence.operations();
    let reason = if operations.is_empty() {
        reason.conclude(&text)
    } else {
        reason.because(text, operations)
    };
    reason.with_subjects(evidence.subjects())
}

/// Returns the prominence of a line that the terminal omits if it lists the steps with their changes.
fn beside_steps(experiments: &Experiments) -> Prominence {
    if experiments.turns.is_whole {
        Prominence::Detail
    } else {
        Prominence::Main
    }
}

fn with_last_messages(
    mut reason: Reason,
    node: &str,
    events: &[Cow<'_, NetEvent>],
    prominence: Prominence,
) -> Reason {
    if !events.is_empty() {
        reason = reason
            .conclude(&format!("The last messages to {node}:"))
            .ranked(prominence);
    }
    for event in events {
        let fate = match event.kind {
            EventKind::Drop(Dropped::Connection) => ", lost with its connection",
            EventKind::Drop(Dropped::Partition) => ", dropped by a partition",
            EventKind::Drop(Dropped::Down) => ", while the node was down",
            EventKind::Drop(_) => ", lost",
            EventKind::Send | EventKind::Recv => "",
        };
        let body = shortened(&readable(&event.body), MAX_BODY);
        let time = seconds(event.time);
        let line = format!("  {time} #{} from {}{fate}: {body}", event.id, event.src);
        reason = reason
            .conclude(&line)
            .with_subjects([Subject::Ended(event.id, event.time)])
            .ranked(prominence);
    }
    reason
}

fn with_quoted_lines(reason: Reason, heading: &str, lines: &[String]) -> Reason {
    let lines = without_middle_lines(lines.iter().map(|line| quoted(line)).collect());
    let reason = reason.conclude(heading);
    lines
        .iter()
        .fold(reason, |reason, line| reason.conclude(&format!("  {line}")))
}

/// Names topics as the fields of a message appear: `id=14 or token="a"`.
fn fields(topics: &[Topic]) -> String {
    let fields: Vec<String> = topics
        .iter()
        .map(|topic| format!("{}={}", topic.field, topic.value.to_json()))
        .collect();
    printable(&shortened(&fields.join(" or "), MAX_BODY))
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
fn name(Message { kind, sent, .. }: &Message) -> String {
    format!("{kind} #{} from {} to {}", sent.id, sent.src, sent.dest)
}

fn cited(request: &Request<'_>) -> String {
    let time = seconds(request.time);
    format!(
        "`{}` of {} (operation {})",
        request.kind, time, request.operation.index
    )
}

fn last_panic(panic: &Panic) -> String {
    let kind = if panic.is_exception {
        "exception"
    } else {
        "panic"
    };
    let time = panic.time.map(|time| format!(", at {}", seconds(time)));
    let location = panic.place.as_ref().map(|place| format!("{place}: "));
    let text = format!(
        "Its last {kind}{}: {}{}",
        time.unwrap_or_default(),
        location.unwrap_or_default(),
        panic.message
    );
    format!(
        "{}. See node-logs/{}.log.",
        text.trim_end_matches(['.', ':', ' ']),
        panic.node
    )
}

fn quoted(line: &str) -> String {
    format!("`{}`", without_middle(&printable(line.trim())))
}

/// Names a function: `` `join` at src/main.rs:17 ``.
fn located(function: &SourceFunction) -> String {
    function.to_string().replace(char::is_control, " ")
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
    let function = restart
        .function
        .as_ref()
        .map(|function| format!(" in {}", located(function)));
    format!(
        "{} last restarted at {}{}, which changed {}.",
        restart.node,
        seconds(restart.time),
        function.unwrap_or_default(),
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

fn overwrite(
    Overwrite {
        read,
        replaced,
        write,
        function,
    }: &Overwrite,
) -> String {
    let shown = |value: Option<&Edn>| {
        value.map_or("nothing".to_owned(), |value| Excerpt(value).to_string())
    };
    let function = function
        .as_ref()
        .map(|function| format!(" See {}.", located(function)));
    format!(
        "{} read {} from key {} of {}, and wrote {} at {}. That replaced the {} that {} had written at {}.{}",
        write.replied.dest,
        shown(read.reply.field("value")),
        shown(write.request.field("key")),
        write.replied.src,
        shown(write.stored()),
        seconds(write.replied.time),
        shown(replaced.stored()),
        replaced.replied.dest,
        seconds(replaced.replied.time),
        function.unwrap_or_default()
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

fn with_suspect(mut reason: Reason, suspect: &Suspect<'_>, experiments: &Experiments) -> Reason {
    reason.mark(suspect.messages());
    let text = match *suspect {
        Suspect::Crash {
            event,
            undid_checked_state,
        } => {
            reason.name_nodes([&*event.node]);
            if undid_checked_state {
                return reason.conclude(&crash(event)).conclude(Crash::ADVICE);
            }
            crash(event)
        }
        Suspect::Restart(event) => crash(event),
        Suspect::RestartChanges(restart) => restart_changes(restart),
        Suspect::LostMemory => {
            "If the killed nodes keep their memory, the run is valid.".to_owned()
        }
        Suspect::StaleReads(ref reads) => {
            for read in reads {
                reason = reason
                    .conclude(&stale_read(read))
                    .with_subjects([Subject::Sent(read.message)]);
            }
            return reason.conclude(FRESH_READS);
        }
        Suspect::CopiedRequest(ref copy) => copied_request(copy),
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

    // A smallest run needs many of its races, so one without a fault is often incidental. The steps show their
    // order, but a service has no steps.
    let prominence = match suspect {
        Suspect::Restart(_) => beside_steps(experiments),
        Suspect::Overtaken { old, .. } if !old.is_late && !is_service(&old.sent.dest) => {
            beside_steps(experiments)
        }
        _ => Prominence::Main,
    };
    reason
        .conclude(&text)
        .with_subjects(suspect.messages().into_iter().map(Subject::Sent))
        .ranked(prominence)
}

fn fate_of_call(request: &Message, reply: Option<&Message>) -> String {
    let arrival = |message: &Message| match message.arrivals().next() {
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

fn last_event(message: &Message, unanswered: Option<&Message>, until: i64) -> String {
    let fate = match message.ends[..] {
        [] => "left",
        _ if message.is_dropped() => "was dropped",
        _ if message.is_ignored => "arrived, with no RPC waiting for it,",
        _ => "arrived",
    };
    let time = seconds(message.last_time());
    let text = if message.involves_client() {
        let mut text = format!("The request {fate} at {time}.");
        if message.arrivals().next().is_some() {
            text += &format!(
                " In that turn, {} sent no message to a peer or a service.",
                message.sent.dest
            );
        }
        text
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

fn undefined_code(sent: &Edn, examined: &[u32]) -> String {
    let mut text = format!(
        "Its reply has the code {}, which the protocol does not define.",
        shortened(&sent.to_json().to_string(), MAX_BODY)
    );
    let named = examined
        .iter()
        .map(|code| format!("{code} ({})", Error::received(*code, "").name()));
    let named: Vec<String> = named.collect();
    if !named.is_empty() {
        text += &format!(
            " If this request fails, the workload needs the number {}.",
            named.join(" or ")
        );
    }
    text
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
