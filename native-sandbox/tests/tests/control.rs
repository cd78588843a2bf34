//! Tests of freezing, thawing, killing, limits, and cleanup after the parent exits.

use askee_native_tests::*;
use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

fn spinning(policy: &str) -> Warden {
    let mut warden = Warden::start(policy);
    warden.send_task(&task(&run("(loop $again (br $again))"), &[], None, &Limits::default()));
    warden.send_task(&frame(GO, &[]));
    while warden.used() < 20_000 {
        sleep(Duration::from_millis(5));
    }
    warden
}

fn children_of(pid: u32) -> Vec<u32> {
    let list = fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
    list.split_whitespace().filter_map(|child| child.parse().ok()).collect()
}

/// Whether the process can still execute: it exists, is no zombie and has no pending SIGKILL. On a busy machine a
/// killed process of idle priority may linger, but Linux runs none of its instructions.
fn is_alive(pid: u32) -> bool {
    const KILLED: u64 = 1 << 8;
    let status = fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
    let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
    let pending = |name| field(name).and_then(|mask| u64::from_str_radix(mask, 16).ok()).unwrap_or(0);
    let is_ending = field("State:").is_none_or(|state| state.starts_with(['Z', 'X']));
    !is_ending && (pending("SigPnd:") | pending("ShdPnd:")) & KILLED == 0
}

/// Waits until a just-frozen task's CPU clock stops, and returns how far the clock advanced
/// meanwhile.
///
/// Linux updates another process's clock only at a tick or a context switch, so a frozen task's
/// clock may advance once more, by the time since the last tick. The clock of a running task never
/// stops.
fn charged_until_stopped(warden: &mut Warden) -> Duration {
    let first = warden.used();
    let mut last = first;
    loop {
        sleep(Duration::from_millis(5));
        let now = warden.used();
        let charged = Duration::from_micros(now - first);
        if now == last {
            return charged;
        }
        assert!(charged < Duration::from_millis(100), "frozen work ran for {charged:?}");
        last = now;
    }
}

fn median(mut spans: Vec<Duration>) -> Duration {
    spans.sort();
    spans[spans.len() / 2]
}

#[test]
fn sbx_1_enforces_every_available_layer_before_a_task_starts() {
    let mut warden = Warden::start("cpu-percent 50");
    let report = String::from_utf8(warden.until(REPORT)).unwrap();
    assert!(report.starts_with(r#"{"tier":"contained""#), "{report}");
    for layer in [
        "user-namespace",
        "pid-namespace",
        "mount-namespace",
        "network-namespace",
        "ipc-namespace",
        "uts-namespace",
        "cgroup-namespace",
        "empty-root",
        "no-capabilities",
        "no-new-privileges",
        "parent-death",
        "data-limit",
        "process-limit",
        "stack-limit",
        "rlimits",
        "seccomp",
        "idle-priority",
        "no-nested-namespaces",
        "own-keyring",
        "memory-watch",
    ] {
        assert!(report.contains(&format!(r#"{{"name":"{layer}","state":"enforced""#)), "{layer}: {report}");
    }
}

#[test]
fn sbx_3_refuses_an_invalid_or_unsatisfiable_policy() {
    for policy in ["colour blue", "runner /nonexistent", "cpu-percent 0"] {
        let mut warden = Warden::start(policy);
        let (kind, payload) = warden.outcome();
        assert_eq!(kind, REFUSED, "{policy}");
        assert!(!payload.is_empty());
    }
}

#[test]
fn sbx_5_a_frozen_task_uses_no_cpu_time() {
    let mut warden = spinning("");
    let (mut spans, mut charges) = (Vec::new(), Vec::new());
    for _ in 0..50 {
        let start = Instant::now();
        warden.send(&frame(FREEZE, &[]));
        warden.until(FROZEN);
        spans.push(start.elapsed());
        charges.push(charged_until_stopped(&mut warden));
        warden.send(&frame(THAW, &[]));
        warden.until(THAWED);
        sleep(Duration::from_millis(2));
    }
    // Stopping itself takes a little kernel time.
    let charged = median(charges);
    assert!(charged < Duration::from_micros(500), "charged after FROZEN: {charged:?}");
    let median = median(spans);
    println!("freeze acknowledged after {median:?} (median of 50)");
}

#[test]
fn sbx_5_a_thousand_freezes_do_not_change_the_result() {
    let count = "(local $n i64) (loop $again (local.set $n (i64.add (local.get $n) (i64.const 1)))
        (br_if $again (i64.lt_u (local.get $n) (i64.const 1500000000))))
        (i64.store (i32.const 0) (local.get $n)) (call $output_write (i32.const 0) (i32.const 8))";
    let mut warden = Warden::start("");
    warden.send_task(&task(&run(count), &[], None, &Limits::default()));
    warden.send_task(&frame(GO, &[]));
    for _ in 0..1000 {
        warden.send(&frame(FREEZE, &[]));
        warden.send(&frame(THAW, &[]));
    }
    let outcome = warden.outcome();
    assert_eq!(result(&outcome).2, 1_500_000_000u64.to_le_bytes());
}

#[test]
fn sbx_5_kill_ends_the_task_and_the_warden() {
    let mut warden = spinning("");
    // The children are the runner and its reaper.
    let children = children_of(warden.child.id());
    assert!(!children.is_empty());
    warden.send(&frame(KILL, &[]));
    let exit = warden.until_exit();
    assert_eq!((exit[0], exit[5]), (1, 1), "killed by a signal, on request");
    warden.child.wait().unwrap();
    assert!(children.iter().all(|child| !is_alive(*child)));
}

/// Covers attempt 38 of the escape suite.
#[test]
fn sbx_5_no_process_survives_killing_the_warden_or_closing_its_stdin() {
    for how in ["kill", "close"] {
        let mut spans = Vec::new();
        for _ in 0..10 {
            let mut warden = spinning("");
            let children = children_of(warden.child.id());
            let start = Instant::now();
            if how == "kill" {
                warden.child.kill().unwrap()
            } else {
                drop(warden.child.stdin.take())
            }
            while children.iter().any(|child| is_alive(*child)) {
                assert!(start.elapsed() < Duration::from_secs(10), "{how}: {children:?} still there");
                sleep(Duration::from_micros(200));
            }
            spans.push(start.elapsed());
        }
        let median = median(spans);
        println!("{how}: gone after {median:?} (median of 10)");
    }
}

#[test]
fn gov_7_the_duty_cycle_never_exceeds_the_cpu_limit() {
    for percent in [10u64, 30] {
        let mut warden = spinning(&format!("cgroup none\ncpu-percent {percent}"));
        let (start, before) = (Instant::now(), warden.used());
        sleep(Duration::from_secs(2));
        let used = (warden.used() - before) as f64 / start.elapsed().as_micros() as f64 * 100.0;
        println!("asked {percent} %, got {used:.1} %");
        // On a busy machine a process of idle priority may get less, but never more.
        assert!(used < percent as f64 * 1.1 + 1.0, "asked {percent} %, got {used:.1} %");
    }
}

#[test]
fn gov_7_stops_a_runner_that_exceeds_its_memory_limit() {
    let mut warden = Warden::start("memory-bytes 33554432");
    let grow = wat_module_of_64_mib();
    let limits = Limits { memory_bytes: 64 << 20, ..Limits::default() };
    warden.send_task(&task(&grow, &[], None, &limits));
    warden.send_task(&frame(GO, &[]));
    let (kind, payload) = warden.outcome();
    let is_fault = kind == FAULT && payload[0] == 1;
    let is_killed = kind == EXIT && payload[5] == 3;
    assert!(is_fault || is_killed, "{kind}: {payload:?}");
}

fn wat_module_of_64_mib() -> Vec<u8> {
    let text = r#"(module (memory (export "memory") 1024 1024)
        (global (export "askee_fuel") (mut i64) (i64.const 0))
        (global (export "askee_stack") (mut i32) (i32.const 1000))
        (func (export "run") (memory.fill (i32.const 0) (i32.const 1) (i32.const 67108864))))"#;
    wat::parse_str(text).expect("a module")
}
