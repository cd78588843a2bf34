//! Measures how much CPU a task takes from a busy user program. The machine has one core, so the
//! program loses exactly the CPU time that the task gets.

use crate::experiments::{USER_GROUP, join, report_result, seconds, share};
use crate::sys;
use crate::warden::{DELEGATED, Warden};
use std::fs;
use std::thread::sleep;

/// A busy process that is killed when dropped.
pub struct Busy(i32);

impl Busy {
    /// Starts a process that runs a busy loop in the cgroup `group`.
    pub fn start(group: &str) -> Self {
        let _ = fs::create_dir(group);
        let group = group.to_owned();
        Self(sys::in_child(move || {
            join(&group);
            loop {
                std::hint::spin_loop();
            }
        }))
    }
}

impl Drop for Busy {
    fn drop(&mut self) {
        sys::send_signal(self.0, sys::SIGKILL);
        sys::reap(self.0, true);
    }
}

/// Measures a task's CPU share, in percent, beside a busy program in `group`.
fn beside(group: &str, mut warden: Warden) -> f64 {
    warden.until_running();
    let _program = Busy::start(group);
    sleep(seconds(1));
    share(&mut warden, seconds(4))
}

fn set_idle(idle: &str) -> bool {
    fs::write(format!("{DELEGATED}/cpu.idle"), idle).is_ok()
}

pub fn wins() {
    set_idle("0");
    let warden = Warden::start("spin", "");
    let is_seen = warden.has_layer("cgroup-idle");
    let how = warden.detail_of("cgroup-idle").to_owned();
    let got = beside(USER_GROUP, warden);
    report_result(
        "cgroup-idle",
        "next to nothing beside a busy program outside the delegated group",
        &format!("{got:.1} %; {how}"),
        is_seen && got < 5.0,
    );
    let warden = Warden::start("spin", "");
    // Reset the parent's idle flag. The task's own group is still idle, which has no effect against other subtrees.
    let is_set = set_idle("0");
    let got = beside(USER_GROUP, warden);
    report_result(
        "cgroup-idle control",
        "the same, only the task's own group idle",
        &format!("{got:.1} %"),
        is_set && got > 20.0,
    );
}

/// Checks the case in which the agent itself is inside the delegated cgroup. The warden must not
/// give that cgroup idle priority, which would slow the agent. It must report the layer
/// `cgroup-idle` as missing.
pub fn agent_inside() {
    set_idle("0");
    let leaf = format!("{DELEGATED}/leaf");
    let _ = fs::create_dir(&leaf);
    let agent = sys::in_child(|| {
        join(&format!("{DELEGATED}/leaf"));
        let warden = Warden::start("spin", "");
        let idle = fs::read_to_string(format!("{DELEGATED}/cpu.idle")).unwrap_or_default();
        report_result(
            "cgroup-idle refused",
            "missing where the agent is in that group too",
            warden.detail_of("cgroup-idle"),
            !warden.has_layer("cgroup-idle") && warden.has_layer("cgroup-cpu") && idle.trim() == "0",
        );
        drop(warden);
        0
    });
    sys::reap(agent, true);
    // Processes killed with the agent's warden may take a moment to exit.
    sleep(seconds(1));
    let _ = fs::remove_dir(leaf);
}
