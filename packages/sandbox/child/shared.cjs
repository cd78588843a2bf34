'use strict'
/** Reads the campaign's shared data from the parent, through a ring of pages in which the oldest are overwritten first. */
const pipes = require('./pipes.cjs')

const PAGE_BYTES = 32 * 1024
/** The ring holds 8 MiB of an image without an id, and otherwise 160 MiB, which is enough for a snapshot of Python. */
const [FEW_SLOTS, MANY_SLOTS] = [256, 5120]
/** Pages requested at once when a task reads sequentially, and at most. */
const READ_AHEAD_PAGES = 8
const MAX_PAGES = pipes.CAPS.data / PAGE_BYTES
/** No image is larger, so offsets below it are exact as numbers. */
const MAX_SIZE = 2 ** 48
const ID_BYTES = 32

/** Allocated at the first read, and reused by later tasks. */
let ring = null
let cached = { id: '', read: null }
/** The current task's reader, or null until its first read. */
let read = null
let mayCache = false

/** @param isCacheable whether the pages of the last task may serve this one, if its image has the same id */
function openImage(isCacheable) {
  mayCache = isCacheable
  read = null
}

/** Returns '' for an image without an id. */
function requestId() {
  const id = Buffer.alloc(ID_BYTES)
  return id.toString('hex', 0, pipes.requestData(0, id, 0))
}

/** Fills `target` from `offset`, and returns how many bytes the image had there. */
function readShared(target, offset) {
  if (read === null) {
    const id = mayCache ? requestId() : ''
    if (id === '' || id !== cached.id) cached = { id, read: createReader(id === '' ? FEW_SLOTS : MANY_SLOTS) }
    read = cached.read
  }
  return read(target, offset)
}

function createReader(slotCount) {
  /** The page in each slot, and the slot of each page. */
  const pages = []
  const slots = new Map()
  let nextSlot = 0
  /** Upper bound on the size of the image, lowered by a short DATA. */
  let end = MAX_SIZE

  function load(first, wanted) {
    const most = Math.min(MAX_PAGES, Math.max(wanted, slots.has(first - 1) ? READ_AHEAD_PAGES : 1))
    let count = 1
    while (count < most && !slots.has(first + count)) count++
    const start = nextSlot + count > slotCount ? 0 : nextSlot
    nextSlot = start + count
    for (let i = 0; i < count; i++) {
      slots.delete(pages[start + i])
      pages[start + i] = first + i
      slots.set(first + i, start + i)
    }
    if ((ring?.length ?? 0) < slotCount * PAGE_BYTES) ring = Buffer.allocUnsafeSlow(slotCount * PAGE_BYTES)
    const offset = first * PAGE_BYTES
    const received = pipes.requestData(offset, ring.subarray(start * PAGE_BYTES, nextSlot * PAGE_BYTES))
    if (received < count * PAGE_BYTES) end = Math.min(end, offset + received)
  }

  return (target, offset) => {
    for (let copied = 0; ;) {
      const at = offset + copied
      const left = Math.min(end - at, target.length - copied)
      if (left <= 0) return copied
      const page = Math.floor(at / PAGE_BYTES)
      const within = at % PAGE_BYTES
      const slot = slots.get(page)
      if (slot === undefined) load(page, Math.ceil((within + left) / PAGE_BYTES))
      else {
        const start = slot * PAGE_BYTES + within
        const count = Math.min(left, PAGE_BYTES - within)
        target.set(new Uint8Array(ring.buffer, start, count), copied)
        copied += count
      }
    }
  }
}

module.exports = { openImage, readShared }
