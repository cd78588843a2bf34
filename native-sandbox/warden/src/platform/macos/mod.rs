//! Containment on macOS: the runner enters a sandbox that denies everything by default.

mod inspect;
mod process;
mod supervisor;
mod sys;

use super::thread_loop::{Agent, serve};
use crate::policy::Policy;
use crate::report::{Layer, Report};
use crate::session::Containment;
use std::io::{stdin, stdout};
use supervisor::Supervisor;

/// Runs the warden's protocol with the agent, from POLICY to EXIT, and returns the exit code.
pub fn run() -> i32 {
    let parent = sys::parent_id();
    let death = Box::new(move || sys::wait_for_exit(parent));
    let agent = Agent { input: Box::new(stdin()), output: Box::new(stdout()), death: Some(death) };
    let result = Supervisor::new().and_then(|mut supervisor| serve(&mut supervisor, agent));
    i32::from(result.is_err())
}

/// Starts a runner under every available layer, inspects it and kills it.
pub fn probe() -> Report {
    let started = Supervisor::new()
        .map_err(|error| error.to_string())
        .and_then(|mut supervisor| supervisor.start(&Policy { cpu_percent: 50, ..Policy::default() }));
    started.unwrap_or_else(|reason| Report { layers: vec![Layer::missing("start", reason)] })
}
