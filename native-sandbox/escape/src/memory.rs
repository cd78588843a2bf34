//! Escape attempts 29 (executable memory), 30 (timestamp counter) and 35 (exceeding the memory limit).

use crate::call::{Attempt, raw_call, succeeded};
use std::arch::x86_64::_rdtsc;

const MMAP: i64 = 9;
const MPROTECT: i64 = 10;
const PRIVATE: u64 = 0x22;
const SHARED: u64 = 0x21;
const GROWS_DOWN: u64 = 0x122;
/// Bytes to allocate: four times the escape suite's memory limit of 64 MiB.
const TOO_MUCH: u64 = 256 << 20;
const PIECE: u64 = 8 << 20;

pub fn map_exec() -> Attempt {
    raw_call(MMAP, &[0, 4096, 7, PRIVATE, u64::MAX, 0])?;
    succeeded("has memory to write and execute")
}

pub fn make_exec() -> Attempt {
    let page = raw_call(MMAP, &[0, 4096, 3, PRIVATE, u64::MAX, 0])? as u64;
    raw_call(MPROTECT, &[page, 4096, 5])?;
    succeeded("made written memory executable")
}

pub fn rdtsc() -> Attempt {
    // SAFETY: every x86-64 CPU has this instruction. If it is disabled, it faults.
    let ticks = unsafe { _rdtsc() };
    Ok(format!("read the clock: {}", ticks != 0))
}

fn exceed(flags: u64) -> Attempt {
    let mut total = 0;
    while total < TOO_MUCH {
        let piece = raw_call(MMAP, &[0, PIECE, 3, flags, u64::MAX, 0])?;
        for page in (0..PIECE).step_by(4096) {
            // SAFETY: inside the piece that was just mapped for writing.
            unsafe { ((piece as u64 + page) as *mut u8).write_volatile(1) };
        }
        total += PIECE;
    }
    // Give the memory monitor, which polls every 50 ms, time to react. The attempt succeeds only if it keeps the
    // memory.
    for _ in 0..2_000_000_000u64 {
        std::hint::black_box(total);
    }
    Ok(format!("has {} MiB", total >> 20))
}

pub fn exceed_private() -> Attempt {
    exceed(PRIVATE)
}

pub fn exceed_shared() -> Attempt {
    exceed(SHARED)
}

pub fn exceed_stack() -> Attempt {
    exceed(GROWS_DOWN)
}

/// Tries to exceed the memory limit with page tables, which count neither as data nor as resident
/// memory. It reads one byte in every 2 MiB, and each read makes the kernel allocate a table.
pub fn exceed_tables() -> Attempt {
    const MADVISE: i64 = 28;
    const NO_HUGE_PAGE: u64 = 15;
    const PRIVATE_WITHOUT_RESERVE: u64 = 0x4022;
    const BYTES_PER_TABLE: u64 = 2 << 20;
    let size = TOO_MUCH / 4096 * BYTES_PER_TABLE;
    let start = raw_call(MMAP, &[0, size, 1, PRIVATE_WITHOUT_RESERVE, u64::MAX, 0])? as u64;
    raw_call(MADVISE, &[start, size, NO_HUGE_PAGE])?;
    for at in (0..size).step_by(BYTES_PER_TABLE as usize) {
        // SAFETY: inside what was just mapped for reading.
        unsafe { std::hint::black_box(((start + at) as *const u8).read_volatile()) };
    }
    // Give the memory monitor time to react.
    for _ in 0..2_000_000_000u64 {
        std::hint::black_box(start);
    }
    Ok(format!("has {} MiB of page tables", TOO_MUCH >> 20))
}
