/**
 * The process that instruments a large module for `startProcess`. Its arguments are the module's length and the options. It reads
 * the module from stdin, and writes a line of JSON and then the instrumented module to stdout.
 */
import { readSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { setFlagsFromString } from 'node:v8'
import { totalLength } from '../binary/chunked-writer.ts'
import { startThread } from './start-thread.ts'

const [length, options = ''] = process.argv.slice(2)
setPriority(constants.priority.PRIORITY_LOW)
// By default the heap may grow to four times its live size.
setFlagsFromString('--heap-growing-percent=25')
const module = new Uint8Array(Number(length))
for (let at = 0; at < module.byteLength; ) {
  const count = readSync(0, module.subarray(at))
  if (count === 0) process.exit(1)
  at += count
}
// The parent keeps stdin open while it lives. The work runs in a thread, so that this event is handled at once.
process.stdin.resume().on('end', () => process.exit(1))

const { parts, ...fields } = { parts: [], ...(await startThread(module, JSON.parse(options)).reply) }
process.stdout.write(`${JSON.stringify({ ...fields, length: totalLength(parts) })}\n`)
for (const part of parts) process.stdout.write(part)
