//! Saves and restores a stepwise task's state in the format of FRAMES.md, byte for byte as the V8
//! runner does.

use crate::fault::{Fault, FaultCode};
use crate::frames::{self, CHECKPOINT, MAX_CHECKPOINT_BYTES};
use crate::host::{self, Counters, Host};
use std::io::Read;
use wasmtime::{Global, Instance, Memory, Store, TypedFunc};

const PAGE_BYTES: usize = 65_536;
const BLOCK_BYTES: usize = 4096;

/// Access to a stepwise task's globals, which instrumentation exposes as a list of 64-bit "state
/// words".
pub struct Words {
    /// How many 64-bit state words the task starts with. The number can grow while the task runs,
    /// so a checkpoint has at least this many.
    minimum: u32,
    count: Global,
    get: TypedFunc<u32, u64>,
    set: TypedFunc<(u32, u64), ()>,
}

impl Words {
    /// Returns `None` if the module has no state accessors and so cannot be checkpointed.
    pub fn find(store: &mut Store<Host>, instance: &Instance, minimum: u32) -> Option<Self> {
        let count = instance.get_global(&mut *store, "askee_state_words")?;
        let get = instance.get_typed_func(&mut *store, "askee_state_get").ok()?;
        let set = instance.get_typed_func(&mut *store, "askee_state_set").ok()?;
        Some(Self { minimum, count, get, set })
    }
}

/// Encodes the part of a checkpoint that holds the fuel used and the task's globals.
fn encode_scalars(store: &mut Store<Host>, words: &Words) -> Result<Vec<u8>, wasmtime::Error> {
    let mut out = host::fuel_used(store).to_le_bytes().to_vec();
    let count = words.count.get(&mut *store).i32().unwrap_or(0) as u32;
    out.extend(count.to_le_bytes());
    for index in 0..count {
        out.extend(words.get.call(&mut *store, index)?.to_le_bytes());
    }
    Ok(out)
}

/// Splits memory into alternating runs of zero and nonzero blocks. Each returned pair holds the
/// number of zero blocks and the number of nonzero blocks that follow them.
fn find_runs(memory: &[u8]) -> Vec<(usize, usize)> {
    let mut blocks = memory.chunks(BLOCK_BYTES).map(is_zero).peekable();
    let mut runs = Vec::new();
    while blocks.peek().is_some() {
        let mut count = |zero: bool| {
            let mut length = 0;
            while blocks.next_if_eq(&zero).is_some() {
                length += 1;
            }
            length
        };
        runs.push((count(true), count(false)));
    }
    runs
}

/// Sends CHECKPOINT. Returns false and sends nothing if the state exceeds the size limit.
pub fn write(store: &mut Store<Host>, words: &Words, memory: Memory) -> Result<bool, wasmtime::Error> {
    let start = encode_scalars(store, words)?;
    let output = &store.data().output;
    let bytes = memory.data(&*store);
    let runs = find_runs(bytes);
    let data: usize = runs.iter().map(|(_, data)| 8 + data * BLOCK_BYTES).sum();
    let length = start.len() + 4 + output.len() + 4 + data;
    if length > MAX_CHECKPOINT_BYTES {
        return Ok(false);
    }
    frames::begin(CHECKPOINT, length);
    frames::write_all(&start);
    frames::write_all(&(output.len() as u32).to_le_bytes());
    frames::write_all(output);
    frames::write_all(&((bytes.len() / PAGE_BYTES) as u32).to_le_bytes());
    let mut at = 0;
    for (zeros, data) in runs {
        frames::write_all(&(zeros as u32).to_le_bytes());
        frames::write_all(&(data as u32).to_le_bytes());
        at += zeros * BLOCK_BYTES;
        frames::write_all(&bytes[at..at + data * BLOCK_BYTES]);
        at += data * BLOCK_BYTES;
    }
    frames::flush();
    Ok(true)
}

/// Restores a saved state into a fresh instance. The state is streamed, because the task's memory
/// limit has no room for a second copy.
pub fn restore(
    store: &mut Store<Host>,
    words: &Words,
    counters: Counters,
    memory: Memory,
    state: &mut impl Read,
) -> Result<(), Fault> {
    let bad = || Fault::new(FaultCode::BadCheckpoint, "expected a state as in FRAMES.md");
    let used = read_u64(state).ok_or_else(bad)?;
    let left = store.data().fuel_limit.checked_sub(used).ok_or_else(bad)?;
    host::set_fuel(store, counters, i64::try_from(left).map_err(|_| bad())?).map_err(|_| bad())?;
    let count = read_u32(state).filter(|count| *count >= words.minimum).ok_or_else(bad)?;
    for index in 0..count {
        let word = read_u64(state).ok_or_else(bad)?;
        words.set.call(&mut *store, (index, word)).map_err(|_| bad())?;
    }
    let host = store.data_mut();
    let length = read_u32(state).filter(|length| *length as usize <= host.output_limit).ok_or_else(bad)?;
    host.output = vec![0; length as usize];
    state.read_exact(&mut host.output).map_err(|_| bad())?;
    let initial_bytes = memory.data_size(&*store);
    let pages = u64::from(read_u32(state).ok_or_else(bad)?);
    let missing = pages.checked_sub(memory.size(&*store)).ok_or_else(bad)?;
    memory.grow(&mut *store, missing).map_err(|error| Fault::memory(error.to_string()))?;
    fill(memory.data_mut(store), initial_bytes, state).ok_or_else(bad)
}

/// Restores memory from a saved state. Blocks of zeros are written only in the first
/// `initial_bytes`, where the module may have initial data. The rest of the memory is already zero,
/// and writing to it would use RAM.
fn fill(memory: &mut [u8], initial_bytes: usize, state: &mut impl Read) -> Option<()> {
    let mut at = 0;
    while at < memory.len() {
        let start = at + read_u32(state)? as usize * BLOCK_BYTES;
        let end = start + read_u32(state)? as usize * BLOCK_BYTES;
        if end == at {
            return None;
        }
        state.read_exact(memory.get_mut(start..end)?).ok()?;
        let zeros = &mut memory[at.min(initial_bytes)..start.min(initial_bytes)];
        for block in zeros.chunks_mut(BLOCK_BYTES).filter(|block| !is_zero(block)) {
            block.fill(0);
        }
        at = end;
    }
    Some(())
}

fn is_zero(block: &[u8]) -> bool {
    block == [0; BLOCK_BYTES]
}

fn read_u32(state: &mut impl Read) -> Option<u32> {
    let mut bytes = [0; 4];
    state.read_exact(&mut bytes).ok().map(|()| u32::from_le_bytes(bytes))
}

fn read_u64(state: &mut impl Read) -> Option<u64> {
    let mut bytes = [0; 8];
    state.read_exact(&mut bytes).ok().map(|()| u64::from_le_bytes(bytes))
}
