//! Starts a confined process and verifies its containment layers.

use super::inspect;
use super::sys::{self, Blocking};
use crate::platform::thread_loop::{ExitStatus, Role, StartedProcess};
use crate::report::Layer;
use std::ffi::{CStr, CString, c_char, c_int, c_short, c_void};
use std::fs::File;
use std::io::{self, Read};
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::path::Path;
use std::ptr::{null, null_mut};
use std::time::{Duration, Instant};

/// The descriptor numbers that the runner inherits in addition to stdin, stdout and stderr.
const CONTROL_FD: RawFd = 3;
const LIFELINE_FD: RawFd = 4;
const STATUS_FD: RawFd = 5;

const SETPGROUP: c_short = 0x0002;
const SETSIGDEF: c_short = 0x0004;
const SETSIGMASK: c_short = 0x0008;
const CLOEXEC_DEFAULT: c_short = 0x4000;

const POLL_INTERVAL: Duration = Duration::from_micros(500);
/// How long to wait for a process to stop. A process in an uninterruptible system call stops only
/// when that call returns.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Operations that the runner's sandbox profile must deny. The warden checks each with the kernel.
const DENIED: [&CStr; 6] =
    [c"file-read-data", c"file-write-data", c"network-outbound", c"process-fork", c"process-exec", c"mach-lookup"];

pub struct Spec<'a> {
    pub role: Role,
    pub program: &'a Path,
    pub control: &'a OwnedFd,
    /// CPU time limit, set only for the compiler.
    pub cpu_seconds: Option<u64>,
}

/// A confined process, which is killed and reaped on drop.
pub struct Process {
    pid: c_int,
    pub layers: Vec<Layer>,
    /// The write end of a pipe that closes when the warden exits. The runner then exits too.
    _lifeline: OwnedFd,
    end: Option<(ExitStatus, sys::RUsage)>,
}

/// Starts the program and waits until it has confined itself, which it does before reading any input.
pub fn start(spec: &Spec) -> io::Result<(Process, StartedProcess)> {
    let (child_input, input) = sys::make_pipe()?;
    let (output, child_output) = sys::make_pipe()?;
    let (child_lifeline, lifeline) = sys::make_pipe()?;
    let (status, child_status) = sys::make_pipe()?;
    let mode = if spec.role == Role::Runner { "confined" } else { "compile" };
    let seconds = spec.cpu_seconds.map(|seconds| seconds.to_string());
    let arguments: Vec<&str> = ["askee-runner", mode].into_iter().chain(seconds.as_deref()).collect();
    let descriptors = [
        (child_input.as_raw_fd(), 0),
        (child_output.as_raw_fd(), 1),
        (spec.control.as_raw_fd(), CONTROL_FD),
        (child_lifeline.as_raw_fd(), LIFELINE_FD),
        (child_status.as_raw_fd(), STATUS_FD),
    ];
    let pid = spawn(spec.program, &arguments, &descriptors)?;
    // From here on, any early return kills and reaps the child.
    let mut child = Process { pid, layers: Vec::new(), _lifeline: lifeline, end: None };
    drop((child_input, child_output, child_lifeline, child_status));
    let background = sys::make_background(pid);
    // The child writes one byte once its limits and sandbox are active, or closes the pipe on failure.
    File::from(status)
        .read_exact(&mut [0])
        .map_err(|_| io::Error::other("the runner could not confine itself (sandbox_init or rlimits)"))?;
    child.layers = layers(pid, background);
    let started = StartedProcess {
        role: spec.role,
        input: Box::new(File::from(input)),
        output: Box::new(File::from(output)),
        wait: Box::new(move || sys::wait_for_exit(pid)),
    };
    Ok((child, started))
}

/// Owns the attributes and the file actions for posix_spawn, and destroys them on drop.
struct Spawn {
    attributes: *mut c_void,
    actions: *mut c_void,
}

impl Spawn {
    fn new() -> io::Result<Self> {
        let mut spawn = Self { attributes: null_mut(), actions: null_mut() };
        // SAFETY: both are valid output pointers.
        unsafe {
            check_spawn(sys::posix_spawnattr_init(&raw mut spawn.attributes))?;
            check_spawn(sys::posix_spawn_file_actions_init(&raw mut spawn.actions))?;
        }
        Ok(spawn)
    }
}

impl Drop for Spawn {
    fn drop(&mut self) {
        // SAFETY: initialised, or null, which is ignored with an error.
        unsafe {
            sys::posix_spawnattr_destroy(&raw mut self.attributes);
            sys::posix_spawn_file_actions_destroy(&raw mut self.actions);
        }
    }
}

/// Converts the result of a posix_spawn function, which returns its errno directly.
fn check_spawn(error: c_int) -> io::Result<()> {
    if error == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(error)) }
}

/// Spawns a process that inherits only `descriptors`, given as pairs of the parent's and the
/// child's number. It inherits no environment, signal actions or signal mask.
fn spawn(program: &Path, arguments: &[&str], descriptors: &[(RawFd, RawFd)]) -> io::Result<c_int> {
    const O_WRONLY: c_int = 1;
    let path = CString::new(program.as_os_str().as_encoded_bytes())?;
    let arguments: Vec<CString> = arguments.iter().map(|text| CString::new(*text)).collect::<Result<_, _>>()?;
    let mut pointers: Vec<*const c_char> = arguments.iter().map(|text| text.as_ptr()).collect();
    pointers.push(null());
    let environment: [*const c_char; 1] = [null()];
    let (every_signal, no_signal) = (u32::MAX, 0u32);
    let mut spawn = Spawn::new()?;
    let mut pid = 0;
    // SAFETY: both objects are initialized. All strings and arrays are null-terminated and outlive the calls.
    unsafe {
        let (attributes, actions) = (&raw mut spawn.attributes, &raw mut spawn.actions);
        // Use a new process group in the warden's session. If the warden dies, the group is orphaned, and a
        // stopped member receives SIGHUP and SIGCONT.
        check_spawn(sys::posix_spawnattr_setflags(
            attributes,
            SETPGROUP | SETSIGDEF | SETSIGMASK | CLOEXEC_DEFAULT,
        ))?;
        check_spawn(sys::posix_spawnattr_setpgroup(attributes, 0))?;
        check_spawn(sys::posix_spawnattr_setsigdefault(attributes, &raw const every_signal))?;
        check_spawn(sys::posix_spawnattr_setsigmask(attributes, &raw const no_signal))?;
        for (from, to) in descriptors {
            check_spawn(sys::posix_spawn_file_actions_adddup2(actions, *from, *to))?;
        }
        check_spawn(sys::posix_spawn_file_actions_addopen(actions, 2, c"/dev/null".as_ptr(), O_WRONLY, 0))?;
        check_spawn(sys::posix_spawn(
            &raw mut pid,
            path.as_ptr(),
            actions,
            attributes,
            pointers.as_ptr(),
            environment.as_ptr(),
        ))?;
    }
    Ok(pid)
}

/// Verifies with the kernel that the process is confined as it claims.
fn layers(pid: c_int, background: io::Result<()>) -> Vec<Layer> {
    let allowed: Vec<_> = DENIED.iter().filter(|what| !inspect::is_denied(pid, Some(what))).collect();
    let sandbox = match (inspect::is_denied(pid, None), allowed.is_empty()) {
        (true, true) => Layer::enforced("sandbox", "deny default: no file, network, process or service"),
        (true, false) => Layer::missing("sandbox", format!("not denied: {allowed:?}")),
        (false, _) => Layer::missing("sandbox", "set, but not seen in force"),
    };
    let descriptors = match inspect::descriptors_of(pid) {
        Some(list) if list.iter().all(|fd| *fd <= STATUS_FD) => {
            Layer::enforced("own-descriptors", "pipes and the control page")
        }
        Some(list) => Layer::missing("own-descriptors", format!("has {list:?}")),
        None => Layer::missing("own-descriptors", "cannot look"),
    };
    let hardened = if inspect::is_hardened(pid) {
        Layer::enforced("hardened-runtime", "")
    } else {
        Layer::missing("hardened-runtime", "the runner is not signed for it")
    };
    vec![
        sandbox,
        descriptors,
        Layer::enforced("rlimits", "no core, file, process or further descriptor; as the runner says"),
        Layer::enforced("parent-death", "a thread of the runner at the end of a pipe; SIGHUP where it is stopped"),
        match background {
            Ok(()) => Layer::enforced("background", "PRIO_DARWIN_BG: processor, disk and network"),
            Err(error) => Layer::missing("background", error.to_string()),
        },
        hardened,
        Layer::missing("syscall-filter", "macOS has none beside the sandbox"),
        Layer::missing("memory-cap", "macOS has no hard limit of memory for a process"),
    ]
}

impl Process {
    /// Whether the kernel reports the process as sandboxed. A process can never leave its sandbox.
    pub fn is_sealed(&self) -> bool {
        inspect::is_denied(self.pid, None)
    }

    /// Reaps the process if it has exited, and returns its exit status.
    pub fn reap(&mut self, blocking: Blocking) -> Option<ExitStatus> {
        if self.end.is_none() {
            self.end = sys::collect(self.pid, blocking).and_then(|(status, usage)| {
                let end = match (status & 0x7f, status >> 8 & 0xff) {
                    (0, code) => ExitStatus::Exited(code as u32),
                    // Stopped, not ended.
                    (0x7f, _) => return None,
                    (signal, _) => ExitStatus::Signalled(signal as u32),
                };
                Some((end, usage))
            });
        }
        self.end.map(|(end, _)| end)
    }

    /// Returns CPU nanoseconds, resident bytes and peak bytes. Still available after the process has exited.
    pub fn measure(&self) -> (u64, u64, u64) {
        if let Some((_, usage)) = &self.end {
            return (usage.cpu_ns(), 0, usage.peak_bytes.unsigned_abs());
        }
        inspect::usage_of(self.pid).map_or((0, 0, 0), |info| {
            (inspect::nanoseconds(info.cpu_ticks()), info.footprint_bytes(), info.peak_footprint_bytes())
        })
    }

    /// Sends a signal. It has no effect on a process that has exited.
    pub fn signal(&self, signal: c_int) -> io::Result<()> {
        if self.end.is_some() { Ok(()) } else { sys::send_signal(self.pid, signal) }
    }

    /// Stops the process and blocks until it has stopped.
    pub fn stop(&self) -> Result<(), String> {
        let start = Instant::now();
        self.signal(sys::SIGSTOP).map_err(|error| error.to_string())?;
        while self.end.is_none() && !inspect::is_stopped(self.pid) {
            if start.elapsed() > TIMEOUT {
                return Err(format!("expected the work to stand still within {TIMEOUT:?}"));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.signal(sys::SIGKILL);
        // The warden installs no signal handlers, so this wait is not interrupted.
        let _ = self.reap(Blocking::Yes);
    }
}
