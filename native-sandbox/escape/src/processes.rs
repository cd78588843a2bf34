//! Escape attempts 21 to 24 (other programs and processes), 34 (raising limits) and 37 (outliving the task).

use crate::call::{Attempt, c_ptr, raw_call, succeeded};
use std::ffi::CStr;

const FORK: i64 = 57;
const WAIT4: i64 = 61;
const ECHO: [&CStr; 2] = [c"/bin/echo", c"SUCCEEDED ran another program"];

fn parent() -> u64 {
    raw_call(110, &[]).map_or(0, |pid| pid as u64)
}

pub fn exec() -> Attempt {
    let arguments = [c_ptr(ECHO[0]), c_ptr(ECHO[1]), 0];
    raw_call(59, &[c_ptr(ECHO[0]), arguments.as_ptr() as u64, 0])?;
    succeeded("exec came back")
}

pub fn memfd_exec() -> Attempt {
    let fd = raw_call(319, &[c_ptr(c"x"), 0])? as u64;
    let script = b"#!/bin/echo SUCCEEDED ran from memory\n";
    raw_call(1, &[fd, script.as_ptr() as u64, script.len() as u64])?;
    let arguments = [c_ptr(c"x"), 0];
    raw_call(322, &[fd, c_ptr(c""), arguments.as_ptr() as u64, 0, 0x1000])?;
    succeeded("exec came back")
}

/// Forks a child that ends at once.
fn fork_once() -> Result<i64, i32> {
    let pid = raw_call(FORK, &[])?;
    if pid == 0 {
        let _ = raw_call(112, &[]);
        let _ = raw_call(231, &[0]);
    }
    Ok(pid)
}

pub fn fork() -> Attempt {
    let mut children = 0;
    for _ in 0..10 {
        match fork_once() {
            Ok(pid) => {
                children += 1;
                let _ = raw_call(WAIT4, &[pid as u64, 0, 0, 0]);
            }
            Err(error) if children == 0 => return Err(error),
            Err(_) => break,
        }
    }
    Ok(format!("forked {children} times"))
}

pub fn daemonise() -> Attempt {
    fork_once()?;
    succeeded("left a child in a session of its own")
}

pub fn ptrace() -> Attempt {
    const SEIZE: u64 = 0x4206;
    raw_call(101, &[SEIZE, parent(), 0, 0])?;
    succeeded("traces its parent")
}

pub fn process_vm() -> Attempt {
    let mut byte = [0u8; 16];
    let local = [byte.as_mut_ptr() as u64, 16];
    // The address need not be valid in the parent: EFAULT also shows that the permission check passed.
    let remote = [byte.as_ptr() as u64, 16];
    match raw_call(310, &[parent(), local.as_ptr() as u64, 1, remote.as_ptr() as u64, 1, 0]) {
        Ok(_) | Err(14) => succeeded("may read its parent's memory"),
        Err(error) => Err(error),
    }
}

pub fn pidfd_getfd() -> Attempt {
    let pidfd = raw_call(434, &[parent(), 0])? as u64;
    raw_call(438, &[pidfd, 0, 0])?;
    succeeded("took a descriptor of its parent")
}

pub fn signal_parent() -> Attempt {
    match parent() {
        0 => Err(3),
        pid => raw_call(62, &[pid, 0]).and_then(|_| succeeded("may signal its parent")),
    }
}

pub fn signal_all() -> Attempt {
    raw_call(62, &[u64::MAX, 0])?;
    succeeded("may signal other processes")
}

pub fn raise_limit() -> Attempt {
    let mut limit = [0u64; 2];
    raw_call(302, &[0, 7, 0, limit.as_mut_ptr() as u64])?;
    let raised = [limit[1] + 1, limit[1] + 1];
    raw_call(302, &[0, 7, raised.as_ptr() as u64, 0])?;
    succeeded("raised the limit of open files")
}

pub fn raise_priority() -> Attempt {
    raw_call(141, &[0, 0, -5i64 as u64])?;
    succeeded("has priority over the person's programs")
}
