//! A Landlock ruleset that denies everything except executing the runner and reading the files that
//! the policy lists.

use super::sys;
use std::io;
use std::os::fd::RawFd;

const CREATE_RULESET_VERSION: u64 = 1;
const RULE_PATH_BENEATH: u64 = 1;
const EXECUTE: u64 = 1;
const READ_FILE: u64 = 4;

#[repr(C)]
struct Ruleset {
    handled_files: u64,
    handled_network: u64,
    scoped: u64,
}

#[repr(C, packed)]
struct PathBeneath {
    allowed: u64,
    parent: i32,
}

/// Returns the Landlock ABI version, or an error if the kernel lacks Landlock.
pub fn version() -> io::Result<u32> {
    sys::call(sys::number::LANDLOCK_CREATE_RULESET, 0, 0, CREATE_RULESET_VERSION).map(|version| version as u32)
}

/// Returns a ruleset that restricts everything that this Landlock ABI version can restrict: files,
/// TCP, signals and abstract sockets. Also returns the structure's size in that version. Versions
/// above 7 are treated like version 7.
fn ruleset(version: u32) -> (Ruleset, usize) {
    let file_rights = match version {
        1 => 13,
        2 => 14,
        3 | 4 => 15,
        _ => 16,
    };
    let rights = Ruleset {
        handled_files: (1 << file_rights) - 1,
        handled_network: if version >= 4 { 0b11 } else { 0 },
        scoped: if version >= 6 { 0b11 } else { 0 },
    };
    let size = match version {
        1..=3 => 8,
        4 | 5 => 16,
        _ => 24,
    };
    (rights, size)
}

/// Denies all access except executing `program` and reading `files`. Files paired with `true` may also be
/// executed. Requires no_new_privs.
pub fn deny_all(program: RawFd, files: impl Iterator<Item = (RawFd, bool)>) -> io::Result<u32> {
    let version = version()?;
    let (rights, size) = ruleset(version);
    // SAFETY: the structure has at least `size` bytes, the size that this ABI version expects.
    let fd = unsafe { sys::syscall(sys::number::LANDLOCK_CREATE_RULESET, &raw const rights, size, 0u64) };
    let fd = sys::check(fd)?;
    for (file, is_executable) in std::iter::once((program, true)).chain(files) {
        let rule =
            PathBeneath { allowed: if is_executable { EXECUTE | READ_FILE } else { READ_FILE }, parent: file };
        // SAFETY: the rule's structure matches `RULE_PATH_BENEATH`.
        let added =
            unsafe { sys::syscall(sys::number::LANDLOCK_ADD_RULE, fd, RULE_PATH_BENEATH, &raw const rule, 0u64) };
        sys::check(added)?;
    }
    sys::call(sys::number::LANDLOCK_RESTRICT_SELF, fd as u64, 0, 0)?;
    sys::call(i64::from(askee_filter::sysno::CLOSE), fd as u64, 0, 0)?;
    Ok(version)
}
