//! The encrypted on-disk cache of compiled modules. A file is passed to an engine only if it
//! authenticates under the agent's key.
//!
//! The construction is SIV, the deterministic authenticated encryption of Rogaway and Shrimpton
//! (2006). The tag is an HMAC-SHA-256 of two inputs: the hash that identifies module and engine,
//! and the plaintext. The stream cipher's key is an HMAC-SHA-256 of the tag. Different plaintexts
//! have different tags, so no key stream is reused and the warden needs no entropy.

use chacha20::ChaCha20;
use chacha20::cipher::{KeyIvInit, StreamCipher};
use hmac::{Hmac, KeyInit, Mac};
use sha2::{Digest, Sha256};
use std::fs;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

const MAGIC: &[u8; 8] = b"ASKEECM2";
const TAG_BYTES: usize = 32;
/// Domain separation labels, one for each use of the key. None is a prefix of another.
const NAME: &[u8] = b"askee/compiled/2/name";
const TAG: &[u8] = b"askee/compiled/2/tag";
const STREAM: &[u8] = b"askee/compiled/2/stream";
/// A constant nonce is safe because each stream key encrypts only one file.
const NONCE: [u8; 12] = [0; 12];
/// The size limit of a cached module, which keeps a compromised compiler from filling the disk. It
/// also bounds how long a freeze or kill can be delayed: file I/O blocks the warden's only thread
/// for 2 ms per MiB.
const MAX_CACHED_BYTES: usize = 8 * 1024 * 1024;
/// Maximum size of a compiled module.
pub const MAX_BYTES: usize = 512 * 1024 * 1024;
/// Size of the chunks in which a module is encrypted and written, so that it is never copied whole.
const PART_BYTES: usize = 256 * 1024;

#[derive(Debug, PartialEq, Eq)]
pub enum Lookup {
    Compiled(Vec<u8>),
    Miss,
    /// The file was truncated, modified or forged, and has been removed.
    Forged,
}

pub struct Cache<'a> {
    directory: &'a Path,
    key: &'a [u8; 32],
}

/// The hash that identifies a module together with the engine that compiles it.
pub fn identity(engine: &[u8], module: &[u8]) -> [u8; 32] {
    let length = (engine.len() as u32).to_le_bytes();
    let hash = Sha256::new().chain_update(b"askee/compiled/1").chain_update(length).chain_update(engine);
    hash.chain_update(Sha256::digest(module)).finalize().into()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

impl<'a> Cache<'a> {
    pub fn new(directory: &'a Path, key: &'a [u8; 32]) -> Self {
        Self { directory, key }
    }

    fn mac(&self, parts: &[&[u8]]) -> Hmac<Sha256> {
        let mac = Hmac::new_from_slice(self.key).expect("HMAC takes keys of any length");
        parts.iter().fold(mac, |mac, part| mac.chain_update(part))
    }

    /// Returns a module's cache path. Its name is a keyed hash, so the disk does not reveal which modules were
    /// compiled.
    fn path(&self, identity: &[u8; 32]) -> PathBuf {
        let name = self.mac(&[NAME, identity]).finalize().into_bytes();
        self.directory.join(format!("{}.compiled", hex(&name)))
    }

    /// Computes a cache file's authentication tag. The tag covers `identity`, so a file is rejected
    /// if someone gives it the name of another module's file.
    fn tag(&self, identity: &[u8; 32], compiled: &[u8]) -> Hmac<Sha256> {
        self.mac(&[TAG, identity, compiled])
    }

    fn stream(&self, tag: &[u8]) -> ChaCha20 {
        ChaCha20::new(&self.mac(&[STREAM, tag]).finalize().into_bytes(), &NONCE.into())
    }

    pub fn get(&self, identity: &[u8; 32]) -> Lookup {
        let path = self.path(identity);
        let Ok(file) = fs::File::open(&path) else { return Lookup::Miss };
        let mut start = [0; MAGIC.len() + TAG_BYTES];
        let mut bytes = Vec::new();
        let read = (&file)
            .read_exact(&mut start)
            .and_then(|()| file.take(MAX_CACHED_BYTES as u64 + 1).read_to_end(&mut bytes));
        let tag = &start[MAGIC.len()..];
        let is_whole = read.is_ok() && start.starts_with(MAGIC) && bytes.len() <= MAX_CACHED_BYTES;
        if is_whole {
            self.stream(tag).apply_keystream(&mut bytes);
        }
        if is_whole && self.tag(identity, &bytes).verify_slice(tag).is_ok() {
            return Lookup::Compiled(bytes);
        }
        let _ = fs::remove_file(&path);
        Lookup::Forged
    }

    /// Stores a compiled module, unless it exceeds the size limit of the cache.
    pub fn put(&self, identity: &[u8; 32], compiled: &[u8]) -> io::Result<()> {
        if compiled.len() > MAX_CACHED_BYTES {
            return Ok(());
        }
        let path = self.path(identity);
        let draft = path.with_extension(format!("{}.draft", std::process::id()));
        let written = self.write(&draft, identity, compiled).and_then(|()| fs::rename(&draft, &path));
        if written.is_err() {
            let _ = fs::remove_file(&draft);
        }
        written
    }

    fn write(&self, path: &Path, identity: &[u8; 32], compiled: &[u8]) -> io::Result<()> {
        let tag = self.tag(identity, compiled).finalize().into_bytes();
        let mut stream = self.stream(&tag);
        let mut file = fs::File::options().write(true).create(true).truncate(true).open(path)?;
        file.write_all(MAGIC)?;
        file.write_all(&tag)?;
        for part in compiled.chunks(PART_BYTES) {
            let mut part = part.to_vec();
            stream.apply_keystream(&mut part);
            file.write_all(&part)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sbx_4_rejects_a_forged_truncated_or_renamed_cache_file() {
        let directory = std::env::temp_dir().join(format!("askee-cache-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let (key, other_key) = ([7; 32], [8; 32]);
        let cache = Cache::new(&directory, &key);
        let (name, other) = (identity(b"engine", b"module"), identity(b"engine2", b"module"));
        assert_eq!(cache.get(&name), Lookup::Miss);
        cache.put(&name, b"machine code").unwrap();
        assert_eq!(cache.get(&name), Lookup::Compiled(b"machine code".to_vec()));

        let good = fs::read(cache.path(&name)).unwrap();
        assert!(!good.windows(7).any(|part| part == b"machine"), "the file contains plaintext");
        for at in 0..good.len() {
            let mut bad = good.clone();
            bad[at] ^= 1;
            fs::write(cache.path(&name), &bad).unwrap();
            assert_eq!(cache.get(&name), Lookup::Forged, "byte {at}");
            assert_eq!(cache.get(&name), Lookup::Miss, "a forgery is removed");
            fs::write(cache.path(&name), &good[..at]).unwrap();
            assert_eq!(cache.get(&name), Lookup::Forged, "cut to {at}");
        }
        fs::write(cache.path(&other), &good).unwrap();
        assert_eq!(cache.get(&other), Lookup::Forged, "under another name");
        let foreign = Cache::new(&directory, &other_key);
        foreign.put(&name, b"machine code").unwrap();
        fs::rename(foreign.path(&name), cache.path(&name)).unwrap();
        assert_eq!(cache.get(&name), Lookup::Forged, "with another key");
        fs::remove_dir_all(&directory).unwrap();
    }

    #[test]
    fn sto_1_round_trips_a_module_of_several_chunks_under_a_keyed_file_name() {
        let directory = std::env::temp_dir().join(format!("askee-cache-parts-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let (cache, name) = (Cache::new(&directory, &[7; 32]), identity(b"engine", b"module"));
        for length in [0, 1, PART_BYTES - 1, PART_BYTES, 2 * PART_BYTES + 100] {
            // With a plaintext of zeros the file is the key stream itself, and no block of it may repeat.
            cache.put(&name, &vec![0; length]).unwrap();
            assert_eq!(cache.get(&name), Lookup::Compiled(vec![0; length]), "length {length}");
            let sealed = fs::read(cache.path(&name)).unwrap();
            let mut blocks: Vec<&[u8; 64]> = sealed[MAGIC.len() + TAG_BYTES..].as_chunks().0.iter().collect();
            let count = blocks.len();
            blocks.sort_unstable();
            blocks.dedup();
            assert_eq!(blocks.len(), count, "length {length}");
        }
        assert_ne!(cache.path(&name), Cache::new(&directory, &[8; 32]).path(&name));
        assert!(!cache.path(&name).to_str().unwrap().contains(&hex(&name)));
        fs::remove_dir_all(&directory).unwrap();
    }

    /// The expected file and digest were produced by the first release.
    #[test]
    fn sto_1_reads_and_writes_the_cache_format_of_the_first_release() {
        let directory = std::env::temp_dir().join(format!("askee-cache-kept-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let (cache, name) = (Cache::new(&directory, &[7; 32]), identity(b"engine", b"module"));
        let path = directory.join("549aaf646cb0ca9083ac1230b268d4db74152d681eb410b39fce96663824f943.compiled");
        let tag = b"\xe0\x7a\x4c\x45\x59\xfa\x47\xa5\xa0\x79\x8b\x3b\xa5\x1b\x0d\x83\
                    \x94\xe6\x6c\x63\xf0\xb6\x67\xb0\x70\xb3\x5c\x08\x19\x41\x2a\x59";
        let sealed = b"\xce\x69\xfc\x43\x03\x21\x68\x39\x96\x6c\x64\x58";
        fs::write(&path, [&MAGIC[..], tag, sealed].concat()).unwrap();
        assert_eq!(cache.get(&name), Lookup::Compiled(b"machine code".to_vec()));

        cache.put(&name, &vec![0; 2 * PART_BYTES + 100]).unwrap();
        let digest = hex(&Sha256::digest(fs::read(path).unwrap()));
        assert_eq!(digest, "4b73a281423be20e747fe03437afc71ccdb169605699aceca0aa9c79122eda74");
        fs::remove_dir_all(&directory).unwrap();
    }

    #[test]
    fn gov_7_neither_stores_nor_loads_an_oversized_module() {
        let directory = std::env::temp_dir().join(format!("askee-cache-large-{}", std::process::id()));
        fs::create_dir_all(&directory).unwrap();
        let key = [7; 32];
        let cache = Cache::new(&directory, &key);
        let name = identity(b"engine", b"module");
        cache.put(&name, &vec![1; MAX_CACHED_BYTES + 1]).unwrap();
        assert_eq!(cache.get(&name), Lookup::Miss);
        cache.write(&cache.path(&name), &name, &vec![1; MAX_CACHED_BYTES + 1]).unwrap();
        assert_eq!(cache.get(&name), Lookup::Forged);
        cache.put(&name, &vec![1; MAX_CACHED_BYTES]).unwrap();
        assert_eq!(cache.get(&name), Lookup::Compiled(vec![1; MAX_CACHED_BYTES]));
        fs::remove_dir_all(&directory).unwrap();
    }

    #[test]
    fn sbx_4_cache_identity_preserves_the_boundary_between_engine_and_module() {
        assert_ne!(identity(b"ab", b"c"), identity(b"a", b"bc"));
    }
}
