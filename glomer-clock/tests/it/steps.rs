//! A watched program stops after each write to its output, and after each change or sync in its folder.

use std::collections::BTreeSet;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::Duration;

use glomer_clock::{Program, Step, TURN_LIMIT};

use crate::support::{build_c, command};

/// Starts `steps.c` in an empty folder of this name.
fn start(name: &str, arguments: &[&str], seed: u64) -> (Program, PathBuf) {
    static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| build_c("steps"));
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    let mut command = command(&*PROGRAM, arguments);
    command.current_dir(&folder);
    (Program::spawn(command, seed).unwrap(), folder)
}

fn next_step(program: &mut Program) -> Option<Step> {
    while program.proceed(TURN_LIMIT).unwrap().is_none() {
        if let Some(step) = program.take_step() {
            return Some(step);
        }
    }
    None
}

#[test]
fn suspending_a_program_changes_none_of_its_steps() {
    let [usual, suspended] = [false, true].map(|suspends| {
        let (mut program, folder) = start("suspended", &[], 1);
        program.watch(&folder).unwrap();
        program.begin(Duration::ZERO, b"");
        let steps = std::iter::from_fn(|| {
            let step = next_step(&mut program);
            if suspends {
                program.suspend().unwrap();
            }
            step
        });
        steps.collect::<Vec<Step>>()
    });
    assert!(!usual.is_empty());
    assert_eq!(suspended, usual);
}

#[test]
fn each_call_is_its_step() {
    let (mut program, folder) = start("each-step", &[], 1);
    program.watch(&folder).unwrap();
    program.begin(Duration::ZERO, b"");
    let steps: Vec<Step> = std::iter::from_fn(|| next_step(&mut program)).collect();
    let write = |file: &str, range: Option<Range<u64>>, is_synced| Step::Write {
        file: file.into(),
        range,
        is_synced,
    };
    let expected = [
        Step::Create("d".into()),
        Step::Create("d/a".into()),
        write("d/a", Some(0..3), false),
        write("d/a", Some(10..11), false),
        write("d/a", Some(3..5), false),
        Step::Resize("d/a".into(), 4096),
        Step::Sync("d/a".into()),
        Step::Output(b"out".into()),
        Step::Map("d/a".into()),
        Step::Sync("d/a".into()),
        Step::Rename("d/a".into(), "b".into()),
        write("b", Some(4096..4097), true),
        Step::Link("b".into(), "c".into()),
        Step::Create("e".into()),
        write("e", None, false),
        Step::Resize("e".into(), 0),
        Step::Sync("d".into()),
        Step::SyncAll,
        Step::Remove("c".into()),
        Step::Remove("d".into()),
    ];
    assert_eq!(steps, expected);
}

#[test]
fn a_program_that_is_dropped_after_a_step_takes_no_other() {
    let (mut program, folder) = start("dropped", &[], 1);
    program.watch(&folder).unwrap();
    program.begin(Duration::ZERO, b"");
    for _ in 0..3 {
        next_step(&mut program);
    }
    drop(program);
    assert_eq!(fs::read(folder.join("d/a")).unwrap(), b"abc");
}

#[test]
fn steps_do_not_change_the_order_of_threads() {
    let output = |seed: u64, is_watched: bool| {
        let (mut program, folder) = start("order", &["threads"], seed);
        if is_watched {
            program.watch(&folder).unwrap();
        }
        program.turn(Duration::ZERO, b"").unwrap().output
    };
    let orders = Vec::from_iter((0..8).map(|seed| output(seed, false)));
    assert!(BTreeSet::from_iter(&orders).len() > 4);
    assert_eq!(
        Vec::from_iter((0..8).map(|seed| output(seed, true))),
        orders
    );
}
