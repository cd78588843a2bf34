//! Hand-written bindings to the C library and the kernel. Calls that need no guarantees from the
//! caller have safe wrappers.

use std::ffi::{CStr, c_char, c_int, c_long, c_uint, c_ulong, c_void};
use std::io;
use std::os::fd::{FromRawFd, OwnedFd, RawFd};

#[repr(C)]
pub struct PollFd {
    pub fd: c_int,
    pub events: i16,
    pub revents: i16,
}

#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct TimeSpec {
    pub seconds: i64,
    pub nanoseconds: i64,
}

#[repr(C)]
#[derive(Clone, Copy)]
pub struct RLimit {
    pub soft: u64,
    pub hard: u64,
}

/// `struct rusage`: two times and fourteen counters. The first counter is the peak resident size in KiB.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct RUsage {
    pub user: [i64; 2],
    pub system: [i64; 2],
    pub peak_kib: i64,
    rest: [i64; 13],
}

impl RUsage {
    pub fn cpu_ns(&self) -> u64 {
        let microseconds = [self.user, self.system].iter().map(|[s, us]| s * 1_000_000 + us).sum::<i64>();
        microseconds.unsigned_abs() * 1000
    }

    pub fn peak_bytes(&self) -> u64 {
        self.peak_kib.unsigned_abs() * 1024
    }
}

unsafe extern "C" {
    pub fn syscall(number: c_long, ...) -> c_long;
    pub fn prctl(option: c_int, ...) -> c_int;
    pub fn _exit(status: c_int) -> !;
    pub fn dup2(old: c_int, new: c_int) -> c_int;
    fn setsid() -> c_int;
    pub fn mmap(at: *mut c_void, length: usize, prot: c_int, flags: c_int, fd: c_int, offset: i64) -> *mut c_void;
    fn pipe2(fds: *mut c_int, flags: c_int) -> c_int;
    fn fcntl(fd: c_int, command: c_int, ...) -> c_int;
    fn mount(
        source: *const c_char,
        target: *const c_char,
        kind: *const c_char,
        flags: c_ulong,
        data: *const c_void,
    ) -> c_int;
    fn umount2(target: *const c_char, flags: c_int) -> c_int;
    fn chdir(path: *const c_char) -> c_int;
    fn mkdir(path: *const c_char, mode: c_uint) -> c_int;
    fn mknod(path: *const c_char, mode: c_uint, device: u64) -> c_int;
    fn sethostname(name: *const c_char, length: usize) -> c_int;
    fn getrlimit(resource: c_uint, limit: *mut RLimit) -> c_int;
    fn setrlimit(resource: c_uint, limit: *const RLimit) -> c_int;
    fn setpriority(which: c_uint, who: c_uint, value: c_int) -> c_int;
    fn sched_setscheduler(pid: c_int, policy: c_int, parameter: *const c_int) -> c_int;
    fn kill(pid: c_int, signal: c_int) -> c_int;
    fn wait4(pid: c_int, status: *mut c_int, options: c_int, usage: *mut RUsage) -> c_int;
    fn ppoll(fds: *mut PollFd, count: c_ulong, timeout: *const TimeSpec, mask: *const SignalSet) -> c_int;
    fn clock_gettime(clock: c_int, time: *mut TimeSpec) -> c_int;
    fn memfd_create(name: *const c_char, flags: c_uint) -> c_int;
    fn ftruncate(fd: c_int, length: i64) -> c_int;
    fn geteuid() -> c_uint;
    fn getegid() -> c_uint;
    fn getppid() -> c_int;
    fn signal(number: c_int, handler: usize) -> usize;
    fn sigprocmask(how: c_int, set: *const SignalSet, old: *mut SignalSet) -> c_int;
    fn getxattr(path: *const c_char, name: *const c_char, value: *mut c_void, size: usize) -> isize;
}

pub const SIGKILL: i32 = 9;
pub const SIGCONT: i32 = 18;
pub const SIGSTOP: i32 = 19;
pub const POLLIN: i16 = 1;
pub const POLLOUT: i16 = 4;
pub const POLLERR: i16 = 8;
pub const POLLHUP: i16 = 16;
const O_NONBLOCK: c_int = 0o4000;
const O_CLOEXEC: c_int = 0o2_000_000;
const F_SETFL: c_int = 4;
const F_GETFL: c_int = 3;
const F_ADD_SEALS: c_int = 1033;
pub const WNOHANG: i32 = 1;

/// Numbers of the system calls for which the C library may have no wrapper.
pub mod number {
    pub const PIDFD_SEND_SIGNAL: i64 = 424;
    pub const OPEN_TREE: i64 = 428;
    pub const MOVE_MOUNT: i64 = 429;
    pub const CLONE3: i64 = 435;
    pub const MOUNT_SETATTR: i64 = 442;
    pub const PIDFD_OPEN: i64 = 434;
    pub const CLOSE_RANGE: i64 = 436;
    pub const LANDLOCK_CREATE_RULESET: i64 = 444;
    pub const LANDLOCK_ADD_RULE: i64 = 445;
    pub const LANDLOCK_RESTRICT_SELF: i64 = 446;
    pub const EXECVEAT: i64 = askee_filter::sysno::EXECVEAT as i64;
    pub const SECCOMP: i64 = askee_filter::sysno::SECCOMP as i64;
    #[cfg(target_arch = "x86_64")]
    mod differs {
        pub const PIVOT_ROOT: i64 = 155;
        pub const CAPSET: i64 = 126;
        pub const SETRESUID: i64 = 117;
        pub const SETRESGID: i64 = 119;
        pub const IOPRIO_SET: i64 = 251;
        pub const KEYCTL: i64 = 250;
    }
    #[cfg(target_arch = "aarch64")]
    mod differs {
        pub const PIVOT_ROOT: i64 = 41;
        pub const CAPSET: i64 = 91;
        pub const SETRESUID: i64 = 147;
        pub const SETRESGID: i64 = 149;
        pub const IOPRIO_SET: i64 = 30;
        pub const KEYCTL: i64 = 219;
    }
    pub use differs::*;
}

/// Converts a return value of −1 into the error in errno.
pub fn check(value: i64) -> io::Result<i64> {
    if value == -1 { Err(io::Error::last_os_error()) } else { Ok(value) }
}

/// Makes a system call with integer arguments only. Calls that take pointers have typed wrappers.
pub fn call(number: i64, a: u64, b: u64, c: u64) -> io::Result<i64> {
    // SAFETY: callers pass plain numbers to calls that take no pointers; the kernel checks the rest.
    check(unsafe { syscall(number, a, b, c, 0u64, 0u64) })
}

pub fn prctl_set(option: i32, a: u64, b: u64) -> io::Result<()> {
    // SAFETY: every option used takes numbers only.
    check(i64::from(unsafe { prctl(option, a, b, 0u64, 0u64) })).map(drop)
}

pub const PR_GET_MDWE: i32 = 66;

/// Succeeds if the kernel can deny a process access to the timestamp counter.
pub fn can_read_tsc_mode() -> io::Result<()> {
    const PR_GET_TSC: c_int = 25;
    let mut mode: c_int = 0;
    // SAFETY: `mode` is a valid output pointer. Architectures other than x86 return an error.
    check(i64::from(unsafe { prctl(PR_GET_TSC, &raw mut mode) })).map(drop)
}

/// Creates a pipe and returns its read and write ends, both close-on-exec.
pub fn pipe() -> io::Result<(OwnedFd, OwnedFd)> {
    let mut ends = [0; 2];
    // SAFETY: `ends` has room for two descriptors.
    check(i64::from(unsafe { pipe2(ends.as_mut_ptr(), O_CLOEXEC) }))?;
    // SAFETY: the descriptors are new and have no other owner.
    Ok(unsafe { (OwnedFd::from_raw_fd(ends[0]), OwnedFd::from_raw_fd(ends[1])) })
}

/// Opens a descriptor that becomes readable when all threads of process `pid` have ended.
pub fn pidfd(pid: i32) -> io::Result<OwnedFd> {
    let fd = call(number::PIDFD_OPEN, pid as u64, 0, 0)?;
    // SAFETY: the descriptor is new and has no other owner.
    Ok(unsafe { OwnedFd::from_raw_fd(fd as RawFd) })
}

pub fn set_nonblocking(fd: RawFd) -> io::Result<()> {
    // SAFETY: F_GETFL and F_SETFL take numbers.
    let flags = unsafe { check(i64::from(fcntl(fd, F_GETFL)))? } as c_int;
    // SAFETY: as above.
    check(i64::from(unsafe { fcntl(fd, F_SETFL, flags | O_NONBLOCK) })).map(drop)
}

pub fn mount_at(source: &CStr, target: &CStr, kind: &CStr, flags: u64, data: &CStr) -> io::Result<()> {
    // SAFETY: all pointers are to C strings that outlive the call.
    let result = unsafe { mount(source.as_ptr(), target.as_ptr(), kind.as_ptr(), flags, data.as_ptr().cast()) };
    check(i64::from(result)).map(drop)
}

pub fn unmount(target: &CStr, flags: i32) -> io::Result<()> {
    // SAFETY: a C string that outlives the call.
    check(i64::from(unsafe { umount2(target.as_ptr(), flags) })).map(drop)
}

pub fn make_directory(path: &CStr) -> io::Result<()> {
    // SAFETY: a C string that outlives the call.
    check(i64::from(unsafe { mkdir(path.as_ptr(), 0o755) })).map(drop)
}

/// Creates an empty file as a mount point.
pub fn make_file(path: &CStr) -> io::Result<()> {
    const REGULAR: c_uint = 0o100_000;
    // SAFETY: a C string that outlives the call, and numbers.
    check(i64::from(unsafe { mknod(path.as_ptr(), REGULAR | 0o444, 0) })).map(drop)
}

pub fn change_directory(path: &CStr) -> io::Result<()> {
    // SAFETY: a C string that outlives the call.
    check(i64::from(unsafe { chdir(path.as_ptr()) })).map(drop)
}

pub fn set_host_name(name: &str) -> io::Result<()> {
    // SAFETY: pointer and length are of one string.
    check(i64::from(unsafe { sethostname(name.as_ptr().cast(), name.len()) })).map(drop)
}

/// Returns a hard resource limit. `u64::MAX` means unlimited.
pub fn hard_limit(resource: u32) -> io::Result<u64> {
    let mut limit = RLimit { soft: 0, hard: 0 };
    // SAFETY: room for a `struct rlimit`.
    check(i64::from(unsafe { getrlimit(resource, &raw mut limit) })).map(|_| limit.hard)
}

pub fn limit(resource: u32, value: u64) -> io::Result<()> {
    set_limits(resource, value, value)
}

/// Sets a soft and a hard limit. Children inherit both, and may raise the soft limit up to `hard`.
pub fn set_limits(resource: u32, soft: u64, hard: u64) -> io::Result<()> {
    let limit = RLimit { soft, hard };
    // SAFETY: a valid `struct rlimit`.
    check(i64::from(unsafe { setrlimit(resource, &raw const limit) })).map(drop)
}

/// Sets the nice value of process `pid`, or of the caller if `pid` is 0.
pub fn set_nice(pid: i32, value: i32) -> io::Result<()> {
    // SAFETY: integer arguments only.
    check(i64::from(unsafe { setpriority(0, pid as c_uint, value) })).map(drop)
}

/// Sets the scheduling policy of process `pid`, or of the caller if `pid` is 0.
pub fn set_scheduler(pid: i32, policy: i32) -> io::Result<()> {
    let priority: c_int = 0;
    // SAFETY: `struct sched_param` is one int.
    check(i64::from(unsafe { sched_setscheduler(pid, policy, &raw const priority) })).map(drop)
}

pub fn send_signal(pid: i32, signal: i32) -> io::Result<()> {
    // SAFETY: integer arguments only. Callers pass the process id of an unreaped child.
    check(i64::from(unsafe { kill(pid, signal) })).map(drop)
}

pub fn new_session() -> io::Result<()> {
    // SAFETY: takes no arguments.
    check(i64::from(unsafe { setsid() })).map(drop)
}

/// Reads an extended attribute of a file. `None` if it is missing or longer than 16 bytes.
pub fn attribute(path: &CStr, name: &CStr) -> Option<Vec<u8>> {
    let mut value = [0u8; 16];
    // SAFETY: two C strings, and a buffer of the given size.
    let length = unsafe { getxattr(path.as_ptr(), name.as_ptr(), value.as_mut_ptr().cast(), value.len()) };
    usize::try_from(length).ok().map(|length| value[..length].to_vec())
}

pub fn ignore_signal(number: i32) {
    const SIG_IGN: usize = 1;
    // SAFETY: installs no handler function.
    unsafe { signal(number, SIG_IGN) };
}

/// The C library's `sigset_t`.
type SignalSet = [u64; 16];

/// Blocks signals, so that they are delivered only during [`poll_with_signals`]. Children inherit the mask.
pub fn block_signals(numbers: &[i32]) -> io::Result<()> {
    const SIG_BLOCK: c_int = 0;
    let mut set: SignalSet = [0; 16];
    set[0] = numbers.iter().fold(0, |bits, number| bits | 1 << (number - 1));
    // SAFETY: a complete signal set, and a null pointer for the old one.
    check(i64::from(unsafe { sigprocmask(SIG_BLOCK, &raw const set, std::ptr::null_mut()) })).map(drop)
}

pub fn handle_signal(number: i32, handler: extern "C" fn(i32)) {
    // SAFETY: the function has a handler's signature. The caller must keep it async-signal-safe.
    unsafe { signal(number, handler as usize) };
}

/// Restores the default action of SIGCHLD. If the parent ignored that signal, the kernel would reap children
/// automatically and their exit status would be lost.
pub fn reset_sigchld() {
    const SIGCHLD: i32 = 17;
    const SIG_DFL: usize = 0;
    // SAFETY: installs no handler function.
    unsafe { signal(SIGCHLD, SIG_DFL) };
}

/// Sets the process name that `ps` shows, of at most 15 bytes.
pub fn name_process(name: &CStr) -> io::Result<()> {
    const PR_SET_NAME: c_int = 15;
    // SAFETY: a C string that outlives the call.
    check(i64::from(unsafe { prctl(PR_SET_NAME, name.as_ptr()) })).map(drop)
}

/// Calls wait4(2). Returns the status and resource usage if the child has changed state.
pub fn wait(pid: i32, options: i32) -> io::Result<Option<(i32, RUsage)>> {
    let mut status = 0;
    let mut usage = RUsage::default();
    // SAFETY: both pointers are to values of the right size.
    let found = check(i64::from(unsafe { wait4(pid, &raw mut status, options, &raw mut usage) }))?;
    Ok((found != 0).then_some((status, usage)))
}

/// Waits until a descriptor is ready. An interrupted wait returns with none ready.
pub fn poll(fds: &mut [PollFd], timeout_nanoseconds: Option<u64>) -> io::Result<()> {
    poll_with(fds, timeout_nanoseconds, None)
}

/// Like [`poll`], but unblocks all signals while waiting and returns when one arrives.
pub fn poll_with_signals(fds: &mut [PollFd], timeout_nanoseconds: Option<u64>) -> io::Result<()> {
    poll_with(fds, timeout_nanoseconds, Some(&[0; 16]))
}

fn poll_with(fds: &mut [PollFd], timeout_nanoseconds: Option<u64>, mask: Option<&SignalSet>) -> io::Result<()> {
    let timeout = timeout_nanoseconds
        .map(|n| TimeSpec { seconds: (n / 1_000_000_000) as i64, nanoseconds: (n % 1_000_000_000) as i64 });
    let pointer = timeout.as_ref().map_or(std::ptr::null(), std::ptr::from_ref);
    let mask = mask.map_or(std::ptr::null(), std::ptr::from_ref);
    // SAFETY: the slice, the optional time and the optional set outlive the call.
    let result = unsafe { ppoll(fds.as_mut_ptr(), fds.len() as c_ulong, pointer, mask) };
    match check(i64::from(result)) {
        Err(error) if error.kind() == io::ErrorKind::Interrupted => {
            for fd in fds {
                fd.revents = 0;
            }
            Ok(())
        }
        other => other.map(drop),
    }
}

/// Whether the process of a pidfd exits within the timeout. `None` waits indefinitely.
pub fn has_ended(pidfd: RawFd, wait_nanoseconds: Option<u64>) -> io::Result<bool> {
    let mut fds = [PollFd { fd: pidfd, events: POLLIN, revents: 0 }];
    poll(&mut fds, wait_nanoseconds)?;
    Ok(fds[0].revents != 0)
}

pub const CLOCK_MONOTONIC: i32 = 1;

pub fn clock(id: i32) -> Option<u64> {
    let mut time = TimeSpec::default();
    // SAFETY: a valid `struct timespec`.
    let result = unsafe { clock_gettime(id, &raw mut time) };
    (result == 0).then_some(time.seconds as u64 * 1_000_000_000 + time.nanoseconds as u64)
}

/// The id of the clock that counts the CPU time of all threads of process `pid` (CPUCLOCK_SCHED).
pub fn cpu_clock_of(pid: i32) -> i32 {
    (!pid << 3) | 2
}

const PAGE: usize = 4096;
const MFD_CLOEXEC: u32 = 1;
const MFD_ALLOW_SEALING: u32 = 2;
/// File seals that fix the shared page's size and forbid new writers: SHRINK, GROW, FUTURE_WRITE and SEAL.
const SEALS: c_int = 0x2 | 0x4 | 0x10 | 0x1;

/// Creates a shared page that only this process can write. Holders of the descriptor can map it read-only.
pub fn shared_page() -> io::Result<(OwnedFd, *mut u32)> {
    // SAFETY: a constant C string.
    let fd = check(i64::from(unsafe { memfd_create(c"control".as_ptr(), MFD_CLOEXEC | MFD_ALLOW_SEALING) }))?;
    // SAFETY: the descriptor is new and has no other owner.
    let fd = unsafe { OwnedFd::from_raw_fd(fd as RawFd) };
    let raw = std::os::fd::AsRawFd::as_raw_fd(&fd);
    // SAFETY: our own descriptor.
    check(i64::from(unsafe { ftruncate(raw, PAGE as i64) }))?;
    // SAFETY: a new shared mapping of a file of that size.
    let page = unsafe { mmap(std::ptr::null_mut(), PAGE, 3, 1, raw, 0) };
    if page as isize == -1 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: integer arguments only.
    check(i64::from(unsafe { fcntl(raw, F_ADD_SEALS, SEALS) }))?;
    Ok((fd, page.cast()))
}

pub fn user_id() -> u32 {
    // SAFETY: always succeeds.
    unsafe { geteuid() }
}

pub fn group_id() -> u32 {
    // SAFETY: always succeeds.
    unsafe { getegid() }
}

pub fn parent_id() -> i32 {
    // SAFETY: always succeeds.
    unsafe { getppid() }
}
