//! Tests the profile in installers/linux/apparmor: it loads, confines a task, and denies access on its own.

use crate::experiments::report_result;
use crate::sys;
use crate::warden::{FAULT, RESULT, RUNNER, Warden};
use std::fs;
use std::net::UdpSocket;
use std::process::Command;

const PARSER: &str = "/usr/sbin/apparmor_parser";
const PROFILE: &str = "/etc/apparmor.d/askee";
const SECURITY: &str = "/sys/kernel/security";
const LABEL: &str = "askee-runner//&askee-warden";
const V8_LABEL: &str = "askee-v8//&askee-warden";

/// Returns why AppArmor cannot be tested, or `None` if it can.
fn missing() -> Option<&'static str> {
    sys::mount_at("securityfs", SECURITY);
    if !fs::exists(PARSER).unwrap_or(false) {
        Some("apparmor_parser is not installed on the host")
    } else if !fs::exists(format!("{SECURITY}/apparmor/.replace")).unwrap_or(false) {
        Some("no AppArmor in this kernel")
    } else {
        None
    }
}

/// Returns the names of the layers that a warden reports as missing.
fn missing_layers(report: &str) -> Vec<String> {
    let layers = report.split("{\"name\":\"").filter(|layer| layer.contains("\"state\":\"missing\""));
    layers.filter_map(|layer| layer.split('"').next()).map(str::to_owned).collect()
}

pub fn profile() {
    if let Some(why) = missing() {
        return println!("@@ {{\"notRun\":\"AppArmor: {why}\"}}");
    }
    let before = missing_layers(&Warden::start("quick", "cpu-percent 25").report);
    let v8_before = v8_task();
    report_result(
        "V8 without AppArmor",
        "done",
        &format!("missing: {:?}; RESULT {}", v8_before.missing_layers, v8_before.is_done),
        v8_before.is_done,
    );
    let loaded = Command::new(PARSER).args(["--replace", "--skip-cache", PROFILE]).output();
    let stderr =
        loaded.as_ref().map_or_else(ToString::to_string, |output| String::from_utf8_lossy(&output.stderr).into());
    let is_loaded = loaded.is_ok_and(|output| output.status.success());
    report_result("apparmor_parser", "the profile is loaded", &format!("{is_loaded} {stderr}"), is_loaded);

    let mut warden = Warden::start("quick", "cpu-percent 25");
    let label = warden.detail_of("apparmor").to_owned();
    let after = missing_layers(&warden.report);
    let lost: Vec<&String> = after.iter().filter(|name| !before.contains(name)).collect();
    warden.finish();
    let result = warden.has_sent(RESULT);
    report_result(
        "task under AppArmor",
        "held by both profiles, no other layer lost, and done",
        &format!("{label}; lost {lost:?}; RESULT {result}"),
        label == LABEL && lost.is_empty() && result && before.iter().any(|name| name == "apparmor"),
    );
    let v8 = v8_task();
    let lost: Vec<&String> =
        v8.missing_layers.iter().filter(|name| !v8_before.missing_layers.contains(name)).collect();
    report_result(
        "V8 under AppArmor",
        "held by both profiles, no other layer lost, and done",
        &format!("{}; lost {lost:?}; RESULT {}", v8.label, v8.is_done),
        v8.label == V8_LABEL && lost.is_empty() && v8.is_done,
    );
    denied();
    tries("apparmor control", "the same without the profile: nothing refused", "unconfined", |refused| {
        refused == 0
    });
    tries("apparmor alone", "a file, a socket and a program refused", "askee-runner", |refused| refused == TRIES);
    tries("apparmor of V8 alone", "refused too", "askee-v8", |refused| refused == TRIES);
    tries("apparmor of the warden", "refused too", "askee-warden", |refused| refused == TRIES);
}

/// The outcome of a task in V8.
struct V8Task {
    label: String,
    missing_layers: Vec<String>,
    is_done: bool,
}

fn v8_task() -> V8Task {
    let policy = fs::read_to_string("/task/v8.policy").expect("a policy");
    let mut warden = Warden::start("quick", &policy);
    // Node does not exit after the task; it waits to be killed.
    while !warden.has_sent(RESULT) && !warden.has_sent(FAULT) && warden.until(&[RUNNER]).0 == RUNNER {}
    V8Task {
        label: warden.detail_of("apparmor").to_owned(),
        missing_layers: missing_layers(&warden.report),
        is_done: warden.has_sent(RESULT),
    }
}

const TRIES: i32 = 3;

/// Tries three forbidden operations with the AppArmor `profile` as the only restriction, and
/// reports how many were denied.
fn tries(name: &str, asked: &str, profile: &'static str, holds: impl Fn(i32) -> bool) {
    let child = sys::in_child(|| {
        if profile != "unconfined"
            && fs::write("/proc/self/attr/current", format!("changeprofile {profile}")).is_err()
        {
            return 100;
        }
        let is_refused = |result: std::io::Result<()>| {
            i32::from(result.is_err_and(|error| error.kind() == std::io::ErrorKind::PermissionDenied))
        };
        is_refused(fs::read("/etc/apparmor.d/askee").map(drop))
            + is_refused(UdpSocket::bind("0.0.0.0:0").map(drop))
            + is_refused(Command::new(PARSER).arg("--version").output().map(drop))
    });
    let refused = sys::reap(child, true).unwrap_or(-1);
    report_result(name, asked, &format!("{refused} of {TRIES} refused"), holds(refused));
}

/// Prints the kernel's AppArmor denials, to help when changing the profile.
fn denied() {
    for line in sys::kernel_log().lines().filter(|line| line.contains("apparmor=\"DENIED\"")) {
        println!("{line}");
    }
}
