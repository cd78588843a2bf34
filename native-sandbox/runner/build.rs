//! Sets the main thread's stack size. On Linux the warden's rlimit sets the size; elsewhere it is
//! linked into the binary. A task may use at most half of the stack.

use std::env::var;

const STACK_BYTES: u32 = 16 * 1024 * 1024;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let of = |name: &str| var(name).unwrap_or_default();
    match (of("CARGO_CFG_TARGET_OS").as_str(), of("CARGO_CFG_TARGET_ENV").as_str()) {
        ("windows", "msvc") => println!("cargo:rustc-link-arg-bins=/STACK:{STACK_BYTES}"),
        ("windows", _) => println!("cargo:rustc-link-arg-bins=-Wl,--stack,{STACK_BYTES}"),
        ("macos", _) => println!("cargo:rustc-link-arg-bins=-Wl,-stack_size,{STACK_BYTES:#x}"),
        _ => {}
    }
}
