//! Starts a confined process and verifies its containment layers.

use super::cgroup::{self, Cgroup};
use super::confine::{self, Step};
use super::mounts::Root;
use super::priority::{self, Autogroup};
use super::reaper::Reaper;
use super::rlimits::{self, ResourceLimits};
use super::{namespaces, seccomp, sys};
use crate::policy::{ListedFile, Priority, Profile};
use crate::report::Layer;
use std::ffi::CString;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;

/// Interval between attempts to raise a killed process's priority. An attempt can fail because the
/// kernel accepts only one change of an autogroup's nice value per 100 ms.
pub const KILL_RETRY_NS: u64 = 10_000_000;

/// How strictly the process is confined. Variants other than `Full` exist only in test builds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confinement {
    Full,
    #[cfg(feature = "escape")]
    WithoutSeccomp,
    #[cfg(feature = "escape")]
    None,
}

impl Confinement {
    fn has_limits(self) -> bool {
        #[cfg(feature = "escape")]
        return self != Self::None;
        #[cfg(not(feature = "escape"))]
        true
    }
}

pub struct Spec<'a> {
    pub profile: Profile,
    pub program: &'a File,
    /// The only files that are visible in the process's root file system.
    pub files: &'a [ListedFile],
    pub arguments: &'a [&'a str],
    pub bounds: ResourceLimits,
    pub priority: Priority,
    pub control: Option<&'a OwnedFd>,
    pub group: Option<&'a Cgroup>,
    pub confinement: Confinement,
    /// The cache directory, in which a killed warden may leave a temporary file.
    pub cache_directory: Option<&'a Path>,
}

/// How a process ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExitStatus {
    Exited(i32),
    Signalled(i32),
}

/// A confined process; killed and reaped when dropped.
pub struct Process {
    pub pid: i32,
    pub pidfd: OwnedFd,
    /// The pipe ends that write to the process's stdin (`input`) and read its stdout (`output`).
    /// Each is `None` once closed.
    pub input: Option<OwnedFd>,
    pub output: Option<OwnedFd>,
    pub layers: Vec<Layer>,
    pub autogroup: Option<Autogroup>,
    /// The helper that cleans up if the warden is killed. Drop it only after this process's cgroup
    /// and files are gone.
    pub reaper: Option<Reaper>,
    in_group: bool,
    pub end: Option<(ExitStatus, sys::RUsage)>,
}

struct Channels {
    input: (OwnedFd, OwnedFd),
    output: (OwnedFd, OwnedFd),
    status: (OwnedFd, OwnedFd),
    gate: (OwnedFd, OwnedFd),
}

/// Starts the program. Each containment layer is either verified to be active or reported as
/// missing.
pub fn start(spec: &Spec) -> io::Result<Process> {
    if spec.confinement.has_limits() {
        rlimits::check_stack()?;
    }
    let channels =
        Channels { input: sys::pipe()?, output: sys::pipe()?, status: sys::pipe()?, gate: sys::pipe()? };
    let arguments: Vec<CString> =
        spec.arguments.iter().map(|text| CString::new(*text)).collect::<Result<_, _>>()?;
    let filter = spec.profile.loader();
    let root = Root::of(spec.files)?;
    let null = File::options().write(true).open("/dev/null")?;
    let group = spec.group.and_then(|group| group.open().ok());
    let group_fd = group.as_ref().map(AsRawFd::as_raw_fd);
    let (separate, forked) = fork(spec.confinement, group_fd)?;
    let namespaces::Forked::Parent { pid, pidfd } = forked else {
        confine::become_runner(&confine::Child {
            profile: spec.profile,
            root: &root,
            environment: spec.profile.environment(),
            input: channels.input.0.as_raw_fd(),
            output: channels.output.1.as_raw_fd(),
            errors: null.as_raw_fd(),
            status: channels.status.1.as_raw_fd(),
            gate: channels.gate.0.as_raw_fd(),
            other_gate_end: channels.gate.1.as_raw_fd(),
            control: spec.control.map(AsRawFd::as_raw_fd),
            program: spec.program.as_raw_fd(),
            arguments: &arguments,
            filter: &filter,
            bounds: spec.bounds,
            priority: spec.priority,
            separate: separate.is_ok(),
            confinement: spec.confinement,
        })
    };
    // From here on, any early return kills and reaps the child.
    let Channels { input, output, status, gate } = channels;
    let mut child = Process::of(pid, pidfd);
    // A blocking write to a process that does not read, because it is frozen or hostile, would block the only
    // thread that can freeze and kill it.
    sys::set_nonblocking(input.1.as_raw_fd())?;
    sys::set_nonblocking(output.0.as_raw_fd())?;
    (child.input, child.output, child.in_group) = (Some(input.1), Some(output.0), spec.group.is_some());
    drop((input.0, output.1, status.1, gate.0));
    if let (Some(group), None) = (spec.group, group_fd) {
        group.add(pid)?;
    }
    complete_handshake(&mut child, spec, separate, File::from(status.0), File::from(gate.1))?;
    Ok(child)
}

/// Forks into new namespaces. If the system forbids that, forks without namespaces and returns the
/// reason in the inner `Result`.
fn fork(confinement: Confinement, group: Option<i32>) -> io::Result<(Result<(), io::Error>, namespaces::Forked)> {
    #[cfg(feature = "escape")]
    if confinement == Confinement::None {
        return namespaces::fork(false, None).map(|forked| (Err(io::Error::other("a control")), forked));
    }
    let _ = confinement;
    match namespaces::fork(true, group) {
        Ok(forked) => Ok((Ok(()), forked)),
        Err(reason) => namespaces::fork(false, group).map(|forked| (Err(explain(reason)), forked)),
    }
}

/// Replaces the misleading text of ENOSPC, which here means that no more namespaces are allowed.
fn explain(reason: io::Error) -> io::Error {
    match reason.kind() {
        io::ErrorKind::StorageFull => io::Error::other("forbidden by a limit in /proc/sys/user"),
        _ => reason,
    }
}

/// The parent's side of confinement: maps the child's ids, collects the outcome of each confinement
/// step, and lets the child continue.
fn complete_handshake(
    child: &mut Process,
    spec: &Spec,
    separate: io::Result<()>,
    mut status: File,
    mut gate: File,
) -> io::Result<()> {
    let identity = match &separate {
        Ok(()) => namespaces::map_identity(child.pid),
        Err(reason) => Err(io::Error::new(reason.kind(), reason.to_string())),
    };
    // Open this now: it cannot be opened once the process is not dumpable.
    let opened = Autogroup::of(child.pid).map(|autogroup| child.autogroup = Some(autogroup));
    gate.write_all(&[u8::from(identity.is_ok())])?;
    let mut record = [0u8; 5];
    let mut layers = Vec::new();
    let mut limits = None;
    while status.read_exact(&mut record).is_ok() {
        let [step, error @ ..] = record;
        let error = i32::from_le_bytes(error);
        let Some(step) = Step::from_byte(step) else { return Err(io::ErrorKind::InvalidData.into()) };
        if step == Step::Start {
            return Err(io::Error::from_raw_os_error(error));
        }
        if step == Step::Rlimits {
            // The limits are verified in /proc after exec, which is more reliable than the child's report.
            limits = (error != 0).then(|| io::Error::from_raw_os_error(error));
            continue;
        }
        let reason = || io::Error::from_raw_os_error(error).to_string();
        layers.push(match error {
            0 => Layer::enforced(spec.profile.layer_of(step), ""),
            _ => Layer::missing(spec.profile.layer_of(step), reason()),
        });
        match step {
            Step::IdlePriority => layers.push(autogroup_layer(child.autogroup.as_ref(), &opened)),
            Step::ParentDeath => {
                let reaper = Reaper::start(child, spec.group, spec.cache_directory);
                layers.push(match &reaper {
                    Ok(_) => {
                        Layer::enforced("reaper", "hurries a killed warden's work, removes its group and draft")
                    }
                    Err(reason) => Layer::missing("reaper", reason.to_string()),
                });
                child.reaper = reaper.ok();
                gate.write_all(&[1])?;
            }
            _ => {}
        }
    }
    child.layers = namespace_layers(child.pid, identity.as_ref().err());
    child.layers.extend(layers);
    let is_root = identity.is_err() && sys::user_id() == 0;
    child.layers.extend(rlimits::layers(child.pid, spec.bounds, limits.as_ref(), is_root));
    check_status(child);
    Ok(())
}

/// Lowers the priority of the process's new session and reports the result.
fn autogroup_layer(autogroup: Option<&Autogroup>, opened: &io::Result<()>) -> Layer {
    match (autogroup.map(Autogroup::set_lowest_priority), opened) {
        (Some(Ok(())), _) => Layer::enforced("autogroup", "nice 19"),
        (Some(Err(error)), _) => Layer::missing("autogroup", format!("{error}; tried again")),
        (None, Err(error)) => Layer::missing("autogroup", error.to_string()),
        (None, Ok(())) => Layer::missing("autogroup", "not opened"),
    }
}

const NAMESPACES: [(&str, &str); 7] = [
    ("user-namespace", "user"),
    ("pid-namespace", "pid"),
    ("mount-namespace", "mnt"),
    ("network-namespace", "net"),
    ("ipc-namespace", "ipc"),
    ("uts-namespace", "uts"),
    ("cgroup-namespace", "cgroup"),
];

/// Verifies in /proc that the process's namespaces differ from the warden's.
fn namespace_layers(pid: i32, failed: Option<&io::Error>) -> Vec<Layer> {
    let layer = |(name, file): (&'static str, &str)| {
        if let Some(reason) = failed {
            return Layer::missing(name, reason.to_string());
        }
        let ours = fs::read_link(format!("/proc/self/ns/{file}"));
        match (ours, fs::read_link(format!("/proc/{pid}/ns/{file}"))) {
            (Ok(ours), Ok(theirs)) if ours != theirs => Layer::enforced(name, ""),
            (Ok(_), Ok(_)) => Layer::missing(name, "shared with the warden"),
            (Err(error), _) | (_, Err(error)) => Layer::missing(name, format!("cannot look: {error}")),
        }
    };
    NAMESPACES.into_iter().map(layer).collect()
}

/// Checks in /proc/PID/status that the restrictions that the child reported are really active.
fn check_status(child: &mut Process) {
    let status = fs::read_to_string(format!("/proc/{}/status", child.pid)).unwrap_or_default();
    let field = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        line.map(str::trim).unwrap_or("").to_owned()
    };
    let capabilities = ["CapInh", "CapPrm", "CapEff", "CapAmb"];
    let none = capabilities.iter().all(|name| field(name).bytes().all(|digit| digit == b'0'));
    let bounded = field("CapBnd").bytes().all(|digit| digit == b'0');
    let expectations = [
        ("no-capabilities", none && !status.is_empty()),
        ("no-new-privileges", field("NoNewPrivs") == "1"),
        ("seccomp", field("Seccomp") == "2"),
    ];
    for layer in &mut child.layers {
        let differs = expectations.iter().any(|(name, is_confirmed)| *name == layer.name && !is_confirmed);
        if differs && layer.is_enforced() {
            *layer = Layer::missing(layer.name, "set, but not seen in force");
        } else if layer.name == "no-capabilities" && layer.is_enforced() {
            let how = if bounded { "bounding set empty" } else { "bounding set not empty" };
            *layer = Layer::enforced(layer.name, how);
        }
    }
}

impl Process {
    pub fn of(pid: i32, pidfd: OwnedFd) -> Self {
        let (input, output, layers) = (None, None, Vec::new());
        Self { pid, pidfd, input, output, layers, autogroup: None, reaper: None, in_group: false, end: None }
    }

    /// Whether /proc confirms that the process has sealed itself: it has a second seccomp filter
    /// and cannot open descriptors.
    pub fn is_sealed(&self) -> bool {
        seccomp::own_filters_of(self.pid).is_none_or(|count| count >= 2) && rlimits::cannot_open_files(self.pid)
    }

    /// Reaps the process if it has exited, and returns its exit status. `options` are those of wait4(2).
    pub fn reap(&mut self, options: i32) -> Option<ExitStatus> {
        if self.end.is_none() {
            let waited = sys::wait(self.pid, options);
            let end = match waited {
                Ok(Some((status, usage))) if status & 0x7f == 0 => {
                    Some((ExitStatus::Exited(status >> 8 & 0xff), usage))
                }
                Ok(Some((status, usage))) if status & 0xff != 0x7f => {
                    Some((ExitStatus::Signalled(status & 0x7f), usage))
                }
                _ => None,
            };
            self.end = end;
        }
        self.end.map(|(end, _)| end)
    }

    /// The CPU time used so far. Still available after the process has exited.
    pub fn cpu_ns(&self) -> u64 {
        match &self.end {
            Some((_, usage)) => usage.cpu_ns(),
            None => sys::clock(sys::cpu_clock_of(self.pid)).unwrap_or(0),
        }
    }

    pub fn kill(&self) {
        if self.end.is_none() {
            priority::restore_priority(self.pid, self.autogroup.as_ref());
            let _ = sys::send_signal(self.pid, sys::SIGKILL);
            if self.in_group && !sys::has_ended(self.pidfd.as_raw_fd(), Some(KILL_RETRY_NS)).unwrap_or(true) {
                cgroup::release(self.pid);
            }
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        while self.end.is_none() && self.reap(sys::WNOHANG).is_none() {
            self.kill();
            let _ = sys::has_ended(self.pidfd.as_raw_fd(), Some(KILL_RETRY_NS));
        }
    }
}
