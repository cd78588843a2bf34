//! The wasmtime configuration: only the features that admission allows, and nothing that depends on
//! time.

use std::hash::{DefaultHasher, Hash, Hasher};
use wasmtime::{Config, Engine, OptLevel, Strategy};

/// Native stack size for a task. Instrumentation limits a task to a fraction of this, so a native
/// stack overflow is a fault of the engine, not a trap.
const STACK_BYTES: usize = 8 * 1024 * 1024;
const GIB: u64 = 1024 * 1024 * 1024;

/// Creates the engine. Fails if this CPU cannot run wasmtime's code.
pub fn create() -> Result<Engine, String> {
    let mut config = Config::new();
    config
        .strategy(Strategy::Cranelift)
        .cranelift_opt_level(OptLevel::Speed)
        // The pass of packages/wasm writes canonical NaN into the module.
        .cranelift_nan_canonicalization(false)
        .wasm_simd(true)
        .wasm_bulk_memory(true)
        .wasm_multi_value(true)
        .wasm_relaxed_simd(false)
        .wasm_tail_call(false)
        .wasm_memory64(false)
        // The pass keeps the saved frames of a resumable task in a second memory. Admission allows tasks only one.
        .wasm_multi_memory(true)
        .wasm_extended_const(false)
        .wasm_custom_page_sizes(false)
        .wasm_wide_arithmetic(false)
        // The pass injects fuel metering, and the operating system handles interruption.
        .consume_fuel(false)
        .epoch_interruption(false)
        .max_wasm_stack(STACK_BYTES)
        // No task runs on such a stack, but wasmtime refuses a smaller one.
        .async_stack_size(STACK_BYTES)
        // A trap is a hardware fault whose handler ends in rt_sigreturn, which the final seccomp
        // filter allows.
        .signals_based_traps(true)
        // Use signals on macOS too, which avoids a Mach port and an extra thread.
        .macos_use_mach_ports(false)
        // The whole of 32-bit addressing is reserved, not committed: no bounds checks, no moving when memory grows.
        .memory_reservation(4 * GIB)
        .memory_may_move(false)
        // Copy-on-write images would need memfd_create.
        .memory_init_cow(false)
        // Only Windows needs it, and wasmtime does not start there without it.
        .native_unwind_info(cfg!(target_os = "windows"))
        // Needed to distinguish division overflow from conversion overflow.
        .generate_address_map(true);
    Engine::new(&config).map_err(|error| format!("{error:#}"))
}

/// Payload of HELLO: protocol version, engine name and version, and a hash of all settings that
/// affect compiled code.
pub fn hello(engine: &Engine) -> Vec<u8> {
    let mut hasher = DefaultHasher::new();
    engine.precompile_compatibility_hash().hash(&mut hasher);
    let text = format!(
        "wasmtime {WASMTIME} askee-runner {} {} {:016x}",
        env!("CARGO_PKG_VERSION"),
        std::env::consts::ARCH,
        hasher.finish()
    );
    [&1u16.to_le_bytes(), text.as_bytes()].concat()
}

/// The wasmtime version. A test checks that it matches the one pinned in Cargo.toml.
pub const WASMTIME: &str = "52.0.1";
