//! Gives a task the lowest CPU and I/O priority, in its own session.
//!
//! With autogroups enabled, priorities apply only within a session, so the session's nice value must be raised
//! too.

use super::sys;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::{AsRawFd, FromRawFd, RawFd};

const SCHED_OTHER: i32 = 0;
const SCHED_IDLE: i32 = 5;
const IOPRIO_WHO_PROCESS: u64 = 1;
const IOPRIO_CLASS_IDLE: u64 = 3 << 13;
const NICEST: i32 = 19;

/// Lowers the priority of the calling process. Called in the child before exec.
pub fn set_idle_priority() -> io::Result<()> {
    sys::new_session()?;
    sys::set_nice(0, NICEST)?;
    sys::call(sys::number::IOPRIO_SET, IOPRIO_WHO_PROCESS, 0, IOPRIO_CLASS_IDLE)?;
    sys::set_scheduler(0, SCHED_IDLE)
}

/// The /proc file through which the warden sets the nice value of a child's session. The warden
/// keeps the file open, because the runner's /proc files cannot be opened once the runner is
/// sealed. The kernel accepts one change per 100 ms from an unprivileged user.
pub struct Autogroup(File);

impl Autogroup {
    /// Opens the autogroup file of process `pid`. Each write affects the session that the process
    /// belongs to at the time of the write.
    pub fn of(pid: i32) -> io::Result<Self> {
        File::options().write(true).open(format!("/proc/{pid}/autogroup")).map(Self)
    }

    /// Takes ownership of an open descriptor of an autogroup file.
    pub fn at(fd: RawFd) -> Self {
        // SAFETY: the caller transfers ownership of the descriptor.
        Self(unsafe { File::from_raw_fd(fd) })
    }

    pub fn set_lowest_priority(&self) -> io::Result<()> {
        self.set(NICEST)
    }

    fn set(&self, nice: i32) -> io::Result<()> {
        (&self.0).write_all(nice.to_string().as_bytes())
    }
}

impl AsRawFd for Autogroup {
    fn as_raw_fd(&self) -> RawFd {
        self.0.as_raw_fd()
    }
}

/// Lists a process's thread ids, because priorities are per thread. The main thread's id is the pid.
fn threads_of(pid: i32) -> Vec<i32> {
    let entries = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let mut threads: Vec<i32> = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).collect();
    if threads.is_empty() {
        threads.push(pid);
    }
    threads
}

/// Restores a process's normal priority before the process is killed. Exiting needs CPU time, and
/// at idle priority a process may wait a long time for it.
pub fn restore_priority(pid: i32, autogroup: Option<&Autogroup>) {
    // Errors are ignored: the process may be gone or the change rate-limited, and then exiting only takes longer.
    for thread in threads_of(pid) {
        let _ = sys::set_scheduler(thread, SCHED_OTHER);
        let _ = sys::set_nice(thread, 0);
    }
    if let Some(autogroup) = autogroup {
        let _ = autogroup.set(0);
    }
}
