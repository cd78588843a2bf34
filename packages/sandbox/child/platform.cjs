'use strict'
/** The parts of the runner that need Node, apart from its pipes. */
const fs = require('node:fs')
const v8 = require('node:v8')
const vm = require('node:vm')
const pipes = require('./pipes.cjs')
const { warmUp } = require('./warm-up.cjs')

const LARGE_MODULE_BYTES = 16 * 1024 * 1024
/** The memory of ended tasks is freed once it amounts to this. */
const MAX_GARBAGE_BYTES = 32 * 1024 * 1024
/** Path of the library that seals this process under a warden. */
const SEAL = process.argv.at(-1)
const IS_SANDBOXED = process.argv.includes('held')

function sayHello() {
  const { v8, node } = process.versions
  const text = `v8 ${v8} node ${node} ${process.execArgv.join(' ')}`
  pipes.write('hello', Buffer.concat([Buffer.from([1, 0]), Buffer.from(text)]))
}

/**
 * Under a warden, forbids opening files and starting threads or processes. The thread that listens for SUSPEND must
 * therefore be started first.
 */
async function seal() {
  await new Promise((resolve) => fs.stat(__filename, resolve))
  process.dlopen({ exports: {} }, SEAL)
}

/** Resolves when the LOAD frame can be read. */
async function start() {
  // A batch system sends SIGTERM to every process of a job. The agent then needs the task alive, to save it.
  process.on('SIGTERM', () => {})
  warmUp()
  // Seal before HELLO, so that a runner that fails under its final seccomp filter fails at start-up.
  if (IS_SANDBOXED) await seal()
  sayHello()
  if (IS_SANDBOXED) pipes.write('ready')
}

function configureEngine(module, maxPages) {
  // Growth beyond this fails, which the pass turns into a fault of this node.
  v8.setFlagsFromString(`--wasm-max-mem-pages=${maxPages}`)
  if (module.length <= LARGE_MODULE_BYTES) return
  // Validating a language runtime takes a second. V8 then validates each function when it first compiles it.
  v8.setFlagsFromString('--wasm-lazy-validation')
  // Its instance has so many objects that marking them takes longer than a short task. `releaseTask` collects instead.
  v8.setFlagsFromString('--no-incremental-marking')
}

let garbageBytes = 0
let collectGarbage = null

/** Frees the memory of ended tasks. Between tasks that is cheap, because almost nothing is alive. */
function releaseTask(bytes) {
  garbageBytes += bytes
  if (garbageBytes < MAX_GARBAGE_BYTES) return
  garbageBytes = 0
  if (collectGarbage === null) v8.setFlagsFromString('--expose-gc')
  collectGarbage ??= vm.runInNewContext('gc')
  collectGarbage()
}

/** Writes CPU time (microseconds) and peak memory (bytes), for systems where the parent cannot measure them. */
function writeUsage(buffer, offset) {
  const usage = process.resourceUsage()
  buffer.writeBigUInt64LE(BigInt(usage.userCPUTime + usage.systemCPUTime), offset)
  buffer.writeBigUInt64LE(BigInt(usage.maxRSS) * 1024n, offset + 8)
}

module.exports = { configureEngine, releaseTask, start, writeUsage }
