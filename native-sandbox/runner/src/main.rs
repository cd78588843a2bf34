//! Runs tasks in wasmtime, using only the protocol of FRAMES.md on stdin and stdout.
//!
//! The warden passes the argument `confined` (run a precompiled module) or `compile` (compile one
//! module). Without an argument the runner does both, and is not sandboxed.

mod compile;
mod control;
mod engine;
mod execute;
mod fault;
mod frames;
mod host;
#[cfg(not(target_os = "linux"))]
mod seal;
mod shared;
mod state;
mod task;
mod traps;

#[cfg(target_os = "linux")]
use askee_filter::seal;
use std::process::exit;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    /// Running under a warden: the module arrives precompiled, and the runner installs its final seccomp filter.
    Confined,
    Direct,
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        [] => exit(execute::serve(Mode::Direct)),
        ["confined"] => exit(execute::serve(Mode::Confined)),
        // Avoid libc's exit: the final seccomp filter would kill its system calls and log them.
        ["compile"] => seal::end(compile::serve()),
        // The number of the control page's handle.
        #[cfg(target_os = "windows")]
        ["confined", _] => exit(execute::serve(Mode::Confined)),
        // The CPU time limit in seconds.
        #[cfg(target_os = "macos")]
        ["compile", _] => seal::end(compile::serve()),
        _ => exit(2),
    }
}
