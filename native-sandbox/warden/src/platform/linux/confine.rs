//! The confinement steps that the child process runs between fork and exec. This code must not allocate, and never
//! returns.

use super::mounts::Root;
use super::process::Confinement;
use super::rlimits::{self, ResourceLimits};
use super::{capabilities, landlock, mounts, namespaces, priority, seccomp, sys};
use crate::policy::{Priority, Profile};
use askee_filter::Instruction;
use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::RawFd;

/// A step that the child process takes to confine itself. The child reports each step to the parent
/// as one byte and an errno, which is 0 on success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Step {
    Start,
    IdlePriority,
    HostName,
    NoNestedNamespaces,
    OwnKeyring,
    EmptyRoot,
    Rlimits,
    NoCapabilities,
    NoNewPrivileges,
    ParentDeath,
    Landlock,
    Seccomp,
}

impl Step {
    const ALL: [Self; 12] = [
        Self::Start,
        Self::IdlePriority,
        Self::HostName,
        Self::NoNestedNamespaces,
        Self::OwnKeyring,
        Self::EmptyRoot,
        Self::Rlimits,
        Self::NoCapabilities,
        Self::NoNewPrivileges,
        Self::ParentDeath,
        Self::Landlock,
        Self::Seccomp,
    ];

    pub fn from_byte(byte: u8) -> Option<Self> {
        Self::ALL.get(usize::from(byte)).copied()
    }

    pub fn layer(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::IdlePriority => "idle-priority",
            Self::HostName => "host-name",
            Self::NoNestedNamespaces => "no-nested-namespaces",
            Self::OwnKeyring => "own-keyring",
            Self::EmptyRoot => "empty-root",
            Self::Rlimits => "rlimits",
            Self::NoCapabilities => "no-capabilities",
            Self::NoNewPrivileges => "no-new-privileges",
            Self::ParentDeath => "parent-death",
            Self::Landlock => "landlock",
            Self::Seccomp => "seccomp",
        }
    }
}

/// Everything that the child needs, prepared before the fork.
pub struct Child<'a> {
    pub profile: Profile,
    pub root: &'a Root,
    pub environment: &'a [&'a CStr],
    pub input: RawFd,
    pub output: RawFd,
    pub errors: RawFd,
    /// The pipe on which the child reports each confinement step. It closes when exec succeeds.
    pub status: RawFd,
    /// The pipe on which the child waits for the parent's permission to continue.
    pub gate: RawFd,
    /// The child's inherited copy of the write end of the `gate` pipe. The child must close this
    /// copy, or it would never see end of file when the parent dies.
    pub other_gate_end: RawFd,
    pub control: Option<RawFd>,
    pub program: RawFd,
    pub arguments: &'a [CString],
    pub filter: &'a [Instruction],
    pub bounds: ResourceLimits,
    pub priority: Priority,
    pub separate: bool,
    pub confinement: Confinement,
}

const PR_SET_PDEATHSIG: i32 = 1;
const CLOSE_RANGE_CLOEXEC: u64 = 4;
const AT_EMPTY_PATH: i32 = 0x1000;
/// The file descriptor at which the runner expects the control page.
const CONTROL: RawFd = 3;
const MAX_ARGUMENTS: usize = 39;
const MAX_VARIABLES: usize = 7;

pub fn become_runner(child: &Child) -> ! {
    let error = match confine(child) {
        Ok(has_root) => execute(child, has_root),
        Err(error) => error,
    };
    report(child, Step::Start, Err(error));
    // SAFETY: ends the process at once.
    unsafe { sys::_exit(126) }
}

/// Applies the confinement steps. Returns whether the process now has a private root file system.
fn confine(child: &Child) -> io::Result<bool> {
    sys::call(i64::from(askee_filter::sysno::CLOSE), child.other_gate_end as u64, 0, 0)?;
    #[cfg(feature = "escape")]
    if child.confinement == Confinement::None {
        wait_at_gate(child)?;
        set_up_descriptors(child)?;
        // Leak a file descriptor on purpose, for the control run to find.
        // SAFETY: integer arguments only.
        return sys::check(i64::from(unsafe { sys::dup2(child.errors, CONTROL) })).map(|_| false);
    }
    report(child, Step::OwnKeyring, namespaces::leave_keyring());
    let has_namespaces = wait_at_gate(child)? && child.separate;
    let files = mounts::open_files(child.root, has_namespaces)?;
    if has_namespaces {
        namespaces::switch_to_mapped_user()?;
        report(child, Step::HostName, sys::set_host_name("sandbox"));
        report(child, Step::NoNestedNamespaces, namespaces::forbid_nesting());
    }
    let entered = mounts::enter_root(child.root, &files);
    let has_root = entered.is_ok();
    report(child, Step::EmptyRoot, entered);
    set_up_descriptors(child)?;
    report(child, Step::NoCapabilities, capabilities::drop_all());
    report(child, Step::NoNewPrivileges, capabilities::no_new_privileges());
    // Set this after the last change of user id, which would reset it. Then check that the parent is still alive.
    report(child, Step::ParentDeath, sys::prctl_set(PR_SET_PDEATHSIG, sys::SIGKILL as u64, 0));
    wait_at_gate(child)?;
    // Lower the priority late: on a busy machine it would slow the earlier steps, and the reaper, which can raise
    // it again, exists only now.
    match child.priority {
        Priority::Idle => report(child, Step::IdlePriority, priority::set_idle_priority()),
        // The new session also detaches the task from the terminal.
        Priority::Normal => sys::new_session()?,
    }
    report(child, Step::Rlimits, rlimits::apply(child.bounds, has_namespaces));
    report(child, Step::Landlock, landlock::deny_all(child.program, files.files(child.root)).map(drop));
    #[cfg(feature = "escape")]
    if child.confinement == Confinement::WithoutSeccomp {
        return Ok(has_root);
    }
    report(child, Step::Seccomp, seccomp::install(child.filter));
    Ok(has_root)
}

/// Sets up stdin, stdout, a discarded stderr, the control page and the executable. Exec closes every other
/// descriptor.
fn set_up_descriptors(child: &Child) -> io::Result<()> {
    let _ = child.confinement;
    // This cannot overwrite `status` or `gate`: the parent opens them while 0, 1 and 2 are in use.
    let wanted = [(child.input, 0), (child.output, 1), (child.errors, 2)];
    for (from, to) in wanted {
        // SAFETY: integer arguments only.
        sys::check(i64::from(unsafe { sys::dup2(from, to) }))?;
    }
    // SAFETY: integer arguments only.
    sys::check(i64::from(unsafe { sys::dup2(child.program, program_fd(child)) }))?;
    sys::call(sys::number::CLOSE_RANGE, 3, u64::from(u32::MAX), CLOSE_RANGE_CLOEXEC)?;
    match child.control {
        // dup2 onto itself would leave close-on-exec set, so the warden reserves descriptor 3.
        // SAFETY: integer arguments only.
        Some(control) => sys::check(i64::from(unsafe { sys::dup2(control, CONTROL) })).map(drop),
        None => Ok(()),
    }
}

/// The descriptor from which the runner is executed. V8's seccomp filter allows exec only on one
/// fixed descriptor number.
fn program_fd(child: &Child) -> RawFd {
    match child.profile {
        Profile::Wasmtime => child.program,
        Profile::V8 => askee_filter::V8_PROGRAM_FD as RawFd,
    }
}

/// Waits for the parent's permission to continue, which is one byte, and returns whether that byte
/// is 1. Fails at end of file, which means that the parent has died.
fn wait_at_gate(child: &Child) -> io::Result<bool> {
    let mut byte = 0u8;
    // SAFETY: `byte` is a valid buffer of one byte.
    let count = unsafe {
        sys::syscall(i64::from(askee_filter::sysno::READ), i64::from(child.gate), &raw mut byte, 1usize)
    };
    match sys::check(count)? {
        1 => Ok(byte == 1),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

fn report(child: &Child, step: Step, result: io::Result<()>) {
    let error = result.err().map_or(0, |error| error.raw_os_error().unwrap_or(5));
    let [a, b, c, d] = error.to_le_bytes();
    let record = [step as u8, a, b, c, d];
    // SAFETY: writes five bytes from an array of five. The write is atomic, and if the parent is gone the child
    // dies too.
    unsafe {
        sys::syscall(i64::from(askee_filter::sysno::WRITE), i64::from(child.status), record.as_ptr(), record.len())
    };
}

/// Executes the runner, and returns only on failure. If there is no private root file system, paths
/// in the runner's arguments and variables are first translated to host paths.
fn execute(child: &Child, has_root: bool) -> io::Error {
    let mut arguments = [std::ptr::null(); MAX_ARGUMENTS + 1];
    for (slot, text) in arguments.iter_mut().take(MAX_ARGUMENTS).zip(child.arguments) {
        *slot = if has_root { text.as_ptr() } else { child.root.on_host(text).as_ptr() };
    }
    let mut environment = [std::ptr::null(); MAX_VARIABLES + 1];
    for (slot, text) in environment.iter_mut().take(MAX_VARIABLES).zip(child.environment) {
        *slot = if has_root { text.as_ptr() } else { child.root.on_host(text).as_ptr() };
    }
    let nothing: &CStr = c"";
    // SAFETY: both arrays of C strings are null-terminated and outlive the call.
    unsafe {
        sys::syscall(
            sys::number::EXECVEAT,
            i64::from(program_fd(child)),
            nothing.as_ptr(),
            arguments.as_ptr(),
            environment.as_ptr(),
            i64::from(AT_EMPTY_PATH),
        )
    };
    io::Error::last_os_error()
}
