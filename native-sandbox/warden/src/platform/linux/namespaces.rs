//! Forks into new namespaces and maps the child's user and group ids.

use super::sys;
use std::fs;
use std::io;
use std::os::fd::{FromRawFd, OwnedFd, RawFd};

const NEW_NAMESPACES: u64 = 0x1000_0000 // user
    | 0x2000_0000 // process ids
    | 0x0002_0000 // mounts
    | 0x4000_0000 // network
    | 0x0800_0000 // System V and POSIX message queues
    | 0x0400_0000 // host name
    | 0x0200_0000; // cgroup
const CLONE_PIDFD: u64 = 0x1000;
const CLONE_INTO_CGROUP: u64 = 0x2_0000_0000;
const SIGCHLD: u64 = 17;
/// The id of the user `nobody`. The task runs under this id inside its namespace, and also on the
/// host if the warden runs as root.
const NOBODY: u32 = 65_534;

#[repr(C)]
#[derive(Default)]
struct CloneArgs {
    flags: u64,
    pidfd: u64,
    child_tid: u64,
    parent_tid: u64,
    exit_signal: u64,
    stack: u64,
    stack_size: u64,
    tls: u64,
    set_tid: u64,
    set_tid_size: u64,
    cgroup: u64,
}

/// The result of a fork, in the child or in the parent.
pub enum Forked {
    Child,
    Parent { pid: i32, pidfd: OwnedFd },
}

/// Forks, into new namespaces if `separate` is true, and into `cgroup` if one is given.
///
/// The caller must be single-threaded, because only the calling thread is copied.
pub fn fork(separate: bool, cgroup: Option<RawFd>) -> io::Result<Forked> {
    let mut pidfd: i32 = -1;
    let mut args = CloneArgs {
        flags: CLONE_PIDFD | if separate { NEW_NAMESPACES } else { 0 },
        pidfd: &raw mut pidfd as u64,
        exit_signal: SIGCHLD,
        ..CloneArgs::default()
    };
    if let Some(fd) = cgroup {
        args.flags |= CLONE_INTO_CGROUP;
        args.cgroup = fd as u64;
    }
    // SAFETY: without CLONE_VM and a new stack this behaves like fork(2). The size matches the structure, and
    // `pidfd` outlives the call.
    let pid = unsafe { sys::syscall(sys::number::CLONE3, &raw const args, size_of::<CloneArgs>()) };
    match sys::check(pid)? {
        0 => Ok(Forked::Child),
        // SAFETY: the kernel has just made this descriptor for us.
        pid => Ok(Forked::Parent { pid: pid as i32, pidfd: unsafe { OwnedFd::from_raw_fd(pidfd) } }),
    }
}

/// Maps the child's user and group to host ids: `nobody` if the warden is root, else the warden's.
pub fn map_identity(pid: i32) -> io::Result<()> {
    let outside = |own: u32| if sys::user_id() == 0 { NOBODY } else { own };
    fs::write(format!("/proc/{pid}/setgroups"), "deny")?;
    fs::write(format!("/proc/{pid}/uid_map"), format!("{NOBODY} {} 1", outside(sys::user_id())))?;
    fs::write(format!("/proc/{pid}/gid_map"), format!("{NOBODY} {} 1", outside(sys::group_id())))
}

/// Switches the child to the mapped user and group.
pub fn switch_to_mapped_user() -> io::Result<()> {
    let id = u64::from(NOBODY);
    sys::call(sys::number::SETRESGID, id, id, id)?;
    sys::call(sys::number::SETRESUID, id, id, id)?;
    Ok(())
}

/// Forbids nested user namespaces, which would restore capabilities and expose more of the kernel.
pub fn forbid_nesting() -> io::Result<()> {
    fs::write("/proc/sys/user/max_user_namespaces", "0")
}

/// Joins a new, empty session keyring, because the inherited one may contain the user's keys.
pub fn leave_keyring() -> io::Result<()> {
    const JOIN_SESSION_KEYRING: u64 = 1;
    sys::call(sys::number::KEYCTL, JOIN_SESSION_KEYRING, 0, 0).map(drop)
}
