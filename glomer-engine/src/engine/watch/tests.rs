use glomer_runtime::Rng;
use glomer_runtime::sim::{Latency, ms};
use serde_json::{Value, json};

use super::*;

/// A watch in virtual time, on a network that delivers at once.
struct Rig {
    watch: Watch,
    network: Network<Arc<str>>,
    now: Duration,
    takes_shortcuts: bool,
    alarms: Vec<Alarm>,
    /// The longest delay that the watch has asked for.
    delay: Duration,
}

impl Rig {
    fn new() -> Rig {
        let mut network = Network::new(Latency::constant(ms(0)), Rng::seeded(1));
        network.add("n0", Role::Server);
        network.add("n1", Role::Server);
        network.add("lin-kv", Role::Service);
        network.add("c0", Role::Client);
        let mut watch = Watch::default();
        watch.use_virtual_time(2, None);
        Rig {
            watch,
            network,
            now: ms(0),
            takes_shortcuts: true,
            alarms: Vec::new(),
            delay: ms(0),
        }
    }

    /// The same, after an `add` has timed out at n0.
    fn with_timeout() -> Rig {
        let mut rig = Rig::new();
        rig.observe(Event::Timeout {
            node: 0,
            function: "add",
        });
        rig
    }

    fn observe(&mut self, event: Event<'_>) {
        self.watch.observe(self.now, &self.network, event);
    }

    fn send(&mut self, from: &str, to: &str, body: impl ToString) {
        self.send_as(from, from, to, body);
    }

    fn send_as(&mut self, from: &str, src: &str, to: &str, body: impl ToString) {
        let [writer, src, dest] = [from, src, to].map(|name| self.network.lookup(name).unwrap());
        let body: Arc<str> = body.to_string().into();
        match self.network.role(writer) {
            Role::Client => self.observe(Event::Request),
            Role::Service => self.observe(Event::Served(src)),
            Role::Server => {
                let written = Written {
                    node: writer.index(),
                    name: from,
                    dest,
                    line: body.as_bytes(),
                    body: &body,
                    takes_shortcuts: self.takes_shortcuts,
                };
                self.alarms
                    .extend(self.watch.check(self.now, &self.network, &written));
            }
        }
        let id = self.network.send(self.now, src, dest, body.clone());
        self.observe(Event::Sent {
            id,
            writer: self.network.role(writer),
            src,
            dest,
            body,
        });

        let delay = self.watch.delay(id, dest.index(), false);
        self.delay = self.delay.max(delay.unwrap_or_default());
        let passage = self.network.poll(self.now).unwrap();
        self.observe(Event::Received(&passage));
    }

    fn call(&mut self, mut request: Value, mut reply: Value) {
        request["msg_id"] = self.network.sent().into();
        reply["in_reply_to"] = request["msg_id"].clone();
        self.send("n0", "lin-kv", request);
        self.send("lin-kv", "n0", reply);
    }

    /// Lets n0 retry a `read` and a failing `cas`, with this pause before each attempt.
    fn retry(&mut self, attempts: u32, pause: Duration) {
        for _ in 0..attempts {
            self.now += pause;
            self.call(json!({"type": "read"}), json!({"type": "read_ok"}));
            self.call(json!({"type": "cas"}), json!({"type": "error", "code": 22}));
        }
    }

    fn most_frequent(&self) -> Frequent {
        self.watch.most_frequent(&self.network).unwrap()
    }
}

#[test]
fn a_loop_raises_one_alarm_and_each_description_leads_with_the_failing_step() {
    let mut rig = Rig::with_timeout();
    rig.retry(2_000, ms(0));

    let [Alarm::Loop(found)] = &rig.alarms[..] else {
        panic!("{:?}", rig.alarms)
    };
    let messages = &json!(found)["messages"];
    assert_eq!(found.node, "n0");
    assert_eq!(
        [&messages[0]["kind"], &messages[1]["kind"]],
        ["cas", "read"]
    );
    assert_eq!(messages[0]["error"][0], 22);
    assert_eq!(
        rig.most_frequent().to_string(),
        "`cas` from n0 to lin-kv (error 22), along with `read`"
    );
    assert!(!rig.watch.has_unreported_loop(rig.now));
}

#[test]
fn a_loop_that_blocks_no_client_is_left_for_the_end_of_the_run() {
    let mut rig = Rig::new();
    rig.retry(2_000, ms(0));
    assert!(rig.alarms.is_empty(), "{:?}", rig.alarms);
    assert!(rig.watch.has_unreported_loop(rig.now));
    assert_eq!(
        rig.watch.most_frequent_in_loops(&rig.network).unwrap().kind,
        "cas"
    );
}

#[test]
fn in_real_time_a_long_loop_survives_a_stall_but_not_its_end() {
    let mut rig = Rig::new();
    rig.watch = Watch::default();
    rig.retry(1_000, ms(0));
    rig.retry(3, ms(100));
    assert!(rig.watch.has_unreported_loop(rig.now + ms(100)));
    assert!(!rig.watch.has_unreported_loop(rig.now + ms(1_000)));

    // Retries that wait for a timer never become one.
    rig.retry(1_000, ms(1_000));
    rig.retry(1_000, ms(100));
    assert!(!rig.watch.has_unreported_loop(rig.now));
}

#[test]
fn a_more_frequent_side_effect_does_not_hide_the_message_of_a_loop() {
    let mut rig = Rig::new();
    for (from, to) in [("n0", "n1"), ("n1", "n0")].repeat(500) {
        for kind in ["gossip", "stat", "stat"] {
            rig.send(from, to, json!({"type": kind}));
        }
    }
    assert_eq!(
        rig.most_frequent().to_string(),
        "`stat` between n0 and n1, along with `gossip`"
    );
}

#[test]
fn retries_after_a_pause_are_no_loop() {
    let mut rig = Rig::with_timeout();
    rig.retry(2_000, ms(1));
    assert!(rig.alarms.is_empty(), "{:?}", rig.alarms);
    assert!(!rig.most_frequent().is_looping());
}

#[test]
fn new_requests_that_succeed_are_progress_even_with_a_null_in_reply_to() {
    for mut request in [
        json!({"type": "write"}),
        json!({"type": "write", "in_reply_to": null}),
    ] {
        let mut rig = Rig::with_timeout();
        for key in 0..500 {
            request["key"] = key.into();
            rig.call(request.clone(), json!({"type": "write_ok"}));
        }
        assert!(!rig.watch.has_unreported_loop(rig.now), "{request}");
    }
}

#[test]
fn a_long_loop_is_delayed_until_a_fault_ends_or_its_function_succeeds() {
    let mut rig = Rig::with_timeout();
    let mut is_delayed_after = |event: Option<Event<'_>>, attempts| {
        if let Some(event) = event {
            rig.observe(event);
        }
        rig.delay = ms(0);
        rig.retry(attempts, ms(0));
        rig.delay > ms(0)
    };
    let success = |function| Some(Event::Success { node: 0, function });
    assert!(!is_delayed_after(None, 9_900));
    assert!(is_delayed_after(None, 200));
    assert!(!is_delayed_after(Some(Event::EndOfFault), 900));
    assert!(is_delayed_after(success("read"), 200));
    assert!(!is_delayed_after(success("add"), 200));

    let mut shortcuts = Shortcuts::default();
    rig.watch.add_shortcuts(&mut shortcuts);
    assert!(shortcuts.delayed_loop);
}

#[test]
fn a_run_without_shortcuts_has_no_loop() {
    let mut rig = Rig::with_timeout();
    rig.takes_shortcuts = false;
    rig.retry(2_000, ms(0));
    assert!(rig.alarms.is_empty(), "{:?}", rig.alarms);
}

#[test]
fn a_storm_names_a_request_of_a_node_even_among_more_replies_and_client_requests() {
    let mut rig = Rig::new();
    rig.takes_shortcuts = false;
    let ack = r#"{"type":"gossip_ok","in_reply_to":"old"}"#;
    (0..99_999).for_each(|_| rig.send("n1", "n0", ack));
    rig.send("n0", "n1", r#"{"type":"gossip","msg_id":"new"}"#);
    // Each of these allows 16 more messages.
    (0..2).for_each(|_| rig.send("c0", "n0", r#"{"type":"read"}"#));
    (0..33).for_each(|_| rig.send("n1", "n0", ack));

    let [Alarm::Storm(ProblemKind::Storm { limit, kind, line })] = &rig.alarms[..] else {
        panic!("{:?}", rig.alarms)
    };
    assert_eq!((*limit, &**kind), (100_032, "gossip"));
    assert_eq!(
        line,
        r#"{"src":"n0","dest":"n1","body":{"type":"gossip","msg_id":"new"}}"#
    );
}

#[test]
fn a_request_that_nodes_pass_on_under_the_name_of_its_client_counts_as_theirs() {
    let mut rig = Rig::new();
    rig.takes_shortcuts = false;
    let add = r#"{"type":"add"}"#;
    (0..99_999).for_each(|_| rig.send_as("n0", "c0", "n1", add));
    rig.send("n1", "n0", r#"{"type":"heartbeat"}"#);
    rig.send_as("n0", "c0", "n1", add);

    let [Alarm::Storm(ProblemKind::Storm { kind, .. })] = &rig.alarms[..] else {
        panic!("{:?}", rig.alarms)
    };
    assert_eq!(kind, "add");
}

#[test]
fn a_reply_without_its_request_counts_half_and_old_messages_not_at_all() {
    let mut rig = Rig::new();
    let ack = json!({"type": "ack", "in_reply_to": 1});
    (0..5_000).for_each(|_| rig.send("n0", "n1", &ack));
    let mut most_frequent_after = |reads| {
        (0..reads).for_each(|_| rig.send("c0", "n1", json!({"type": "read"})));
        rig.most_frequent().to_string()
    };
    assert_eq!(most_frequent_after(300), "`ack` from n0 to n1");
    assert_eq!(most_frequent_after(100), "`read` from clients to n1");
}
