'use strict'
/** Provides each task's instance. That of a module with `askee_reset` is reused until its memory grows. */
const BLOCK_BYTES = 65536
const ZEROS = Buffer.alloc(BLOCK_BYTES)

/** The exports of the instance that the next task can reuse, or null. */
let reusable = null
/** The blocks of a new instance's memory. A runner has only one module. */
let initialBlocks = null
/** The current task's host functions. */
let imports = null

function blocksOf({ memory: { buffer } }) {
  const length = buffer.byteLength / BLOCK_BYTES
  return Array.from({ length }, (_, i) => new Uint8Array(buffer, i * BLOCK_BYTES, BLOCK_BYTES))
}

function isZero(block) {
  return Buffer.compare(block, ZEROS) === 0
}

function reset(exports) {
  exports.askee_reset()
  for (const [i, block] of blocksOf(exports).entries()) {
    if (initialBlocks[i] !== ZEROS) block.set(initialBlocks[i])
    // Writing to an unused page would make it resident.
    else if (!isZero(block)) block.fill(0)
  }
  return exports
}

/** Returns the exports of an instance in its initial state. */
function acquireInstance(module, functions) {
  imports = functions
  if (reusable !== null) return reset(reusable)
  const forward = (name) => [name, (a, b, c) => imports[name](a, b, c)]
  const askee = Object.fromEntries(Object.keys(functions).map(forward))
  const { exports } = new WebAssembly.Instance(module, { askee })
  if (exports.askee_reset !== undefined)
    initialBlocks ??= blocksOf(exports).map((block) => (isZero(block) ? ZEROS : block.slice()))
  return exports
}

/** Ends a task's use of its instance, if it got one. @returns the bytes of memory that have become garbage */
function releaseInstance(exports) {
  const bytes = exports?.memory.buffer.byteLength ?? 0
  imports = null
  // A memory cannot shrink, and a larger one would not trap where a new one does.
  reusable = bytes / BLOCK_BYTES === initialBlocks?.length ? exports : null
  return reusable === null ? bytes : 0
}

module.exports = { acquireInstance, releaseInstance }
