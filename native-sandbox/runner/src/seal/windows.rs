//! Forbids dynamic code once the compiled module is mapped: no page can become executable, and no
//! executable page can be written. The warden applies all other restrictions before the process
//! starts.

use std::ffi::c_void;

/// The `ProcessDynamicCodePolicy` value of the Windows enum `PROCESS_MITIGATION_POLICY`.
const DYNAMIC_CODE_POLICY: u32 = 2;
const PROHIBIT_DYNAMIC_CODE: u32 = 1;

#[link(name = "kernel32")]
unsafe extern "system" {
    fn SetProcessMitigationPolicy(policy: u32, buffer: *const u32, length: usize) -> i32;
    fn GetCurrentProcess() -> *mut c_void;
    fn GetProcessMitigationPolicy(process: *mut c_void, policy: u32, buffer: *mut u32, length: usize) -> i32;
}

/// Forbids dynamic code. Call it after loading the module, which needs to make memory executable.
pub fn for_task() -> Result<(), String> {
    prohibit_dynamic_code()
}

/// Seals a compiler. It can forbid dynamic code from the start, because it never runs the code that it generates.
pub fn for_compiling() -> Result<(), String> {
    prohibit_dynamic_code()
}

fn prohibit_dynamic_code() -> Result<(), String> {
    let wanted = PROHIBIT_DYNAMIC_CODE;
    // SAFETY: passes the four bytes that this policy takes. The change is irreversible.
    let is_set = unsafe { SetProcessMitigationPolicy(DYNAMIC_CODE_POLICY, &raw const wanted, size_of::<u32>()) };
    let mut seen = 0u32;
    // SAFETY: the current process, and a four-byte output buffer.
    let is_seen = unsafe {
        GetProcessMitigationPolicy(GetCurrentProcess(), DYNAMIC_CODE_POLICY, &raw mut seen, size_of::<u32>())
    };
    if is_set != 0 && is_seen != 0 && seen & PROHIBIT_DYNAMIC_CODE != 0 {
        return Ok(());
    }
    Err(format!("no dynamic code: {}", std::io::Error::last_os_error()))
}
