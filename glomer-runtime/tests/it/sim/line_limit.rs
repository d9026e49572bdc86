//! Simulated nodes have the line limit of real ones.

use glomer_runtime::prelude::*;
use glomer_runtime::sim::{Host, Program, ms};

#[derive(Default)]
struct Lines(u32);

#[handler("count")]
fn count(lines: &mut Lines) {
    lines.0 += 1;
}

#[test]
fn a_simulated_node_refuses_a_line_beyond_16_mib() {
    let mut host = Host::new(0, [("n0".to_owned(), Program::of::<Lines>())]);
    host.start(0).unwrap();
    let init =
        br#"{"src":"c0","dest":"n0","body":{"type":"init","node_id":"n0","node_ids":["n0"]}}"#;
    host.deliver(ms(0), 0, init);
    let mut line = br#"{"src":"c0","dest":"n0","body":{"type":"count"}}"#.to_vec();
    for length in [16 << 20, (16 << 20) + 1] {
        line.resize(length, b' ');
        host.deliver(ms(0), 0, &line);
        assert_eq!(host.state(0, |lines: &Lines| lines.0), Some(1));
    }
    let [record] = host.take_log(0).try_into().unwrap();
    assert!(
        record.text.contains("longer than 16777216 bytes"),
        "{record}"
    );
}
