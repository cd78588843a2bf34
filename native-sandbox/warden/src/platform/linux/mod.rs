//! Containment on Linux.

mod apparmor;
mod capabilities;
mod cgroup;
mod confine;
#[cfg(feature = "escape")]
mod escape_test;
mod event_loop;
mod freeze;
mod idle;
mod input_signals;
mod landlock;
mod mounts;
mod namespaces;
mod own_group;
mod priority;
mod process;
mod profile;
mod reaper;
mod rlimits;
mod seccomp;
mod supervisor;
mod sys;
mod usage;

use super::duty_cycle;
use crate::policy::Policy;
use crate::report::{Layer, Report};
use std::env;
use std::fs::File;
use std::path::PathBuf;

#[cfg(feature = "escape")]
pub use escape_test::escape_test;
pub use event_loop::run;

const RUNNER: &str = "askee-runner";
/// The descriptor number at which the runner expects its control page. The warden reserves this
/// number, so that no other open file gets it.
const CONTROL_FD: u64 = 3;

/// Reports which containment layers work on this machine, by starting a confined runner, inspecting
/// it and killing it.
pub fn probe() -> Report {
    let policy = Policy { cpu_percent: 50, ..Policy::default() };
    // Without its control page the runner would exit before it could be inspected.
    let mut supervisor = match reserve_descriptors().and_then(|()| supervisor::Supervisor::new()) {
        Ok(supervisor) => supervisor,
        Err(error) => return Report { layers: vec![Layer::missing("start", error.to_string())] },
    };
    match supervisor.start_runner(&policy) {
        Ok(layers) => Report { layers },
        Err(reason) => Report { layers: vec![Layer::missing("start", reason)] },
    }
}

/// Opens the runner executable: the one in the policy, or the one next to the warden.
fn open_runner(policy: &Policy) -> Result<File, String> {
    let beside = || env::current_exe().ok().map(|path| path.with_file_name(RUNNER));
    let path: PathBuf = policy.runner.clone().or_else(beside).ok_or("cannot find the runner")?;
    File::open(&path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Resets SIGCHLD, closes all inherited descriptors except the standard three, and reserves the control page's
/// descriptor.
fn reserve_descriptors() -> std::io::Result<()> {
    sys::reset_sigchld();
    sys::call(sys::number::CLOSE_RANGE, CONTROL_FD, u64::from(u32::MAX), 0)?;
    std::mem::forget(File::open("/dev/null")?);
    Ok(())
}
