//! Builds the runner's read-only root file system, which contains only the files that the policy
//! lists. No other host file is reachable, and there is no /proc or /dev.

use super::sys;
use crate::policy::ListedFile;
use std::ffi::{CStr, CString};
use std::io;
use std::os::fd::RawFd;

const MS_RDONLY: u64 = 1;
const MS_NOSUID: u64 = 2;
const MS_NODEV: u64 = 4;
const MS_NOEXEC: u64 = 8;
const MS_REMOUNT: u64 = 32;
const MS_REC: u64 = 0x4000;
const MS_PRIVATE: u64 = 1 << 18;
const MNT_DETACH: i32 = 2;
const RESTRICTIONS: u64 = MS_NOSUID | MS_NODEV | MS_NOEXEC;
/// Candidate mount points for the new root. Any existing directory works, because the mount is private to the
/// namespace.
const MOUNT_POINTS: [&CStr; 4] = [c"/tmp", c"/dev", c"/proc", c"/usr"];
const OPEN_TREE_CLONE: u64 = 1;
const O_CLOEXEC: u64 = 0o2_000_000;
const O_PATH: u64 = 0o10_000_000;
const EPERM: i32 = 1;
const AT_FDCWD: i64 = -100;
const AT_EMPTY_PATH: u64 = 0x1000;
const MOVE_MOUNT_F_EMPTY_PATH: u64 = 4;
/// Mount attributes: read-only, no set-user-id, and no device files.
const MOUNT_ATTRIBUTES: u64 = 1 | 2 | 4;
const MAX_FILES: usize = 48;
const LIBRARY_PATH: &[u8] = b"LD_LIBRARY_PATH=";

/// The contents of the new root, prepared before the fork.
pub struct Root {
    /// Mount options of the root's tmpfs. The tmpfs is just large enough for the empty files that
    /// serve as mount points.
    options: CString,
    /// Relative paths, with parents before their children.
    directories: Vec<CString>,
    /// Each file's path on the host, and its relative path in the root.
    files: Vec<(CString, CString)>,
    is_executable: Vec<bool>,
    /// The variable that leads the dynamic loader to the host directories of the files in /lib.
    library_path: CString,
}

impl Root {
    /// Plans a root file system that contains the listed files.
    ///
    /// # Errors
    /// There are too many files, or a path contains a NUL byte.
    pub fn of(listed: &[ListedFile]) -> io::Result<Self> {
        if listed.len() > MAX_FILES {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let mut directories: Vec<&str> = Vec::new();
        let mut files = Vec::new();
        for file in listed {
            let inside = file.inside.trim_start_matches('/');
            for (at, _) in inside.match_indices('/') {
                if !directories.contains(&&inside[..at]) {
                    directories.push(&inside[..at]);
                }
            }
            files.push((CString::new(file.outside.as_os_str().as_encoded_bytes())?, CString::new(inside)?));
        }
        let libraries = listed.iter().filter(|file| file.inside.starts_with("/lib/"));
        let mut folders: Vec<&[u8]> = libraries
            .filter_map(|file| file.outside.parent())
            .map(|path| path.as_os_str().as_encoded_bytes())
            .collect();
        folders.dedup();
        // Creating mount points needs write permission, because AppArmor denies the capability that would bypass
        // it. The root is remounted read-only afterwards.
        let mode = if files.is_empty() { "0555" } else { "0755" };
        Ok(Self {
            options: CString::new(format!(
                "size=64k,nr_inodes={},mode={mode}",
                2 + directories.len() + files.len()
            ))?,
            directories: directories.into_iter().map(CString::new).collect::<Result<_, _>>()?,
            files,
            is_executable: listed.iter().map(|file| file.is_executable).collect(),
            library_path: CString::new([LIBRARY_PATH, &folders.join(&b':')].concat())?,
        })
    }

    /// Translates the path of a file in the sandbox to its host path, and likewise the variable
    /// `LD_LIBRARY_PATH`. Other arguments and variables are unchanged.
    pub fn on_host<'a>(&'a self, argument: &'a CStr) -> &'a CStr {
        if argument.to_bytes().starts_with(LIBRARY_PATH) {
            return &self.library_path;
        }
        let relative = argument.to_bytes().strip_prefix(b"/");
        let listed = self.files.iter().find(|(_, inside)| Some(inside.to_bytes()) == relative);
        listed.map_or(argument, |(outside, _)| outside)
    }
}

/// Open descriptors of the files to mount in the sandbox. They are close-on-exec.
pub struct OpenFiles {
    trees: [RawFd; MAX_FILES],
    count: usize,
    /// Whether the files are open as detached bind mounts, from which a root can be built.
    is_detached: bool,
}

impl OpenFiles {
    /// Descriptors of the files, and whether each may be executed.
    pub fn files<'a>(&'a self, root: &'a Root) -> impl Iterator<Item = (RawFd, bool)> + 'a {
        self.trees[..self.count].iter().copied().zip(root.is_executable.iter().copied())
    }
}

/// Opens the listed files, as detached mounts if `may_mount` is set. Call this before the user id
/// changes, because a file may be in a directory that only root can enter.
pub fn open_files(root: &Root, may_mount: bool) -> io::Result<OpenFiles> {
    // AppArmor may grant a user namespace and deny the capabilities in it.
    if may_mount && let Ok(detached) = open_mounts(root) {
        return Ok(detached);
    }
    let mut opened = OpenFiles { trees: [-1; MAX_FILES], count: root.files.len(), is_detached: false };
    for ((outside, _), slot) in root.files.iter().zip(&mut opened.trees) {
        let (openat, flags) = (i64::from(askee_filter::sysno::OPENAT), O_PATH | O_CLOEXEC);
        // SAFETY: a C string that outlives the call, and numbers.
        *slot = sys::check(unsafe { sys::syscall(openat, AT_FDCWD, outside.as_ptr(), flags) })? as RawFd;
    }
    Ok(opened)
}

fn open_mounts(root: &Root) -> io::Result<OpenFiles> {
    let mut detached = OpenFiles { trees: [-1; MAX_FILES], count: 0, is_detached: true };
    let attributes = [MOUNT_ATTRIBUTES, 0, 0, 0];
    for (outside, _) in &root.files {
        // SAFETY: a C string that outlives the call, and numbers.
        let tree = sys::check(unsafe {
            sys::syscall(sys::number::OPEN_TREE, AT_FDCWD, outside.as_ptr(), OPEN_TREE_CLONE | O_CLOEXEC)
        })?;
        // SAFETY: `struct mount_attr` is four words; the path is empty.
        sys::check(unsafe {
            let size = size_of_val(&attributes);
            sys::syscall(
                sys::number::MOUNT_SETATTR,
                tree,
                c"".as_ptr(),
                AT_EMPTY_PATH,
                &raw const attributes,
                size,
            )
        })?;
        detached.trees[detached.count] = tree as RawFd;
        detached.count += 1;
    }
    Ok(detached)
}

pub fn enter_root(root: &Root, detached: &OpenFiles) -> io::Result<()> {
    if !detached.is_detached {
        return Err(io::Error::from_raw_os_error(EPERM));
    }
    sys::mount_at(c"none", c"/", c"none", MS_REC | MS_PRIVATE, c"")?;
    let mut result = Err(io::Error::from(io::ErrorKind::NotFound));
    let mut mount_point = MOUNT_POINTS[0];
    for candidate in MOUNT_POINTS {
        result = sys::mount_at(c"none", candidate, c"tmpfs", RESTRICTIONS, &root.options);
        mount_point = candidate;
        if result.is_ok() {
            break;
        }
    }
    result?;
    sys::change_directory(mount_point)?;
    for directory in &root.directories {
        sys::make_directory(directory)?;
    }
    for ((_, inside), tree) in root.files.iter().zip(detached.trees) {
        sys::make_file(inside)?;
        // SAFETY: C strings that outlive the call, and numbers.
        sys::check(unsafe {
            let (nothing, flags) = (c"".as_ptr(), MOVE_MOUNT_F_EMPTY_PATH);
            sys::syscall(sys::number::MOVE_MOUNT, i64::from(tree), nothing, AT_FDCWD, inside.as_ptr(), flags)
        })?;
    }
    pivot()?;
    sys::unmount(c".", MNT_DETACH)?;
    sys::change_directory(c"/")?;
    sys::mount_at(c"none", c"/", c"none", RESTRICTIONS | MS_REMOUNT | MS_RDONLY, &root.options)
}

/// Switches to the new root and unmounts the old one. `pivot_root(".", ".")` leaves the old root
/// mounted on top of the new one; see pivot_root(2).
fn pivot() -> io::Result<()> {
    let here = c".".as_ptr();
    // SAFETY: two pointers to a constant C string.
    sys::check(unsafe { sys::syscall(sys::number::PIVOT_ROOT, here, here) }).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sbx_2_the_root_has_entries_only_for_the_listed_files() {
        let names = ["/lib64/ld.so", "/lib/a.so", "/lib/deep/b.so", "/c"];
        let listed = names.map(|inside| ListedFile {
            inside: inside.to_owned(),
            outside: "/usr/lib/x".into(),
            is_executable: inside.ends_with("ld.so"),
        });
        let root = Root::of(&listed).unwrap();
        assert_eq!(root.directories, [c"lib64", c"lib", c"lib/deep"].map(CStr::to_owned));
        assert_eq!(root.options.as_c_str(), c"size=64k,nr_inodes=9,mode=0755");
        assert_eq!(root.is_executable, [true, false, false, false]);
        assert_eq!([c"/c", c"c", c"/lib"].map(|text| root.on_host(text)), [c"/usr/lib/x", c"c", c"/lib"]);
        assert_eq!(root.on_host(c"LD_LIBRARY_PATH=/lib"), c"LD_LIBRARY_PATH=/usr/lib");
        let empty = Root::of(&[]).unwrap();
        assert_eq!(empty.options.as_c_str(), c"size=64k,nr_inodes=2,mode=0555");
        assert!(Root::of(&vec![listed[0].clone(); MAX_FILES + 1]).is_err());
    }
}
