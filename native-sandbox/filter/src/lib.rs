//! The seccomp filters of the runner.
//!
//! Two filters are installed in sequence, and the kernel applies the stricter verdict. The warden installs
//! [`loader`] before it executes the runner. The runner installs [`last`] before it reads any task input; a
//! compiler installs [`compiling`] instead. V8 uses [`v8_loader`] and [`v8_last`]. Any system call that is not
//! listed kills the process.

mod bpf;
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
mod programs;
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
mod programs_v8;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub mod seal;
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
pub mod sysno;

pub use bpf::{Instruction, Syscall, Verdict, evaluate};
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
pub use programs::{ARCH, compiling, last, loader};
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
pub use programs_v8::{V8_PROGRAM_FD, v8_last, v8_loader};
