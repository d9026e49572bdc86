//! `glomer check` and `glomer explain` agree about what the files of a folder do not say.

use std::fs;
use std::path::Path;

use glomer_test_support::{Sandbox, printed};

use crate::GLOMER;
use crate::check::logs::{INVALID, UNKNOWN, VALID};

#[track_caller]
fn expect(dir: &Path, code: i32, part: &str) {
    for command in ["check", "explain"] {
        let output = Sandbox::new(GLOMER).output_with(command, dir);
        let said = printed(&output);
        assert_eq!(output.status.code(), Some(code), "{command}: {said}");
        assert!(said.contains(part), "{command}: {said}");
    }
}

#[test]
fn the_final_polls_of_maelstrom_come_from_its_text_history() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    let entries = |poll| {
        [
            ("invoke", "send", r#"[[:send "3" 8]]"#),
            ("ok", "send", r#"[[:send "3" [0 8]]]"#),
            ("invoke", "poll", "[[:poll]]"),
            ("ok", "poll", poll),
        ]
    };
    let edn = entries("[[:poll]]")
        .map(|(kind, f, value)| format!("{{:process 0 :type :{kind} :f :{f} :value {value}}}\n"));
    fs::write(dir.join("history.edn"), edn.concat()).unwrap();
    expect(dir, UNKNOWN, "lacks the results of polls");

    for (poll, code) in [
        (r#"[[:poll {"3" [[0 8]]}]]"#, VALID),
        ("[[:poll {}]]", INVALID),
    ] {
        let lines = entries(poll).map(|(kind, f, value)| format!("0\t:{kind}\t:{f}\t{value}\n"));
        fs::write(dir.join("history.txt"), lines.concat()).unwrap();
        expect(dir, code, "taken from history.txt");
    }
}

#[test]
fn coarse_times_get_a_caveat() {
    let dir = tempfile::tempdir().unwrap();
    let log = "client,op,key,value,start_s,duration_ms\na,write,k,1,1,9\na,write,k,2,5,9\nb,read,k,1,6,9\n";
    fs::write(dir.path().join("history.csv"), log).unwrap();
    expect(dir.path(), VALID, "too coarse");
}
