//! The page opens at the subject of a sentence of *Why*, and a click on a sentence selects its subject.

use glomer_test::workloads::Setting;
use serde_json::json;

use super::sample::{Net, Report};
use super::screen::look;

/// Returns the page of a run of this many nodes, in which the last one lacks the value 7. `spread` adds the
/// messages between nodes.
fn lost_value(nodes: usize, spread: impl FnOnce(&mut Net)) -> Report {
    let mut net = Net::default();
    let request = r#"{"type":"broadcast","message":7,"msg_id":1}"#;
    net.send((1000, 0), ("c0", "n0"), request);
    net.recv((1000, 0), ("c0", "n0"), request);
    spread(&mut net);
    let last = nodes - 1;
    let history = format!(
        "{{:index 0, :time 1000000000, :type :invoke, :process 0, :f :broadcast, :value 7}}
         {{:index 1, :time 1000000000, :type :ok, :process 0, :f :broadcast, :value 7}}
         {{:index 2, :time 9000000000, :type :invoke, :process {last}, :f :read, :final? true}}
         {{:index 3, :time 9000000000, :type :ok, :process {last}, :f :read, :value [], :final? true}}"
    );
    Report::with(|parts| {
        let setting = Setting::new(nodes);
        let run = super::sample::recorded(&history, net.0, &parts.nemesis);
        (parts.why, parts.journal) = super::sample::explained(run, &parts.workload, setting);
        parts.history = history;
    })
}

/// Sends the value at a time in ms, which is also the number of the message. It ends 1 ms later.
fn pass(net: &mut Net, ms: i64, way: (&str, &str), arrives: bool) {
    let body = r#"{"type":"pass","message":7}"#;
    let id = ms.unsigned_abs();
    net.send((ms, id), way, body);
    if arrives {
        net.recv((ms + 1, id), way, body)
    } else {
        net.lose((ms + 1, id), way, body)
    }
}

/// Returns the highlighted sentence, the selected message and the node of the details: at the opening, and
/// after a click on that sentence.
const OPENED_AND_CLICKED: &str = "const seen = () => [texts('.because.current')[0].split(',')[0], texts('.event p')[0].split(',')[0],
        texts('.event .tag')[0], texts('.node h2')[0]];
    const [opened, sentence] = [seen(), find('.because.current')];
    press('Home');
    await until(() => !sentence.matches('.current'));
    sentence.click();
    await until(() => sentence.matches('.current'));
    return [opened, seen()]";

#[test]
fn the_page_opens_at_the_dropped_message_that_the_sentence_names() {
    let report = lost_value(3, |net| {
        pass(net, 1010, ("n0", "n1"), true);
        pass(net, 1020, ("n1", "n2"), false);
        // A later loss does no harm, since its receiver has the value.
        pass(net, 1030, ("n1", "n0"), false);
    });
    let Some([seen]) = look(&report, [("", OPENED_AND_CLICKED)]) else {
        return;
    };
    let expected = json!(["n1 sent it to n2 at 1.020 s", "n1 → n2", "sent", "n1"]);
    assert_eq!(seen, json!([expected, expected]));
}

#[test]
fn a_sentence_on_a_delivery_selects_the_receiver() {
    let report = lost_value(3, |net| {
        pass(net, 1010, ("n0", "n2"), true);
        pass(net, 1020, ("n0", "n1"), false);
    });
    let Some([seen]) = look(&report, [("", OPENED_AND_CLICKED)]) else {
        return;
    };
    let expected = json!([
        "n2 received it from n0 at 1.011 s",
        "n0 → n2",
        "received",
        "n2"
    ]);
    assert_eq!(seen, json!([expected, expected]));
}

#[test]
fn among_many_nodes_those_of_the_sentence_are_in_sight() {
    let reports = [(25, 0), (60, 35)].map(|(nodes, sender)| {
        let name = |node: usize| format!("n{node}");
        let report = lost_value(nodes, |net| {
            for node in 1..nodes - 1 {
                pass(net, 1000 + 2 * node as i64, ("n0", &name(node)), true);
            }
            pass(net, 2000, (&name(sender), &name(nodes - 1)), false);
        });
        (report, name(sender), name(nodes - 1))
    });
    for (report, sender, lacking) in reports {
        let script = format!(
            "await until(() => find('.way'));
            const named = (selector, name) => isSeen(all(selector).find((it) => it.textContent === name));
            return [named('.names span', '{sender}'), named('.names span', '{lacking}'), named('.way .name', '{lacking}'),
                unseen('.way .said.never', '.lamport .here')]"
        );
        let Some([seen]) = look(&report, [("", &script)]) else {
            return;
        };
        assert_eq!(seen, json!([true, true, true, []]), "{lacking}");
    }
}
