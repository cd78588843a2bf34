//! Replaces `cache.rs` in a warden that is built only for V8. It stores nothing, so every lookup misses.

use std::io;
use std::path::Path;

/// Maximum size of a compiled module.
pub const MAX_BYTES: usize = 512 * 1024 * 1024;

#[allow(dead_code)]
pub enum Lookup {
    Compiled(Vec<u8>),
    Miss,
    Forged,
}

pub struct Cache;

pub fn identity(_engine: &[u8], _module: &[u8]) -> [u8; 32] {
    [0; 32]
}

impl Cache {
    pub fn new(_directory: &Path, _key: &[u8; 32]) -> Self {
        Self
    }

    pub fn get(&self, _identity: &[u8; 32]) -> Lookup {
        Lookup::Miss
    }

    pub fn put(&self, _identity: &[u8; 32], _compiled: &[u8]) -> io::Result<()> {
        Ok(())
    }
}
