/** `python-conversion.ts CHECKOUT CACHE` prints the CPU seconds in which that version adds checkpoints to its newest linked runtime. */
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { deserialize } from 'node:v8'

const CHECKSUM_BYTES = 4
const [root = '', cache = ''] = process.argv.slice(2)

function readLinkedModule(): Uint8Array {
  const newestFirst = globSync(join(cache, 'converted-*/result')).sort(
    (a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs,
  )
  for (const file of newestFirst) {
    const entry = deserialize(readFileSync(file).subarray(0, -CHECKSUM_BYTES))
    // The other entries hold metered modules.
    const module = (entry.task ?? entry).module
    if (module !== undefined) return module
  }
  throw new Error(`expected a linked runtime in ${cache}`)
}

const { instrument }: typeof import('@askee/wasm') = await import(
  pathToFileURL(join(root, 'packages/wasm/src/index.ts')).href
)
const module = readLinkedModule()
const before = process.cpuUsage()
const { withoutCheckpoints } = instrument(module, {
  abi: 'askee',
  maxMemoryBytes: 2 ** 31,
  checkpoints: true,
  // As a volunteer does. 0.6.0 ignores it.
  keepsRecord: true,
})
if (withoutCheckpoints !== undefined) throw new Error(withoutCheckpoints)
const { user, system } = process.cpuUsage(before)
process.stdout.write(`${(user + system) / 1e6}\n`)
