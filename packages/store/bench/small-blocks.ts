/** Time and disk space of many small encrypted blocks. `node packages/store/bench/small-blocks.ts [count]`. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock, systemRandom, utf8 } from '@askee/core'
import { createBlockStore } from '../src/index.ts'

const WRITERS = 64
const count = Number(process.argv[2] ?? 100_000)
const directory = mkdtempSync(join(tmpdir(), 'askee-bench-'))
const sealing = { key: systemRandom.bytes(32), random: systemRandom }

async function timed<T>(label: string, body: () => Promise<T>): Promise<T> {
  const [start, cpu] = [systemClock.monotonic(), process.cpuUsage()]
  const result = await body()
  const { user, system } = process.cpuUsage(cpu)
  const seconds = (systemClock.monotonic() - start) / 1000
  process.stdout.write(`${label}: ${seconds.toFixed(1)} s, ${((user + system) / 1e6).toFixed(1)} s of CPU\n`)
  return result
}

let next = 0
async function fill(maxBytes: number, blocks: number, label: string): Promise<number> {
  const store = await timed('open', () =>
    createBlockStore({ clock: systemClock }, { directory, maxBytes, sealing }),
  )
  const end = next + blocks
  const write = async (): Promise<void> => {
    while (next < end) await store.put(utf8(`${next++}`))
  }
  await timed(`put ${blocks} blocks into ${label}`, () => Promise.all(Array.from({ length: WRITERS }, write)))
  return store.size()
}

try {
  const size = await fill(Number.POSITIVE_INFINITY, count, 'an empty store')
  const allocated = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(directory, name)).blocks * 512)
    .reduce((sum, bytes) => sum + bytes, 0)
  process.stdout.write(`counted ${size} bytes, allocated ${allocated}\n`)
  await fill(size, Math.ceil(count / 50), 'a full store')
} finally {
  rmSync(directory, { recursive: true })
}
