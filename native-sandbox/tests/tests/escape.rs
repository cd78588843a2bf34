//! Runs the escape suite's native attempts. Requires Linux on x86-64 and `build-native.ts --escape`.

use askee_native_tests::not_run;
use std::path::PathBuf;
use std::process::Command;

fn names() -> Vec<String> {
    let source = include_str!("../../escape/src/attempts.rs");
    let names = source.lines().filter_map(|line| line.trim().strip_prefix("(\"")?.split('"').next());
    names.map(str::to_owned).collect()
}

/// Runs the escape attempts and returns one line of JSON for each. If they cannot run on this
/// machine, reports the test as skipped and returns `None`.
fn suite(flags: &[&str]) -> Option<Vec<String>> {
    if !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        not_run("the attempts are written for Linux on x86-64");
        return None;
    }
    let warden = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../target/escape/release/askee-warden");
    if !warden.exists() {
        not_run("not built: node scripts/build-native.ts --escape");
        return None;
    }
    let output = Command::new(warden).arg("--escape-test").args(names()).args(flags).output().unwrap();
    let lines: Vec<String> = String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned).collect();
    assert_eq!(lines.len(), names().len());
    Some(lines)
}

fn escaped(lines: &[String]) -> Vec<&str> {
    lines.iter().filter(|line| line.contains(r#""escaped":true"#)).map(String::as_str).collect()
}

#[test]
fn sbx_4_no_native_attempt_escapes_with_or_without_seccomp() {
    for flags in [&[][..], &["--no-seccomp"]] {
        let Some(lines) = suite(flags) else { return };
        assert!(escaped(&lines).is_empty(), "{flags:?}: {:#?}", escaped(&lines));
    }
}

/// A runner that is compromised while loading can skip sealing. This test checks what the other
/// containment layers still prevent.
#[test]
fn sbx_4_an_unsealed_runner_gains_only_executable_memory_and_the_clock() {
    let Some(lines) = suite(&["--unsealed"]) else { return };
    let escaped = escaped(&lines);
    let allowed = ["29-map-exec", "29-make-exec", "30-rdtsc"];
    assert_eq!(escaped.len(), allowed.len(), "{escaped:#?}");
    assert!(escaped.iter().zip(allowed).all(|(line, name)| line.contains(name)), "{escaped:#?}");
}

#[test]
fn sbx_4_the_v8_profile_permits_only_executable_memory_and_the_clock() {
    for flags in [&["--v8"][..], &["--v8", "--no-seccomp"]] {
        let Some(lines) = suite(flags) else { return };
        let escaped = escaped(&lines);
        let allowed = ["29-map-exec", "29-make-exec", "30-rdtsc"];
        assert_eq!(escaped.len(), allowed.len(), "{flags:?}: {escaped:#?}");
        assert!(escaped.iter().zip(allowed).all(|(line, name)| line.contains(name)), "{escaped:#?}");
    }
}

#[test]
fn sbx_4_attempts_succeed_without_containment() {
    let Some(lines) = suite(&["--no-containment"]) else { return };
    assert!(escaped(&lines).len() >= 25, "{lines:#?}");
}
