//! Containment on Windows: a Job Object around a less privileged AppContainer that has no capability.

// Compiled with the tests of every system, used on Windows only.
#![cfg_attr(not(target_os = "windows"), allow(dead_code))]

mod command_line;
mod limits;

#[cfg(target_os = "windows")]
mod app_container;
#[cfg(target_os = "windows")]
mod attributes;
#[cfg(target_os = "windows")]
mod ffi;
#[cfg(target_os = "windows")]
mod inspect;
#[cfg(target_os = "windows")]
mod job;
#[cfg(target_os = "windows")]
mod priority;
#[cfg(target_os = "windows")]
mod process;
#[cfg(target_os = "windows")]
mod supervisor;
#[cfg(target_os = "windows")]
mod suspend;
#[cfg(target_os = "windows")]
mod sys;

#[cfg(target_os = "windows")]
pub use entry::{probe, run};

#[cfg(target_os = "windows")]
mod entry {
    use super::supervisor::Supervisor;
    use crate::platform::thread_loop::{Agent, serve};
    use crate::policy::Policy;
    use crate::report::{Layer, Report};
    use crate::session::Containment;
    use std::io::{stdin, stdout};

    /// Runs the warden's protocol with the agent, from POLICY to EXIT, and returns the exit code.
    pub fn run() -> i32 {
        // The agent's death closes its end of the pipe.
        let agent = Agent { input: Box::new(stdin()), output: Box::new(stdout()), death: None };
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
}
