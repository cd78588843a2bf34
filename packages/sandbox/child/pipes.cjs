'use strict'
/** Frames on stdin (fd 0) and stdout (fd 1), read and written synchronously: the runner does one thing at a time. */
const fs = require('node:fs')

const TYPES = {
  hello: 1,
  load: 2,
  input: 3,
  checkpoint: 4,
  go: 5,
  suspend: 6,
  progress: 7,
  log: 8,
  result: 9,
  fault: 10,
  read: 11,
  data: 12,
  /** Sent only to a warden. */
  ready: 33,
}
const NAMES = Object.fromEntries(Object.entries(TYPES).map(([name, type]) => [type, name]))
const MiB = 1024 * 1024
const CAPS = { load: 513 * MiB, input: 256 * MiB, checkpoint: 4095 * MiB, go: 8, suspend: 0, data: MiB }
/** Node reads and writes less than 2 GiB in one call. */
const MAX_CALL_BYTES = 1024 * MiB
const HEADER_BYTES = 8
/** Set when the OS cannot kill this process with its parent. A thread then watches for the end of stdin. */
const WATCH = process.argv.includes('watch')

/** Exits immediately, from any thread. `process.exit` would wait for a pending read. */
function die() {
  try {
    process.kill(process.pid, 'SIGKILL')
  } finally {
    // Under a warden no signal can be sent.
    process.abort()
  }
}

function fill(buffer) {
  let filled = 0
  while (filled < buffer.length) {
    let count = 0
    try {
      count = fs.readSync(0, buffer.subarray(filled, filled + MAX_CALL_BYTES))
    } catch (error) {
      if (error.code === 'EAGAIN' || error.code === 'EINTR') continue
      if (error.code !== 'EOF') throw error
    }
    if (count === 0) die()
    filled += count
  }
  return buffer
}

/** The next task's header, if it arrived while this process was listening for SUSPEND. */
let early = null

/** Name and length of the next frame, whose payload the caller then reads. */
function readHeader() {
  const header = early ?? fill(Buffer.alloc(HEADER_BYTES))
  early = null
  const name = NAMES[header[3]]
  const length = header.readUInt32LE(4)
  if (header.readUInt32LE(0) % 0x1000000 !== 0x014b41 || CAPS[name] === undefined || length > CAPS[name])
    process.exit(2)
  return { name, length }
}

function readBytes(length) {
  return fill(Buffer.allocUnsafeSlow(length))
}

function read(name, header = readHeader()) {
  if (header.name !== name) process.exit(2)
  return readBytes(header.length)
}

function header(name, length) {
  const bytes = Buffer.alloc(HEADER_BYTES)
  bytes.writeUInt32LE(0x014b41, 0)
  bytes[3] = TYPES[name]
  bytes.writeUInt32LE(length, 4)
  return bytes
}

function writeAll(bytes) {
  for (let offset = 0; offset < bytes.length;) {
    try {
      offset += fs.writeSync(1, bytes.subarray(offset, offset + MAX_CALL_BYTES))
    } catch (error) {
      if (error.code !== 'EAGAIN' && error.code !== 'EINTR') die()
    }
  }
}

function write(name, ...parts) {
  const length = parts.reduce((sum, part) => sum + part.length, 0)
  const isSmall = length <= 4096
  if (isSmall) writeAll(Buffer.concat([header(name, length), ...parts]))
  else for (const part of [header(name, length), ...parts]) writeAll(part)
}

/** Starts a frame whose `length` payload bytes the caller then writes with `writeAll`. */
function begin(name, length) {
  writeAll(header(name, length))
}

/** Shared with the watcher thread: [0] whether it owns stdin, [1] whether SUSPEND arrived, [2] DATA's length + 1. */
const cells = WATCH ? new Int32Array(new SharedArrayBuffer(12)) : null
const watchedData = WATCH ? new Uint8Array(new SharedArrayBuffer(CAPS.data)) : null
const WATCHER = `
const fs = require('node:fs')
const { cells, data } = require('node:worker_threads').workerData
function fill(buffer) {
  for (let filled = 0; filled < buffer.length; ) {
    let count = 0
    try { count = fs.readSync(0, buffer.subarray(filled)) } catch (error) { if (error.code === 'EAGAIN') continue }
    if (count === 0) process.kill(process.pid, 'SIGKILL')
    filled += count
  }
  return buffer
}
Atomics.wait(cells, 0, 0)
for (;;) {
  const header = fill(Buffer.alloc(${HEADER_BYTES}))
  if (header[3] === ${TYPES.data}) {
    Atomics.store(cells, 2, 1 + fill(data.subarray(0, header.readUInt32LE(4))).length)
    Atomics.notify(cells, 2)
  } else Atomics.store(cells, 1, 1)
}`

if (WATCH) {
  const { Worker } = require('node:worker_threads')
  new Worker(WATCHER, { eval: true, workerData: { cells, data: watchedData }, stdin: false })
}

let suspended = false
/** The header whose first byte a thread of the pool is waiting for, if any. */
let pending = null
let onEarly = () => undefined

/** Reads until a frame other than SUSPEND arrives or stdin ends. */
function listen() {
  if (WATCH) {
    Atomics.store(cells, 0, 1)
    Atomics.notify(cells, 0)
    return
  }
  if (pending !== null || early !== null) return
  const header = Buffer.alloc(HEADER_BYTES)
  pending = header
  fs.read(0, header, 0, 1, null, (error, count) => {
    if (error !== null || count === 0) die()
    if (pending !== header) return
    completePending()
    if (header[3] === TYPES.suspend) {
      suspended = true
      listen()
    } else {
      early = header
      onEarly()
    }
  })
}

function completePending() {
  const header = pending
  pending = null
  fill(header.subarray(1))
  return header
}

/**
 * Takes stdin back from `listen` in the middle of a step, when its callback cannot run. A pending read cannot be cancelled,
 * so this waits until it has stored its byte, which is never 0.
 */
function takeOverPending() {
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  for (let ms = 0.02; Atomics.load(pending, 0) === 0; ms = Math.min(1.3 * ms, 20))
    Atomics.wait(sleeper, 0, 0, ms)
  early = completePending()
}

/** Sends READ and waits for DATA. @returns how many bytes of `target` were filled */
function requestData(offset, target, wanted = target.length) {
  const request = Buffer.alloc(12)
  request.writeBigUInt64LE(BigInt(offset), 0)
  request.writeUInt32LE(wanted, 8)
  write('read', request)
  if (WATCH) {
    Atomics.wait(cells, 2, 0)
    const length = Atomics.exchange(cells, 2, 0) - 1
    target.set(watchedData.subarray(0, length))
    return length
  }
  if (pending !== null) takeOverPending()
  for (;;) {
    const { name, length } = readHeader()
    if (name === 'data' && length <= target.length) return fill(target.subarray(0, length)).length
    if (name !== 'suspend') process.exit(2)
    suspended = true
  }
}

/** Waits for the next frame after a result or checkpoint. No further task is possible if a thread watches stdin. */
async function isNextPossible() {
  if (WATCH) return false
  listen()
  if (early === null) {
    await new Promise((resolve) => {
      onEarly = resolve
    })
  }
  return true
}

/** Whether a SUSPEND frame has arrived since the last call. */
async function suspendRequested() {
  if (WATCH) return Atomics.exchange(cells, 1, 0) === 1
  listen()
  await new Promise((resolve) => setImmediate(resolve))
  const was = suspended
  suspended = false
  return was
}

/** After the last frame, waits until the parent kills this process or closes stdin. */
function waitForDeath() {
  if (WATCH) listen()
  if (WATCH || pending !== null) return
  fill(Buffer.alloc(1))
  waitForDeath()
}

module.exports = {
  CAPS,
  begin,
  fill,
  isNextPossible,
  listen,
  read,
  readBytes,
  readHeader,
  requestData,
  suspendRequested,
  waitForDeath,
  write,
  writeAll,
}
