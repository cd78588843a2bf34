//! Supervises a task's processes (the runner, and briefly the compiler) and their limits.

use super::process::{self, Process, Spec};
use super::sys::{self, Blocking, ControlPage};
use crate::platform::duty_cycle::{DutyCycle, Phase, QUANTUM};
use crate::platform::thread_loop::{ExitStatus, ProcessHost, Role, StartedProcess};
use crate::policy::Policy;
use crate::report::{Layer, Report};
use crate::session::{Cause, Containment, Usage};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

const MILLISECOND: u64 = 1_000_000;
/// Interval between memory checks.
const MEMORY_CHECK_INTERVAL: u64 = 50 * MILLISECOND;
const TICK: u64 = 100 * MILLISECOND;
const FULL_CORE_PERCENT: u32 = 100;
const RUNNER: &str = "askee-runner";

/// The macOS implementation of [`Containment`]. Timestamps are nanoseconds since `origin`.
pub struct Supervisor {
    runner: Option<Process>,
    compiler: Option<Process>,
    program: PathBuf,
    page: ControlPage,
    started: Vec<StartedProcess>,
    origin: Instant,
    /// The CPU limit in percent of one core, if it is below 100.
    duty_percent: Option<u32>,
    duty: Option<DutyCycle>,
    next_phase: u64,
    next_watch: u64,
    next_tick: u64,
    memory_bytes: u64,
    compile_memory_bytes: u64,
    is_frozen: bool,
    is_paused: bool,
    is_running: bool,
    over_memory: bool,
    throttled: u64,
    /// CPU time of compilers that have exited.
    exited_cpu_ns: u64,
    peak_bytes: u64,
}

impl Supervisor {
    pub fn new() -> std::io::Result<Self> {
        Ok(Self {
            runner: None,
            compiler: None,
            program: PathBuf::new(),
            page: ControlPage::create()?,
            started: Vec::new(),
            origin: Instant::now(),
            duty_percent: None,
            duty: None,
            next_phase: 0,
            next_watch: 0,
            next_tick: 0,
            memory_bytes: 0,
            compile_memory_bytes: 0,
            is_frozen: false,
            is_paused: false,
            is_running: false,
            over_memory: false,
            throttled: 0,
            exited_cpu_ns: 0,
            peak_bytes: 0,
        })
    }

    fn now(&self) -> u64 {
        u64::try_from(self.origin.elapsed().as_nanos()).unwrap_or(u64::MAX)
    }

    fn processes(&self) -> impl Iterator<Item = &Process> {
        self.runner.iter().chain(&self.compiler)
    }

    fn cpu_ns(&self) -> u64 {
        self.exited_cpu_ns + self.processes().map(|child| child.measure().0).sum::<u64>()
    }

    /// Starts enforcing the CPU limit by pausing the task periodically. Runner start-up takes only
    /// a few milliseconds and is not throttled.
    fn start_duty_cycle(&mut self) {
        if let (Some(percent), None) = (self.duty_percent, &self.duty) {
            self.duty = Some(DutyCycle::new(percent, self.now(), self.cpu_ns()));
            self.next_phase = 0;
        }
    }

    fn advance_duty_cycle(&mut self, clock: u64) {
        let used = self.cpu_ns();
        let Some(duty) = &mut self.duty else { return };
        let (pause, after) = match duty.next(clock, used) {
            Phase::Run(after) => (false, after),
            Phase::Pause(after) => (true, after),
        };
        self.next_phase = clock + after.min(QUANTUM);
        if pause != self.is_paused {
            self.is_paused = pause;
            self.throttled += u64::from(pause);
            for child in self.processes() {
                // The process may have just exited.
                let _ = child.signal(if pause { sys::SIGSTOP } else { sys::SIGCONT });
            }
        }
    }

    /// Kills a process that exceeds its memory limit, because macOS has no hard limit.
    fn watch_memory(&mut self) {
        let over = |child: &Option<Process>, max: u64| child.as_ref().is_some_and(|child| child.measure().1 > max);
        if over(&self.runner, self.memory_bytes) {
            self.over_memory = true;
            self.kill();
        }
        if over(&self.compiler, self.compile_memory_bytes)
            && let Some(child) = &self.compiler
        {
            let _ = child.signal(sys::SIGKILL);
        }
    }
}

impl Containment for Supervisor {
    fn start(&mut self, policy: &Policy) -> Result<Report, String> {
        let beside = || std::env::current_exe().ok().map(|path| path.with_file_name(RUNNER));
        self.program = policy.runner.clone().or_else(beside).ok_or("cannot find the runner")?;
        let control = &self.page.for_runner;
        let spec = Spec { role: Role::Runner, program: &self.program, control, cpu_seconds: None };
        let (child, started) =
            process::start(&spec).map_err(|error| format!("cannot start the runner: {error}"))?;
        let mut layers = child.layers.clone();
        layers.push(if policy.cpu_percent >= FULL_CORE_PERCENT {
            Layer::missing("duty-cycle", "the policy allows a whole processor")
        } else {
            self.duty_percent = Some(policy.cpu_percent);
            Layer::enforced("duty-cycle", format!("{} % of one processor", policy.cpu_percent))
        });
        layers.push(Layer::enforced("memory-watch", "footprint, every 50 ms"));
        (self.memory_bytes, self.compile_memory_bytes) = (policy.memory_bytes, policy.compile_memory_bytes);
        self.started.push(started);
        self.runner = Some(child);
        Ok(Report { layers })
    }

    fn start_compiler(&mut self, policy: &Policy) -> Result<(), String> {
        let spec = Spec {
            role: Role::Compiler,
            program: &self.program,
            control: &self.page.for_runner,
            cpu_seconds: Some(policy.compile_cpu_seconds),
        };
        let (child, started) =
            process::start(&spec).map_err(|error| format!("cannot start the compiler: {error}"))?;
        let reached = Report { layers: child.layers.clone() };
        if !policy.tier.is_met_by(reached.tier()) {
            return Err(format!("the compiler is not contained: {}", reached.describe_missing()));
        }
        if self.is_frozen {
            child.stop()?;
        }
        self.started.push(started);
        self.compiler = Some(child);
        Ok(())
    }

    fn stop_compiler(&mut self) {
        if let Some(child) = self.compiler.take() {
            let (processor, _, peak) = child.measure();
            self.exited_cpu_ns += processor;
            self.peak_bytes = self.peak_bytes.max(peak);
        }
    }

    fn is_sealed(&self) -> bool {
        self.runner.as_ref().is_some_and(Process::is_sealed)
    }

    fn request_suspend(&mut self) {
        self.page.suspend.store(1, Ordering::Relaxed);
    }

    fn on_load(&mut self) {
        self.start_duty_cycle();
    }

    fn on_task_start(&mut self) {
        self.is_running = true;
        self.next_tick = self.now() + TICK;
    }

    fn freeze(&mut self) -> Result<u32, String> {
        let start = Instant::now();
        self.is_frozen = true;
        self.processes().try_for_each(Process::stop)?;
        Ok(u32::try_from(start.elapsed().as_micros()).unwrap_or(u32::MAX))
    }

    fn thaw(&mut self) -> Result<(), String> {
        if !std::mem::take(&mut self.is_frozen) {
            return Ok(());
        }
        let now = self.now();
        if let Some(duty) = &mut self.duty {
            duty.skip_to(now);
        }
        self.is_paused = false;
        self.next_phase = 0;
        self.processes().try_for_each(|child| child.signal(sys::SIGCONT)).map_err(|error| error.to_string())
    }

    fn kill(&mut self) {
        for child in self.processes() {
            // The process may have just exited.
            let _ = child.signal(sys::SIGKILL);
        }
    }

    fn usage(&mut self) -> Usage {
        let measured = |child: &Process| child.measure();
        let resident = self.processes().map(measured).map(|(_, resident, _)| resident).sum();
        let peak = self.processes().map(measured).map(|(_, _, peak)| peak).max().unwrap_or(0);
        self.peak_bytes = self.peak_bytes.max(peak);
        Usage {
            cpu_us: self.cpu_ns() / 1000,
            resident_bytes: resident,
            peak_bytes: self.peak_bytes,
            throttled: self.throttled,
        }
    }
}

impl ProcessHost for Supervisor {
    fn take_started(&mut self) -> Vec<StartedProcess> {
        std::mem::take(&mut self.started)
    }

    fn exit_status_of(&mut self, role: Role) -> Option<ExitStatus> {
        let child = if role == Role::Runner { &mut self.runner } else { &mut self.compiler };
        child.as_mut().and_then(|child| child.reap(Blocking::Yes))
    }

    fn timeout(&self) -> Option<Duration> {
        if self.is_frozen || self.runner.is_none() {
            return None;
        }
        let phase = self.duty.as_ref().map_or(u64::MAX, |_| self.next_phase);
        Some(Duration::from_nanos(phase.min(self.next_watch).saturating_sub(self.now())))
    }

    fn on_timer(&mut self) {
        let clock = self.now();
        if self.is_frozen || self.runner.is_none() {
            return;
        }
        if self.duty.is_some() && clock >= self.next_phase {
            self.advance_duty_cycle(clock);
        }
        if self.is_running && clock >= self.next_tick {
            self.next_tick = clock + TICK;
            self.page.ticks.fetch_add(1, Ordering::Relaxed);
        }
        if clock >= self.next_watch {
            self.next_watch = clock + MEMORY_CHECK_INTERVAL;
            self.watch_memory();
        }
    }

    fn cause_of(&self, end: ExitStatus) -> Cause {
        match end {
            _ if self.over_memory => Cause::Memory,
            ExitStatus::Exited(0) => Cause::None,
            _ => Cause::Crash,
        }
    }

    fn is_compiling(&self) -> bool {
        self.compiler.is_some()
    }
}
