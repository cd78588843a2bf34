//! Gives the user's programs priority over tasks by setting `cpu.idle` on the tasks' parent cgroup.
//! The setting ranks a cgroup only against its siblings, so setting it on a task's own cgroup would
//! not be enough.

use super::own_group;
use std::fs;
use std::path::Path;

const FILE: &str = "cpu.idle";

/// Gives idle CPU priority to `parent`, which contains the task's cgroup `own`. Returns a
/// description for the containment report, or the reason for failure.
pub fn mark_idle(parent: &Path, own: &Path) -> Result<String, String> {
    if is_root_cgroup(parent) {
        // Under the root, the task's own cgroup is the sibling of all others.
        return if is_idle(own) { Ok(describe(own)) } else { Err(unsupported_reason(parent)) };
    }
    if let Some(idle) = parent.ancestors().filter(|group| is_idle(group)).last() {
        return Ok(describe(idle));
    }
    if own_group::current().is_ok_and(|ours| ours.starts_with(parent)) {
        return Err(format!(
            "the agent is in {} too and would itself give way: give tasks a group of their own",
            parent.display()
        ));
    }
    if !parent.join(FILE).exists() {
        return Err(unsupported_reason(parent));
    }
    match fs::write(parent.join(FILE), "1") {
        Ok(()) if is_idle(parent) => Ok(describe(parent)),
        Ok(()) => Err(format!("{FILE} of {} was set, but is not seen", parent.display())),
        Err(error) => Err(format!("{FILE} of {}: {error}; systemd: CPUWeight=idle", parent.display())),
    }
}

/// Whether this is the root cgroup, which has no siblings and lacks most control files.
pub fn is_root_cgroup(group: &Path) -> bool {
    !group.join("cgroup.events").exists()
}

fn is_idle(group: &Path) -> bool {
    fs::read_to_string(group.join(FILE)).is_ok_and(|text| text.trim() == "1")
}

fn describe(idle: &Path) -> String {
    let around = idle.parent().unwrap_or(idle);
    format!("{FILE} of {}: what else runs in {} goes first", idle.display(), around.display())
}

fn unsupported_reason(group: &Path) -> String {
    let controllers = fs::read_to_string(group.join("cgroup.controllers")).unwrap_or_default();
    let has_cpu = controllers.split_whitespace().any(|name| name == "cpu");
    if has_cpu { format!("before Linux 5.15: no {FILE}") } else { "no cpu controller".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::PathBuf;

    /// Creates directories that imitate the cgroups `parent` and `parent/task`.
    fn groups(name: &str) -> (PathBuf, PathBuf) {
        let parent = std::env::temp_dir().join(format!("askee-idle-{name}-{}", std::process::id()));
        let own = parent.join("task");
        fs::create_dir_all(&own).unwrap();
        fs::write(parent.join("cgroup.events"), "").unwrap();
        fs::write(parent.join("cgroup.controllers"), "cpu").unwrap();
        (parent, own)
    }

    #[test]
    fn gov_7_marks_the_parent_cgroup_idle_and_reports_it() {
        let (parent, own) = groups("set");
        fs::write(parent.join(FILE), "0").unwrap();
        let detail = mark_idle(&parent, &own).unwrap();
        assert_eq!(fs::read_to_string(parent.join(FILE)).unwrap(), "1");
        assert!(detail.starts_with(&format!("cpu.idle of {}", parent.display())), "{detail}");
        fs::remove_dir_all(parent).unwrap();
    }

    #[test]
    fn gov_7_under_the_root_cgroup_the_task_cgroup_must_be_idle() {
        let (parent, own) = groups("first");
        fs::remove_file(parent.join("cgroup.events")).unwrap();
        assert!(mark_idle(&parent, &own).is_err());
        fs::write(own.join(FILE), "1").unwrap();
        assert!(mark_idle(&parent, &own).unwrap().contains("task"));
        fs::remove_dir_all(parent).unwrap();
    }

    #[test]
    fn sbx_3_reports_why_a_cgroup_cannot_be_marked_idle() {
        let (parent, own) = groups("not");
        assert!(mark_idle(&parent, &own).unwrap_err().contains("before Linux 5.15"));
        fs::write(parent.join("cgroup.controllers"), "memory").unwrap();
        assert!(mark_idle(&parent, &own).unwrap_err().contains("no cpu controller"));
        fs::create_dir(parent.join(FILE)).unwrap();
        assert!(mark_idle(&parent, &own).unwrap_err().contains("CPUWeight=idle"));
        fs::remove_dir_all(parent).unwrap();
    }
}
