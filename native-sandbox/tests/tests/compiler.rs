//! The compiler is confined like the runner: its tier is checked, its CPU share is limited, and it can be frozen.

use askee_native_tests::*;
use std::fs;
use std::process::Command;
use std::sync::LazyLock;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Test timeout. It is long because tasks have the lowest priority and wait on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);
/// The kernel CPU time that stopping a process may take, in µs.
const STOP_COST_US: u64 = 5_000;
static BOMB: LazyLock<Vec<u8>> = LazyLock::new(compile_bomb);

/// Starts a warden, sends it the encoded frames in `first`, and then loads a module that takes
/// seconds to compile.
fn compiling(policy: &str, first: &[u8]) -> Warden {
    let mut warden = Warden::start(&format!("cgroup none\ncompile-cpu-seconds 600\n{policy}"));
    warden.until(REPORT);
    warden.until_hello();
    warden.send(first);
    warden.send_task(&task(&BOMB, &[], None, &Limits::default()));
    warden
}

/// The /proc states of the warden's compiler processes. T means stopped.
fn compilers_of(warden: &Warden) -> Vec<char> {
    let pid = warden.child.id();
    let list = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
    let read = |child: &str, name: &str| fs::read_to_string(format!("/proc/{child}/{name}")).unwrap_or_default();
    let state = |child: &str| read(child, "stat").rsplit_once(") ").and_then(|(_, rest)| rest.chars().next());
    let children = list.split_ascii_whitespace();
    children.filter(|child| read(child, "cmdline").ends_with("\0compile\0")).filter_map(state).collect()
}

fn wait_for(what: &str, mut condition: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < TIMEOUT, "timed out: {what}");
        sleep(Duration::from_millis(10));
    }
}

/// Asserts that one compiler exists, is stopped, and uses no CPU time for half a second.
fn assert_frozen(warden: &mut Warden) {
    // On a busy machine the signal may be handled late, but no instruction runs before it.
    wait_for("it is stopped", || compilers_of(warden) == ['T']);
    sleep(Duration::from_millis(20));
    let before = warden.used();
    sleep(Duration::from_millis(500));
    let ran = warden.used() - before;
    assert!(ran < STOP_COST_US, "frozen, and ran for {ran} µs");
}

/// The test limits nested user namespaces to two. The warden and the runner take one each, so the
/// compiler gets none.
#[test]
fn sbx_3_refuses_to_compile_if_the_compiler_cannot_be_contained() {
    let mut shell = Command::new("/usr/bin/unshare");
    let allow = "echo \"$1\" > /proc/sys/user/max_user_namespaces &&
        exec unshare --user --map-user=1000 --map-group=1000 \"$0\"";
    shell.args(["--user", "--map-root-user", "/bin/sh", "-c", allow]).arg(program("askee-warden"));
    let outcome = |namespaces: &str, policy: &str| {
        let mut command = Command::new(shell.get_program());
        command.args(shell.get_args()).arg(namespaces);
        let mut warden = Warden::of(command, &format!("cgroup none\n{policy}"));
        let report = String::from_utf8(warden.until(REPORT)).unwrap();
        warden.send_task(&task(&run(""), &[], None, &Limits::default()));
        warden.send_task(&frame(GO, &[]));
        let (kind, payload) = warden.final_frame().unwrap_or_default();
        (report, kind, String::from_utf8_lossy(&payload).into_owned())
    };
    let (report, kind, message) = outcome("2", "");
    assert!(report.starts_with(r#"{"tier":"contained""#), "the runner is: {report}");
    let is_reported = message.contains("the compiler is not contained") && message.contains("user-namespace");
    assert!(kind == FAULT && is_reported, "{kind}: {message}");
    // Controls: enough namespaces, or a lower required tier.
    for (namespaces, policy) in [("3", ""), ("2", "tier process")] {
        let (_, kind, message) = outcome(namespaces, policy);
        assert_eq!(kind, RESULT, "{namespaces} {policy}: {message}");
    }
}

#[test]
fn gov_7_the_compiler_obeys_the_cpu_limit() {
    let mut warden = compiling("cpu-percent 10", &[]);
    wait_for("the compiler begins", || compilers_of(&warden).len() == 1);
    let (begun, before) = (Instant::now(), warden.used());
    wait_for("the compiler runs for a while", || warden.used() - before > 150_000);
    // Measure over several duty cycles, even on a busy machine.
    sleep(Duration::from_secs(1));
    let usage = warden.usage();
    let share = (usage[0] - before) as f64 / begun.elapsed().as_micros() as f64;
    assert_eq!(compilers_of(&warden).len(), 1, "the compiler is still running");
    assert!(share < 0.2, "{:.1} % of a processor", 100.0 * share);
    assert!(usage[3] > 0, "never throttled");
}

#[test]
fn sbx_5_the_compiler_freezes_and_resumes() {
    let mut warden = compiling("", &[]);
    wait_for("the compiler runs", || compilers_of(&warden).len() == 1);
    let before = warden.used();
    wait_for("it takes processor time", || warden.used() - before > 30_000);
    warden.send(&frame(FREEZE, &[]));
    warden.until(FROZEN);
    assert_frozen(&mut warden);
    warden.send(&frame(THAW, &[]));
    warden.until(THAWED);
    let before = warden.used();
    wait_for("it goes on", || warden.used() - before > 30_000);
}

#[test]
fn sbx_5_a_compiler_started_during_a_freeze_is_frozen_too() {
    let mut warden = compiling("", &frame(FREEZE, &[]));
    warden.until(FROZEN);
    wait_for("the compiler is there", || {
        warden.used();
        compilers_of(&warden).len() == 1
    });
    assert_frozen(&mut warden);
    warden.send(&frame(THAW, &[]));
    warden.until(THAWED);
    let before = warden.used();
    wait_for("it goes on", || warden.used() - before > 30_000);
}
