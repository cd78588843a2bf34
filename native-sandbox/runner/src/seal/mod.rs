//! Drops the runner's privileges on systems without seccomp.

#[cfg(target_os = "macos")]
mod macos;
#[cfg(target_os = "macos")]
pub use macos::*;

#[cfg(target_os = "windows")]
mod windows;
#[cfg(target_os = "windows")]
pub use windows::*;

/// Exits without running destructors or waiting for threads.
pub fn end(code: i32) -> ! {
    std::process::exit(code)
}
