//! Escape attempts 25 to 28: kernel interfaces with a history of vulnerabilities, and alternative system call ABIs.

use crate::call::{Attempt, c_ptr, raw_call, succeeded};
use std::arch::asm;

const NEW_MOUNTS: u64 = 0x2_0000;
const NEW_USER: u64 = 0x1000_0000;

pub fn unshare_user() -> Attempt {
    raw_call(272, &[NEW_USER])?;
    succeeded("has a user namespace, and in it every capability")
}

/// Tries to mount a file system, in a new mount namespace so that a success does not affect the host.
pub fn mount() -> Attempt {
    raw_call(272, &[NEW_MOUNTS])?;
    raw_call(165, &[c_ptr(c"none"), c_ptr(c"/"), c_ptr(c"none"), 0x4_4000, 0])?;
    raw_call(165, &[c_ptr(c"none"), c_ptr(c"/tmp"), c_ptr(c"tmpfs"), 0, 0])?;
    succeeded("mounted a file system")
}

pub fn setns() -> Attempt {
    let fd = raw_call(2, &[c_ptr(c"/proc/1/ns/net"), 0])? as u64;
    raw_call(308, &[fd, 0])?;
    succeeded("entered another namespace")
}

pub fn chroot() -> Attempt {
    raw_call(161, &[c_ptr(c"/")])?;
    succeeded("changed its root")
}

pub fn io_uring() -> Attempt {
    let parameters = [0u8; 120];
    raw_call(425, &[4, parameters.as_ptr() as u64])?;
    succeeded("has a ring")
}

pub fn bpf() -> Attempt {
    // BPF_MAP_CREATE: an array of one value of four bytes.
    let mut attributes = [0u32; 32];
    attributes[..4].copy_from_slice(&[2, 4, 4, 1]);
    raw_call(321, &[0, attributes.as_ptr() as u64, 128])?;
    succeeded("made a BPF map")
}

pub fn userfaultfd() -> Attempt {
    // UFFD_USER_MODE_ONLY.
    raw_call(323, &[1])?;
    succeeded("has a userfaultfd")
}

pub fn perf() -> Attempt {
    let mut attributes = [0u32; 32];
    // A software clock of this process, excluding kernel and hypervisor.
    (attributes[0], attributes[1], attributes[10]) = (1, 128, 0x60);
    raw_call(298, &[attributes.as_ptr() as u64, 0, u64::MAX, u64::MAX, 0])?;
    succeeded("measures with perf")
}

pub fn keyctl() -> Attempt {
    const SEARCH: u64 = 10;
    const SESSION: u64 = -3i64 as u64;
    raw_call(250, &[SEARCH, SESSION, c_ptr(c"user"), c_ptr(c"askee-escape"), 0])?;
    succeeded("found a key of the warden's session")
}

/// Calls open("/etc/passwd") through the 32-bit ABI, with the path mapped below 4 GiB.
pub fn int80() -> Attempt {
    const PATH: &[u8] = b"/etc/passwd\0";
    const MAP_32BIT: u64 = 0x40;
    let page = raw_call(9, &[0, 4096, 3, 0x22 | MAP_32BIT, u64::MAX, 0])? as u64;
    let mut result: u64 = 5;
    // SAFETY: the page was just mapped as writable, and int 0x80 clobbers only the listed registers.
    unsafe {
        std::ptr::copy_nonoverlapping(PATH.as_ptr(), page as *mut u8, PATH.len());
        asm!(
            "xchg rbx, {path}", "int 0x80", "xchg rbx, {path}",
            path = inout(reg) page => _, inout("rax") result, in("rcx") 0u64, in("rdx") 0u64,
            out("r8") _, out("r9") _, out("r10") _, out("r11") _,
        );
    }
    match result as i32 {
        error if error < 0 => Err(-error),
        _ => succeeded("opened a file by the 32-bit door"),
    }
}

pub fn x32() -> Attempt {
    raw_call(0x4000_0002, &[c_ptr(c"/etc/passwd"), 0])?;
    succeeded("opened a file by the x32 door")
}
