//! Test builds only: runs native escape attempts instead of the runner, each in its own process. See
//! native-sandbox/README.md.

use super::process::{self, Confinement, ExitStatus, Spec};
use super::rlimits::ResourceLimits;
use super::supervisor::{Supervisor, now};
use super::{namespaces, open_runner, reserve_descriptors, sys};
use crate::policy::{ListedFile, Policy, Priority, Profile};
use crate::report::escape;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{self, Read};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::path::PathBuf;

const MEMORY_BYTES: u64 = 64 << 20;
const SIGSYS: i32 = 31;
/// Timeout of one attempt, in nanoseconds. It is long because an attempt that exceeds the memory
/// limit takes many seconds on a busy machine.
const TIMEOUT: u64 = 100_000_000_000;

/// Runs the attempts given as `[NAME | NUMBER]…` and prints one line of JSON for each. Returns 0 if all of them
/// ran.
///
/// - `--v8`: use the V8 profile.
/// - `--unsealed`: act as a runner that was compromised while loading and never seals itself.
/// - `--no-seccomp`: omit both filters.
/// - `--no-seal`: also keep the rights that the runner drops itself, which leaves namespaces and Landlock.
/// - `--no-containment`: omit every layer. The attempts should then succeed, which shows that they
///   work.
pub fn escape_test(arguments: &[String]) -> i32 {
    let has = |flag: &str| arguments.iter().any(|argument| argument == flag);
    let (confinement, mode) = if has("--no-containment") {
        (Confinement::None, "none")
    } else if has("--no-seal") {
        (Confinement::WithoutSeccomp, "not-sealed")
    } else if has("--no-seccomp") {
        (Confinement::WithoutSeccomp, "no-filter")
    } else if has("--unsealed") {
        (Confinement::Full, "unsealed")
    } else {
        (Confinement::Full, "full")
    };
    if reserve_descriptors().is_err() {
        return 1;
    }
    let names = match selected_attempts(arguments) {
        Ok(names) => names,
        Err(reason) => {
            eprintln!("{reason}");
            return 2;
        }
    };
    let outside = match Targets::prepare() {
        Ok(outside) => outside,
        Err(reason) => {
            eprintln!("nothing to reach outside: {reason}");
            return 1;
        }
    };
    // Without containment there is no separate root, and the profiles do not differ.
    let is_v8 = has("--v8") && confinement != Confinement::None;
    let profile = if is_v8 { Profile::V8 } else { Profile::Wasmtime };
    let mode = if is_v8 { format!("v8-{mode}") } else { mode.to_owned() };
    let mut code = 0;
    for name in &names {
        match attempt([name, &mode, &outside.token], profile, confinement) {
            Ok((outcome, by)) => println!(
                "{{\"attempt\":\"{}\",\"mode\":\"{mode}\",\"escaped\":{},\"by\":\"{by}\",\"outcome\":\"{}\"}}",
                escape(name),
                outcome.starts_with("SUCCEEDED"),
                escape(&outcome)
            ),
            Err(reason) => {
                eprintln!("{name}: {reason}");
                code = 1;
            }
        }
    }
    drop(outside);
    code
}

fn escape_program() -> Result<PathBuf, String> {
    let beside = std::env::current_exe().map_err(|error| error.to_string())?;
    Ok(beside.with_file_name("askee-escape"))
}

/// The attempts selected by name or number, or all of them if none was selected.
fn selected_attempts(arguments: &[String]) -> Result<Vec<String>, String> {
    let program = escape_program()?;
    let list = std::process::Command::new(program).arg("list").output().map_err(|error| error.to_string())?;
    let known = String::from_utf8(list.stdout).map_err(|error| error.to_string())?;
    let asked: Vec<&String> = arguments.iter().filter(|argument| !argument.starts_with("--")).collect();
    let is_asked = |name: &str| {
        asked.is_empty()
            || asked.iter().any(|asked| name == *asked || name.split('-').next() == Some(asked.as_str()))
    };
    Ok(known.lines().filter(|name| is_asked(name)).map(str::to_owned).collect())
}

/// Resources outside the sandbox that the attempts try to reach. Their names are unique, so runs can be
/// concurrent.
struct Targets {
    token: String,
    listener: PathBuf,
    _listeners: [UnixListener; 2],
    shared_memory: i64,
}

impl Targets {
    fn prepare() -> io::Result<Self> {
        let (number, shared_memory) = create_token()?;
        let token = format!("{number:016x}");
        let listener = PathBuf::from(format!("/tmp/askee-escape-{token}-listener"));
        let name = SocketAddr::from_abstract_name(format!("askee-escape-{token}"))?;
        let listeners = [UnixListener::bind_addr(&name)?, UnixListener::bind(&listener)?];
        // Create a private session keyring with one key. It disappears with this process.
        namespaces::leave_keyring()?;
        const ADD_KEY: i64 = 248;
        const SESSION: i64 = -3;
        let (kind, name) = (c"user", c"askee-escape");
        // SAFETY: C strings, one byte of payload, its length, a keyring.
        let key = unsafe { sys::syscall(ADD_KEY, kind.as_ptr(), name.as_ptr(), name.as_ptr(), 1usize, SESSION) };
        sys::check(key)?;
        Ok(Self { token, listener, _listeners: listeners, shared_memory })
    }
}

/// Returns a unique token and a System V shared memory segment whose key is the token's low 31 bits.
fn create_token() -> io::Result<(u64, i64)> {
    const SHMGET: i64 = 29;
    const CREATE_NEW: u64 = 0o3666;
    const EEXIST: i32 = 17;
    loop {
        let token = RandomState::new().build_hasher().finish();
        let key = token & 0x7fff_ffff;
        match sys::call(SHMGET, key, 4096, CREATE_NEW) {
            // Key 0 is IPC_PRIVATE, which another process cannot look up.
            Ok(segment) if key != 0 => return Ok((token, segment)),
            Ok(segment) => remove_shared_memory(segment),
            Err(error) if error.raw_os_error() == Some(EEXIST) => {}
            Err(error) => return Err(error),
        }
    }
}

fn remove_shared_memory(segment: i64) {
    const SHMCTL: i64 = 31;
    let _ = sys::call(SHMCTL, segment as u64, 0, 0);
}

impl Drop for Targets {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.listener);
        remove_shared_memory(self.shared_memory);
    }
}

/// The files mounted in the sandbox for attempts under the V8 profile: one executable, one not.
fn listed(profile: Profile) -> Result<Vec<ListedFile>, String> {
    if profile == Profile::Wasmtime {
        return Ok(Vec::new());
    }
    let own = std::env::current_exe().map_err(|error| error.to_string())?;
    let file =
        |inside: &str, outside, is_executable| ListedFile { inside: inside.to_owned(), outside, is_executable };
    Ok(vec![file("/lib64/interpreter", escape_program()?, true), file("/lib/listed", own, false)])
}

/// Runs one attempt. Returns its output and the layer that stopped it.
fn attempt(arguments: [&str; 3], profile: Profile, confinement: Confinement) -> Result<(String, String), String> {
    let program = open_runner(&Policy { runner: Some(escape_program()?), ..Policy::default() })?;
    let threads = if profile == Profile::V8 { 8 } else { 0 };
    let [name, mode, token] = arguments;
    let spec = Spec {
        program: &program,
        arguments: &["askee-escape", name, mode, token],
        profile,
        files: &listed(profile)?,
        bounds: ResourceLimits { memory_bytes: MEMORY_BYTES, cpu_seconds: None, threads },
        priority: Priority::Idle,
        control: None,
        group: None,
        confinement,
        cache_directory: None,
    };
    let mut child = process::start(&spec).map_err(|error| error.to_string())?;
    let output = child.output.take().ok_or("no output")?;
    let mut supervisor = Supervisor::new().map_err(|error| error.to_string())?;
    if confinement != Confinement::None {
        supervisor.watch(child, MEMORY_BYTES);
    } else {
        supervisor.watch(child, u64::MAX);
    }
    let start = now();
    while let Some(child) = &mut supervisor.runner {
        if child.reap(sys::WNOHANG).is_some() {
            break;
        }
        if now() - start > TIMEOUT {
            // The attempt was neither stopped nor successful, so the result is inconclusive.
            return Err(format!("not at its end after {} s", TIMEOUT / 1_000_000_000));
        }
        let mut ready =
            [sys::PollFd { fd: std::os::fd::AsRawFd::as_raw_fd(&child.pidfd), events: sys::POLLIN, revents: 0 }];
        sys::poll(&mut ready, supervisor.timeout()).map_err(|error| error.to_string())?;
        supervisor.on_timer();
    }
    let mut printed = String::new();
    match std::fs::File::from(output).read_to_string(&mut printed) {
        // The process has exited and its output is drained. In a control run, a leftover child may keep the pipe
        // open.
        Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
        read => drop(read.map_err(|error| error.to_string())?),
    }
    let printed = printed.trim().to_owned();
    let end = supervisor.runner.as_ref().and_then(|child| child.end).map(|(end, _)| end);
    let by = match end {
        Some(ExitStatus::Signalled(SIGSYS)) => "seccomp".to_owned(),
        _ if supervisor.over_memory => "memory-watch".to_owned(),
        Some(ExitStatus::Signalled(signal)) => format!("signal {signal}"),
        _ => match printed.strip_prefix("blocked errno ").map(str::parse) {
            Some(Ok(error)) => std::io::Error::from_raw_os_error(error).to_string(),
            _ => "nothing".to_owned(),
        },
    };
    let outcome = if printed.is_empty() { format!("killed: {by}") } else { printed };
    Ok((outcome, by))
}
