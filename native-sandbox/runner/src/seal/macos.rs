//! Enters the macOS sandbox before reading untrusted input. The sandbox denies files, network,
//! processes and services. Resource limits are set too.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::io::Error;
use std::ptr::null_mut;

/// The descriptors of two pipes from the warden. The lifeline pipe closes when the warden exits. On
/// the status pipe, the runner reports that it has entered the sandbox.
const LIFELINE_PLACE: c_int = 4;
const STATUS_PLACE: c_int = 5;
/// The macOS sandbox profile, which denies everything. Memory and open descriptors need no
/// permission, so they remain usable.
const PROFILE: &CStr = c"(version 1)\n(deny default)";

/// The `RLIMIT_*` resource numbers of macOS.
const CPU: c_int = 0;
const FSIZE: c_int = 1;
const CORE: c_int = 4;
const MEMLOCK: c_int = 6;
const NPROC: c_int = 7;
const NOFILE: c_int = 8;

unsafe extern "C" {
    fn sandbox_init(profile: *const c_char, flags: u64, error: *mut *mut c_char) -> c_int;
    fn setrlimit(resource: c_int, limit: *const [u64; 2]) -> c_int;
    fn read(fd: c_int, buffer: *mut c_void, count: usize) -> isize;
    fn write(fd: c_int, buffer: *const c_void, count: usize) -> isize;
    fn close(fd: c_int) -> c_int;
    fn _exit(code: c_int) -> !;
}

/// Enters the sandbox. Call this before reading any input, but after mapping the control page and
/// creating the engine, which queries CPU features.
pub fn into_sandbox() -> Result<(), String> {
    hold_the_lifeline();
    let mut why = null_mut();
    // SAFETY: a valid C string, and an out-pointer that is read only if the call fails.
    if unsafe { sandbox_init(PROFILE.as_ptr(), 0, &raw mut why) } != 0 {
        let text = if why.is_null() {
            "unknown".into()
        } else {
            // SAFETY: a C string that the call allocated. It is never freed, because the process
            // exits.
            unsafe { CStr::from_ptr(why) }.to_string_lossy()
        };
        return Err(format!("sandbox_init: {text}"));
    }
    // Set the limits only now, because entering the sandbox loads a library.
    for resource in [FSIZE, CORE, MEMLOCK, NPROC, NOFILE] {
        limit(resource, 0)?;
    }
    // The warden waits for this byte and then verifies the sandbox with the kernel.
    //
    // SAFETY: writes one byte to an open pipe that nothing else uses, then closes it.
    let written = unsafe {
        let written = write(STATUS_PLACE, [1u8].as_ptr().cast(), 1);
        close(STATUS_PLACE);
        written
    };
    if written == 1 { Ok(()) } else { Err("the warden is gone".to_owned()) }
}

/// Does nothing on macOS, where [`into_sandbox`] has already dropped all privileges.
pub fn for_task() -> Result<(), String> {
    Ok(())
}

pub fn for_compiling() -> Result<(), String> {
    let seconds = std::env::args().nth(2).and_then(|text| text.parse().ok());
    seconds.map_or(Ok(()), |seconds| limit(CPU, seconds))?;
    into_sandbox()
}

fn limit(resource: c_int, value: u64) -> Result<(), String> {
    let both = [value, value];
    // SAFETY: a valid `struct rlimit`.
    let result = unsafe { setrlimit(resource, &raw const both) };
    if result == 0 { Ok(()) } else { Err(format!("limit {resource}: {}", Error::last_os_error())) }
}

/// macOS has no parent death signal, so a thread waits for EOF on a pipe whose other end only the
/// warden holds.
fn hold_the_lifeline() {
    std::thread::spawn(|| {
        let mut byte = 0u8;
        // SAFETY: the buffer holds one byte. Nothing is ever written to the pipe, so the read
        // returns only on EOF or an error, and both are fatal.
        unsafe {
            read(LIFELINE_PLACE, (&raw mut byte).cast(), 1);
            _exit(0)
        }
    });
}
