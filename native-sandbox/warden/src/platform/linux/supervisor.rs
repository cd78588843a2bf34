//! Supervises a task's processes (the runner, and briefly the compiler), their cgroup and their limits.

use super::cgroup::Cgroup;
use super::duty_cycle::{DutyCycle, Phase, QUANTUM};
use super::process::{self, Confinement, ExitStatus, Process, Spec};
use super::reaper::Reaper;
use super::rlimits::{self, ResourceLimits};
use super::usage::{peak_bytes, used_bytes};
use super::{apparmor, freeze, open_runner, sys};
use crate::policy::{Policy, Profile};
use crate::report::{Layer, Report};
use crate::session::{Cause, Containment, Usage};
use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

const MILLISECOND: u64 = 1_000_000;
/// Interval between memory checks.
const MEMORY_CHECK_INTERVAL: u64 = 50 * MILLISECOND;
const TICK_INTERVAL: u64 = 100 * MILLISECOND;
const FULL_CORE_PERCENT: u32 = 100;
/// The memory page shared with the runner. It holds the task's running time in tenths of a second,
/// and the suspend flag.
struct ControlPage {
    fd: OwnedFd,
    ticks: &'static AtomicU32,
    suspend: &'static AtomicU32,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct FreezeRequests {
    agent: bool,
    input_monitor: bool,
}

/// The Linux implementation of [`Containment`].
pub struct Supervisor {
    pub runner: Option<Process>,
    pub compiler: Option<Process>,
    program: Option<File>,
    control: ControlPage,
    group: Option<Cgroup>,
    /// The CPU limit in percent of one core, if the warden must enforce it by pausing the task.
    duty_percent: Option<u32>,
    duty: Option<DutyCycle>,
    memory_bytes: u64,
    compile_memory_bytes: u64,
    next_phase: u64,
    next_watch: u64,
    next_tick: u64,
    /// Whether the agent and the freezer's watcher each request a freeze. The task stays frozen
    /// while either does.
    requests: FreezeRequests,
    is_frozen: bool,
    /// Whether the task is currently paused to keep it within its CPU limit.
    is_paused: bool,
    /// Whether a module has arrived. Until then the warden runs no timers, because many wardens may
    /// be idle at once.
    has_work: bool,
    is_running: bool,
    is_killed: bool,
    peak_bytes: u64,
    throttled: u64,
    /// CPU time of compilers that have exited.
    exited_cpu_ns: u64,
    pub over_memory: bool,
    /// Whether lowering the autogroup's priority must be retried. The kernel accepts only one change per 100 ms.
    retry_autogroup: bool,
    /// The runner's reaper. This field is declared last, so that the reaper outlives the resources
    /// that it would clean up if the warden were killed.
    runner_reaper: Option<Reaper>,
}

impl Supervisor {
    pub fn new() -> io::Result<Self> {
        let (fd, page) = sys::shared_page()?;
        // SAFETY: a page of our own, mapped until the process ends and aligned to more than a u32; the runner can only
        // read it.
        let (ticks, suspend) = unsafe { (AtomicU32::from_ptr(page), AtomicU32::from_ptr(page.add(1))) };
        Ok(Self {
            runner: None,
            compiler: None,
            program: None,
            control: ControlPage { fd, ticks, suspend },
            group: None,
            duty_percent: None,
            duty: None,
            memory_bytes: 0,
            compile_memory_bytes: 0,
            next_phase: 0,
            next_watch: 0,
            next_tick: 0,
            requests: FreezeRequests::default(),
            is_frozen: false,
            is_paused: false,
            has_work: false,
            is_running: false,
            is_killed: false,
            peak_bytes: 0,
            throttled: 0,
            exited_cpu_ns: 0,
            over_memory: false,
            retry_autogroup: false,
            runner_reaper: None,
        })
    }

    pub fn start_runner(&mut self, policy: &Policy) -> Result<Vec<Layer>, String> {
        let program = open_runner(policy)?;
        let (group, cgroup_layers) = Cgroup::create(policy);
        let arguments = policy.runner_arguments();
        let spec = Spec {
            program: &program,
            profile: policy.profile,
            files: &policy.files,
            arguments: &arguments,
            bounds: policy.runner_limits(),
            priority: policy.priority,
            control: (policy.profile == Profile::Wasmtime).then_some(&self.control.fd),
            group: group.as_ref(),
            confinement: Confinement::Full,
            cache_directory: policy.cache_directory.as_deref(),
        };
        let mut child = process::start(&spec).map_err(|error| format!("cannot start the runner: {error}"))?;
        let mut layers = std::mem::take(&mut child.layers);
        self.retry_autogroup = layers.iter().any(|layer| layer.name == "autogroup" && !layer.is_enforced());
        let limits_cpu = group.as_ref().is_some_and(|group| group.limits_cpu);
        layers.extend(cgroup_layers);
        layers.push(if limits_cpu {
            Layer::missing("duty-cycle", "not needed: cgroup-cpu")
        } else if policy.cpu_percent >= FULL_CORE_PERCENT {
            Layer::missing("duty-cycle", "the policy allows a whole processor")
        } else {
            self.duty_percent = Some(policy.cpu_percent);
            Layer::enforced("duty-cycle", format!("{} % of one processor", policy.cpu_percent))
        });
        layers.push(Layer::enforced("memory-watch", "resident memory and page tables, every 50 ms"));
        layers.push(apparmor::layer(child.pid));
        layers.extend(policy.profile.sealed_layers());
        self.runner_reaper = child.reaper.take();
        self.memory_bytes = policy.memory_bytes;
        (self.program, self.group, self.runner) = (Some(program), group, Some(child));
        self.next_watch = now() + MEMORY_CHECK_INTERVAL;
        Ok(layers)
    }

    /// Supervises a process that the caller started.
    #[cfg(feature = "escape")]
    pub fn watch(&mut self, child: Process, memory_bytes: u64) {
        (self.runner, self.memory_bytes, self.has_work) = (Some(child), memory_bytes, true);
    }

    fn processes(&self) -> Vec<&Process> {
        self.runner.iter().chain(&self.compiler).filter(|child| child.end.is_none()).collect()
    }

    /// Nanoseconds until the next call of [`Self::on_timer`] is due.
    pub fn timeout(&self) -> Option<u64> {
        let is_idle = !(self.has_work || self.retry_autogroup || self.is_killed);
        if self.is_frozen || self.runner.is_none() || is_idle {
            return None;
        }
        let phase = self.duty.as_ref().map_or(u64::MAX, |_| self.next_phase);
        Some(phase.min(self.next_watch).saturating_sub(now()))
    }

    pub fn on_timer(&mut self) {
        if self.is_frozen {
            return;
        }
        let clock = now();
        if self.duty.is_some() && clock >= self.next_phase {
            self.advance_duty_cycle(clock);
        }
        if self.is_running && clock >= self.next_tick {
            self.next_tick = clock + TICK_INTERVAL;
            self.control.ticks.fetch_add(1, Ordering::Relaxed);
        }
        if clock >= self.next_watch {
            self.next_watch = clock + MEMORY_CHECK_INTERVAL;
            if self.is_killed {
                return self.kill();
            }
            if let (true, Some(child)) = (self.retry_autogroup, &self.runner) {
                self.retry_autogroup =
                    child.autogroup.as_ref().is_some_and(|group| group.set_lowest_priority().is_err());
            }
            self.watch_memory();
        }
    }

    /// Enforces each process's memory limit. If the compiler exceeds its limit, only the compiler
    /// is killed, and a fault is reported.
    fn watch_memory(&mut self) {
        let resident = |child: &Option<Process>| match child {
            Some(child) if child.end.is_none() => used_bytes(child.pid),
            _ => 0,
        };
        let (runner, compiler) = (resident(&self.runner), resident(&self.compiler));
        self.peak_bytes = self.peak_bytes.max(runner + compiler);
        if let (true, Some(child)) = (compiler > self.compile_memory_bytes, &self.compiler) {
            child.kill();
        }
        if runner > self.memory_bytes {
            self.over_memory = true;
            self.kill();
        }
    }

    /// Starts enforcing the CPU limit by pausing the task periodically. Runner start-up takes only
    /// a few milliseconds and is not throttled.
    fn start_duty_cycle(&mut self) {
        if let (Some(percent), None) = (self.duty_percent, &self.duty) {
            self.duty = Some(DutyCycle::new(percent, now(), self.cpu_ns()));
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
                let _ = freeze::signal(child, if pause { sys::SIGSTOP } else { sys::SIGCONT });
            }
        }
    }

    /// Sets whether the freezer's watcher requests a freeze because the user is using the machine.
    pub fn set_input_freeze(&mut self, input_monitor: bool) -> Result<(), String> {
        self.apply_requests(FreezeRequests { input_monitor, ..self.requests }).map(drop)
    }

    /// Undoes a SIGSTOP that the freezer's watcher sent directly to the task. If the watcher's
    /// freeze and resume requests reach the warden together, they cancel out, and nothing else
    /// would resume the task.
    pub fn resume_after_external_stop(&self) {
        if self.is_frozen || self.is_paused || self.is_killed {
            return;
        }
        for child in self.processes() {
            // The process may have just exited.
            let _ = freeze::signal(child, sys::SIGCONT);
        }
    }

    /// Freezes or resumes the task to match `requests`. Returns how long freezing took.
    fn apply_requests(&mut self, requests: FreezeRequests) -> Result<Duration, String> {
        self.requests = requests;
        let should_freeze = requests != FreezeRequests::default();
        if should_freeze == self.is_frozen || self.is_killed {
            return Ok(Duration::ZERO);
        }
        self.is_frozen = should_freeze;
        if should_freeze {
            return freeze::stop(self.group.as_ref(), &self.processes());
        }
        if let Some(duty) = &mut self.duty {
            duty.skip_to(now());
        }
        self.is_paused = false;
        self.next_phase = 0;
        freeze::resume(self.group.as_ref(), &self.processes()).map(|()| Duration::ZERO)
    }

    fn cpu_ns(&self) -> u64 {
        self.exited_cpu_ns + self.runner.iter().chain(&self.compiler).map(Process::cpu_ns).sum::<u64>()
    }

    /// Determines why the runner ended, given its exit status. If the protocol state machine has
    /// already recorded a cause, the warden reports the recorded cause instead.
    pub fn cause_of(&self, end: ExitStatus) -> Cause {
        const SIGSYS: i32 = 31;
        if self.over_memory || self.group.as_ref().is_some_and(Cgroup::ran_out_of_memory) {
            return Cause::Memory;
        }
        match end {
            ExitStatus::Exited(0) => Cause::None,
            ExitStatus::Exited(_) => Cause::Crash,
            ExitStatus::Signalled(SIGSYS) => Cause::Seccomp,
            ExitStatus::Signalled(_) => Cause::Crash,
        }
    }
}

impl Drop for Supervisor {
    fn drop(&mut self) {
        // Kill both processes before waiting for either.
        self.kill();
    }
}

impl Containment for Supervisor {
    fn start(&mut self, policy: &Policy) -> Result<Report, String> {
        rlimits::limit_warden_memory(policy.compile_memory_bytes)
            .map_err(|error| format!("cannot bound itself: {error}"))?;
        self.start_runner(policy).map(|layers| Report { layers })
    }

    fn start_compiler(&mut self, policy: &Policy) -> Result<(), String> {
        let program = self.program.as_ref().ok_or("the runner was not started")?;
        let spec = Spec {
            program,
            profile: Profile::Wasmtime,
            files: &[],
            arguments: &["askee-runner", "compile"],
            bounds: ResourceLimits {
                threads: 0,
                memory_bytes: policy.compile_memory_bytes,
                cpu_seconds: Some(policy.compile_cpu_seconds),
            },
            priority: policy.priority,
            control: None,
            group: self.group.as_ref(),
            confinement: Confinement::Full,
            cache_directory: None,
        };
        let child = process::start(&spec).map_err(|error| format!("cannot start the compiler: {error}"))?;
        let reached = Report { layers: child.layers.clone() };
        if !policy.tier.is_met_by(reached.tier()) {
            return Err(format!("the compiler is not contained: {}", reached.describe_missing()));
        }
        self.compile_memory_bytes = policy.compile_memory_bytes;
        self.compiler = Some(child);
        if self.is_frozen {
            freeze::stop(self.group.as_ref(), &self.processes())?;
        }
        Ok(())
    }

    fn stop_compiler(&mut self) {
        if let Some(child) = &self.compiler {
            self.exited_cpu_ns += child.cpu_ns();
        }
        self.compiler = None;
    }

    fn is_sealed(&self) -> bool {
        self.runner.as_ref().is_some_and(Process::is_sealed)
    }

    fn request_suspend(&mut self) {
        self.control.suspend.store(1, Ordering::Relaxed);
    }

    fn on_load(&mut self) {
        self.has_work = true;
        self.start_duty_cycle();
    }

    fn on_task_start(&mut self) {
        self.is_running = true;
        self.next_tick = now() + TICK_INTERVAL;
    }

    fn freeze(&mut self) -> Result<u32, String> {
        let after = self.apply_requests(FreezeRequests { agent: true, ..self.requests })?;
        Ok(u32::try_from(after.as_micros()).unwrap_or(u32::MAX))
    }

    fn thaw(&mut self) -> Result<(), String> {
        self.apply_requests(FreezeRequests { agent: false, ..self.requests }).map(drop)
    }

    fn kill(&mut self) {
        // `on_timer` repeats the kill until the process has exited.
        (self.is_killed, self.is_frozen) = (true, false);
        self.processes().iter().for_each(|child| child.kill());
        if let Some(group) = &self.group {
            group.kill();
        }
    }

    fn usage(&mut self) -> Usage {
        let processes = self.processes();
        let resident = processes.iter().map(|child| used_bytes(child.pid)).sum();
        let ended = self.runner.iter().filter_map(|child| child.end).map(|(_, usage)| usage.peak_bytes());
        let peak = processes.iter().map(|child| peak_bytes(child.pid)).chain(ended).max().unwrap_or(0);
        self.peak_bytes = self.peak_bytes.max(peak).max(resident);
        Usage {
            cpu_us: self.cpu_ns() / 1000,
            resident_bytes: resident,
            peak_bytes: self.peak_bytes,
            throttled: self.throttled,
        }
    }
}

/// The monotonic clock, in nanoseconds.
pub fn now() -> u64 {
    sys::clock(sys::CLOCK_MONOTONIC).unwrap_or(0)
}

#[cfg(test)]
mod tests;
