//! One module per operating system. Each provides:
//!
//! - `run() -> i32`, which serves one session on standard input and output and returns the exit code;
//! - `probe() -> Report`, which reports the layers that a task would get on this machine;
//! - a type that implements [`crate::session::Containment`].

#[cfg(any(target_os = "linux", target_os = "macos"))]
mod duty_cycle;
#[cfg(any(test, not(target_os = "linux")))]
mod thread_loop;

#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "linux")]
pub use linux::*;

#[cfg(target_os = "macos")]
mod macos;
#[cfg(target_os = "macos")]
pub use macos::*;

// Its platform-independent parts are tested on every system.
#[cfg(any(test, target_os = "windows"))]
mod windows;
#[cfg(target_os = "windows")]
pub use windows::*;
