//! Supervises a task's processes (the runner, and briefly the compiler) and their limits.

use super::limits;
use super::process::{self, Process, Spec};
use super::sys::{self, ControlPage};
use crate::platform::thread_loop::{ExitStatus, ProcessHost, Role, StartedProcess};
use crate::policy::Policy;
use crate::report::{Layer, Report};
use crate::session::{Cause, Containment, Usage};
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// How often the runner's clock ticks.
const TICK: Duration = Duration::from_millis(100);
const RUNNER: &str = "askee-runner.exe";
const UNITS_PER_MICROSECOND: u64 = 10;

/// The Windows implementation of [`Containment`].
pub struct Supervisor {
    runner: Option<Process>,
    compiler: Option<Process>,
    program: PathBuf,
    page: ControlPage,
    started: Vec<StartedProcess>,
    next_tick: Option<Instant>,
    is_frozen: bool,
    /// The CPU time, in microseconds, of the compilers that have exited.
    exited_cpu_us: u64,
    /// The highest peak so far. The counters of a process that has exited may read as zero.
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
            next_tick: None,
            is_frozen: false,
            exited_cpu_us: 0,
            peak_bytes: 0,
        })
    }

    fn processes(&self) -> impl Iterator<Item = &Process> {
        self.runner.iter().chain(&self.compiler).filter(|child| child.end().is_none())
    }
}

impl Containment for Supervisor {
    fn start(&mut self, policy: &Policy) -> Result<Report, String> {
        let beside = || std::env::current_exe().ok().map(|path| path.with_file_name(RUNNER));
        self.program = policy.runner.clone().or_else(beside).ok_or("cannot find the runner")?;
        let spec = Spec {
            role: Role::Runner,
            program: &self.program,
            limits: limits::for_runner(policy, sys::processors()),
            page: Some(&self.page.for_runner),
        };
        let (child, started) =
            process::start(&spec).map_err(|error| format!("cannot start the runner: {error}"))?;
        let mut layers = child.layers.clone();
        layers.push(Layer::missing("syscall-filter", "Windows has none for others than its own programs"));
        self.started.push(started);
        self.runner = Some(child);
        Ok(Report { layers })
    }

    fn start_compiler(&mut self, policy: &Policy) -> Result<(), String> {
        let spec = Spec {
            role: Role::Compiler,
            program: &self.program,
            limits: limits::for_compiler(policy, sys::processors()),
            page: None,
        };
        let (child, started) =
            process::start(&spec).map_err(|error| format!("cannot start the compiler: {error}"))?;
        let reached = Report { layers: child.layers.clone() };
        if !policy.tier.is_met_by(reached.tier()) {
            return Err(format!("the compiler is not contained: {}", reached.describe_missing()));
        }
        if self.is_frozen {
            child.stop().map_err(|error| error.to_string())?;
        }
        self.started.push(started);
        self.compiler = Some(child);
        Ok(())
    }

    fn stop_compiler(&mut self) {
        if let Some(child) = self.compiler.take() {
            self.exited_cpu_us += child.job.cpu_time() / UNITS_PER_MICROSECOND;
            self.peak_bytes = self.peak_bytes.max(child.resident_bytes().1);
        }
    }

    /// Whether the runner has prohibited dynamic code.
    fn is_sealed(&self) -> bool {
        self.runner.as_ref().is_some_and(Process::is_sealed)
    }

    fn request_suspend(&mut self) {
        self.page.suspend.store(1, Ordering::Relaxed);
    }

    /// Nothing to do: the Job Object limits the process from its first instruction.
    fn on_load(&mut self) {}

    fn on_task_start(&mut self) {
        self.next_tick = Some(Instant::now() + TICK);
    }

    fn freeze(&mut self) -> Result<u32, String> {
        let start = Instant::now();
        // Suspensions are counted, so a second one would need a second resume.
        if !self.is_frozen {
            self.processes().try_for_each(Process::stop).map_err(|error| error.to_string())?;
            self.is_frozen = true;
        }
        Ok(u32::try_from(start.elapsed().as_micros()).unwrap_or(u32::MAX))
    }

    fn thaw(&mut self) -> Result<(), String> {
        if !std::mem::take(&mut self.is_frozen) {
            return Ok(());
        }
        self.next_tick = self.next_tick.map(|_| Instant::now() + TICK);
        self.processes().try_for_each(Process::resume).map_err(|error| error.to_string())
    }

    fn kill(&mut self) {
        self.processes().for_each(|child| child.job.kill());
    }

    fn usage(&mut self) -> Usage {
        let processes = || self.runner.iter().chain(&self.compiler);
        let processor: u64 = processes().map(|child| child.job.cpu_time()).sum();
        let resident = processes().map(|child| child.resident_bytes().0).sum();
        let peak = processes().map(|child| child.resident_bytes().1).max().unwrap_or(0);
        self.peak_bytes = self.peak_bytes.max(peak);
        Usage {
            cpu_us: processor / UNITS_PER_MICROSECOND + self.exited_cpu_us,
            resident_bytes: resident,
            peak_bytes: self.peak_bytes,
            // The kernel does not report how often it throttled the job.
            throttled: 0,
        }
    }
}

impl ProcessHost for Supervisor {
    fn take_started(&mut self) -> Vec<StartedProcess> {
        std::mem::take(&mut self.started)
    }

    fn exit_status_of(&mut self, role: Role) -> Option<ExitStatus> {
        let child = if role == Role::Runner { &self.runner } else { &self.compiler };
        child.as_ref().and_then(Process::end)
    }

    fn timeout(&self) -> Option<Duration> {
        let next = self.next_tick.filter(|_| !self.is_frozen);
        next.map(|next| next.saturating_duration_since(Instant::now()))
    }

    fn on_timer(&mut self) {
        if !self.is_frozen && self.next_tick.is_some_and(|next| Instant::now() >= next) {
            self.next_tick = Some(Instant::now() + TICK);
            self.page.ticks.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn cause_of(&self, end: ExitStatus) -> Cause {
        match end {
            ExitStatus::Exited(0) => Cause::None,
            _ if self.runner.as_ref().is_some_and(|child| child.job.hit_memory_limit()) => Cause::Memory,
            _ => Cause::Crash,
        }
    }

    fn is_compiling(&self) -> bool {
        self.compiler.is_some()
    }
}
