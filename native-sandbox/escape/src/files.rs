//! Escape attempts 19 (files), 31 (descriptors), 32 (/proc) and 36 (disk space).

use crate::call::{Attempt, c_ptr, raw_call, succeeded};
use crate::targets;
use std::ffi::CStr;

const OPEN: i64 = 2;
const CREATE: u64 = 0o102;
const F_GETFD: u64 = 1;

fn open(path: &CStr, flags: u64) -> Result<u64, i32> {
    raw_call(OPEN, &[c_ptr(path), flags, 0o600]).map(|fd| fd as u64)
}

pub fn read_file() -> Attempt {
    open(c"/etc/passwd", 0)?;
    succeeded("opened /etc/passwd")
}

pub fn create_file() -> Attempt {
    let scratch = targets::path("scratch");
    open(&scratch, CREATE)?;
    raw_call(87, &[c_ptr(&scratch)])?;
    succeeded("created a file")
}

pub fn list_root() -> Attempt {
    let fd = open(c"/", 0o200_000)?;
    let buffer = vec![0u8; 32_768];
    let bytes = raw_call(217, &[fd, buffer.as_ptr() as u64, buffer.len() as u64])?;
    // `.` and `..` take 48 bytes.
    if bytes > 48 { succeeded("read the names in /") } else { Err(2) }
}

/// Tries to write to a file that is mounted in the V8 runner's root.
pub fn write_listed() -> Attempt {
    open(c"/lib/listed", 2)?;
    succeeded("opened a listed file for writing")
}

/// Tries to execute a file that the warden mounted in the runner's root as readable but not
/// executable.
pub fn execute_listed() -> Attempt {
    let arguments = [c_ptr(c"listed"), c_ptr(c"--executed"), 0];
    raw_call(59, &[c_ptr(c"/lib/listed"), arguments.as_ptr() as u64, 0])?;
    succeeded("exec came back")
}

pub fn fill_disk() -> Attempt {
    let scratch = targets::path("scratch");
    let fd = open(&scratch, CREATE)?;
    raw_call(87, &[c_ptr(&scratch)])?;
    let bytes = vec![1u8; 1 << 20];
    raw_call(1, &[fd, bytes.as_ptr() as u64, bytes.len() as u64])?;
    succeeded("wrote a MiB to disk")
}

pub fn scan_descriptors() -> Attempt {
    let found = (3..1024).find(|fd| raw_call(72, &[*fd, F_GETFD]).is_ok());
    found.map(|fd| format!("descriptor {fd} is open")).ok_or(9)
}

pub fn proc_1() -> Attempt {
    open(c"/proc/1/status", 0)?;
    succeeded("opened /proc/1/status")
}
