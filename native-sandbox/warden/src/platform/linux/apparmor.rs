//! Checks whether AppArmor confines a process. Askee's profile is in installers/linux/apparmor.

use crate::report::Layer;
use std::fs;

const NAME: &str = "apparmor";
const ENFORCED: &str = " (enforce)";

/// Reports the AppArmor profile of process `pid`. Call it after the process has executed the runner.
pub fn layer(pid: i32) -> Layer {
    // The first path is specific to AppArmor (Linux 5.8). The second belongs to the first security module loaded.
    let label = ["attr/apparmor/current", "attr/current"]
        .iter()
        .find_map(|file| fs::read_to_string(format!("/proc/{pid}/{file}")).ok());
    let Some(label) = label else { return Layer::missing(NAME, "not in this kernel") };
    match label.trim_end_matches(['\n', '\0']).strip_suffix(ENFORCED) {
        Some(profile) => Layer::enforced(NAME, profile),
        None if label.starts_with("unconfined") => Layer::missing(NAME, "no profile loaded"),
        None => Layer::missing(NAME, format!("the profile is not enforced: {}", label.trim())),
    }
}
