//! Sealing: the runner irreversibly drops its remaining rights just before it reads a task's input.

use crate::Instruction;
use std::ffi::{c_int, c_long, c_uint};

const PR_SET_DUMPABLE: c_int = 4;
const PR_SET_SECCOMP: c_int = 22;
const PR_GET_TSC: c_int = 25;
const PR_SET_TSC: c_int = 26;
const PR_TSC_SIGSEGV: u64 = 2;
const PR_SET_MDWE: c_int = 65;
const PR_GET_MDWE: c_int = 66;
const PR_MDWE_REFUSE_EXEC_GAIN: u64 = 1;
const SECCOMP_MODE_FILTER: u64 = 2;
const RLIMIT_NPROC: c_uint = 6;
const RLIMIT_NOFILE: c_uint = 7;
const SECCOMP_SET_MODE_FILTER: c_long = 1;
const SECCOMP_FILTER_FLAG_TSYNC: c_long = 1;

/// A seccomp filter program, laid out as the kernel's `struct sock_fprog`.
#[repr(C)]
struct Program {
    length: u16,
    instructions: *const Instruction,
}

unsafe extern "C" {
    fn prctl(option: c_int, ...) -> c_int;
    fn setrlimit(resource: c_uint, limit: *const [u64; 2]) -> c_int;
    fn syscall(number: c_long, ...) -> c_long;
}

/// Seals a runner and installs its final seccomp filter. Afterwards the runner cannot open
/// descriptors, make memory executable, read the clock or be debugged.
pub fn for_task() -> Result<(), String> {
    without_filter()?;
    install(&crate::last())
}

/// Seals a compiler, which may still read the clock.
pub fn for_compiling() -> Result<(), String> {
    drop_rights()?;
    install(&crate::compiling())
}

/// Like [`for_task`] but without the filter, so that the escape suite can test the other layers.
pub fn without_filter() -> Result<(), String> {
    // Disabling the timestamp counter hinders timing attacks on other processes. Only x86 supports it, and some
    // virtualized kernels do not; the warden runs the same probe for its report. If it is supported, failing to
    // disable it is an error.
    let mut mode: c_int = 0;
    // SAFETY: `mode` is a valid output pointer.
    let has_tsc = unsafe { prctl(PR_GET_TSC, &raw mut mode) } == 0;
    // SAFETY: integer arguments only.
    if has_tsc && unsafe { prctl(PR_SET_TSC, PR_TSC_SIGSEGV, 0u64, 0u64, 0u64) } != 0 {
        return Err(failed("no clock"));
    }
    drop_rights()
}

fn drop_rights() -> Result<(), String> {
    // Initialize this thread's hash map seed while getrandom is still allowed.
    drop(std::hash::RandomState::new());
    // The compiled code is already mapped, so forbid new executable memory. Before Linux 6.3, only the filter
    // enforces this.
    // SAFETY: integer arguments only.
    let has_mdwe = unsafe { prctl(PR_GET_MDWE, 0u64, 0u64, 0u64, 0u64) } >= 0;
    // SAFETY: integer arguments only.
    if has_mdwe && unsafe { prctl(PR_SET_MDWE, PR_MDWE_REFUSE_EXEC_GAIN, 0u64, 0u64, 0u64) } != 0 {
        return Err(failed("no new code"));
    }
    forbid_descriptors_and_debuggers()
}

/// Seals all of Node's threads and installs V8's final seccomp filter. Afterwards Node cannot open
/// descriptors, start threads or processes, or be debugged. It can still generate code and read the
/// clock.
pub fn for_v8() -> Result<(), String> {
    v8_without_filter()?;
    install_on_all_threads(&crate::v8_last())
}

/// Like [`for_v8`] but without the filter.
pub fn v8_without_filter() -> Result<(), String> {
    set_limit_to_zero(RLIMIT_NPROC, "no new threads")?;
    forbid_descriptors_and_debuggers()
}

fn forbid_descriptors_and_debuggers() -> Result<(), String> {
    // Open descriptors stay usable, but any new socket, io_uring or file would need a new one.
    set_limit_to_zero(RLIMIT_NOFILE, "no new descriptors")?;
    // SAFETY: integer arguments only.
    if unsafe { prctl(PR_SET_DUMPABLE, 0u64, 0u64, 0u64, 0u64) } != 0 {
        return Err(failed("not dumpable"));
    }
    Ok(())
}

fn set_limit_to_zero(resource: c_uint, what: &str) -> Result<(), String> {
    let none = [0, 0];
    // SAFETY: a valid `struct rlimit`.
    if unsafe { setrlimit(resource, &raw const none) } == 0 { Ok(()) } else { Err(failed(what)) }
}

fn install(filter: &[Instruction]) -> Result<(), String> {
    let length = u16::try_from(filter.len()).map_err(|_| "the filter is too long".to_owned())?;
    let program = Program { length, instructions: filter.as_ptr() };
    // SAFETY: the program outlives the call; the kernel copies it.
    let installed = unsafe { prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &raw const program, 0u64, 0u64) };
    if installed == 0 { Ok(()) } else { Err(failed("the last filter")) }
}

/// Installs a filter on all threads. Fails if another thread's filters differ from the caller's.
fn install_on_all_threads(filter: &[Instruction]) -> Result<(), String> {
    let length = u16::try_from(filter.len()).map_err(|_| "the filter is too long".to_owned())?;
    let program = Program { length, instructions: filter.as_ptr() };
    let call = c_long::from(crate::sysno::SECCOMP);
    // SAFETY: the program outlives the call; the kernel copies it.
    let result = unsafe { syscall(call, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &raw const program) };
    if result == 0 { Ok(()) } else { Err(failed("the last filter")) }
}

/// Exits all threads immediately, without destructors or other system calls.
pub fn end(code: i32) -> ! {
    // SAFETY: takes an integer and does not return.
    unsafe { syscall(c_long::from(crate::sysno::EXIT_GROUP), i64::from(code)) };
    std::process::abort()
}

fn failed(what: &str) -> String {
    format!("{what}: {}", std::io::Error::last_os_error())
}
