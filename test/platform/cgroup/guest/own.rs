//! Tests the `cgroup own` policy, which uses the agent's own cgroup.

use crate::experiments::{join, report_result, seconds, share};
use crate::sys;
use crate::warden::Warden;
use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

const SYSTEMD: &str = "/run/systemd/system";

/// Runs `work` in a child process that joins `group`. The child stands in for the agent.
fn agent_in(group: &'static str, work: impl FnOnce()) {
    let _ = fs::create_dir(group);
    let agent = sys::in_child(|| {
        join(group);
        work();
        0
    });
    sys::reap(agent, true);
    sleep(seconds(1));
}

fn start(group: &str) -> Warden {
    Warden::start_below("own", group, "spin", "cpu-percent 25")
}

fn is_limited(warden: &Warden) -> bool {
    ["cgroup-cpu", "cgroup-memory", "cgroup-pids", "cgroup-kill"].iter().all(|name| warden.has_layer(name))
}

/// Waits for a killed warden's children to exit. Otherwise the next warden would mistake them for
/// unrelated processes.
fn wait_until_alone(group: &str) {
    let members = || fs::read_to_string(format!("{group}/cgroup.procs")).unwrap_or_default().lines().count();
    let start = Instant::now();
    while members() > 1 && start.elapsed() < seconds(30) {
        sleep(Duration::from_millis(5));
    }
}

/// Checks that two wardens can both limit their tasks within the agent's own cgroup. The first
/// warden moves the agent into a child cgroup, and the second finds the agent already there.
pub fn divides() {
    const GROUP: &str = "/sys/fs/cgroup/service";
    agent_in(GROUP, || {
        let held = [start(GROUP), start(GROUP)].map(|mut warden| {
            warden.until_running();
            (is_limited(&warden), share(&mut warden, seconds(4)))
        });
        let own = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
        let [(first, one), (second, two)] = held;
        let measured =
            format!("held {first} and {second}, {one:.1} % and {two:.1} %; the agent is in {}", own.trim());
        let holds = first && second && [one, two].iter().all(|got| (10.0..28.0).contains(got));
        report_result(
            "cgroup own",
            "25 %, twice, in the group the agent is in",
            &measured,
            holds && own.contains("/askee-agent"),
        );
    });
}

/// Checks that the warden refuses to move unrelated processes out of the agent's cgroup.
pub fn refuses_others() {
    const GROUP: &str = "/sys/fs/cgroup/session";
    let _ = fs::create_dir(GROUP);
    let other = sys::in_child(|| {
        join(GROUP);
        loop {
            sleep(seconds(60));
        }
    });
    sleep(seconds(1));
    agent_in(GROUP, || {
        let warden = start(GROUP);
        let why = warden.detail_of("cgroup-cpu");
        let stays = fs::read_to_string(format!("{GROUP}/cgroup.procs")).unwrap_or_default();
        let holds = !warden.has_layer("cgroup-cpu")
            && why.contains("not the agent's")
            && stays.contains(&other.to_string());
        report_result("cgroup own with others", "refused, nobody moved", why, holds);
    });
    sys::send_signal(other, sys::SIGKILL);
    sys::reap(other, true);
}

/// Checks that the warden subdivides a systemd cgroup only if it is delegated (`Delegate=yes`).
pub fn asks_systemd() {
    const GROUP: &str = "/sys/fs/cgroup/unit";
    let _ = fs::create_dir_all(SYSTEMD);
    agent_in(GROUP, || {
        let warden = start(GROUP);
        let why = warden.detail_of("cgroup-cpu").to_owned();
        drop(warden);
        wait_until_alone(GROUP);
        let is_set = sys::set_attribute(GROUP, "user.delegate", "1");
        let delegated = start(GROUP);
        let holds = why.contains("Delegate=yes") && is_set && is_limited(&delegated);
        let (held, detail) = (is_limited(&delegated), delegated.detail_of("cgroup-cpu"));
        let measured = format!("{why}; marked as delegated {is_set}, then held {held}: {detail}");
        report_result("cgroup own under systemd", "refused unless delegated", &measured, holds);
    });
    let _ = fs::remove_dir_all(SYSTEMD);
}
