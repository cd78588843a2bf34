//! A Node addon that seals the process when it is loaded, because JavaScript cannot make system calls.
//! `child/main.cjs` of packages/sandbox loads it with `process.dlopen`. It uses no Node API and exports nothing to
//! scripts.

use std::ffi::c_void;

/// The Node-API entry point. Seals all threads of the process, and exits if that fails.
#[unsafe(no_mangle)]
pub extern "C" fn napi_register_module_v1(_environment: *mut c_void, exports: *mut c_void) -> *mut c_void {
    #[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
    if askee_filter::seal::for_v8().is_err() {
        askee_filter::seal::end(3);
    }
    exports
}
