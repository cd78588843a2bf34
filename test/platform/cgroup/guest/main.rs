//! The init process of a small virtual machine with cgroup controllers. It runs wardens under a delegated group, prints
//! one `@@ JSON` line per experiment on the console, and powers off. Built by test/platform/cgroup/measure.ts.

mod apparmor;
mod deaths;
mod experiments;
mod foreground;
mod own;
mod sys;
mod warden;

use std::fs;
use std::panic::catch_unwind;

const GROUPS: &str = "/sys/fs/cgroup";

fn main() {
    if !sys::leave_initramfs_root() {
        println!("the first root stays");
    }
    for (kind, target) in
        [("proc", "/proc"), ("sysfs", "/sys"), ("devtmpfs", "/dev"), ("tmpfs", "/tmp"), ("cgroup2", GROUPS)]
    {
        sys::mount_at(kind, target);
    }
    for name in fs::read_to_string("/modules/order").unwrap_or_default().lines() {
        if !sys::load_module(&format!("/modules/{name}")) {
            println!("module {name} was not loaded");
        }
    }
    let _ = fs::write(format!("{GROUPS}/cgroup.subtree_control"), "+cpu +memory +pids +io");
    for group in ["askee", "person"] {
        let _ = fs::create_dir(format!("{GROUPS}/{group}"));
    }
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    println!("@@ {{\"kernel\":\"{}\"}}", kernel.trim());
    // An optional prefix that selects experiments by name.
    let only = fs::read_to_string("/task/only").unwrap_or_default();
    for (name, experiment) in experiments::ALL.iter().filter(|(name, _)| name.starts_with(only.trim())) {
        if catch_unwind(experiment).is_err() {
            experiments::report_result(name, "an experiment that ends", "a panic", false);
        }
    }
    println!("@@ {{\"end\":true}}");
    sys::power_off()
}
