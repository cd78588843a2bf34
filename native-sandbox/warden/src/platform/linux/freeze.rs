//! Freezes and resumes processes, with the cgroup freezer or with signals.

use super::cgroup::Cgroup;
use super::process::Process;
use super::sys;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

const ESRCH: i32 = 3;
/// The polling interval doubles up to its maximum. A task at idle priority needs a free CPU to
/// stop, so fast polling would delay it, and would slow down the user who has just returned.
const FIRST_POLL_INTERVAL: Duration = Duration::from_micros(200);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(2);
/// How long to wait for processes to stop. A process in an uninterruptible system call, such as
/// disk I/O, stops only when that call returns.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Freezes the processes and blocks until they have stopped. Returns how long that took.
pub fn stop(group: Option<&Cgroup>, processes: &[&Process]) -> Result<Duration, String> {
    let start = Instant::now();
    let frozen_group = group.filter(|group| group.freeze(true).is_ok());
    if frozen_group.is_none() {
        for process in processes {
            signal(process, sys::SIGSTOP)?;
        }
    }
    let mut used = Vec::new();
    let mut interval = FIRST_POLL_INTERVAL;
    loop {
        let before = std::mem::replace(&mut used, processes.iter().map(|process| process.cpu_ns()).collect());
        let is_still = match frozen_group {
            Some(group) => group.is_frozen(),
            None => processes.iter().all(|process| is_stopped(process.pid)),
        };
        if is_still || (before == used && processes.iter().all(|process| is_stopping(process.pid))) {
            break;
        }
        if start.elapsed() > TIMEOUT {
            return Err(format!("expected the work to stand still within {TIMEOUT:?}"));
        }
        sleep(interval);
        interval = MAX_POLL_INTERVAL.min(interval * 2);
    }
    Ok(start.elapsed())
}

/// Thaws the cgroup and also sends SIGCONT to the processes. Thawing alone may not be enough: if
/// the cgroup has no cpu controller, the warden enforces the CPU limit with SIGSTOP, and may have
/// stopped the processes before the freeze.
pub fn resume(group: Option<&Cgroup>, processes: &[&Process]) -> Result<(), String> {
    // Before Linux 5.2 there is no freezer, so the write fails but nothing is frozen.
    if let Some(group) = group
        && let Err(error) = group.freeze(false)
        && group.is_frozen()
    {
        return Err(format!("expected the group to thaw: {error}"));
    }
    processes.iter().try_for_each(|process| signal(process, sys::SIGCONT))
}

/// Sends a signal without waiting for it to take effect.
pub fn signal(process: &Process, signal: i32) -> Result<(), String> {
    if process.end.is_some() {
        return Ok(());
    }
    sys::send_signal(process.pid, signal).map_err(|error| format!("signal {signal}: {error}"))
}

/// Whether all threads are stopped or dead. Returns false if a thread still exists but its state
/// cannot be read.
fn is_stopped(pid: i32) -> bool {
    threads_of(pid).is_ok_and(|threads| threads.iter().all(|thread| is_thread_stopped(thread)))
}

/// The /proc directories of a process's threads. Empty if the process is gone.
fn threads_of(pid: i32) -> io::Result<Vec<PathBuf>> {
    match fs::read_dir(format!("/proc/{pid}/task")) {
        Ok(threads) => threads.map(|thread| thread.map(|thread| thread.path())).collect(),
        Err(error) if is_gone(&error) => Ok(Vec::new()),
        Err(error) => Err(error),
    }
}

fn is_thread_stopped(thread: &Path) -> bool {
    let stat = match fs::read_to_string(thread.join("stat")) {
        Ok(stat) => stat,
        Err(error) => return is_gone(&error),
    };
    let state = stat.rfind(')').and_then(|at| stat.as_bytes().get(at + 2));
    state.is_some_and(|state| matches!(state, b'T' | b't' | b'Z' | b'X'))
}

fn is_gone(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::NotFound || error.raw_os_error() == Some(ESRCH)
}

/// Whether the process is stopped or will stop before its next instruction. On a busy machine a
/// process may wait a long time for a CPU, but Linux delivers a pending SIGSTOP before the process
/// runs again. The caller must also check that the process's CPU time has stopped growing.
///
/// A multithreaded process counts as stopping only once SIGSTOP is no longer pending, because one
/// thread must first take the signal and stop the others.
fn is_stopping(pid: i32) -> bool {
    const STOP: u64 = 1 << (sys::SIGSTOP - 1);
    let is_single = threads_of(pid).is_ok_and(|threads| threads.len() <= 1);
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let pending = status.lines().find_map(|line| line.strip_prefix("ShdPnd:"));
    let pending = pending.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    is_stopped(pid) || pending.is_some_and(|mask| (mask & STOP != 0) == is_single)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sbx_5_a_running_or_unreadable_process_does_not_count_as_stopped() {
        let own = std::process::id() as i32;
        assert!(!is_stopped(own));
        assert!(is_stopped(i32::MAX), "a process that does not exist");
        assert!(!is_thread_stopped(Path::new("/proc")), "a file without a state");
    }

    /// Uses a cgroup that has only the memory and pids controllers. Before version 252, systemd
    /// delegates only these two to users.
    #[test]
    #[expect(clippy::zombie_processes, reason = "`Process` reaps it")]
    fn sbx_5_thawing_a_cgroup_also_resumes_a_process_paused_by_the_duty_cycle() {
        let path = std::env::temp_dir().join(format!("askee-thaw-{}", std::process::id()));
        fs::create_dir_all(&path).unwrap();
        let group = Cgroup { path: path.clone(), limits_cpu: false };
        let child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let pid = child.id() as i32;
        let process = Process::of(pid, sys::pidfd(pid).unwrap());
        let until = |stopped: bool| {
            (0..10_000).any(|_| {
                is_stopped(pid) == stopped || {
                    sleep(MAX_POLL_INTERVAL);
                    false
                }
            })
        };
        signal(&process, sys::SIGSTOP).unwrap();
        assert!(until(true));
        resume(Some(&group), &[&process]).unwrap();
        assert_eq!(fs::read_to_string(path.join("cgroup.freeze")).unwrap(), "0");
        assert!(until(false), "the process was not resumed");
        drop((process, group));
        fs::remove_dir_all(path).unwrap();
    }
}
