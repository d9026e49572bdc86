//! A coarse time is an interval.

use glomer_checkers::history::Reader;
use glomer_checkers::objects::{Expected, Object, guess};
use glomer_checkers::verdict::Validity;
use proptest::prelude::*;
use proptest::sample::select;

#[derive(Debug, PartialEq)]
enum Answer {
    Valid,
    Caveat,
    Invalid,
}

fn check(log: &str) -> Answer {
    let recording = Reader::new().read(log).unwrap();
    let object = Object::named(guess(&recording.history).unwrap_or("lin-kv")).unwrap();
    let verdict = object.check(&recording.history, &Expected::default());
    match (verdict.validity(), recording.caveat()) {
        (Validity::False, _) => Answer::Invalid,
        (Validity::True, None) => Answer::Valid,
        (Validity::True, Some(_)) => Answer::Caveat,
        (Validity::Unknown, _) => panic!("{verdict:?}\n{log}"),
    }
}

#[test]
fn a_stale_read_is_invalid_only_if_it_certainly_follows_the_write() {
    for (write, reader, read, expected) in [
        ("10:00:07", "b", "10:00:07", Answer::Caveat),
        ("10:00:07", "b", "10:00:08", Answer::Caveat),
        ("10:00:07", "b", "10:00:09", Answer::Invalid),
        ("10:00:07", "b", "10:00:06", Answer::Caveat),
        ("10:00:07", "b", "10:00:05", Answer::Valid),
        ("10:00:07", "a", "10:00:07", Answer::Caveat),
        ("10:00:07", "a", "10:00:08", Answer::Invalid),
        ("10:00:07.000", "b", "10:00:08.000", Answer::Caveat),
        ("10:00:07.1", "b", "10:00:07.2", Answer::Caveat),
        ("10:00:07.100", "b", "10:00:07.200", Answer::Invalid),
        ("10:07", "b", "10:08", Answer::Caveat),
        ("10:07", "b", "10:09", Answer::Invalid),
    ] {
        let log = format!(
            "client,op,value,start,duration_ms\na,write,1,20.05.2026 9:00,3\n\
             a,write,2,20.05.2026 {write},60\n{reader},read,1,20.05.2026 {read},3\n"
        );
        assert_eq!(check(&log), expected, "{log}");
    }
}

#[test]
fn a_coarse_end_beside_a_fine_start_is_an_interval() {
    for (read, expected) in [("3.011", Answer::Caveat), ("4.011", Answer::Invalid)] {
        let log = format!(
            "client,op,value,start_s,end_s\na,write,1,0.123,1\na,write,2,2.971,3\nb,read,1,{read},5\n"
        );
        assert_eq!(check(&log), expected, "{log}");
    }
}

#[test]
fn a_consumer_skips_nothing_because_its_polls_seem_to_overlap() {
    let mut log = String::new();
    for (offset, second) in [11, 11, 15].into_iter().enumerate() {
        let send = format!(r#"["send", "k", [{offset}, {offset}]]"#);
        let poll = format!(r#"["poll", {{"k": [[{offset}, {offset}]]}}]"#);
        for (f, step, start) in [("send", send, offset), ("poll", poll, second)] {
            log += &format!(
                r#"{{"client": "{f}er", "op": "{f}", "value": [{step}], "start_s": {start}, "duration_ms": 4}}"#
            );
        }
    }
    assert_eq!(check(&log), Answer::Caveat);
}

#[test]
fn equal_times_keep_a_clients_order_only_in_a_chronological_file() {
    for (columns, rows) in [
        (
            "end_s,duration_ms",
            "a,write,1,1,0 a,read,1,5,0 a,write,2,5,1",
        ),
        ("start_s,end_s", "a,read,2,5,5 a,write,2,5,5 b,write,1,1,1"),
    ] {
        let log = format!("client,op,value,{columns} {rows} ").replace(' ', "\n");
        assert_eq!(check(&log), Answer::Caveat, "{log}");
    }
}

#[test]
fn a_tie_in_a_sorted_jepsen_history_is_a_caveat() {
    let log = "{:process 1 :type :invoke :f :read :value [0 nil] :time 2}
               {:process 1 :type :ok :f :read :value [0 nil] :time 3}
               {:process 0 :type :invoke :f :write :value [0 1] :time 1}
               {:process 0 :type :ok :f :write :value [0 1] :time 2}";
    assert_eq!(check(log), Answer::Caveat);
}

/// An operation on a register, with its times in microseconds.
#[derive(Clone, Debug)]
struct Access {
    client: usize,
    is_write: bool,
    value: usize,
    start: u64,
    end: u64,
}

/// Draws the accesses of clients that wait for each reply. Some reads are stale.
fn accesses(tick: u64) -> impl Strategy<Value = Vec<Access>> {
    let span = move || prop_oneof![3..tick / 8, 3..2 * tick];
    let draw = (
        0..3_usize,
        span(),
        span(),
        any::<[bool; 2]>(),
        prop::bool::weighted(0.2),
    );
    prop::collection::vec(draw, 2..8).prop_map(move |draws| {
        let mut clocks = [5 * tick; 3];
        let mut effects = Vec::new();
        for (client, pause, duration, [is_write, is_early], is_stale) in draws {
            let start = clocks[client] + pause;
            let end = start + duration;
            clocks[client] = end;
            let access = Access {
                client,
                is_write,
                value: 0,
                start,
                end,
            };
            effects.push((if is_early { start } else { end }, is_stale, access));
        }
        effects.sort_by_key(|(time, ..)| *time);

        let mut value = 1;
        let mut accesses = vec![Access {
            client: 0,
            is_write: true,
            value,
            start: tick + 1,
            end: tick + 2,
        }];
        for (_, is_stale, mut access) in effects {
            value += usize::from(access.is_write);
            access.value = value - usize::from(is_stale && !access.is_write && value > 1);
            accesses.push(access);
        }
        accesses
    })
}

/// A unit's name, and its microseconds.
type Unit = (&'static str, u64);

const UNITS: [Unit; 3] = [("s", 1_000_000), ("ms", 1_000), ("us", 1)];

/// Writes a table with two of start, end and duration, truncated to their units.
fn table(accesses: &[Access], columns: [(&str, Unit); 2], has_clients: bool) -> String {
    let names = columns
        .map(|(name, (unit, _))| format!("{name}_{unit}"))
        .join(",");
    let client = if has_clients { ",client" } else { "" };
    let mut log = format!("op,value,{names}{client}\n");
    for access in accesses {
        let [first, second] = columns.map(|(name, (_, unit))| match name {
            "start" => access.start / unit,
            "end" => access.end / unit,
            _ => (access.end - access.start) / unit,
        });
        let f = if access.is_write { "write" } else { "read" };
        log += &format!("{f},{},{first},{second}", access.value);
        if has_clients {
            log += &format!(",{}", access.client);
        }
        log += "\n";
    }
    log
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn truncated_times_invent_no_anomaly_and_hide_none_silently(
        (clock, mut accesses) in select(&UNITS[..2]).prop_flat_map(|unit| (Just(unit), accesses(unit.1))),
        stopwatch in select(&UNITS[..]),
        has_clients: bool,
        is_newest_first: bool,
    ) {
        let exact = check(&table(&accesses, [("start", UNITS[2]), ("end", UNITS[2])], true));
        if is_newest_first {
            accesses.reverse();
        }
        for columns in [
            [("start", clock), ("end", clock)],
            [("start", clock), ("duration", stopwatch)],
            [("end", clock), ("duration", stopwatch)],
        ] {
            let log = table(&accesses, columns, has_clients);
            let wrong = if exact == Answer::Invalid { Answer::Valid } else { Answer::Invalid };
            prop_assert_ne!(check(&log), wrong, "{}", log);
        }
    }
}
