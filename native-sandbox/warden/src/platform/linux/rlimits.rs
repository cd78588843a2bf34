//! The limits of setrlimit(2), which apply with or without cgroups. The child sets as many as it can, and the
//! warden verifies them in /proc.

use super::sys;
use crate::cache;
use crate::report::Layer;
use std::fs;
use std::io;

/// A resource limit: its `RLIMIT_*` number, its row in /proc/PID/limits, and its value for a task.
struct Limit {
    resource: u32,
    row: &'static str,
    max: u64,
}

const fn limit(resource: u32, row: &'static str, max: u64) -> Limit {
    Limit { resource, row, max }
}

/// Stack size of the main thread. A task may use at most half of the stack.
pub const STACK_BYTES: u64 = 16 * 1024 * 1024;
const OPEN_FILES: u64 = 16;
/// Descriptor limit of V8's runner. Node needs about twenty, and can open no more once it is sealed.
const OPEN_FILES_OF_V8: u64 = 64;
/// The RLIMIT_NICE value that allows only nice 19. With a limit of 0, the warden could not move a
/// killed task out of SCHED_IDLE.
const NICEST: u64 = 1;

const STACK: Limit = limit(3, "Max stack size", STACK_BYTES);
const OTHERS: [Limit; 8] = [
    limit(1, "Max file size", 0),
    limit(4, "Max core file size", 0),
    limit(8, "Max locked memory", 0),
    limit(10, "Max file locks", 0),
    limit(11, "Max pending signals", 16),
    limit(12, "Max msgqueue size", 0),
    limit(13, "Max nice priority", NICEST),
    limit(14, "Max realtime priority", 0),
];

/// Limits private writable memory. Address space is not limited, because the engine reserves large ranges.
fn data(bytes: u64) -> Limit {
    limit(2, "Max data size", bytes)
}

/// Limits processes and threads. The kernel does not enforce this for the host's root user.
fn processes(max: u64) -> Limit {
    limit(6, "Max processes", max)
}

fn open_files(max: u64) -> Limit {
    limit(7, "Max open files", max)
}

/// Limits CPU time, in seconds.
fn cpu_time(seconds: u64) -> Limit {
    limit(0, "Max cpu time", seconds)
}

/// The resource limits that vary between processes.
#[derive(Clone, Copy)]
pub struct ResourceLimits {
    /// Limit on private writable memory.
    pub memory_bytes: u64,
    /// CPU time limit. `None` keeps the inherited limit.
    pub cpu_seconds: Option<u64>,
    /// How many threads V8 may start. 0 for a single-threaded process.
    pub threads: u64,
}

impl ResourceLimits {
    fn processes(self) -> Limit {
        // The main thread counts too. A limit of 0 forbids new threads without affecting the existing one.
        processes(if self.threads == 0 { 0 } else { self.threads + 1 })
    }

    fn open_files(self) -> Limit {
        open_files(if self.threads == 0 { OPEN_FILES } else { OPEN_FILES_OF_V8 })
    }

    /// All limits in the order in which they are set. Those that protect the machine most come first.
    fn limits(self) -> impl Iterator<Item = Limit> {
        let first = self.cpu_seconds.map(cpu_time).into_iter();
        [data(self.memory_bytes)]
            .into_iter()
            .chain(first)
            .chain([self.processes(), STACK, self.open_files()])
            .chain(OTHERS)
    }
}

/// The warden's memory allowance for I/O buffers, including a task's pending output.
const WARDEN_BYTES: u64 = 64 * 1024 * 1024;
/// The warden's memory allowance for two copies of a module: in the LOAD and the MODULE frame.
const MODULES_BYTES: u64 = 2 * 513 * 1024 * 1024;

/// Limits the warden's own memory, in which it buffers its children's output. Each buffer has its
/// own size limit, so this only guards against bugs: the warden and its task then die before the
/// machine runs out of memory. The hard limit is left unchanged, so that the children can set their
/// own limits.
pub fn limit_warden_memory(compile_memory_bytes: u64) -> io::Result<()> {
    let Limit { resource, max, .. } =
        data(WARDEN_BYTES + MODULES_BYTES + compile_memory_bytes.min(cache::MAX_BYTES as u64));
    let hard = sys::hard_limit(resource)?;
    sys::set_limits(resource, max.min(hard), hard)
}

/// Applies the resource limits in the child process. If the child inherited a lower hard limit,
/// that limit is kept. Tries every limit even after a failure, and returns the first error.
pub fn apply(bounds: ResourceLimits, has_user_namespace: bool) -> io::Result<()> {
    let mut result = Ok(());
    for Limit { resource, max, .. } in bounds.limits() {
        // Without a user namespace all of the user's processes count, so V8 could not start its threads. Its seal
        // sets this limit to 0 before a task arrives.
        if resource == bounds.processes().resource && max > 0 && !has_user_namespace {
            continue;
        }
        let set = sys::hard_limit(resource).and_then(|hard| sys::limit(resource, max.min(hard)));
        result = result.and(set);
    }
    result
}

/// Fails if the hard stack limit is too low, because a task could then overflow the stack here but succeed on
/// other nodes. Only an administrator can raise a hard limit.
pub fn check_stack() -> io::Result<()> {
    enough_stack(sys::hard_limit(STACK.resource)?)
}

fn enough_stack(hard: u64) -> io::Result<()> {
    if hard >= STACK_BYTES {
        return Ok(());
    }
    Err(io::Error::other(format!(
        "the hard limit of the stack is {hard} bytes here, and a task needs {STACK_BYTES}, or it would fail where it \
         succeeds on other machines; raise it (ulimit -Hs, LimitSTACK= of the service)"
    )))
}

/// Whether /proc shows that the soft and hard limits on open files are both 0.
pub fn cannot_open_files(pid: i32) -> bool {
    let table = fs::read_to_string(format!("/proc/{pid}/limits"));
    table.is_ok_and(|table| limits_of(&table, open_files(0).row) == Some((0, 0)))
}

/// Verifies the limits in /proc and reports them as layers. `child_error` is the error that the child reported,
/// and `is_root` is whether the task runs as the host's root user.
pub fn layers(pid: i32, bounds: ResourceLimits, child_error: Option<&io::Error>, is_root: bool) -> Vec<Layer> {
    let table = fs::read_to_string(format!("/proc/{pid}/limits")).map_err(|error| format!("cannot look: {error}"));
    verify(table.as_deref(), bounds, child_error, is_root)
}

fn verify(
    table: Result<&str, &String>,
    bounds: ResourceLimits,
    child_error: Option<&io::Error>,
    is_root: bool,
) -> Vec<Layer> {
    let because = child_error.map_or(String::new(), |error| format!(" ({error})"));
    let check = |limit: &Limit| {
        let found = table.map_err(String::clone)?;
        match limits_of(found, limit.row) {
            Some((_, hard)) if hard <= limit.max => Ok(hard),
            Some((_, u64::MAX)) => Err(format!("{}: none, expected {}{because}", limit.row, limit.max)),
            Some((_, hard)) => Err(format!("{}: {hard}, expected {}{because}", limit.row, limit.max)),
            None => Err(format!("{}: not shown by the kernel", limit.row)),
        }
    };
    let layer = |name, limit: &Limit, unit: &str| match check(limit) {
        Ok(hard) if hard == limit.max => Layer::enforced(name, format!("{hard} {unit}")),
        Ok(hard) => Layer::enforced(name, format!("{hard} {unit}, inherited; {} asked for", limit.max)),
        Err(reason) => Layer::missing(name, reason),
    };
    let mut layers = vec![layer("data-limit", &data(bounds.memory_bytes), "bytes")];
    layers.extend(bounds.cpu_seconds.map(|seconds| layer("cpu-time-limit", &cpu_time(seconds), "s")));
    layers.push(match is_root {
        true => Layer::missing("process-limit", "the kernel does not hold root to it"),
        false => layer("process-limit", &bounds.processes(), "processes"),
    });
    layers.push(layer("stack-limit", &STACK, "bytes"));
    let failed: Vec<String> =
        OTHERS.iter().chain([&bounds.open_files()]).filter_map(|limit| check(limit).err()).collect();
    layers.push(match failed.is_empty() {
        true => Layer::enforced("rlimits", "core, files, locks, signals, queues, priority"),
        false => Layer::missing("rlimits", failed.join("; ")),
    });
    layers
}

/// Parses the soft and hard limit from a row of /proc/PID/limits. `u64::MAX` means unlimited.
fn limits_of(table: &str, row: &str) -> Option<(u64, u64)> {
    let rest = table.lines().find_map(|line| line.strip_prefix(row)).filter(|rest| rest.starts_with(' '))?;
    let mut words = rest.split_ascii_whitespace().map(|word| match word {
        "unlimited" => Some(u64::MAX),
        number => number.parse().ok(),
    });
    Some((words.next()??, words.next()??))
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: ResourceLimits = ResourceLimits { memory_bytes: 1 << 26, cpu_seconds: Some(30), threads: 0 };
    const NAMES: [&str; 5] = ["data-limit", "cpu-time-limit", "process-limit", "stack-limit", "rlimits"];

    /// Builds a /proc/PID/limits table with the given rows overridden.
    fn table(changes: &[(&str, &str)]) -> String {
        let mut out =
            String::from("Limit                     Soft Limit           Hard Limit           Units     \n");
        for Limit { row, max, .. } in BOUNDS.limits() {
            let value =
                changes.iter().find(|(name, _)| *name == row).map_or(max.to_string(), |(_, to)| (*to).into());
            out += &format!("{row:<25} {value:<20} {value:<20} units\n");
        }
        out
    }

    fn missing(table: Result<&str, &String>, is_root: bool) -> Vec<&'static str> {
        let layers = verify(table, BOUNDS, None, is_root);
        assert_eq!(layers.iter().map(|layer| layer.name).collect::<Vec<_>>(), NAMES);
        layers.iter().filter(|layer| !layer.is_enforced()).map(|layer| layer.name).collect()
    }

    #[test]
    fn sbx_3_verifies_each_limit_against_proc() {
        assert!(missing(Ok(&table(&[])), false).is_empty());
        for (row, name) in [
            ("Max data size", "data-limit"),
            ("Max cpu time", "cpu-time-limit"),
            ("Max processes", "process-limit"),
            ("Max stack size", "stack-limit"),
            ("Max locked memory", "rlimits"),
            ("Max realtime priority", "rlimits"),
        ] {
            for value in ["unlimited", "99999999999", "what"] {
                assert_eq!(missing(Ok(&table(&[(row, value)])), false), [name], "{row} {value}");
            }
        }
        assert_eq!(missing(Ok(""), false), NAMES);
        assert_eq!(missing(Err(&"gone".to_owned()), false), NAMES);
        assert_eq!(missing(Ok(&table(&[])), true), ["process-limit"], "root is exempt from the process limit");
    }

    #[test]
    fn sbx_3_keeps_and_reports_a_lower_inherited_limit() {
        let layers = verify(Ok(&table(&[("Max data size", "4096"), ("Max cpu time", "1")])), BOUNDS, None, false);
        let expected = [
            Layer::enforced("data-limit", "4096 bytes, inherited; 67108864 asked for"),
            Layer::enforced("cpu-time-limit", "1 s, inherited; 30 asked for"),
        ];
        assert_eq!(layers[..2], expected);
    }

    #[test]
    fn sbx_1_sealing_requires_soft_and_hard_open_file_limits_of_zero() {
        let mut child = std::process::Command::new("sleep").arg("60").spawn().unwrap();
        let pid = child.id() as i32;
        let seen = [[16, 16], [0, 16], [0, 0]].map(|both: [u64; 2]| {
            let call = i64::from(askee_filter::sysno::PRLIMIT64);
            let (files, nothing) = (u64::from(open_files(0).resource), std::ptr::null::<u64>());
            // SAFETY: a valid `struct rlimit`, and a null pointer for the old limit.
            sys::check(unsafe { sys::syscall(call, u64::from(child.id()), files, both.as_ptr(), nothing) })
                .unwrap();
            cannot_open_files(pid)
        });
        child.kill().unwrap();
        child.wait().unwrap();
        assert_eq!((seen, cannot_open_files(pid)), ([false, false, true], false));
    }

    #[test]
    fn wsm_1_rejects_a_hard_stack_limit_below_the_required_size() {
        assert!(enough_stack(STACK_BYTES).is_ok() && enough_stack(u64::MAX).is_ok());
        let reason = enough_stack(STACK_BYTES - 1).unwrap_err().to_string();
        assert!(reason.contains("16777215") && reason.contains("ulimit -Hs"), "{reason}");
    }
}
