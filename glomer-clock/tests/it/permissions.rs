//! Containers forbid some system calls. Docker's default profile forbids both of these.

use std::thread;
use std::time::Duration;

use glomer_clock::{Error, Program};
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, apply_filter};

use super::support::command;

/// Runs a function in a thread where a system call fails with this error.
fn without<T: Send>(call: i64, errno: i32, run: impl FnOnce() -> T + Send) -> T {
    let allow = SeccompAction::Allow;
    let forbid = SeccompAction::Errno(errno as u32);
    let here = std::env::consts::ARCH.try_into().unwrap();
    let filter = SeccompFilter::new([(call, vec![])].into(), allow, forbid, here).unwrap();
    let filter: BpfProgram = filter.try_into().unwrap();
    thread::scope(|scope| {
        let inside = scope.spawn(move || {
            apply_filter(&filter).unwrap();
            run()
        });
        inside.join().unwrap()
    })
}

#[test]
fn a_container_that_forbids_to_look_at_files_is_an_error() {
    let error = without(nix::libc::SYS_pidfd_getfd, nix::libc::EPERM, || {
        Program::spawn(command("/bin/cat", &[]), 1).unwrap_err()
    });
    assert!(matches!(error, Error::Forbidden { .. }), "{error:?}");
    let advice = "Start the container with --security-opt seccomp=unconfined";
    assert!(error.to_string().contains(advice), "{error}");
}

#[test]
fn random_addresses_are_reported() {
    let (turn, why) = without(nix::libc::SYS_personality, nix::libc::EPERM, || {
        let mut program = Program::spawn(command("/bin/echo", &["hello"]), 1).unwrap();
        let turn = program.turn(Duration::ZERO, b"").unwrap();
        (turn, program.unrepeatable().map(str::to_owned))
    });
    assert_eq!(turn.output, b"hello\n");
    assert!(why.is_some_and(|why| why.contains("fixed addresses")));
}

#[test]
fn an_old_kernel_is_named() {
    let error = without(nix::libc::SYS_pidfd_getfd, nix::libc::ENOSYS, || {
        Program::spawn(command("/bin/cat", &[]), 1).unwrap_err()
    });
    let text = error.to_string();
    assert!(
        text.contains("Linux 5.6") && text.contains("--clock real"),
        "{text}"
    );
}
