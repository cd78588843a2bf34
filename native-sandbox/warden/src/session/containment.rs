//! The interface between the session and the operating system.

use crate::policy::Policy;
use crate::report::Report;

/// Starts, confines and controls the processes of a task. Each module of `platform` implements it.
pub trait Containment {
    /// Starts the confined runner, before any task data is read, and reports its containment layers.
    fn start(&mut self, policy: &Policy) -> Result<Report, String>;
    /// Starts a confined process that compiles one module.
    fn start_compiler(&mut self, policy: &Policy) -> Result<(), String>;
    fn stop_compiler(&mut self);
    /// Whether the runner has dropped its remaining rights. On Linux it does so by installing its
    /// last seccomp filter.
    fn is_sealed(&self) -> bool;
    /// Sets the suspend flag, which a stepwise task checks between steps.
    fn request_suspend(&mut self);
    /// Called when the module arrives. The CPU limit applies from now on.
    fn on_load(&mut self);
    /// Called when the task starts running. Starts the clock that paces progress reports.
    fn on_task_start(&mut self);
    /// Blocks until the task's processes have stopped. Returns how long that took, in microseconds.
    fn freeze(&mut self) -> Result<u32, String>;
    fn thaw(&mut self) -> Result<(), String>;
    fn kill(&mut self);
    fn usage(&mut self) -> Usage;
}

/// A task's resource usage. `throttled` counts how often it was stopped to enforce the CPU limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    pub cpu_us: u64,
    pub resident_bytes: u64,
    pub peak_bytes: u64,
    pub throttled: u64,
}

/// Why a runner ended. The warden reports this together with the runner's exit code or signal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Cause {
    None = 0,
    Killed = 1,
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only Linux filters calls"))]
    Seccomp = 2,
    Memory = 3,
    Protocol = 4,
    Crash = 5,
    NotSealed = 6,
}
