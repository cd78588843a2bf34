'use strict'
/** The host functions of a task, and the engines' names for traps. */
const pipes = require('./pipes.cjs')
const { readShared } = require('./shared.cjs')

const MAX_LOG_LINE_BYTES = 4096
/** Minimum bytes charged for a log line, so that a task cannot flood the log with empty lines. */
const MIN_LOG_LINE_CHARGE = 16
/** The output is stored in pieces that double up to this size, so that it is never copied. */
const MAX_PIECE_BYTES = 16 * 1024 * 1024
/** 1 + index in TRAP_CODES of @askee/wasm. */
const TRAPS = {
  unreachable: 1,
  memoryOutOfBounds: 2,
  tableOutOfBounds: 3,
  indirectCallMismatch: 4,
  divideByZero: 5,
  integerOverflow: 6,
  invalidConversion: 7,
  outputTooLarge: 10,
}
/** The RuntimeError texts that identify one trap. Any other text is a fault of this node. */
const MESSAGES = {
  unreachable: TRAPS.unreachable,
  'memory access out of bounds': TRAPS.memoryOutOfBounds,
  'data segment out of bounds': TRAPS.memoryOutOfBounds,
  'table index is out of bounds': TRAPS.tableOutOfBounds,
  'element segment out of bounds': TRAPS.tableOutOfBounds,
  'null function': TRAPS.indirectCallMismatch,
  'function signature mismatch': TRAPS.indirectCallMismatch,
  'divide by zero': TRAPS.divideByZero,
  'remainder by zero': TRAPS.divideByZero,
  'divide result unrepresentable': TRAPS.integerOverflow,
  'float unrepresentable in integer range': TRAPS.invalidConversion,
  // Earlier versions of V8.
  'null function or function signature mismatch': TRAPS.indirectCallMismatch,
  // Firefox. Its "index out of bounds" and "integer overflow" each stand for two traps.
  'unreachable executed': TRAPS.unreachable,
  'indirect call to null': TRAPS.indirectCallMismatch,
  'indirect call signature mismatch': TRAPS.indirectCallMismatch,
  'integer divide by zero': TRAPS.divideByZero,
  'invalid conversion to integer': TRAPS.invalidConversion,
}
/** Prefix of V8's error message when an active segment does not fit at instantiation. */
const AT_INSTANTIATION = 'WebAssembly.Instance(): '
/** For a data segment the message continues with numbers. */
const DATA_SEGMENT = /^data segment \d+ is out of bounds /

/** A trap that a host function raises because of the task's own behavior. */
class HostTrap extends Error {
  constructor(trap) {
    super('host trap')
    this.trap = trap
  }
}

/** Returns the wire code of the trap, or null if the task did not cause the error. */
function trapOf(error) {
  if (error instanceof HostTrap) return error.trap
  if (!(error instanceof WebAssembly.RuntimeError)) return null
  const { message } = error
  const text = message.startsWith(AT_INSTANTIATION) ? message.slice(AT_INSTANTIATION.length) : message
  return MESSAGES[text] ?? (DATA_SEGMENT.test(text) ? TRAPS.memoryOutOfBounds : null)
}

function createHost(task, run) {
  const { input } = task
  let memory = null
  let logLeft = task.logBytes
  const pieces = []
  /** The unused end of the last piece. */
  let free = Buffer.alloc(0)
  let used = 0

  /** Returns a range of the task's memory. Both numbers are unsigned, and their sum may exceed 2^32. */
  function range(pointer, length) {
    const start = pointer >>> 0
    const end = start + (length >>> 0)
    if (memory === null || end > memory.buffer.byteLength) throw new HostTrap(TRAPS.memoryOutOfBounds)
    return new Uint8Array(memory.buffer, start, end - start)
  }

  function append(bytes) {
    for (let at = 0; at < bytes.length;) {
      if (free.length === 0) {
        free = Buffer.allocUnsafeSlow(Math.min(MAX_PIECE_BYTES, Math.max(used, bytes.length - at, 4096)))
        pieces.push(free)
      }
      const part = bytes.subarray(at, at + free.length)
      free.set(part)
      free = free.subarray(part.length)
      at += part.length
      used += part.length
    }
  }

  return {
    functions: {
      input_size: () => input.length,
      input_read(pointer, offset, length) {
        const target = range(pointer, length)
        const start = Math.min(offset >>> 0, input.length)
        const part = input.subarray(start, start + target.length)
        target.set(part)
        run.progress()
        return part.length
      },
      shared_read(pointer, offset, length) {
        const count = readShared(range(pointer, length), Number(BigInt.asUintN(64, offset)))
        run.progress()
        return count
      },
      output_write(pointer, length) {
        const bytes = range(pointer, length)
        if (used + bytes.length > task.outputBytes) throw new HostTrap(TRAPS.outputTooLarge)
        append(bytes)
        run.progress()
      },
      log(pointer, length) {
        const bytes = range(pointer, length)
        const line = bytes.subarray(0, Math.max(0, Math.min(bytes.length, MAX_LOG_LINE_BYTES, logLeft)))
        if (logLeft <= 0) return
        logLeft -= Math.max(line.length, MIN_LOG_LINE_CHARGE)
        pipes.write('log', Buffer.from(line))
      },
    },
    /** The output so far, in pieces. */
    output: () =>
      pieces.map((piece, i) =>
        i < pieces.length - 1 ? piece : piece.subarray(0, piece.length - free.length),
      ),
    /** Takes the output of a checkpoint, before the task writes any. */
    setOutput(bytes) {
      pieces.push(bytes)
      used = bytes.length
    },
    setMemory(value) {
      memory = value
    },
  }
}

module.exports = { createHost, trapOf }
