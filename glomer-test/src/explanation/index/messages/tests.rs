use std::time::Duration;

use glomer_checkers_core::internal::Sentence;
use glomer_engine::internal::period::{Change, Condition};

use super::*;

/// A journal under construction, with times in milliseconds.
#[derive(Default)]
struct Net(Journal, u64);

impl Net {
    fn event(&mut self, ms: i64, kind: EventKind, way: (&str, &str), body: &str) {
        let [src, dest, body]: [Arc<str>; 3] = [way.0.into(), way.1.into(), body.into()];
        let time = ms * 1_000_000;
        self.0.record(NetEvent::new(
            time,
            kind,
            self.1,
            [&src, &dest, &body].map(Arc::clone),
        ));
    }

    /// Adds a message, with the time and kind of its end if it has one.
    fn message(
        &mut self,
        sent: i64,
        way: (&str, &str),
        body: &str,
        end: impl Into<Option<(i64, EventKind)>>,
    ) {
        self.1 += 1;
        self.event(sent, EventKind::Send, way, body);
        if let Some((at, kind)) = end.into() {
            self.event(at, kind, way, body);
        }
    }

    /// A client of `n0` adds 7.
    fn adding() -> Net {
        let mut net = Net::default();
        let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
        net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
        net
    }

    /// Returns the text about 7 on its way to n1 until 1 s. A fault kills these nodes at 0.4 s.
    fn explained(&self, killed: &[&str]) -> Option<String> {
        self.sentence(killed).map(|(text, _)| text)
    }

    fn sentence(&self, killed: &[&str]) -> Option<Sentence> {
        let kill = |node: &&str| FaultPeriod {
            start: 400_000_000,
            changes: vec![Change::Node((*node).to_owned(), Condition::Killed)],
            ..FaultPeriod::default()
        };
        let periods: Vec<FaultPeriod> = killed.iter().map(kill).collect();
        let what = Carried {
            value: 7.into(),
            node: "n1".to_owned(),
            until: Duration::from_secs(1),
        };
        let fields = ValueFields::new(&[], &self.0);
        let wanted = vec![what.clone()];
        let messages = Messages::new(&self.0, &fields, &periods, wanted);
        messages.describe(&what, &mut Vec::new()).0
    }
}

const SPREAD: &str = r#"{"type":"spread","seq":9,"values":[3,7]}"#;
const TO_N1: (&str, &str) = ("n0", "n1");
const KILLED: &[&str] = &["n1"];

#[test]
fn a_loss_on_a_broken_connection_is_explained() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":[7]}"#;
    net.message(
        20,
        TO_N1,
        spread,
        (30, EventKind::Drop(Dropped::Connection)),
    );
    let text = net.explained(&[]).unwrap();
    assert!(text.contains("a broken connection lost"), "{text}");
}

#[test]
fn a_message_in_flight_is_explained() {
    let mut net = Net::adding();
    let other = r#"{"type":"broadcast","message":3,"msg_id":4}"#;
    net.message(11, ("c5", "n0"), other, (11, EventKind::Recv));
    net.message(900, TO_N1, SPREAD, (1_100, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some(
            "n0 sent it to n1 at 0.900 s, but the message had not arrived by 1.000 s. No later message to n1 shows it in plain form."
        )
    );
}

#[test]
fn a_message_after_the_read_is_named() {
    let spread = r#"{"type":"spread","values":[7]}"#;
    let late = "only at 1.001 s, after the read had begun.";
    let mut net = Net::adding();
    net.message(1_001, TO_N1, spread, (1_002, EventKind::Recv));
    assert_eq!(net.explained(&[]), Some(format!("n0 sent it to n1 {late}")));
    let mut net = Net::adding();
    net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
    net.message(1_001, TO_N1, spread, (1_002, EventKind::Recv));
    net.message(1_500, TO_N1, spread, (1_502, EventKind::Recv));
    let lost = "n0 sent it to n1 at 0.020 s, but the network lost the message.";
    assert_eq!(
        net.explained(&[]),
        Some(format!("{lost} n0 sent it to n1 again {late}"))
    );
}

#[test]
fn several_messages_are_grouped_by_their_fates() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":[7]}"#;
    net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
    net.message(
        40,
        ("n2", "n1"),
        spread,
        (50, EventKind::Drop(Dropped::Partition)),
    );
    net.message(500, TO_N1, spread, (510, EventKind::Drop(Dropped::Down)));
    assert_eq!(
        net.explained(KILLED).as_deref(),
        Some(
            "n0 sent it to n1 at 0.020 s, and 2 more messages followed until 0.500 s, but a \
             partition dropped 1 of them, the network lost 1 of them and n1, killed at \
             0.400 s, was down when 1 of them arrived. No later message to n1 shows it in plain form."
        )
    );
}

#[test]
fn a_value_that_no_node_sent_to_this_one_is_explained() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":{"7":true}}"#;
    net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some("n2 got it; no message to n1 shows it in plain form.")
    );
}

#[test]
fn the_suggested_topology_does_not_say_who_would_have_passed_a_value_on() {
    let mut net = Net::default();
    let topology = r#"{"type":"topology","topology":{"n0":["n2"],"n1":["n3"],"n2":["n0","n3"],"n3":["n1","n2"]}}"#;
    net.message(1, ("c1", "n0"), topology, (1, EventKind::Recv));
    let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
    net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
    let spread = r#"{"type":"spread","values":[7]}"#;
    net.message(
        20,
        ("n0", "n2"),
        spread,
        (30, EventKind::Drop(Dropped::Loss)),
    );
    let lost = "n0 sent it to n2 at 0.020 s, but the network lost the message.";
    assert_eq!(
        net.explained(&[]).unwrap(),
        format!("{lost} No other node got it, either. No message to n1 shows it in plain form.")
    );
    net.message(40, ("n0", "n3"), spread, (50, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).unwrap(),
        format!("{lost} n3 got it; no message to n1 shows it in plain form.")
    );
}

#[test]
fn a_count_is_not_taken_for_a_value() {
    let mut net = Net::adding();
    // The field `seq` held 6 before any client had sent a 6.
    let counted = r#"{"type":"ping","seq":6}"#;
    net.message(20, TO_N1, counted, (21, EventKind::Recv));
    let counted = r#"{"type":"ping","seq":7}"#;
    net.message(30, TO_N1, counted, (31, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some("No message between nodes shows it in plain form. n0 then sent 2 messages to n1.")
    );
}

#[test]
fn a_version_vector_is_not_taken_for_a_value() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","logs":{"n0":[7]}}"#;
    net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
    let digest = r#"{"type":"digest","lengths":{"n0":7},"log":{"ends":{"n1":7}}}"#;
    net.message(40, TO_N1, digest, (50, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).unwrap(),
        "n0 sent it to n1 at 0.020 s, but the network lost the message. No later message to n1 shows it in plain form."
    );
}

#[test]
fn a_dropped_message_may_have_the_value_in_another_form() {
    let mut net = Net::adding();
    assert_eq!(net.explained(&[]).unwrap(), "n0 sent it to no other node.");
    let bits = r#"{"type":"spread","values":"0x80"}"#;
    net.message(20, TO_N1, bits, (30, EventKind::Drop(Dropped::Partition)));
    assert_eq!(
        net.explained(&[]).unwrap(),
        "No message between nodes shows it in plain form. n0 then sent 1 message to n1, which \
         was dropped."
    );
}

#[test]
fn a_value_that_arrived_and_is_missing_is_explained() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":[7]}"#;
    net.message(20, TO_N1, spread, (30, EventKind::Recv));
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some("n1 received it from n0 at 0.030 s, but its read lacks it.")
    );
}

#[test]
fn a_confirmation_is_not_taken_for_the_source_of_a_value() {
    let mut net = Net::default();
    let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
    net.message(10, ("c4", "n1"), add, (10, EventKind::Recv));
    let offer = r#"{"type":"offer","messages":[7]}"#;
    let confirm = r#"{"type":"confirm","messages":[7]}"#;
    net.message(20, ("n1", "n0"), offer, (30, EventKind::Recv));
    net.message(30, TO_N1, confirm, (40, EventKind::Recv));
    // The node is down when a second confirmation arrives.
    net.message(390, ("n1", "n0"), offer, (395, EventKind::Recv));
    net.message(395, TO_N1, confirm, (405, EventKind::Drop(Dropped::Down)));
    assert_eq!(
        net.explained(KILLED).as_deref(),
        Some(
            "n1 received it from a client at 0.010 s, and was killed at 0.400 s. \
             No later message to n1 shows it in plain form."
        )
    );
    // An offer could have brought the value back.
    net.message(500, TO_N1, offer, (510, EventKind::Drop(Dropped::Loss)));
    let text = net.explained(KILLED).unwrap();
    assert!(
        text.contains(" n0 sent it to n1 at 0.500 s, but the network lost the message. "),
        "{text}"
    );
}

#[test]
fn a_sentence_is_about_the_message_that_it_names_first() {
    let subject = |net: &Net, killed: &[&str]| net.sentence(killed).unwrap().1[0];
    let spread = r#"{"type":"spread","values":[7]}"#;
    let lost = EventKind::Drop(Dropped::Loss);
    let mut net = Net::adding();
    assert_eq!(subject(&net, &[]), Subject::Ended(1, 10_000_000));
    net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
    assert_eq!(subject(&net, &[]), Subject::Ended(2, 30_000_000));
    net.message(40, TO_N1, spread, (50, lost));
    net.message(60, ("n2", "n0"), spread, (70, lost));
    assert_eq!(subject(&net, &[]), Subject::Sent(3));
    net.message(80, TO_N1, spread, (90, EventKind::Recv));
    net.event(95, EventKind::Recv, TO_N1, spread);
    assert_eq!(subject(&net, &[]), Subject::Ended(5, 95_000_000));
    assert_eq!(subject(&net, KILLED), Subject::Ended(5, 90_000_000));
}

/// For example in a bitmap.
#[test]
fn a_value_in_an_unknown_encoding_is_not_explained() {
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":"gA=="}"#;
    net.message(20, ("n0", "n2"), spread, (30, EventKind::Recv));
    let read = r#"{"type":"read_ok","messages":[7],"in_reply_to":8}"#;
    net.message(40, ("n2", "c9"), read, (40, EventKind::Recv));
    assert_eq!(net.explained(&[]), None);
}

#[test]
fn a_value_is_followed_in_a_long_journal() {
    let mut net = Net::default();
    for _ in 0..60_000 {
        net.message(5, ("n2", "n0"), r#"{"type":"ping"}"#, None);
    }
    let add = r#"{"type":"broadcast","message":7,"msg_id":3}"#;
    net.message(10, ("c4", "n0"), add, (10, EventKind::Recv));
    let spread = r#"{"type":"spread","values":[17,7]}"#;
    net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some(
            "n0 sent it to n1 at 0.020 s, but the network lost the message. No later message to n1 shows it in plain form."
        )
    );
}

#[test]
fn the_end_of_the_journal_is_named_where_it_matters() {
    let fill = |net: &mut Net| {
        let body: Arc<str> = "x".repeat(Journal::EXCERPT_BYTES).into();
        let [src, dest]: [Arc<str>; 2] = ["n2".into(), "n0".into()];
        while net.0.events().len() as u64 == net.0.total() {
            net.1 += 1;
            (net.0).record(NetEvent::new(
                500_000_000,
                EventKind::Send,
                net.1,
                [&src, &dest, &body].map(Arc::clone),
            ));
        }
    };
    let mut net = Net::adding();
    let spread = r#"{"type":"spread","values":[7]}"#;
    net.message(20, TO_N1, spread, (30, EventKind::Drop(Dropped::Loss)));
    fill(&mut net);
    assert_eq!(
        net.explained(&[]).as_deref(),
        Some(
            "n0 sent it to n1 at 0.020 s, but the network lost the message. Up to 0.500 s, as \
             far as messages are kept, no later message to n1 shows it in plain form."
        )
    );
    let mut late = Net::default();
    fill(&mut late);
    let kept = late.0.events().len();
    assert_eq!(
        late.explained(&[]),
        Some(format!(
            "Its fate is unknown: the journal has only the first {kept} events of the network, up \
             to 0.500 s."
        ))
    );
}
