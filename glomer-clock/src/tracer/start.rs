//! Starts a program so that it is traced from its first instruction on.

use std::fs;
use std::io::{self, ErrorKind, Write};
use std::marker::PhantomData;
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};

use nix::errno::Errno;
use nix::sys::personality::{self, Persona};
use nix::sys::ptrace::{self, Options};
use nix::sys::signal::{Signal, killpg};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;
use rustix::process::{PidfdFlags, PidfdGetfdFlags, pidfd_getfd, pidfd_open};

use super::Tracer;
use super::calls::{self, FileUses, Timers, WrittenFiles};
use super::image;
use super::pipes::{Input, Output};
use super::rng::Rng;
use super::tasks::{Process, Resume, State, Task};
use super::watch::Heartbeat;
use crate::Error;

/// Waits until the process is traced, and then replaces itself by the program. Ends if the tracer
/// ends before.
const SHELL: &str = r#"read -r _ && exec "$0" "$@""#;
/// The same for a program without environment. Some shells add this variable.
const EMPTY_SHELL: &str = r#"read -r _ && unset PWD && exec "$0" "$@""#;

const REAL_CLOCK: &str = "Glomer cannot replace the clock functions of this kernel, so the program may read the real clock";

const RANDOM_ADDRESSES: &str = "the system does not permit fixed addresses in memory, from which many \
    runtimes derive an order. Start the container with --security-opt seccomp=unconfined";

impl Tracer {
    pub(crate) fn spawn(command: &Command, seed: u64, stderr: Stdio) -> Result<Tracer, Error> {
        let not_started = |error| Error::NotStarted { error };
        let mut shell = Command::new("/bin/sh");
        shell.arg("-c");
        if starts_empty(command) {
            shell.env_clear().arg(EMPTY_SHELL);
        } else {
            shell.arg(SHELL);
        }
        shell.arg(command.get_program()).args(command.get_args());
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        if let Some(directory) = command.get_current_dir() {
            shell.current_dir(directory);
        }
        shell.stdin(Stdio::piped()).stdout(Stdio::piped());
        shell.stderr(stderr).process_group(0);
        let (child, is_fixed) = with_fixed_addresses(|| shell.spawn());
        let mut child = child.map_err(not_started)?;
        let root = Pid::from_raw(child.id() as i32);
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (mut stdin, stdout) = pipes.ok_or_else(|| not_started(ErrorKind::BrokenPipe.into()))?;
        let options = Options::PTRACE_O_TRACESYSGOOD
            | Options::PTRACE_O_TRACECLONE
            | Options::PTRACE_O_TRACEFORK
            | Options::PTRACE_O_TRACEVFORK
            | Options::PTRACE_O_TRACEEXEC
            | Options::PTRACE_O_TRACEEXIT
            | Options::PTRACE_O_TRACESECCOMP
            | Options::PTRACE_O_EXITKILL;
        if let Err(error) = ptrace::seize(root, options) {
            // The shell ends when its input closes.
            drop(stdin);
            let _ = child.wait();
            let error = error.into();
            return Err(Error::Forbidden { error });
        }
        let beat = Heartbeat::current();
        let mut bytes = Rng::new(seed);
        let number = calls::number(seed);
        let begun = stdin
            .write_all(b"\n")
            .and_then(|()| begin(root, command))
            .and_then(|()| image::prepare(root, &mut bytes, Some(number)))
            .and_then(|(page, has_clock)| {
                let pid = rustix::process::Pid::from_raw(root.as_raw());
                let pid = pid.ok_or(ErrorKind::NotFound)?;
                let handle = pidfd_open(pid, PidfdFlags::empty())?;
                // Some containers forbid this. Then the tracer could not see when input arrives.
                pidfd_getfd(&handle, 0, PidfdGetfdFlags::empty())?;
                let process = Process::new(root, handle, None, page);
                Ok((process, Input::new(stdin)?, Output::new(stdout)?, has_clock))
            });
        let (process, input, output, has_clock) = match begun {
            Ok(begun) => begun,
            Err(error) => {
                let _ = killpg(root, Signal::SIGKILL);
                while waitpid(root, Some(WaitPidFlag::__WALL)).is_ok() {
                    let _ = ptrace::cont(root, None);
                }
                return Err(match error.kind() {
                    ErrorKind::PermissionDenied if error.raw_os_error().is_some() => {
                        Error::Forbidden { error }
                    }
                    _ if error.raw_os_error() == Some(Errno::ENOSYS as i32) => Error::Unsupported,
                    _ => Error::NotStarted { error },
                });
            }
        };
        Ok(Tracer {
            root,
            number,
            tasks: vec![Task::new(root, root, State::Ready(Resume::default()))],
            processes: vec![process],
            timers: Timers::default(),
            written: WrittenFiles::default(),
            file_uses: FileUses::default(),
            steps: None,
            early: Vec::new(),
            late: Vec::new(),
            last: None,
            ran: root,
            resumed: 0,
            now: 0,
            began: 0,
            due: 0,
            ahead: 0,
            active_at: 0,
            may_doze: true,
            polls: 0,
            wall_offset: 0,
            order: Rng::new(!seed),
            bytes,
            input,
            output,
            beat,
            has_signal_files: false,
            signals_sent: false,
            is_slow: false,
            effort: None,
            new_ids: Vec::new(),
            exit: None,
            unrepeatable: (!has_clock)
                .then_some(REAL_CLOCK)
                .or((!is_fixed).then_some(RANDOM_ADDRESSES))
                .map(str::to_owned),
            out_of_files: None,
            thread: PhantomData,
        })
    }
}

/// Returns whether a command clears the environment. Only its description shows that.
fn starts_empty(command: &Command) -> bool {
    let text = format!("{command:?}");
    let directory = command.get_current_dir();
    let before = directory.map_or(String::new(), |path| format!("cd {path:?} && "));
    text.strip_prefix(&before)
        .is_some_and(|rest| rest.starts_with("env -i "))
}

/// Waits until the program has started.
fn begin(root: Pid, command: &Command) -> io::Result<()> {
    let program = command.get_program().display();
    loop {
        match waitpid(root, Some(WaitPidFlag::__WALL)) {
            Ok(WaitStatus::PtraceEvent(_, _, event)) => {
                if event == ptrace::Event::PTRACE_EVENT_EXEC as i32 && !is_shell(root) {
                    return Ok(());
                }
                ptrace::cont(root, None)?;
            }
            Ok(WaitStatus::Stopped(_, signal)) => ptrace::cont(root, signal)?,
            Ok(WaitStatus::Exited(_, 126)) => {
                let text = format!("{program} cannot be executed");
                return Err(io::Error::new(ErrorKind::PermissionDenied, text));
            }
            Ok(WaitStatus::Exited(..) | WaitStatus::Signaled(..)) => {
                let text = format!("{program} or its interpreter was not found");
                return Err(io::Error::new(ErrorKind::NotFound, text));
            }
            Ok(_) | Err(Errno::EINTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

/// Returns whether a process is still the shell. The start of the shell itself may also cause an
/// event.
fn is_shell(pid: Pid) -> bool {
    let words = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let script = words.split(|byte| *byte == 0).nth(2);
    [SHELL, EMPTY_SHELL]
        .map(str::as_bytes)
        .map(Some)
        .contains(&script)
}

/// Starts a process without address randomization, because runtimes derive random numbers from
/// addresses. Returns whether the system permits this.
fn with_fixed_addresses<T>(start: impl FnOnce() -> T) -> (T, bool) {
    let before = personality::get()
        .and_then(|before| personality::set(before | Persona::ADDR_NO_RANDOMIZE).map(|_| before));
    let started = start();
    if let Ok(before) = before {
        let _ = personality::set(before);
    }
    (started, before.is_ok())
}
