//! Tests of the memory monitor and of freezing, against real processes that have no other limits.

use super::*;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

const MIB: u64 = 1 << 20;

/// Starts a shell script. The returned [`Process`] kills and reaps it.
#[expect(clippy::zombie_processes, reason = "`Process` reaps it")]
fn spawn(script: &str) -> Process {
    let child = Command::new("/bin/sh").args(["-c", script]).spawn().unwrap();
    let pid = child.id() as i32;
    Process::of(pid, sys::pidfd(pid).unwrap())
}

/// Starts a process that allocates memory by reading an endless line. It exits with an error at 2 GB.
fn greedy() -> Process {
    spawn("ulimit -v 2000000; exec tail /dev/zero 2>/dev/null")
}

fn quiet() -> Process {
    spawn("exec sleep 1000")
}

/// Supervises both processes until one ends. Returns the exit status of the runner and of the compiler.
fn watch(runner: Process, compiler: Process) -> (Supervisor, Option<ExitStatus>, Option<ExitStatus>) {
    let mut supervisor = Supervisor::new().unwrap();
    (supervisor.memory_bytes, supervisor.compile_memory_bytes) = (32 * MIB, 32 * MIB);
    (supervisor.runner, supervisor.compiler) = (Some(runner), Some(compiler));
    let start = Instant::now();
    loop {
        supervisor.on_timer();
        sleep(Duration::from_millis(2));
        let reap = |process: &mut Option<Process>| process.as_mut().and_then(|process| process.reap(sys::WNOHANG));
        let ends = (reap(&mut supervisor.runner), reap(&mut supervisor.compiler));
        if ends != (None, None) || start.elapsed() > Duration::from_secs(120) {
            return (supervisor, ends.0, ends.1);
        }
    }
}

#[test]
fn gov_7_kills_only_the_compiler_when_it_exceeds_its_memory_limit() {
    let (supervisor, runner, compiler) = watch(quiet(), greedy());
    assert_eq!((runner, compiler), (None, Some(ExitStatus::Signalled(sys::SIGKILL))));
    assert!(!supervisor.over_memory && supervisor.peak_bytes > 32 * MIB);
}

#[test]
fn gov_7_kills_both_processes_when_the_runner_exceeds_its_memory_limit() {
    let (mut supervisor, ..) = watch(greedy(), quiet());
    assert!(supervisor.over_memory, "set before the processes are reaped");
    for process in [&mut supervisor.runner, &mut supervisor.compiler] {
        assert_eq!(
            process.as_mut().and_then(|process| process.reap(0)),
            Some(ExitStatus::Signalled(sys::SIGKILL))
        );
    }
    assert_eq!(supervisor.cause_of(ExitStatus::Signalled(sys::SIGKILL)), Cause::Memory);
}

/// Whether the task is using CPU time. Up to 1 ms does not count: a stopped task needs a little CPU
/// time to handle SIGSTOP, and on a busy machine it may get that time late.
fn is_computing(supervisor: &Supervisor) -> bool {
    const TURN_NS: u64 = 1_000_000;
    let before = supervisor.cpu_ns();
    sleep(Duration::from_millis(300));
    supervisor.cpu_ns() > before + TURN_NS
}

/// Waits for the task to use CPU time, which can take long on a busy machine.
fn wait_until_computing(supervisor: &Supervisor) {
    assert!((0..400).any(|_| is_computing(supervisor)), "the task did not run within two minutes");
}

#[test]
fn gov_5_stays_frozen_while_the_agent_or_the_input_monitor_requests_it() {
    let mut supervisor = Supervisor::new().unwrap();
    supervisor.runner = Some(spawn("while :; do :; done"));
    wait_until_computing(&supervisor);
    supervisor.set_input_freeze(true).unwrap();
    assert!(!is_computing(&supervisor));
    supervisor.freeze().unwrap();
    supervisor.set_input_freeze(false).unwrap();
    assert!(!is_computing(&supervisor), "the agent's request remains");
    supervisor.set_input_freeze(true).unwrap();
    supervisor.thaw().unwrap();
    assert!(!is_computing(&supervisor), "the input monitor's request remains");
    supervisor.set_input_freeze(false).unwrap();
    wait_until_computing(&supervisor);
}

#[test]
fn gov_5_resumes_an_externally_stopped_task_unless_it_is_frozen() {
    let mut supervisor = Supervisor::new().unwrap();
    supervisor.runner = Some(spawn("while :; do :; done"));
    wait_until_computing(&supervisor);
    freeze::stop(None, &supervisor.processes()).unwrap();
    assert!(!is_computing(&supervisor));
    supervisor.resume_after_external_stop();
    wait_until_computing(&supervisor);
    supervisor.freeze().unwrap();
    supervisor.resume_after_external_stop();
    assert!(!is_computing(&supervisor), "the agent's request remains");
}
