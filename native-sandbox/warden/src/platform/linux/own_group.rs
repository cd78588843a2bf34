//! Prepares the warden's own cgroup to be the parent of task cgroups. A cgroup that contains
//! processes cannot enable controllers for its children. The agent and its descendants are
//! therefore moved into a leaf cgroup. Wardens that the agent starts later begin in that leaf.

use super::sys;
use std::ffi::{CString, OsStr};
use std::fs::{self, OpenOptions};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const LEAF: &str = "askee-agent";
/// How many times to try to empty the cgroup. One attempt may not be enough, because processes can
/// fork while they are being moved.
const MAX_ATTEMPTS: u32 = 10;
const SYSTEMD: &str = "/run/systemd/system";

/// Returns the path of this process's cgroup (version 2).
pub fn current() -> Result<PathBuf, String> {
    let groups = fs::read_to_string("/proc/self/cgroup").map_err(|error| error.to_string())?;
    let relative = groups.lines().find_map(|line| line.strip_prefix("0::/")).ok_or("no cgroup v2")?;
    let mounts = fs::read_to_string("/proc/self/mounts").map_err(|error| error.to_string())?;
    let mount = mounts.lines().find_map(|line| {
        let mut fields = line.split(' ').skip(1);
        let (mount_point, kind) = (fields.next()?, fields.next()?);
        (kind == "cgroup2").then_some(mount_point)
    });
    Ok(Path::new(mount.ok_or("cgroup v2 is not mounted")?).join(relative))
}

/// Returns the parent for task cgroups: the current cgroup, or its parent if the warden was already
/// moved into the agent's leaf cgroup.
pub fn task_parent() -> Result<PathBuf, String> {
    let own = current()?;
    match own.parent() {
        Some(parent) if own.file_name() == Some(OsStr::new(LEAF)) => Ok(parent.to_owned()),
        _ => Ok(own),
    }
}

/// Checks that the warden may start a process in `group`. The kernel requires write access to the
/// common ancestor of `group` and the warden's own cgroup.
pub fn check_can_move_to(group: &Path) -> Result<(), String> {
    let Ok(own) = current() else { return Ok(()) };
    let Some(ancestor) = group.ancestors().find(|above| own.starts_with(above)) else { return Ok(()) };
    let procs = ancestor.join("cgroup.procs");
    match OpenOptions::new().write(true).open(&procs) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Err(format!(
            "nothing of {} may be moved to {} ({}: {error}): start the agent below the manager that gave the group",
            own.display(),
            group.display(),
            procs.display()
        )),
        // Any other error will surface when the process is started.
        _ => Ok(()),
    }
}

pub fn has_processes(group: &Path) -> bool {
    fs::read_to_string(group.join("cgroup.procs")).is_ok_and(|members| !members.is_empty())
}

/// Moves the agent and its descendants into a child cgroup of `group`, so that `group` can enable
/// controllers. Fails without moving any if the cgroup is not delegated or contains unrelated
/// processes.
pub fn vacate(group: &Path) -> Result<(), String> {
    let name = group.display();
    if Path::new(SYSTEMD).exists() && !is_delegated(group) {
        return Err(format!("systemd did not delegate {name} to us: Delegate=yes, or name another group"));
    }
    let procs = |group: &Path| group.join("cgroup.procs");
    let leaf = group.join(LEAF);
    for _ in 0..MAX_ATTEMPTS {
        let members = fs::read_to_string(procs(group)).map_err(|error| format!("{name}: {error}"))?;
        let members: Vec<i32> = members.lines().filter_map(|line| line.parse().ok()).collect();
        if members.is_empty() {
            return Ok(());
        }
        if let Some(other) = members.iter().find(|&&pid| !belongs_to_agent(pid)) {
            return Err(format!(
                "{name} holds process {other}, which is not the agent's: give the agent, or its tasks, a group of their own"
            ));
        }
        if let Err(error) = fs::create_dir(&leaf)
            && !leaf.exists()
        {
            return Err(format!("{name} is not delegated to us: {error}"));
        }
        for pid in members {
            let moved = fs::write(procs(&leaf), pid.to_string());
            // The process may have exited in the meantime.
            if let (Err(error), true) = (moved, Path::new("/proc").join(pid.to_string()).exists()) {
                return Err(format!("process {pid} cannot be moved to {}: {error}", leaf.display()));
            }
        }
    }
    Err(format!("{name} is never empty of processes"))
}

/// Checks the extended attributes with which systemd marks delegated cgroups of system and user units
/// (`Delegate=`).
fn is_delegated(group: &Path) -> bool {
    let Ok(path) = CString::new(group.as_os_str().as_encoded_bytes()) else { return false };
    [c"trusted.delegate", c"user.delegate"].iter().any(|name| sys::attribute(&path, name).as_deref() == Some(b"1"))
}

/// Whether `pid` is the agent (the warden's parent), the warden, or a descendant of either.
fn belongs_to_agent(pid: i32) -> bool {
    let agent = sys::parent_id();
    let mut next = pid;
    while next > 1 {
        if next == agent || next == std::process::id() as i32 {
            return true;
        }
        next = parent_of(next).unwrap_or(0);
    }
    agent == 1 && pid == 1
}

fn parent_of(pid: i32) -> Option<i32> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    stat[stat.rfind(')')? + 2..].split(' ').nth(1)?.parse().ok()
}
