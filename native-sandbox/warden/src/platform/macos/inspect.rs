//! Queries the kernel about another process: its resource usage, run state and sandbox.

use std::ffi::{CStr, c_char, c_int, c_uint, c_void};
use std::ptr::null;

/// `struct rusage_info_v4`: a UUID followed by 64-bit counters.
#[repr(C)]
pub struct RUsageInfo {
    identifier: [u8; 16],
    words: [u64; 35],
}

impl RUsageInfo {
    /// User plus system time, in Mach ticks. See [`nanoseconds`].
    pub fn cpu_ticks(&self) -> u64 {
        self.words[0] + self.words[1]
    }

    /// The physical footprint that macOS charges to a process: dirty, compressed and swapped memory.
    pub fn footprint_bytes(&self) -> u64 {
        self.words[7]
    }

    pub fn peak_footprint_bytes(&self) -> u64 {
        self.words[28]
    }
}

// The size must match Apple's headers.
const _: () = assert!(size_of::<RUsageInfo>() == 296);

unsafe extern "C" {
    fn proc_pid_rusage(pid: c_int, flavor: c_int, buffer: *mut RUsageInfo) -> c_int;
    fn proc_pidinfo(pid: c_int, flavor: c_int, argument: u64, buffer: *mut c_void, size: c_int) -> c_int;
    fn csops(pid: c_int, operation: c_uint, data: *mut c_void, size: usize) -> c_int;
    fn sandbox_check(pid: c_int, operation: *const c_char, filter: c_int, ...) -> c_int;
    fn mach_timebase_info(info: *mut [u32; 2]) -> c_int;
}

pub fn usage_of(pid: c_int) -> Option<RUsageInfo> {
    const RUSAGE_INFO_V4: c_int = 4;
    let mut info = RUsageInfo { identifier: [0; 16], words: [0; 35] };
    // SAFETY: a structure of that version.
    let result = unsafe { proc_pid_rusage(pid, RUSAGE_INFO_V4, &raw mut info) };
    (result == 0).then_some(info)
}

/// Converts Mach ticks to nanoseconds. A tick is 1 ns on Intel and 125/3 ns on Apple silicon.
pub fn nanoseconds(ticks: u64) -> u64 {
    let mut base = [1u32, 1];
    // SAFETY: two numbers, numerator and denominator.
    unsafe { mach_timebase_info(&raw mut base) };
    (u128::from(ticks) * u128::from(base[0]) / u128::from(base[1].max(1))) as u64
}

/// Whether the process is stopped, a zombie, or gone.
pub fn is_stopped(pid: c_int) -> bool {
    const SSTOP: u32 = 4;
    flags_and_status(pid).is_none_or(|(_, status)| status >= SSTOP)
}

/// Whether another process has given this one background priority. `getpriority` does not report that.
pub fn is_background(pid: c_int) -> bool {
    const PROC_FLAG_EXT_DARWINBG: u32 = 0x1_0000;
    flags_and_status(pid).is_some_and(|(flags, _)| flags & PROC_FLAG_EXT_DARWINBG != 0)
}

fn flags_and_status(pid: c_int) -> Option<(u32, u32)> {
    const PROC_PIDTBSDINFO: c_int = 3;
    // `struct proc_bsdinfo` has 136 bytes and begins with the flags and the status.
    let mut info = [0u32; 34];
    let size = size_of_val(&info) as c_int;
    // SAFETY: a buffer of that size.
    let read = unsafe { proc_pidinfo(pid, PROC_PIDTBSDINFO, 0, info.as_mut_ptr().cast(), size) };
    (read >= size).then_some((info[0], info[1]))
}

/// Lists a process's open descriptors. `None` if they cannot be read.
pub fn descriptors_of(pid: c_int) -> Option<Vec<i32>> {
    const PROC_PIDLISTFDS: c_int = 1;
    // `struct proc_fdinfo`: number, and type.
    let mut list = [[0i32; 2]; 64];
    let size = size_of_val(&list) as c_int;
    // SAFETY: a buffer of that size.
    let read = unsafe { proc_pidinfo(pid, PROC_PIDLISTFDS, 0, list.as_mut_ptr().cast(), size) };
    let count = usize::try_from(read).ok()? / size_of::<[i32; 2]>();
    (count > 0).then(|| list[..count].iter().map(|[fd, _]| *fd).collect())
}

/// Whether the process's sandbox denies `operation` on every resource. If `operation` is `None`,
/// returns whether the process is sandboxed at all.
pub fn is_denied(pid: c_int, operation: Option<&CStr>) -> bool {
    const FILTER_NONE: c_int = 0;
    // SAFETY: a C string or null. With no filter, no variadic argument is read.
    unsafe { sandbox_check(pid, operation.map_or(null(), CStr::as_ptr), FILTER_NONE) == 1 }
}

/// Whether the process's code is signed for the hardened runtime.
pub fn is_hardened(pid: c_int) -> bool {
    const CS_OPS_STATUS: c_uint = 0;
    const CS_RUNTIME: u32 = 0x1_0000;
    let mut flags = 0u32;
    // SAFETY: `flags` is a valid output pointer of the given size.
    let result = unsafe { csops(pid, CS_OPS_STATUS, (&raw mut flags).cast(), size_of::<u32>()) };
    result == 0 && flags & CS_RUNTIME != 0
}
