//! The protocol state machine from POLICY to EXIT. It does no pipe I/O: it consumes bytes and process exits,
//! queues output, and controls the processes through [`Containment`].

mod compiling;
mod containment;
mod outbox;
mod runner_stream;
mod task_stream;

use crate::cache::{self, Cache, Lookup};
use crate::frames::{CHUNK_BYTES, Piece, Splitter, encode, inner, outer};
use crate::policy::{self, Policy, Profile};
use compiling::{Compiled, CompilerStream};
pub use containment::{Cause, Containment, Usage};
pub use outbox::Outbox;
use runner_stream::{RunnerEvent, RunnerStream};
use task_stream::{TaskEvent, TaskStream};

const FAULT_ENGINE: u8 = 0;
const FAULT_MODULE: u8 = 2;
const LOAD_HEADER_BYTES: usize = 28;
/// The initial flow control window: how many bytes the agent may send before its first CREDIT.
pub const WINDOW_BYTES: usize = 1024 * 1024;

pub struct Session {
    policy: Option<Policy>,
    agent: Splitter,
    control: Vec<u8>,
    task: TaskStream,
    runner: RunnerStream,
    compiler: CompilerStream,
    pub to_compiler: Outbox,
    pub to_agent: Outbox,
    engine: Vec<u8>,
    load: Vec<u8>,
    /// Why the warden itself ended the runner, if it did.
    pub cause: Cause,
    pub is_over: bool,
}

impl Session {
    pub fn new() -> Self {
        Self {
            policy: None,
            agent: Splitter::default(),
            control: Vec::new(),
            task: TaskStream::new(),
            runner: RunnerStream::new(0),
            compiler: CompilerStream::default(),
            to_compiler: Outbox::default(),
            to_agent: Outbox::default(),
            engine: Vec::new(),
            load: Vec::new(),
            cause: Cause::None,
            is_over: false,
        }
    }

    /// Handles bytes received from the agent.
    ///
    /// # Errors
    /// The agent violated PROTOCOL.md. No further frame may be sent to it.
    pub fn on_agent(&mut self, mut bytes: &[u8], host: &mut impl Containment) -> Result<(), String> {
        let has_policy = self.policy.is_some();
        let cap = |kind| match kind {
            outer::POLICY if !has_policy => Some(policy::MAX_BYTES),
            outer::TASK if has_policy => Some(CHUNK_BYTES),
            outer::FREEZE | outer::THAW | outer::KILL | outer::USAGE if has_policy => Some(0),
            _ => None,
        };
        while let Some(piece) = self.agent.next(&mut bytes, cap)? {
            match piece {
                Piece::Header { .. } => self.control.clear(),
                // After POLICY only TASK has a payload.
                Piece::Payload(part) if has_policy => self.on_task(part, host)?,
                Piece::Payload(part) => self.control.extend_from_slice(part),
                Piece::End(kind) => self.on_control(kind, host)?,
            }
            if self.is_over || (self.policy.is_some() && !has_policy) {
                break;
            }
        }
        if !bytes.is_empty() && !self.is_over {
            return self.on_agent(bytes, host);
        }
        self.grant_credit();
        Ok(())
    }

    fn on_control(&mut self, kind: u8, host: &mut impl Containment) -> Result<(), String> {
        match kind {
            outer::POLICY => self.on_policy(host),
            outer::FREEZE => {
                let after = host.freeze()?;
                self.send(outer::FROZEN, &after.to_le_bytes());
            }
            outer::THAW => {
                host.thaw()?;
                self.send(outer::THAWED, &[]);
            }
            outer::KILL => self.end(Cause::Killed, host),
            outer::USAGE => self.send_usage(host.usage()),
            _ => {}
        }
        Ok(())
    }

    fn on_policy(&mut self, host: &mut impl Containment) {
        let policy = match Policy::parse(&self.control) {
            Ok(policy) => policy,
            Err(reason) => return self.refuse("policy", &reason),
        };
        let report = match host.start(&policy) {
            Ok(report) => report,
            Err(reason) => return self.refuse("start", &reason),
        };
        let mut json = report.to_json();
        json.truncate(json.len() - 1);
        json.push_str(",\"again\":true}");
        self.send(outer::REPORT, json.as_bytes());
        if !policy.tier.is_met_by(report.tier()) {
            host.kill();
            return self.refuse("tier", &report.describe_missing());
        }
        self.runner = RunnerStream::new(policy.output_bytes as usize);
        self.compiler = CompilerStream::new(policy.compile_memory_bytes);
        self.task.passes_suspend = policy.profile == Profile::V8;
        self.policy = Some(policy);
    }

    fn on_task(&mut self, bytes: &[u8], host: &mut impl Containment) -> Result<(), String> {
        for event in self.task.push(bytes)? {
            match event {
                TaskEvent::Loaded(load) => {
                    self.load = load;
                    if let Err(reason) = self.compile(host) {
                        self.fault(fault_payload(FAULT_ENGINE, &reason), host);
                        return Ok(());
                    }
                }
                TaskEvent::Suspend => host.request_suspend(),
                TaskEvent::Again => self.runner.begin_again(),
            }
        }
        Ok(())
    }

    /// Loads the compiled module from the cache, or starts the compiler. Does nothing until the
    /// agent has sent the module (LOAD) and the runner has named its engine (HELLO).
    fn compile(&mut self, host: &mut impl Containment) -> Result<(), String> {
        if self.engine.is_empty() || self.load.is_empty() {
            return Ok(());
        }
        let Some(policy) = &self.policy else { return Ok(()) };
        host.on_load();
        if policy.profile == Profile::V8 {
            self.task.release_uncompiled(std::mem::take(&mut self.load));
            return Ok(());
        }
        let module = module_of(&self.load)?;
        if let (Some(directory), Some(key)) = (&policy.cache_directory, &policy.cache_key) {
            let identity = cache::identity(&self.engine, module);
            if let Lookup::Compiled(bytes) = Cache::new(directory, key).get(&identity) {
                self.task.release(bytes, std::mem::take(&mut self.load));
                return Ok(());
            }
        }
        self.to_compiler.push(encode(inner::MODULE, module));
        host.start_compiler(policy)
    }

    pub fn on_compiler(&mut self, bytes: &[u8], host: &mut impl Containment) {
        match self.compiler.push(bytes) {
            Ok(None) => {}
            Ok(Some(Compiled::Module(compiled))) => {
                host.stop_compiler();
                self.store_in_cache(&compiled);
                self.task.release(compiled, std::mem::take(&mut self.load));
            }
            Ok(Some(Compiled::Fault(fault))) => self.fault(fault, host),
            Err(reason) => self.fault(fault_payload(FAULT_ENGINE, &format!("compiler: {reason}")), host),
        }
    }

    /// Handles a compiler that exited without output, because it exceeded its limits or crashed.
    pub fn on_compiler_end(&mut self, how: &str, host: &mut impl Containment) {
        self.fault(
            fault_payload(FAULT_MODULE, &format!("the module could not be compiled within limits: {how}")),
            host,
        );
    }

    /// Caches a compiled module. Errors are ignored, because the module can be compiled again.
    fn store_in_cache(&self, compiled: &[u8]) {
        let Some(policy) = &self.policy else { return };
        let (Some(directory), Some(key)) = (&policy.cache_directory, &policy.cache_key) else { return };
        let Ok(module) = module_of(&self.load) else { return };
        let _ = Cache::new(directory, key).put(&cache::identity(&self.engine, module), compiled);
    }

    /// Sends FAULT on the runner's behalf and kills the runner.
    fn fault(&mut self, payload: Vec<u8>, host: &mut impl Containment) {
        self.send(outer::RUNNER, &encode(inner::FAULT, &payload));
        self.end(Cause::Killed, host);
    }

    pub fn on_runner(&mut self, bytes: &[u8], host: &mut impl Containment) {
        if self.cause != Cause::None {
            return;
        }
        let events = match self.runner.push(bytes, &mut self.to_agent) {
            Ok(events) => events,
            Err(_) => return self.end(Cause::Protocol, host),
        };
        for event in events {
            match event {
                RunnerEvent::Hello(engine) => {
                    self.engine = engine;
                    if let Err(reason) = self.compile(host) {
                        self.fault(fault_payload(FAULT_ENGINE, &reason), host);
                    }
                }
                RunnerEvent::Ready if host.is_sealed() => {
                    self.task.open();
                    host.on_task_start();
                }
                RunnerEvent::Ready => self.end(Cause::NotSealed, host),
                RunnerEvent::Checkpoint => self.task.pause_task(),
                RunnerEvent::Result => {
                    self.task.end_task();
                    self.send_usage(host.usage());
                }
            }
        }
    }

    /// Called once the runner has ended and its output is drained. `signal` is 0 for a normal exit.
    pub fn on_runner_end(&mut self, code: u32, signal: u32, cause: Cause, usage: Usage) {
        self.send_usage(usage);
        let cause = if self.cause == Cause::None { cause } else { self.cause };
        let mut payload = vec![u8::from(signal != 0)];
        payload.extend((if signal == 0 { code } else { signal }).to_le_bytes());
        payload.push(cause as u8);
        self.send(outer::EXIT, &payload);
        self.is_over = true;
    }

    pub fn end(&mut self, cause: Cause, host: &mut impl Containment) {
        if self.cause == Cause::None {
            self.cause = cause;
        }
        host.stop_compiler();
        host.kill();
    }

    fn refuse(&mut self, what: &str, reason: &str) {
        let mut text = format!("{what}: {reason}");
        text.truncate((0..=4000).rev().find(|&at| text.is_char_boundary(at)).unwrap_or(0));
        self.send(outer::REFUSED, text.as_bytes());
        self.is_over = true;
    }

    fn send(&mut self, kind: u8, payload: &[u8]) {
        self.to_agent.push(encode(kind, payload));
    }

    fn send_usage(&mut self, usage: Usage) {
        let fields = [usage.cpu_us, usage.resident_bytes, usage.peak_bytes, usage.throttled];
        self.send(outer::USED, &fields.map(u64::to_le_bytes).concat());
    }

    fn grant_credit(&mut self) {
        if self.task.credit >= WINDOW_BYTES / 4 {
            let credit = std::mem::take(&mut self.task.credit) as u32;
            self.send(outer::CREDIT, &credit.to_le_bytes());
        }
    }

    /// The bytes that can be written to the runner now.
    pub fn for_runner(&mut self) -> Option<&[u8]> {
        self.task.front()
    }

    pub fn sent_to_runner(&mut self, count: usize) {
        self.task.advance(count);
        self.grant_credit();
    }
}

fn fault_payload(code: u8, text: &str) -> Vec<u8> {
    let mut payload = vec![code];
    payload.extend(text.bytes().take(1000));
    payload
}

/// Extracts the module from a LOAD payload.
fn module_of(load: &[u8]) -> Result<&[u8], String> {
    load.get(LOAD_HEADER_BYTES..).ok_or_else(|| "expected a LOAD with its fields".to_owned())
}

#[cfg(test)]
mod tests;
