/**
 * The process that instruments a large module for `startProcess`. Its arguments are the module's length and the options. It reads
 * the module from stdin, and writes a line of JSON and then the instrumented module and any record to stdout.
 */
import { readSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { Worker } from 'node:worker_threads'
import { totalLength } from '../binary/chunked-writer.ts'
import { isAdmissionError } from '../errors.ts'
import { instrumentInParts } from '../pass.ts'

/** The parent keeps stdin open while it lives. `process.exit` would wait for the pass. */
const WATCHER = `try { require('node:fs').readSync(0, Buffer.alloc(1)) } finally { process.kill(process.pid, 'SIGKILL') }`

const [length, options = ''] = process.argv.slice(2)
setPriority(constants.priority.PRIORITY_LOW)
const module = new Uint8Array(Number(length))
for (let at = 0; at < module.byteLength;) {
  const count = readSync(0, module.subarray(at))
  if (count === 0) process.exit(1)
  at += count
}
new Worker(WATCHER, { eval: true, execArgv: [] })

try {
  const { parts: own, record, ...fields } = instrumentInParts(module, JSON.parse(options))
  const outputs = record === undefined ? [own] : [own, record]
  process.stdout.write(`${JSON.stringify({ ...fields, lengths: outputs.map(totalLength) })}\n`)
  const parts = outputs.flat()
  const lastUses = new Map(parts.map(({ buffer }, i) => [buffer, i]))
  for (const [i, part] of parts.entries()) {
    await new Promise((resolve) => process.stdout.write(part, resolve))
    // This process shrinks as the parent's copy grows.
    if (lastUses.get(part.buffer) === i) (part.buffer as ArrayBuffer).transfer(0)
  }
} catch (error) {
  // An ordinary exit would wait for the watcher.
  if (!isAdmissionError(error)) process.kill(process.pid, 'SIGKILL')
  else
    process.stdout.write(
      `${JSON.stringify({ code: error.code, message: error.message, details: error.details })}\n`,
    )
}
