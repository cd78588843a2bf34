//! Cleans up after a killed warden. The reaper is a process of normal priority that reads no input
//! and waits for the warden to exit. It then raises the task's priority, so that the task can exit
//! quickly, and removes the task's cgroup and temporary files.
//!
//! The parent-death signal kills the task in any case. Without the reaper, the task exits slowly on
//! a busy machine and an empty cgroup remains.

use super::cgroup::{self, Cgroup};
use super::namespaces::{self, Forked};
use super::priority::{self, Autogroup};
use super::process::{KILL_RETRY_NS, Process};
use super::sys;
use std::fs;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The reaper ignores SIGHUP, SIGINT and SIGTERM, so that it survives when a terminal or service
/// manager stops the agent.
const IGNORED: [i32; 3] = [1, 2, 15];
const TIMEOUT: Duration = Duration::from_secs(10);
/// The descriptors that the reaper keeps open.
const WARDEN: RawFd = 0;
const TASK: RawFd = 1;
const AUTOGROUP: RawFd = 2;

/// The resources to remove after the task has exited.
struct Leftovers {
    group: Option<PathBuf>,
    /// The cache directory, which may contain a temporary file.
    cache_directory: Option<PathBuf>,
}

/// A handle to the reaper. Dropping the handle kills the reaper, because a warden that ends
/// normally cleans up by itself.
pub struct Reaper {
    pid: i32,
    _pidfd: OwnedFd,
}

impl Reaper {
    /// Forks the reaper. The caller must be single-threaded.
    pub fn start(child: &Process, group: Option<&Cgroup>, cache_directory: Option<&Path>) -> io::Result<Self> {
        let leftovers = Leftovers {
            group: group.map(|group| group.path.clone()),
            cache_directory: cache_directory.map(Path::to_owned),
        };
        let warden = std::process::id();
        let watched = sys::pidfd(warden as i32)?;
        match namespaces::fork(false, None)? {
            Forked::Parent { pid, pidfd } => Ok(Self { pid, _pidfd: pidfd }),
            Forked::Child => {
                // Errors cannot be reported from here. The kernel kills the task regardless.
                let _ = detach(&watched, child)
                    .and_then(|autogroup| wait_and_clean_up(warden, child.pid, autogroup.as_ref(), &leftovers));
                // SAFETY: exits immediately, so no destructor of the warden runs twice.
                unsafe { sys::_exit(0) }
            }
        }
    }
}

impl Drop for Reaper {
    fn drop(&mut self) {
        // It may have been killed.
        let _ = sys::send_signal(self.pid, sys::SIGKILL);
        while sys::wait(self.pid, 0).is_err_and(|error| error.kind() == io::ErrorKind::Interrupted) {}
    }
}

/// Detaches the reaper from the warden. Closes the descriptors that the reaper does not need, so
/// that it never keeps a pipe open.
fn detach(watched: &OwnedFd, child: &Process) -> io::Result<Option<Autogroup>> {
    // A new session gets its own autogroup at nice 0.
    sys::new_session()?;
    IGNORED.into_iter().for_each(sys::ignore_signal);
    sys::name_process(c"askee-reaper")?;
    let autogroup = child.autogroup.as_ref().map_or(watched.as_raw_fd(), Autogroup::as_raw_fd);
    for (from, to) in [(watched.as_raw_fd(), WARDEN), (child.pidfd.as_raw_fd(), TASK), (autogroup, AUTOGROUP)] {
        // SAFETY: integer arguments only. The warden keeps 0 to 3 in use, so no source descriptor is overwritten.
        sys::check(i64::from(unsafe { sys::dup2(from, to) }))?;
    }
    sys::call(sys::number::CLOSE_RANGE, 3, u64::from(u32::MAX), 0)?;
    Ok(child.autogroup.is_some().then(|| Autogroup::at(AUTOGROUP)))
}

fn wait_and_clean_up(
    warden: u32,
    child: i32,
    autogroup: Option<&Autogroup>,
    leftovers: &Leftovers,
) -> io::Result<()> {
    while !sys::has_ended(WARDEN, None)? {}
    let start = Instant::now();
    while !sys::has_ended(TASK, Some(0))? && start.elapsed() < TIMEOUT {
        // The task was alive an instant ago, so its pid cannot have been reused yet.
        priority::restore_priority(child, autogroup);
        let _ = sys::call(sys::number::PIDFD_SEND_SIGNAL, TASK as u64, sys::SIGKILL as u64, 0);
        if !sys::has_ended(TASK, Some(KILL_RETRY_NS))? && leftovers.group.is_some() {
            cgroup::release(child);
        }
    }
    if let Some(group) = &leftovers.group {
        cgroup::remove(group);
    }
    if let Some(directory) = &leftovers.cache_directory {
        remove_temporary_files(directory, warden);
    }
    Ok(())
}

/// Removes the warden's temporary cache files, named `HEX.PID.draft`. See [`crate::cache`].
fn remove_temporary_files(directory: &Path, warden: u32) {
    let end = format!(".{warden}.draft");
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().ends_with(&end) {
            let _ = fs::remove_file(entry.path());
        }
    }
}
