//! `askee.exe`, the command on Windows. It starts Node with Askee's script, as `askee.cmd` does, but without cmd.exe,
//! which would run the text after an `&` in an argument.
//!
//! `scripts/installer/native.ts` compiles it, and sets the paths of both. Node's is empty for an npm installation.

use std::env::{args_os, current_exe, var_os};
use std::ffi::c_void;
use std::os::windows::io::AsRawHandle;
use std::path::PathBuf;
use std::process::{Child, Command, exit};
use std::ptr::null;
use std::{io, thread};

/// The app's folder within `%LOCALAPPDATA%`, as in `askee.nsi`.
const FOLDER: &str = r"Programs\Askee";
const CTRL_CLOSE_EVENT: u32 = 2;
const JOB_OBJECT_EXTENDED_LIMIT_INFORMATION: i32 = 9;
const JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK: u32 = 0x1000;
const JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE: u32 = 0x2000;

type Handle = *mut c_void;

/// `JOBOBJECT_EXTENDED_LIMIT_INFORMATION` of 64-bit Windows.
#[repr(C)]
#[derive(Default)]
struct JobLimits {
    time_limits: [u64; 2],
    flags: u32,
    other_limits: [u64; 15],
}

#[link(name = "kernel32")]
unsafe extern "system" {
    fn SetConsoleCtrlHandler(handler: extern "system" fn(u32) -> i32, add: i32) -> i32;
    fn CreateJobObjectW(attributes: *const c_void, name: *const u16) -> Handle;
    fn SetInformationJobObject(job: Handle, class: i32, limits: &JobLimits, length: u32) -> i32;
    fn AssignProcessToJobObject(job: Handle, process: Handle) -> i32;
}

fn main() {
    exit(run().unwrap_or_else(|error| {
        eprintln!("askee: {error}");
        1
    }))
}

/// Runs the command and returns its exit code.
fn run() -> io::Result<i32> {
    let (node, script) = locate()?;
    // SAFETY: the handler is valid for the life of the process.
    unsafe { SetConsoleCtrlHandler(wait_for_node, 1) };
    let mut child = Command::new(&node)
        .arg(script)
        .args(args_os().skip(1))
        .spawn()
        .map_err(|error| io::Error::other(format!("cannot start {}: {error}", node.display())))?;
    end_with_this_process(&child);
    Ok(child.wait()?.code().unwrap_or(1))
}

/// Returns the paths of Node and of Askee's script.
fn locate() -> io::Result<(PathBuf, PathBuf)> {
    match (env!("ASKEE_NODE"), env!("ASKEE_SCRIPT")) {
        ("", script) => {
            let command = current_exe()?;
            let script = command.with_file_name(script);
            if !script.exists() {
                return Err(io::Error::other(format!("npm has removed Askee, so delete {}", command.display())));
            }
            // Rust searches this program's folder and then PATH, but not the current folder.
            Ok(("node.exe".into(), script))
        }
        (node, script) => {
            let base = var_os("LOCALAPPDATA").map(PathBuf::from).filter(|path| path.is_absolute());
            let folder =
                base.ok_or(io::Error::other("LOCALAPPDATA must name the folder with Askee"))?.join(FOLDER);
            Ok((folder.join(node), folder.join(script)))
        }
    }
}

/// Node receives the console's events too, and decides when to exit.
extern "system" fn wait_for_node(event: u32) -> i32 {
    if event < CTRL_CLOSE_EVENT {
        return 1;
    }
    // After these events, Windows ends the process as soon as its handler returns.
    loop {
        thread::park();
    }
}

/// Ends Node if a caller terminates this process. Programs that Node starts, such as an agent, are not affected.
fn end_with_this_process(child: &Child) {
    let flags = JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK;
    let limits = JobLimits { flags, ..JobLimits::default() };
    let length = size_of::<JobLimits>() as u32;
    // SAFETY: `limits` has the layout of its class. If the job cannot be created, the next call rejects its handle.
    unsafe {
        let job = CreateJobObjectW(null(), null());
        if SetInformationJobObject(job, JOB_OBJECT_EXTENDED_LIMIT_INFORMATION, &limits, length) != 0 {
            AssignProcessToJobObject(job, child.as_raw_handle());
        }
    }
}
