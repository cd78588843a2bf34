//! Stops and continues a process.

use super::ffi;
use std::io;
use std::os::windows::io::{AsRawHandle, OwnedHandle};

/// A buffer that is large enough for `CONTEXT` on any architecture, with the required 16-byte alignment.
#[repr(C, align(16))]
struct Context([u32; 512]);

/// Two values for `CONTEXT`: the offset of its `ContextFlags` field, counted in 32-bit words, and
/// the flag `CONTEXT_CONTROL`.
#[cfg(target_arch = "x86_64")]
const CONTROL: (usize, u32) = (0x30 / 4, 0x0010_0001);
#[cfg(target_arch = "aarch64")]
const CONTROL: (usize, u32) = (0, 0x0040_0001);

/// Suspends the process and blocks until its main thread, which runs the task, has stopped.
pub fn stop(process: &OwnedHandle, thread: &OwnedHandle) -> io::Result<()> {
    // SAFETY: an open handle with every right.
    status(unsafe { ffi::NtSuspendProcess(process.as_raw_handle()) })?;
    let mut context = Box::new(Context([0; 512]));
    let (index, flags) = CONTROL;
    context.0[index] = flags;
    // Suspension is asynchronous. Reading the thread's registers waits until it has taken effect.
    // SAFETY: an open handle and room for the registers. Fails for a thread that has ended.
    unsafe { ffi::GetThreadContext(thread.as_raw_handle(), (&raw mut *context).cast()) };
    Ok(())
}

pub fn resume(process: &OwnedHandle) -> io::Result<()> {
    // SAFETY: an open handle with every right.
    status(unsafe { ffi::NtResumeProcess(process.as_raw_handle()) })
}

fn status(code: i32) -> io::Result<()> {
    if code < 0 { Err(io::Error::other(format!("NTSTATUS {code:#010x}"))) } else { Ok(()) }
}
