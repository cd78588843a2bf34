//! The warden's own memory stays bounded, whatever the runner and the compiler send.

use askee_native_tests::*;
use std::fs;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

const MIB: u64 = 1024 * 1024;
const COMPILE_BYTES: u32 = 64 * 1024 * 1024;
/// The upper bound on the warden's memory use, as stated in docs/security/containment.md.
const BOUND: u64 = (64 + 1026) * MIB + COMPILE_BYTES as u64;
/// Test timeout. It is long because tasks have the lowest priority and wait on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Starts a warden with a hostile runner that floods it with logs, and a compiler that emits
/// `code_bytes` of code.
fn flooded(code_bytes: u32) -> Option<Warden> {
    let program = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../target/escape/release/askee-escape");
    if !program.exists() {
        not_run("not built: node scripts/build-native.ts --escape");
        return None;
    }
    let policy = format!("runner {}\ncompile-memory-bytes {COMPILE_BYTES}", program.display());
    let mut warden = Warden::start(&policy);
    warden.until(REPORT);
    warden.send_task(&task(&code_bytes.to_le_bytes(), &[], None, &Limits::default()));
    Some(warden)
}

/// Reads a row of the warden's /proc/PID/status, in bytes.
fn status_bytes(warden: &Warden, row: &str) -> u64 {
    let status = fs::read_to_string(format!("/proc/{}/status", warden.child.id())).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(row)?.strip_prefix(':')).unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() * 1024
}

#[test]
fn sbx_1_warden_memory_stays_bounded_when_compiler_and_runner_flood_it() {
    let Some(mut warden) = flooded(COMPILE_BYTES) else { return };
    let limits = fs::read_to_string(format!("/proc/{}/limits", warden.child.id())).unwrap();
    let row = limits.lines().find(|line| line.starts_with("Max data size")).unwrap();
    assert_eq!(row.split_ascii_whitespace().nth(3), Some(BOUND.to_string().as_str()), "{row}");

    // The test does not read the runner's output and the runner does not read the code, so the warden must buffer
    // both.
    let begun = Instant::now();
    while status_bytes(&warden, "VmRSS") < u64::from(COMPILE_BYTES) {
        assert!(begun.elapsed() < TIMEOUT, "the code never came");
        sleep(Duration::from_millis(5));
    }
    for _ in 0..50 {
        assert!(status_bytes(&warden, "VmData") <= BOUND);
        sleep(Duration::from_millis(10));
    }
    let peak = status_bytes(&warden, "VmHWM");
    assert!(peak < u64::from(COMPILE_BYTES) + 32 * MIB, "{peak} bytes: the code was held more than once");
    // The warden still responds.
    warden.used();
}

#[test]
fn sbx_1_rejects_compiled_code_above_the_compiler_memory_limit() {
    let Some(mut warden) = flooded(COMPILE_BYTES + 1) else { return };
    let (kind, payload) = warden.outcome();
    let message = String::from_utf8_lossy(&payload);
    assert_eq!((kind, payload[0]), (FAULT, 0), "{message}");
    assert!(message.contains("compiler"), "{message}");
}
