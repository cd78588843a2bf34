//! Reads the campaign's shared data from the parent, through a small cache of pages.

use crate::frames::{self, DATA, READ};
use std::collections::BTreeMap;
use std::io::Read;
use std::sync::OnceLock;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Mutex, PoisonError};

const PAGE_BYTES: usize = 32 * 1024;
const SLOTS: usize = 256;
/// How many pages are requested at once when the task reads sequentially. No request is larger.
const READ_AHEAD_PAGES: usize = 8;
const MAX_PAGES: usize = frames::MAX_DATA_BYTES / PAGE_BYTES;
/// Upper bound on the size of shared data, which keeps offset arithmetic from overflowing.
const MAX_SIZE: u64 = 1 << 48;

/// Receives DATA payloads from the thread that reads stdin when there is no warden.
static FORWARDED: OnceLock<Mutex<Receiver<Vec<u8>>>> = OnceLock::new();

/// Makes later reads take DATA payloads from a channel instead of stdin, and returns the channel's sender.
pub fn forward() -> SyncSender<Vec<u8>> {
    let (sender, receiver) = sync_channel(1);
    FORWARDED.get_or_init(|| Mutex::new(receiver));
    sender
}

/// Reads shared data through a page cache that overwrites its oldest pages first.
#[derive(Default)]
pub struct SharedReader {
    ring: Vec<u8>,
    /// The number of the page that each cache slot holds.
    pages: Vec<Option<u64>>,
    slots: BTreeMap<u64, usize>,
    next_slot: usize,
    /// Upper bound on the shared data's size, known once a read has returned fewer bytes than
    /// asked.
    end: Option<u64>,
}

impl SharedReader {
    /// Copies shared data at `offset` into `target`. Returns the number of bytes copied, which is
    /// less than `target.len()` if the data ends first.
    pub fn read(&mut self, target: &mut [u8], offset: u64) -> Result<usize, wasmtime::Error> {
        let mut copied = 0;
        loop {
            let at = offset.saturating_add(copied as u64);
            let left =
                self.end.unwrap_or(MAX_SIZE).saturating_sub(at).min((target.len() - copied) as u64) as usize;
            if left == 0 {
                return Ok(copied);
            }
            let (page, within) = (at / PAGE_BYTES as u64, (at % PAGE_BYTES as u64) as usize);
            let Some(slot) = self.slots.get(&page) else {
                self.load(page, (within + left).div_ceil(PAGE_BYTES))?;
                continue;
            };
            let count = left.min(PAGE_BYTES - within);
            target[copied..][..count].copy_from_slice(&self.ring[slot * PAGE_BYTES + within..][..count]);
            copied += count;
        }
    }

    fn load(&mut self, first: u64, wanted: usize) -> Result<(), wasmtime::Error> {
        let is_sequential = first > 0 && self.slots.contains_key(&(first - 1));
        let most = wanted.max(if is_sequential { READ_AHEAD_PAGES } else { 1 }).min(MAX_PAGES);
        let count = (1..most).find(|&more| self.slots.contains_key(&(first + more as u64))).unwrap_or(most);
        let start = if self.next_slot + count > SLOTS { 0 } else { self.next_slot };
        self.next_slot = start + count;
        if self.pages.len() < self.next_slot {
            self.ring.try_reserve_exact(SLOTS * PAGE_BYTES - self.ring.len())?;
            self.ring.resize(self.next_slot * PAGE_BYTES, 0);
            self.pages.resize(self.next_slot, None);
        }
        for (slot, page) in (start..self.next_slot).zip(first..) {
            if let Some(old) = self.pages[slot].replace(page) {
                self.slots.remove(&old);
            }
            self.slots.insert(page, slot);
        }
        let offset = first * PAGE_BYTES as u64;
        let received = request(offset, &mut self.ring[start * PAGE_BYTES..][..count * PAGE_BYTES])?;
        if received < count * PAGE_BYTES {
            self.end = Some(self.end.unwrap_or(MAX_SIZE).min(offset + received as u64));
        }
        Ok(())
    }
}

/// Requests shared data from the parent with a READ frame, and waits for the DATA reply.
fn request(offset: u64, target: &mut [u8]) -> Result<usize, wasmtime::Error> {
    frames::write(READ, &[&offset.to_le_bytes(), &(target.len() as u32).to_le_bytes()]);
    let too_long = || wasmtime::Error::msg("expected no more DATA than READ asked for");
    if let Some(receiver) = FORWARDED.get() {
        let data = receiver.lock().unwrap_or_else(PoisonError::into_inner).recv()?;
        target.get_mut(..data.len()).ok_or_else(too_long)?.copy_from_slice(&data);
        return Ok(data.len());
    }
    let (_, length) = frames::read_header(&[DATA]);
    std::io::stdin().read_exact(target.get_mut(..length).ok_or_else(too_long)?)?;
    Ok(length)
}
