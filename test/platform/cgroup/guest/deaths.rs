//! Measures how quickly a task ends, and what it leaves behind, when its warden receives a KILL
//! frame or when the warden or the agent is killed with SIGKILL.

use crate::experiments::{USER_GROUP, report_result, seconds};
use crate::foreground::Busy;
use crate::sys;
use crate::warden::{DELEGATED, EXIT, KILL, Warden};
use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

const ROUNDS: usize = 9;
/// How many times each type of process is killed.
const DEATHS: usize = 25;
/// Time limit for a task to end, in milliseconds. The requirement is 100 ms, but a virtual machine
/// without KVM is slower. A process left in the idle cgroup would take 5 to 70 seconds beside a
/// busy program.
const LIMIT: f64 = 1000.0;

/// Counts the existing task cgroups.
fn groups() -> usize {
    let entries = fs::read_dir(DELEGATED).into_iter().flatten().flatten();
    entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("askee-")).count()
}

/// Starts a task. If `program` names a cgroup, also starts a busy loop in that cgroup. The task
/// starts first, because beside the loop it would get hardly any CPU time.
fn running(program: Option<&str>) -> (Warden, Option<Busy>) {
    let mut warden = Warden::start("spin", "");
    warden.until_running();
    let busy = program.map(Busy::start);
    sleep(Duration::from_millis(300));
    (warden, busy)
}

fn milliseconds(start: Instant) -> f64 {
    start.elapsed().as_secs_f64() * 1000.0
}

/// Milliseconds until the group is empty after kill -9 of its warden.
fn kill_warden(program: Option<&str>) -> f64 {
    let (mut warden, _busy) = running(program);
    let group = warden.group();
    let start = Instant::now();
    let _ = warden.child.kill();
    while !fs::read_to_string(format!("{group}/cgroup.procs")).unwrap_or_default().is_empty()
        && start.elapsed() < seconds(5)
    {
        sleep(Duration::from_millis(1));
    }
    milliseconds(start)
}

/// Kills a simulated agent with SIGKILL and returns the milliseconds until its task's cgroup is empty.
fn kill_agent() -> f64 {
    const RUNNING: &str = "/tmp/running";
    let agent = sys::in_child(|| {
        let mut warden = Warden::start("spin", "");
        warden.until_running();
        let _ = fs::write(RUNNING, warden.group());
        loop {
            sleep(seconds(60));
        }
    });
    let mut group = String::new();
    while group.is_empty() {
        sleep(Duration::from_millis(5));
        group = fs::read_to_string(RUNNING).unwrap_or_default();
    }
    let _ = fs::remove_file(RUNNING);
    let start = Instant::now();
    sys::send_signal(agent, sys::SIGKILL);
    while !fs::read_to_string(format!("{group}/cgroup.procs")).unwrap_or_default().is_empty()
        && start.elapsed() < seconds(5)
    {
        sleep(Duration::from_millis(1));
    }
    let span = milliseconds(start);
    sys::reap(agent, true);
    span
}

/// Returns the milliseconds from sending the KILL frame to receiving the warden's EXIT frame.
fn end_task(program: Option<&str>) -> f64 {
    let (mut warden, _busy) = running(program);
    let start = Instant::now();
    warden.send(KILL, &[]);
    warden.until(&[EXIT]);
    milliseconds(start)
}

pub fn of_warden() {
    report_durations("warden killed", DEATHS, || kill_warden(None));
    report_durations("agent killed", DEATHS, kill_agent);
    let start = Instant::now();
    while groups() > 0 && start.elapsed() < seconds(5) {
        sleep(Duration::from_millis(1));
    }
    let measured = format!("{} of {} left after {} ms", groups(), 2 * DEATHS, start.elapsed().as_millis());
    report_result("groups of killed wardens and agents", "none, without another warden", &measured, groups() == 0);
}

/// Checks that killed tasks exit promptly beside a busy program, although their cgroup has idle priority.
pub fn beside_a_busy_program() {
    report_durations("KILL", ROUNDS, || end_task(None));
    report_durations("KILL beside a busy program", ROUNDS, || end_task(Some(USER_GROUP)));
    report_durations("warden killed beside a busy program", ROUNDS, || kill_warden(Some(USER_GROUP)));
}

fn report_durations(name: &str, rounds: usize, span: impl Fn() -> f64) {
    let mut spans: Vec<f64> = (0..rounds).map(|_| span()).collect();
    spans.sort_by(f64::total_cmp);
    let (median, worst) = (spans[rounds / 2], spans[rounds - 1]);
    let measured = format!("median {median:.1} ms, worst {worst:.1} ms of {rounds}");
    report_result(name, "gone within 0.1 s; here within 1 s", &measured, median < LIMIT);
}
