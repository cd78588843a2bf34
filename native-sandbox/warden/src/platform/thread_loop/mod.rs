//! The event loop for macOS and Windows, which uses one blocking thread per pipe.
//!
//! The threads only read, write and wait. Each handles one chunk at a time, so memory stays bounded even if a peer is
//! slow. The thread that calls [`serve`] owns the session and the processes.

mod pipes;
// The tests use Unix sockets in place of pipes.
#[cfg(all(test, unix))]
mod tests;

use crate::session::{Cause, Containment, Outbox, Session};
use pipes::{Input, Output, Reader, Writer};
use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

/// While this many bytes wait to be sent to the agent, the warden reads nothing more from the agent
/// or the runner.
const MAX_UNSENT: usize = 256 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Runner,
    Compiler,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExitStatus {
    Exited(u32),
    #[cfg_attr(target_os = "windows", expect(dead_code, reason = "Windows has no signals"))]
    Signalled(u32),
}

/// A function that blocks until a process exits.
pub type Wait = Box<dyn FnOnce() + Send>;

/// A newly started process: its pipes, and a function that waits for its exit without reaping it.
pub struct StartedProcess {
    pub role: Role,
    pub input: Input,
    pub output: Output,
    pub wait: Wait,
}

/// The platform operations that the event loop needs in addition to [`Containment`].
pub trait ProcessHost: Containment {
    /// Returns the processes started since the last call.
    fn take_started(&mut self) -> Vec<StartedProcess>;
    /// The process's exit status. `None` if it is running, was killed on purpose, or never started.
    fn exit_status_of(&mut self, role: Role) -> Option<ExitStatus>;
    /// Time until the next call of [`Self::on_timer`] is due.
    fn timeout(&self) -> Option<Duration>;
    fn on_timer(&mut self);
    /// Works out why the runner ended, given the runner's exit status. If the session has already
    /// recorded a cause, the warden reports the recorded cause instead.
    fn cause_of(&self, end: ExitStatus) -> Cause;
    /// Whether a compiler is active. Late output of a stopped compiler is discarded.
    fn is_compiling(&self) -> bool;
}

/// The pipes to the agent, and optionally a function that waits for the agent's exit.
pub struct Agent {
    pub input: Output,
    pub output: Input,
    pub death: Option<Wait>,
}

enum Event {
    AgentData(Vec<u8>),
    AgentGone,
    AgentWritten(usize),
    Data(Role, Vec<u8>),
    OutputClosed(Role),
    Written(Role, usize),
    /// The process closed its stdin.
    InputClosed(Role),
    Ended(Role),
}

struct Pipes {
    reader: Reader,
    writer: Option<Writer>,
    is_output_closed: bool,
    has_ended: bool,
}

struct Loop {
    session: Session,
    sender: Sender<Event>,
    events: Receiver<Event>,
    agent_reader: Reader,
    agent_writer: Writer,
    runner: Option<Pipes>,
    compiler: Option<Pipes>,
}

/// Serves one session, until EXIT is sent or the agent is gone.
///
/// # Errors
/// The agent violated PROTOCOL.md. No further frame may be sent to it.
pub fn serve(processes: &mut impl ProcessHost, agent: Agent) -> io::Result<()> {
    let (sender, events) = channel();
    let on_read = |bytes: Option<Vec<u8>>| bytes.map_or(Event::AgentGone, Event::AgentData);
    let on_written = |count: Option<usize>| count.map_or(Event::AgentGone, Event::AgentWritten);
    if let Some(death) = agent.death {
        let sender = sender.clone();
        thread::spawn(move || {
            death();
            let _ = sender.send(Event::AgentGone);
        });
    }
    let mut event_loop = Loop {
        session: Session::new(),
        agent_reader: Reader::start(agent.input, sender.clone(), on_read),
        agent_writer: Writer::start(agent.output, sender.clone(), on_written),
        sender,
        events,
        runner: None,
        compiler: None,
    };
    while !(event_loop.session.is_over && event_loop.session.to_agent.is_empty()) {
        event_loop.offer();
        let event = match processes.timeout() {
            Some(timeout) => event_loop.events.recv_timeout(timeout),
            None => event_loop.events.recv().map_err(|_| RecvTimeoutError::Disconnected),
        };
        processes.on_timer();
        match event {
            Ok(Event::AgentGone) => return Ok(()),
            Ok(event) => event_loop.on(event, processes).map_err(io::Error::other)?,
            // The loop owns a sender, so the only possible error is a timeout.
            Err(_) => {}
        }
        event_loop.adopt(processes);
        event_loop.end_runner(processes);
    }
    Ok(())
}

impl Loop {
    /// Hands pending data to the writer threads, and lets the reader threads read another chunk
    /// unless too much data is waiting to be sent.
    fn offer(&mut self) {
        let has_capacity = self.session.to_agent.len() < MAX_UNSENT;
        self.agent_writer.offer(Some(self.session.to_agent.front()));
        if has_capacity && !self.session.is_over {
            self.agent_reader.permit();
        }
        if let Some(runner) = &mut self.runner {
            if has_capacity {
                runner.reader.permit();
            }
            if let Some(writer) = &mut runner.writer {
                writer.offer(self.session.for_runner());
            }
        }
        if let Some(compiler) = &mut self.compiler {
            compiler.reader.permit();
            if let Some(writer) = &mut compiler.writer {
                writer.offer(Some(self.session.to_compiler.front()));
            }
        }
    }

    fn on(&mut self, event: Event, processes: &mut impl ProcessHost) -> Result<(), String> {
        match event {
            Event::AgentData(bytes) => {
                self.agent_reader.needs_permit = true;
                self.session.on_agent(&bytes, processes)?;
            }
            Event::AgentWritten(count) => on_written(&mut self.session.to_agent, &mut self.agent_writer, count),
            Event::Data(Role::Runner, bytes) => {
                self.mark_read(Role::Runner);
                self.session.on_runner(&bytes, processes);
            }
            Event::Data(Role::Compiler, bytes) => {
                self.mark_read(Role::Compiler);
                if processes.is_compiling() {
                    self.session.on_compiler(&bytes, processes);
                }
            }
            Event::OutputClosed(role) => {
                self.pipes(role).iter_mut().for_each(|pipes| pipes.is_output_closed = true);
                self.end_compiler(role, processes);
            }
            Event::Written(Role::Runner, count) => {
                self.session.sent_to_runner(count);
                self.mark_written(Role::Runner);
            }
            Event::Written(Role::Compiler, count) => {
                self.session.to_compiler.advance(count);
                self.mark_written(Role::Compiler);
            }
            // The process has exited or is about to, and its exit will be reported.
            Event::InputClosed(role) => self.pipes(role).iter_mut().for_each(|pipes| pipes.writer = None),
            Event::Ended(role) => {
                self.pipes(role).iter_mut().for_each(|pipes| pipes.has_ended = true);
                self.end_compiler(role, processes);
            }
            Event::AgentGone => {}
        }
        Ok(())
    }

    fn pipes(&mut self, role: Role) -> &mut Option<Pipes> {
        match role {
            Role::Runner => &mut self.runner,
            Role::Compiler => &mut self.compiler,
        }
    }

    fn mark_read(&mut self, role: Role) {
        self.pipes(role).iter_mut().for_each(|pipes| pipes.reader.needs_permit = true);
    }

    fn mark_written(&mut self, role: Role) {
        self.pipes(role)
            .iter_mut()
            .filter_map(|pipes| pipes.writer.as_mut())
            .for_each(|writer| writer.is_free = true);
    }

    /// Starts the reader, writer and waiter threads of each new process.
    fn adopt(&mut self, processes: &mut impl ProcessHost) {
        for StartedProcess { role, input, output, wait } in processes.take_started() {
            let on_read = move |bytes: Option<Vec<u8>>| {
                bytes.map_or(Event::OutputClosed(role), |bytes| Event::Data(role, bytes))
            };
            let on_written = move |count: Option<usize>| {
                count.map_or(Event::InputClosed(role), |count| Event::Written(role, count))
            };
            let pipes = Pipes {
                reader: Reader::start(output, self.sender.clone(), on_read),
                writer: Some(Writer::start(input, self.sender.clone(), on_written)),
                is_output_closed: false,
                has_ended: false,
            };
            let sender = self.sender.clone();
            thread::spawn(move || {
                wait();
                let _ = sender.send(Event::Ended(role));
            });
            *self.pipes(role) = Some(pipes);
        }
    }

    /// Reports a compiler that exited without a result.
    fn end_compiler(&mut self, role: Role, processes: &mut impl ProcessHost) {
        let is_over = self.compiler.as_ref().is_some_and(|pipes| pipes.is_output_closed && pipes.has_ended);
        if role != Role::Compiler || !is_over || !processes.is_compiling() {
            return;
        }
        let how = match processes.exit_status_of(Role::Compiler) {
            Some(ExitStatus::Exited(code)) => format!("exit code {code}"),
            Some(ExitStatus::Signalled(signal)) => format!("signal {signal}"),
            None => "unknown".to_owned(),
        };
        self.session.on_compiler_end(&how, processes);
    }

    /// Sends EXIT once the runner has exited and its output is drained.
    fn end_runner(&mut self, processes: &mut impl ProcessHost) {
        let Some(runner) = &self.runner else { return };
        // Output that a killed runner left in the pipe is discarded.
        let is_drained = runner.is_output_closed || self.session.cause != Cause::None;
        if self.session.is_over || !runner.has_ended || !is_drained {
            return;
        }
        let Some(end) = processes.exit_status_of(Role::Runner) else { return };
        let (code, signal) = match end {
            ExitStatus::Exited(code) => (code, 0),
            ExitStatus::Signalled(signal) => (0, signal),
        };
        let cause = processes.cause_of(end);
        processes.stop_compiler();
        self.session.on_runner_end(code, signal, cause, processes.usage());
    }
}

fn on_written(outbox: &mut Outbox, writer: &mut Writer, count: usize) {
    outbox.advance(count);
    writer.is_free = true;
}
