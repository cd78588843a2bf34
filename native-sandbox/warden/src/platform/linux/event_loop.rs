//! The single-threaded event loop. It polls pipes, process exits and timers, and passes the events to the session.

use super::process::{ExitStatus, Process};
use super::supervisor::Supervisor;
use super::{input_signals, reserve_descriptors, sys};
use crate::session::{Containment, Outbox, Session};
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::mem::ManuallyDrop;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};

const SIGTERM: i32 = 15;
const SIGSYS: i32 = 31;
const BUFFER_BYTES: usize = 64 * 1024;
/// The warden stops reading the runner's output while this many bytes are waiting to be sent to the
/// agent.
const MAX_UNSENT: usize = 256 * 1024;
const PR_SET_PDEATHSIG: i32 = 1;

/// Runs the warden's protocol with the agent, from POLICY to EXIT, and returns the exit code.
pub fn run() -> i32 {
    match serve() {
        Ok(()) => 0,
        Err(_) => 1,
    }
}

fn serve() -> io::Result<()> {
    reserve_descriptors()?;
    // Start a new session, so that load in the agent's session cannot delay freezing and killing, and a terminal
    // cannot kill the warden before the agent. This fails only for a process group leader, which the agent's child
    // is not.
    let _ = sys::new_session();
    // A batch system sends SIGTERM to every process of a job. The agent then needs the task alive, to save it.
    sys::ignore_signal(SIGTERM);
    let agent = watch_parent()?;
    input_signals::listen()?;
    sys::set_nonblocking(0)?;
    sys::set_nonblocking(1)?;
    let mut supervisor = Supervisor::new()?;
    let mut session = Session::new();
    let mut buffer = vec![0; BUFFER_BYTES];
    while !(session.is_over && session.to_agent.is_empty()) {
        let ready = wait(&mut session, &supervisor, agent.as_ref())?;
        supervisor.set_input_freeze(input_signals::is_freeze_requested()).map_err(io::Error::other)?;
        if input_signals::take_resume_request() {
            supervisor.resume_after_external_stop();
        }
        supervisor.on_timer();
        if ready.agent_gone {
            return Ok(());
        }
        if ready.agent_out && !flush(1, &mut session.to_agent)? {
            return Ok(());
        }
        if ready.agent_in {
            match read(0, &mut buffer)? {
                Some(0) => return Ok(()),
                Some(count) => session.on_agent(&buffer[..count], &mut supervisor).map_err(io::Error::other)?,
                None => {}
            }
        }
        serve_compiler(&mut session, &mut supervisor, &ready, &mut buffer)?;
        serve_runner(&mut session, &mut supervisor, &ready, &mut buffer)?;
    }
    Ok(())
}

/// Returns a pidfd for the agent, so that the warden can kill the task as soon as the agent dies.
/// Watching the agent's pipe is not enough, because another process may keep it open. If pidfds are
/// unsupported, returns `None` and asks the kernel to kill the warden when the agent dies.
fn watch_parent() -> io::Result<Option<OwnedFd>> {
    let parent = sys::parent_id();
    let watched = sys::pidfd(parent).ok();
    if watched.is_none() {
        sys::prctl_set(PR_SET_PDEATHSIG, sys::SIGKILL as u64, 0)?;
    }
    if sys::parent_id() == parent { Ok(watched) } else { Err(ErrorKind::BrokenPipe.into()) }
}

#[derive(Default)]
struct Ready {
    agent_in: bool,
    agent_out: bool,
    agent_gone: bool,
    runner_in: bool,
    runner_out: bool,
    compiler_in: bool,
    compiler_out: bool,
}

fn raw(fd: Option<&impl AsRawFd>) -> RawFd {
    fd.map_or(-1, AsRawFd::as_raw_fd)
}

/// Blocks until a descriptor is ready or a timer is due. A descriptor of −1 is ignored.
fn wait(session: &mut Session, supervisor: &Supervisor, agent: Option<&OwnedFd>) -> io::Result<Ready> {
    let has_capacity = session.to_agent.len() < MAX_UNSENT;
    let runner = supervisor.runner.as_ref();
    let compiler = supervisor.compiler.as_ref();
    let when = |condition: bool, fd: RawFd| if condition { fd } else { -1 };
    let interest = [
        (when(!session.is_over && has_capacity, 0), sys::POLLIN),
        (1, if session.to_agent.is_empty() { 0 } else { sys::POLLOUT }),
        (when(has_capacity, raw(runner.and_then(|child| child.output.as_ref()))), sys::POLLIN),
        (when(session.for_runner().is_some(), raw(runner.and_then(|child| child.input.as_ref()))), sys::POLLOUT),
        (
            when(runner.is_some_and(|child| child.end.is_none()), raw(runner.map(|child| &child.pidfd))),
            sys::POLLIN,
        ),
        (raw(compiler.and_then(|child| child.output.as_ref())), sys::POLLIN),
        (
            when(!session.to_compiler.is_empty(), raw(compiler.and_then(|child| child.input.as_ref()))),
            sys::POLLOUT,
        ),
        (raw(agent), sys::POLLIN),
    ];
    let mut fds = interest.map(|(fd, events)| sys::PollFd { fd, events, revents: 0 });
    sys::poll_with_signals(&mut fds, supervisor.timeout())?;
    let has = |index: usize| fds[index].revents != 0;
    Ok(Ready {
        agent_in: has(0),
        agent_out: fds[1].revents & sys::POLLOUT != 0,
        agent_gone: fds[1].revents & (sys::POLLERR | sys::POLLHUP) != 0 || has(7),
        runner_in: has(2),
        runner_out: has(3),
        compiler_in: has(5),
        compiler_out: has(6),
    })
}

fn serve_compiler(
    session: &mut Session,
    supervisor: &mut Supervisor,
    ready: &Ready,
    buffer: &mut [u8],
) -> io::Result<()> {
    let Some(child) = &mut supervisor.compiler else { return Ok(()) };
    if ready.compiler_out && !flush(raw(child.input.as_ref()), &mut session.to_compiler)? {
        // The compiler has exited. The end of its output reports that.
        session.to_compiler.clear();
    }
    if !ready.compiler_in {
        return Ok(());
    }
    match read(raw(child.output.as_ref()), buffer)? {
        Some(0) => {
            let how = match child.reap(0) {
                Some(ExitStatus::Exited(code)) => format!("exit code {code}"),
                // A failed allocation calls abort, whose system calls the seccomp filter forbids.
                Some(ExitStatus::Signalled(SIGSYS)) => {
                    "wasmtime's compiler ran out of memory or crashed".to_owned()
                }
                Some(ExitStatus::Signalled(signal)) => format!("signal {signal}"),
                None => "unknown".to_owned(),
            };
            session.on_compiler_end(&how, supervisor);
        }
        Some(count) => session.on_compiler(&buffer[..count], supervisor),
        None => {}
    }
    Ok(())
}

fn serve_runner(
    session: &mut Session,
    supervisor: &mut Supervisor,
    ready: &Ready,
    buffer: &mut [u8],
) -> io::Result<()> {
    let Some(child) = &mut supervisor.runner else { return Ok(()) };
    if ready.runner_out {
        send(child, session)?;
    }
    if ready.runner_in {
        match read(raw(child.output.as_ref()), buffer)? {
            Some(0) => child.output = None,
            Some(count) => session.on_runner(&buffer[..count], supervisor),
            None => {}
        }
    }
    end_runner(session, supervisor);
    Ok(())
}

fn send(child: &mut Process, session: &mut Session) -> io::Result<()> {
    let Some(bytes) = session.for_runner() else { return Ok(()) };
    match write(raw(child.input.as_ref()), bytes)? {
        Some(count) => session.sent_to_runner(count),
        // The runner has exited, which EXIT will report to the agent.
        None => child.input = None,
    }
    Ok(())
}

/// Sends EXIT once the runner has exited and its output is drained.
fn end_runner(session: &mut Session, supervisor: &mut Supervisor) {
    let Some(child) = &mut supervisor.runner else { return };
    if session.is_over || child.reap(sys::WNOHANG).is_none() {
        return;
    }
    // Output that a killed runner left in the pipe is discarded.
    let is_drained = child.output.is_none() || session.cause != crate::session::Cause::None;
    if let (true, Some((end, _))) = (is_drained, child.end) {
        let (code, signal) = match end {
            ExitStatus::Exited(code) => (code as u32, 0),
            ExitStatus::Signalled(signal) => (0, signal as u32),
        };
        let cause = supervisor.cause_of(end);
        supervisor.stop_compiler();
        session.on_runner_end(code, signal, cause, supervisor.usage());
    }
}

/// Wraps a descriptor in a `File` without taking ownership.
fn borrowed(fd: RawFd) -> ManuallyDrop<File> {
    // SAFETY: the caller's descriptor is open; the file never closes it.
    ManuallyDrop::new(unsafe { File::from_raw_fd(fd) })
}

/// Returns the number of bytes read, 0 at end of file, or `None` if the read would block.
fn read(fd: RawFd, buffer: &mut [u8]) -> io::Result<Option<usize>> {
    match borrowed(fd).read(buffer) {
        Ok(count) => Ok(Some(count)),
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => Ok(None),
        Err(error) if error.kind() == ErrorKind::ConnectionReset => Ok(Some(0)),
        Err(error) => Err(error),
    }
}

/// Returns the number of bytes written, or `None` if the reader has closed the pipe.
fn write(fd: RawFd, bytes: &[u8]) -> io::Result<Option<usize>> {
    match borrowed(fd).write(bytes) {
        Ok(count) => Ok(Some(count)),
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => Ok(Some(0)),
        Err(error) if matches!(error.kind(), ErrorKind::BrokenPipe | ErrorKind::ConnectionReset) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Writes as much of the outbox as the pipe accepts. Returns false if the reader has closed the pipe.
fn flush(fd: RawFd, outbox: &mut Outbox) -> io::Result<bool> {
    Ok(match write(fd, outbox.front())? {
        Some(count) => {
            outbox.advance(count);
            true
        }
        None => false,
    })
}
