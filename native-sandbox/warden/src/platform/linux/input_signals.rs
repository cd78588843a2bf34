//! Receives freeze and resume signals from the input monitor, the freezer's process that detects
//! user input. The monitor must not wait for the agent, so it cannot use the agent's pipe.
//!
//! Processes ignore both signals by default, so a signal is harmless if another process has reused
//! the warden's pid. The monitor also stops the task directly, to avoid waiting for the warden.
//! Only the warden resumes the task.

use super::sys;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

/// The signals that request a freeze (SIGURG) and a resume (SIGWINCH).
const FREEZE: i32 = 23;
const RESUME: i32 = 28;

/// Whether the latest signal requested a freeze.
static FREEZE_REQUESTED: AtomicBool = AtomicBool::new(false);
/// Whether a resume signal has arrived since the last [`take_resume_request`].
static RESUME_REQUESTED: AtomicBool = AtomicBool::new(false);

/// Installs the signal handlers. The signals are delivered only while the event loop polls.
pub fn listen() -> io::Result<()> {
    sys::block_signals(&[FREEZE, RESUME])?;
    sys::handle_signal(FREEZE, on_signal);
    sys::handle_signal(RESUME, on_signal);
    Ok(())
}

pub fn is_freeze_requested() -> bool {
    FREEZE_REQUESTED.load(Ordering::Relaxed)
}

pub fn take_resume_request() -> bool {
    RESUME_REQUESTED.swap(false, Ordering::Relaxed)
}

extern "C" fn on_signal(signal: i32) {
    FREEZE_REQUESTED.store(signal == FREEZE, Ordering::Relaxed);
    if signal == RESUME {
        RESUME_REQUESTED.store(true, Ordering::Relaxed);
    }
}
