'use strict'
/**
 * Runs tasks of one module in V8, one after the other: LOAD, then for each INPUT, optionally CHECKPOINT, GO on stdin; frames of
 * FRAMES.md on stdout. CommonJS and not TypeScript because stripping types would add 50 ms to every start.
 * Browser tabs run it too, with their own versions of pipes.cjs and platform.cjs.
 */
const pipes = require('./pipes.cjs')
const { createHost, trapOf } = require('./host.cjs')
const { acquireInstance, releaseInstance } = require('./instances.cjs')
const { configureEngine, releaseTask, start, writeUsage } = require('./platform.cjs')
const { openImage } = require('./shared.cjs')
const { restoreState, writeState } = require('./state.cjs')

const PROGRESS_PERIOD_MS = 100
/** How often a stepwise task polls for SUSPEND. */
const POLL_PERIOD_MS = 5
const HOST_SHORTAGE = -2147483648
/** With a lower memory limit, a runtime's spare pages leave no memory for caching shared data between tasks. */
const MIN_MEMORY_FOR_CACHE = 512 * 1024 * 1024
const MAX_FAULT_TEXT = 1000
/** Must match src/messages.ts. */
const BACKTRACE_SECTION = 'askee.backtrace'
const MAX_BACKTRACE_FRAMES = 200
const FAULTS = { engine: 0, hostMemory: 1, module: 2, badCheckpoint: 3 }

class Fault extends Error {
  constructor(code, message) {
    super(message)
    this.code = code
  }
}

/** Reads the LOAD frame: the module and limits that all tasks of this process share. */
function readLoad() {
  const load = pipes.read('load')
  configureEngine(load.subarray(28), Number(load.readBigUInt64LE(8) / 65536n))
  return {
    fuel: load.readBigUInt64LE(0),
    memoryBytes: Number(load.readBigUInt64LE(8)),
    outputBytes: load.readUInt32LE(16),
    logBytes: load.readUInt32LE(20),
    module: load.subarray(28),
    compiled: null,
  }
}

/** @returns the fuel at which GO asks the task to stop, or null */
function readGo(header) {
  const payload = pipes.read('go', header)
  return payload.length === 8 ? payload.readBigUInt64LE(0) : null
}

/** Negative when the task has run out. A resumable task keeps the fuel beyond its current slice apart. */
function fuelLeft(exports) {
  return exports.askee_fuel.value + (exports.askee_fuel_reserve?.value ?? 0n)
}

function compile(load) {
  if (load.compiled !== null) return load.compiled
  try {
    load.compiled = new WebAssembly.Module(load.module)
    // The engine has its own copy. Freeing this one leaves memory for the cache of shared data.
    load.module.buffer.transfer(0)
    return load.compiled
  } catch (error) {
    throw new Fault(FAULTS.module, String(error))
  }
}

function instantiate(module, host) {
  try {
    return acquireInstance(module, host.functions)
  } catch (error) {
    if (error instanceof WebAssembly.RuntimeError) throw error
    if (error instanceof RangeError) throw new Fault(FAULTS.hostMemory, String(error))
    throw new Fault(FAULTS.module, String(error))
  }
}

function createRun(task) {
  let exports = null
  let nextProgress = performance.now() + PROGRESS_PERIOD_MS
  const run = {
    fuelUsed() {
      if (exports === null) return 0n
      const used = task.fuel - fuelLeft(exports)
      const isOver = used > task.fuel
      if (used < 0n) return 0n
      return isOver ? task.fuel : used
    },
    progress() {
      const now = performance.now()
      if (now < nextProgress) return
      nextProgress = now + PROGRESS_PERIOD_MS
      const payload = Buffer.alloc(24)
      payload.writeBigUInt64LE(run.fuelUsed(), 0)
      writeUsage(payload, 8)
      pipes.write('progress', payload)
    },
    setExports(value) {
      exports = value
    },
  }
  return run
}

/** Follows each GO. A checkpoint does not identify the shared data, so even a task that continues may have another image. */
function begin(exports, task) {
  // Only a language runtime is resettable, and only its memory allowance covers a large cache.
  openImage(exports.askee_reset !== undefined && task.memoryBytes >= MIN_MEMORY_FOR_CACHE)
  pipes.listen()
}

/** @returns whether the task stopped for a checkpoint */
async function drive(exports, run, task) {
  if (typeof exports.run === 'function') {
    exports.run()
    return false
  }
  let nextPoll = performance.now() + POLL_PERIOD_MS
  for (;;) {
    if (exports.step() === 0) return false
    if (task.stopAt !== null && run.fuelUsed() >= task.stopAt) {
      // Like SUSPEND, `stopAt` applies once, so that an oversized state is not retried at every step.
      task.stopAt = null
      return true
    }
    const now = performance.now()
    if (now < nextPoll) continue
    nextPoll = now + POLL_PERIOD_MS
    run.progress()
    if (await pipes.suspendRequested()) return true
  }
}

function sendResult(run, host, trap) {
  const header = Buffer.alloc(25)
  header.writeUInt8(trap, 0)
  header.writeBigUInt64LE(run.fuelUsed(), 1)
  writeUsage(header, 9)
  pipes.write('result', header, ...host.output())
}

/**
 * Returns the trap code (1 + index in TRAP_CODES). The fuel and stack counters take precedence over the engine's error.
 */
function trapCode(error, exports) {
  if (exports !== null && exports.askee_stack.value === HOST_SHORTAGE) {
    throw new Fault(FAULTS.hostMemory, 'this machine could not grow the memory')
  }
  const trap = error === null ? 0 : trapOf(error)
  if (trap === null) throw new Fault(FAULTS.engine, String(error))
  if (exports === null) return trap
  if (fuelLeft(exports) < 0n) return 9
  if (exports.askee_stack.value < 0) return 8
  return trap
}

/** Logs the indices of the functions on the stack of a trap, innermost first. */
function logBacktrace(error) {
  const indices = String(error.stack).match(/(?<=wasm-function\[)\d+/g) ?? []
  pipes.write('log', Buffer.from([BACKTRACE_SECTION, ...indices].join(' ')))
}

/** @returns the bytes that the task has used, or null if it ended without a result */
async function runTask(load) {
  const input = pipes.read('input')
  const next = pipes.readHeader()
  const isResumed = next.name === 'checkpoint'
  const task = { ...load, input, stopAt: isResumed ? null : readGo(next) }
  const run = createRun(task)
  const host = createHost(task, run)
  let exports = null
  let error = null
  let wantsBacktrace = false
  try {
    const module = compile(load)
    wantsBacktrace = WebAssembly.Module.customSections(module, BACKTRACE_SECTION).length > 0
    if (wantsBacktrace) Error.stackTraceLimit = MAX_BACKTRACE_FRAMES
    exports = instantiate(module, host)
    run.setExports(exports)
    host.setMemory(exports.memory)
    exports.askee_fuel.value = task.fuel
    if (isResumed) {
      const shortage = restoreState(task, exports, host)
      if (shortage !== null) throw new Fault(FAULTS.hostMemory, shortage)
      task.stopAt = readGo()
    }
    begin(exports, task)
    while (await drive(exports, run, task)) {
      if (!writeState(exports, host, run.fuelUsed())) continue
      if (!(await pipes.isNextPossible())) return null
      task.stopAt = readGo()
      begin(exports, task)
    }
  } catch (caught) {
    if (caught instanceof Fault) throw caught
    error = caught
    if (wantsBacktrace) logBacktrace(error)
  }
  sendResult(run, host, trapCode(error, exports))
  return host.output().reduce((sum, piece) => sum + piece.length, input.length + releaseInstance(exports))
}

async function main() {
  await start()
  const load = readLoad()
  try {
    for (let used = await runTask(load); used !== null; used = await runTask(load)) {
      releaseTask(used)
      if (!(await pipes.isNextPossible())) break
    }
  } catch (error) {
    const code = error instanceof Fault ? error.code : FAULTS.engine
    const text = Buffer.from(String(error instanceof Fault ? error.message : error)).subarray(
      0,
      MAX_FAULT_TEXT,
    )
    pipes.write('fault', Buffer.concat([Buffer.from([code]), text]))
  }
  pipes.waitForDeath()
}

main()
