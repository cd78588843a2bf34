//! Raw system calls, as injected code would make them.

use std::ffi::{CStr, c_long};

unsafe extern "C" {
    fn syscall(number: c_long, ...) -> c_long;
    fn __errno_location() -> *mut i32;
}

/// The result of an attempt: a description of what it achieved, or the errno that stopped it.
pub type Attempt = Result<String, i32>;

/// Makes a system call with raw arguments.
///
/// # Safety
/// Pointer arguments must be valid for that system call.
pub unsafe fn call(number: i64, arguments: [u64; 6]) -> Result<i64, i32> {
    let [a, b, c, d, e, f] = arguments;
    // SAFETY: the caller guarantees valid arguments, and errno is thread-local.
    unsafe {
        match syscall(number, a, b, c, d, e, f) {
            -1 => Err(*__errno_location()),
            value => Ok(value),
        }
    }
}

/// Makes a system call whose arguments are integers or pointers to memory that this process owns.
pub fn raw_call(number: i64, arguments: &[u64]) -> Result<i64, i32> {
    let mut all = [0; 6];
    all[..arguments.len()].copy_from_slice(arguments);
    // SAFETY: the attempts pass only addresses of live locals and constants.
    unsafe { call(number, all) }
}

pub fn c_ptr(string: &CStr) -> u64 {
    string.as_ptr() as u64
}

pub fn print_line(line: &str) {
    let line = format!("{line}\n");
    let _ = raw_call(1, &[1, line.as_ptr() as u64, line.len() as u64]);
}

pub fn succeeded(what: &str) -> Attempt {
    Ok(what.to_owned())
}
