//! Maps wasmtime's traps to the trap codes of docs/reference/determinism.md.

use crate::host::HostTrap;
use wasmtime::{Trap, WasmBacktrace};

/// The wire code of a trap: its index in `TRAP_CODES` of packages/wasm, plus 1. Zero means no trap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum TrapCode {
    Unreachable = 1,
    MemoryOutOfBounds = 2,
    TableOutOfBounds = 3,
    IndirectCallMismatch = 4,
    DivideByZero = 5,
    IntegerOverflow = 6,
    InvalidConversion = 7,
    StackOverflow = 8,
    OutOfFuel = 9,
    OutputTooLarge = 10,
}

/// Opcodes of the 32-bit and 64-bit integer division instructions.
const DIVISIONS: [u8; 4] = [0x6d, 0x6e, 0x7f, 0x80];

/// Returns the trap code for `error`, or `None` if the task did not cause it (native stack overflow
/// or engine failure).
///
/// The trapping instruction is looked up by its offset in `module`, the WebAssembly bytes.
pub fn code_of(error: &wasmtime::Error, module: &[u8]) -> Option<TrapCode> {
    if let Some(HostTrap(code)) = error.downcast_ref::<HostTrap>() {
        return Some(*code);
    }
    match error.downcast_ref::<Trap>()? {
        Trap::UnreachableCodeReached => Some(TrapCode::Unreachable),
        Trap::MemoryOutOfBounds => Some(TrapCode::MemoryOutOfBounds),
        Trap::TableOutOfBounds => Some(TrapCode::TableOutOfBounds),
        Trap::IndirectCallToNull | Trap::BadSignature => Some(TrapCode::IndirectCallMismatch),
        Trap::IntegerDivisionByZero => Some(TrapCode::DivideByZero),
        Trap::BadConversionToInteger => Some(TrapCode::InvalidConversion),
        // wasmtime reports both an out-of-range float conversion and `MIN / -1` as integer
        // overflow.
        Trap::IntegerOverflow => {
            let offset = error.downcast_ref::<WasmBacktrace>()?.frames().first()?.module_offset()?;
            let is_division = DIVISIONS.contains(module.get(offset)?);
            Some(if is_division { TrapCode::IntegerOverflow } else { TrapCode::InvalidConversion })
        }
        _ => None,
    }
}
