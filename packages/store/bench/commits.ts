/**
 * Measures how long a commit blocks the event loop while three writers sync files of 1 MiB on the same disk.
 * `node packages/store/bench/commits.ts [SECONDS]`
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createDeferredSync, openDatabase } from '../src/index.ts'

const WRITERS = 3
const ROW = Buffer.alloc(3000, 1)

const directory = mkdtempSync(join(tmpdir(), 'askee-commits-'))
const database = openDatabase(join(directory, 'rows.db'), [
  { version: 1, sql: 'CREATE TABLE rows (row BLOB)' },
])
const log = createDeferredSync(database)
const insert = database.prepare('INSERT INTO rows VALUES (?)')
const add = database.transaction(() => {
  for (let i = 0; i < 5; i++) insert.run(ROW)
})

const over = new AbortController()
async function write(path: string): Promise<void> {
  while (!over.signal.aborted) {
    const file = await open(path, 'w')
    await file.writeFile(Buffer.alloc(1024 * 1024, 7))
    await file.datasync()
    await file.close()
    await rm(path)
  }
}
const writers = Array.from({ length: WRITERS }, (_, i) => write(join(directory, `${i}`)))

const times = { 'at once': [] as number[], later: [] as number[] }
function timed(kind: keyof typeof times, commit: () => void): void {
  const started = performance.now()
  commit()
  times[kind].push(performance.now() - started)
}
const end = performance.now() + Number(process.argv[2] ?? 20) * 1000
while (performance.now() < end) {
  await sleep(10)
  timed('at once', add)
  await sleep(10)
  timed('later', () => log.late(add))
  await log.synced()
}
over.abort()
await Promise.all(writers)
for (const [kind, all] of Object.entries(times)) {
  all.sort((a, b) => a - b)
  const [median, p99, slowest] = [0.5, 0.99, 1].map((part) =>
    all[Math.floor((all.length - 1) * part)]?.toFixed(1),
  )
  console.log(
    `synchronised ${kind}: ${all.length} commits, median ${median} ms, 99 % ${p99} ms, slowest ${slowest} ms`,
  )
}
await log.close()
database.close()
rmSync(directory, { recursive: true })
