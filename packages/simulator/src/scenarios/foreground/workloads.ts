import { spawnSync } from 'node:child_process'
import { closeSync, fdatasyncSync, openSync, readSync, rmSync, writeSync } from 'node:fs'
import { Agent, createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'

/** Runs one fixed unit of a foreground workload and returns its duration in milliseconds. */
export type TimedIteration = () => number | Promise<number>

export const FOREGROUND_WORKLOADS = [
  'frames',
  'one-thread',
  'two-threads',
  'memory',
  'disk',
  'network',
  'launch',
] as const
export type ForegroundWorkload = (typeof FOREGROUND_WORKLOADS)[number]

const FRAME_MS = 16
/** Enough rounds of `spin` to take about half the duration of an animation frame. */
const FRAME_ROUNDS = 1_500_000
/** Rounds of `spin` that take about ten milliseconds. Shorter work is not timed, because a user would not notice its delays. */
const WORK_ROUNDS = 5_000_000
/** Number of slots in the memory workload's table, which must be larger than an L2 cache. */
const WALK_SLOTS = 1 << 20
const WALK_STEPS = 50_000
const PAGE = 4096
const FILE_PAGES = 4096
const READS = 32
/** A small application. Its launch maps a large executable, starts threads, and loads and compiles code. */
const APPLICATION = "for (const name of ['crypto', 'zlib']) require(name)"

const nap = new Int32Array(new SharedArrayBuffer(4))

/** Keeps the CPU busy with arithmetic. It must be self-contained, because a worker thread runs its source text. */
function spin(rounds: number): number {
  let x = 123_456_789
  for (let turn = 0; turn < rounds; turn++) {
    x ^= x << 13
    x ^= x >>> 17
    x ^= x << 5
  }
  return x
}

function timed(work: () => unknown): number {
  const begun = performance.now()
  work()
  return performance.now() - begun
}

/** Creates a workload that measures the delay from when an animation frame is due until it is drawn. */
function frames(): TimedIteration {
  let due = performance.now()
  return () => {
    const now = performance.now()
    due = Math.max(now, due + FRAME_MS)
    Atomics.wait(nap, 0, 0, Math.max(0, due - now))
    spin(FRAME_ROUNDS)
    return performance.now() - due
  }
}

/** Runs the same work on two threads and waits for both. */
function twoThreads(): TimedIteration {
  const shared = new Int32Array(new SharedArrayBuffer(8))
  const code = `const { workerData: shared } = require('node:worker_threads')
    const spin = ${spin.toString()}
    for (let round = 0; ; round++) {
      Atomics.wait(shared, 0, round)
      spin(${WORK_ROUNDS})
      Atomics.store(shared, 1, round + 1)
      Atomics.notify(shared, 1)
    }`
  new Worker(code, { eval: true, workerData: shared }).unref()
  let round = 0
  return () =>
    timed(() => {
      Atomics.store(shared, 0, ++round)
      Atomics.notify(shared, 0)
      spin(WORK_ROUNDS)
      while (Atomics.load(shared, 1) < round) Atomics.wait(shared, 1, round - 1)
    })
}

/** Follows pointers in a random cycle, which defeats the CPU's prefetcher. */
function memory(): TimedIteration {
  const slots = Int32Array.from({ length: WALK_SLOTS }, (_, index) => index)
  let seed = 1
  for (let last = WALK_SLOTS - 1; last > 0; last--) {
    seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0
    const other = seed % last
    const swapped = slots[last] as number
    slots[last] = slots[other] as number
    slots[other] = swapped
  }
  let at = 0
  return () =>
    timed(() => {
      for (let step = 0; step < WALK_STEPS; step++) at = slots[at] as number
    })
}

/** Writes and syncs one page, then reads several. */
function disk(): TimedIteration {
  const path = join(tmpdir(), `askee-foreground-${process.pid}`)
  const file = openSync(path, 'w+', 0o600)
  // Unlinked at once, so that it disappears however the process ends.
  if (process.platform !== 'win32') rmSync(path)
  else
    process.once('exit', () => {
      closeSync(file)
      rmSync(path)
    })
  const page = Buffer.alloc(PAGE, 1)
  for (let index = 0; index < FILE_PAGES; index++) writeSync(file, page)
  let turn = 0
  const nextOffset = (): number => ((turn++ * 1031) % FILE_PAGES) * PAGE
  return () =>
    timed(() => {
      writeSync(file, page, 0, PAGE, nextOffset())
      fdatasyncSync(file)
      for (let read = 0; read < READS; read++) readSync(file, page, 0, PAGE, nextOffset())
    })
}

/** Sends an HTTP request to a server in this process over loopback. */
async function network(): Promise<TimedIteration> {
  const page = Buffer.alloc(PAGE, 'a')
  const server = createServer((_, answer) => answer.end(page))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  return async () => {
    const begun = performance.now()
    await new Promise<void>((resolve, reject) => {
      const request = get({ host: '127.0.0.1', port, agent }, (answer) =>
        answer.resume().once('end', resolve),
      )
      request.once('error', reject)
    })
    return performance.now() - begun
  }
}

export async function openForegroundWorkloads(): Promise<Record<ForegroundWorkload, TimedIteration>> {
  return {
    frames: frames(),
    'one-thread': () => timed(() => spin(WORK_ROUNDS)),
    'two-threads': twoThreads(),
    memory: memory(),
    disk: disk(),
    network: await network(),
    launch: () =>
      timed(() =>
        spawnSync(process.execPath, ['--disable-sigusr1', '--eval', APPLICATION], { stdio: 'ignore' }),
      ),
  }
}
