//! Sealing must fail if the kernel supports a restriction but refuses to apply it. A seccomp filter fakes the
//! kernel's prctl results, so the tests do not depend on the host kernel.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

use askee_filter::{Instruction, seal, sysno};
use std::ffi::{c_int, c_ulong};

const PR_SET_SECCOMP: c_int = 22;
const PR_GET_TSC: u32 = 25;
const PR_SET_TSC: u32 = 26;
const PR_SET_NO_NEW_PRIVS: c_int = 38;
const PR_SET_MDWE: u32 = 65;
const PR_GET_MDWE: u32 = 66;
const EPERM: u32 = 1;
const EINVAL: u32 = 22;
/// Errno 0: a filter that returns it skips the system call and makes it appear to succeed.
const DONE: u32 = 0;

#[repr(C)]
struct Program {
    length: u16,
    instructions: *const Instruction,
}

unsafe extern "C" {
    fn fork() -> c_int;
    fn waitpid(pid: c_int, status: *mut c_int, options: c_int) -> c_int;
    fn _exit(code: c_int) -> !;
    fn prctl(option: c_int, ...) -> c_int;
}

/// Builds a filter that makes prctl return a fixed errno. `answers` pairs each prctl option with
/// its errno.
fn fake_prctl(answers: &[(u32, u32)]) -> Vec<Instruction> {
    const LOAD: u16 = 0x20;
    const EQUAL: u16 = 0x15;
    const RETURN: u16 = 0x06;
    const ALLOW: u32 = 0x7fff_0000;
    const ERRNO: u32 = 0x0005_0000;
    let instruction = |code, jt, jf, k| Instruction { code, jt, jf, k };
    let option = 16;
    let mut program = vec![
        instruction(LOAD, 0, 0, 0),
        instruction(EQUAL, 1, 0, sysno::PRCTL),
        instruction(RETURN, 0, 0, ALLOW),
        instruction(LOAD, 0, 0, option),
    ];
    for (asked, errno) in answers {
        program.extend([instruction(EQUAL, 0, 1, *asked), instruction(RETURN, 0, 0, ERRNO | errno)]);
    }
    program.push(instruction(RETURN, 0, 0, ALLOW));
    program
}

/// Runs `seal` in a child process whose prctl results are faked as in `answers`. Returns 0 on
/// success, 1 if disabling the clock failed, 2 if forbidding executable memory failed, and 3 for
/// any other error.
fn seal_in_child(answers: &[(u32, u32)], seal: fn() -> Result<(), String>) -> c_int {
    let instructions = fake_prctl(answers);
    let program = Program { length: instructions.len() as u16, instructions: instructions.as_ptr() };
    // SAFETY: the child is a copy with one thread, and ends here.
    let pid = unsafe { fork() };
    assert!(pid >= 0);
    if pid == 0 {
        // SAFETY: numbers; a program that outlives the call.
        let is_on = unsafe {
            prctl(PR_SET_NO_NEW_PRIVS, 1 as c_ulong, 0 as c_ulong, 0 as c_ulong, 0 as c_ulong) == 0
                && prctl(PR_SET_SECCOMP, 2 as c_ulong, &raw const program, 0 as c_ulong, 0 as c_ulong) == 0
        };
        let code = match seal() {
            _ if !is_on => 4,
            Ok(()) => 0,
            Err(why) if why.starts_with("no clock") => 1,
            Err(why) if why.starts_with("no new code") => 2,
            Err(_) => 3,
        };
        // SAFETY: integer arguments only.
        unsafe { _exit(code) }
    }
    let mut status = 0;
    // SAFETY: `status` is a valid output pointer.
    assert_eq!(unsafe { waitpid(pid, &raw mut status, 0) }, pid);
    if status & 0x7f == 0 { status >> 8 & 0xff } else { -(status & 0x7f) }
}

const HAS_BOTH: [(u32, u32); 2] = [(PR_GET_TSC, DONE), (PR_GET_MDWE, DONE)];

#[test]
fn sbx_3_sealing_fails_if_the_kernel_refuses_to_disable_the_clock() {
    let refused = [&HAS_BOTH[..], &[(PR_SET_TSC, EPERM), (PR_SET_MDWE, DONE)]].concat();
    assert_eq!(seal_in_child(&refused, seal::without_filter), 1);
    let granted = [&HAS_BOTH[..], &[(PR_SET_TSC, DONE), (PR_SET_MDWE, DONE)]].concat();
    assert_eq!(seal_in_child(&granted, seal::without_filter), 0, "the control");
    // In this case the warden reports the layer as missing.
    let unknown = [(PR_GET_TSC, EINVAL), (PR_SET_TSC, EINVAL), (PR_GET_MDWE, DONE), (PR_SET_MDWE, DONE)];
    assert_eq!(seal_in_child(&unknown, seal::without_filter), 0, "a kernel without it");
}

#[test]
fn sbx_3_sealing_fails_if_the_kernel_refuses_to_forbid_executable_memory() {
    let refused = [&HAS_BOTH[..], &[(PR_SET_TSC, DONE), (PR_SET_MDWE, EPERM)]].concat();
    assert_eq!(seal_in_child(&refused, seal::without_filter), 2);
    assert_eq!(seal_in_child(&refused, seal::for_compiling), 2);
    let unknown = [(PR_GET_TSC, DONE), (PR_SET_TSC, DONE), (PR_GET_MDWE, EINVAL), (PR_SET_MDWE, EINVAL)];
    assert_eq!(
        seal_in_child(&unknown, seal::without_filter),
        0,
        "a kernel without it, where the filter enforces it"
    );
}
