//! The explanation that `glomer test` prints for an invalid run.

use glomer_test_support::{Sandbox, stdout};

use crate::{GLOMER, bin};

#[test]
fn the_explanation_is_printed_before_the_verdict() {
    let sandbox = Sandbox::new(GLOMER);
    let options = "test -w broadcast --node-count 3 --time-limit 10 --rate 10 --nemesis partition \
                   --nemesis-interval 3 --clock virtual --turn-latency 0 --seed 4 -q --no-shrink";
    let output = sandbox
        .command(options)
        .args(["--bin", bin("flood")])
        .output()
        .unwrap();
    let printed = stdout(&output);
    assert_eq!(output.status.code(), Some(1), "{printed}");
    let why = &printed[printed.find("Why: ").unwrap()..];
    let (why, ways) = why.split_once("All steps: ").unwrap();
    assert!(ways.ends_with("\nAnalysis invalid!\n"), "{ways}");
    assert_eq!(why, "\
Why: value 7 is lost.
  n0 sent it to n2 at 0.000 s, and n1 did at 0.000 s, but the partition from 0.000 s to 4.763 s dropped both messages. No later message to n2 shows it in plain form.
  The final read from n2 at 20.000 s (operation 203) lacks it. The same holds for 33 other values.
The write of 7 (operation 2):
   0.000 s  n0 put it into `messages`             broadcast from c6  tests/nodes/flood.rs:14
   0.000 s  n0 acknowledged it; held by n0        broadcast from c6
   0.000 s  n1 put it into `messages`             broadcast from n0
   0.000 s  n2 missed it in a dropped message     broadcast from n0
  20.000 s  n1 answered operation 202 with it     read from c10      tests/nodes/flood.rs:24
  20.000 s  n2 answered operation 203 without it  read from c11

");
    let page = sandbox.path("store/latest/index.html");
    let page = std::fs::read_to_string(page).unwrap();
    let first = why.lines().next().unwrap().trim_start_matches("Why: ");
    assert!(page.contains(&format!(">{first}</a></b>")), "{first}");
    assert!(page.contains("Why the run is not valid"));
}
