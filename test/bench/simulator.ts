import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { benchmarkSize } from '@askee/core/testing'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { EventQueue } from '../../packages/simulator/src/shared/queue.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const ASKEE = fileURLToPath(new URL('../../apps/cli/bin/askee.js', import.meta.url))
const NODES = benchmarkSize(100_000, 40)
const MINUTES = 10
/** Number of events kept in the queue when the event queue is benchmarked by itself. */
const PENDING = benchmarkSize(100_000, 100)
const PROCESSED = benchmarkSize(1_000_000, 1000)
const DATABASES = benchmarkSize(100, 1)

/** M-12: speed and memory of the simulator with all state machines, compared with its event queue alone. */
export function measureSimulator(log: ProgressLogger): BenchmarkResult[] {
  log(`M-12: ${NODES} virtual nodes, ${MINUTES} virtual minutes …`)
  const options = ['--nodes', `${NODES}`, '--hours', `${MINUTES / 60}`, '--faulty', '30%', '--json']
  const { status, stdout } = spawnSync(process.execPath, [ASKEE, 'simulate', '--virtual', ...options], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 2],
  })
  if (status !== 0) throw new Error('the simulation failed')
  const { eventsPerSecond, memoryMb } = JSON.parse(stdout)
  const before = process.memoryUsage().rss
  const databases = Array.from({ length: DATABASES }, () => openDatabase(':memory:', TRUST_MIGRATIONS))
  const each = (process.memoryUsage().rss - before) / DATABASES
  for (const database of databases) database.close()
  return [
    {
      id: 'M-12',
      what: 'events of the simulator a second of CPU time, all machines included',
      value: eventsPerSecond,
      unit: '/s',
      least: 100_000,
      aim: 500_000,
      better: 'higher',
      references: [{ what: 'its queue alone', value: heapLoop() }],
      control: { what: 'a sorted list for a queue, alone', value: listLoop() },
    },
    {
      id: 'M-12',
      what: `memory of ${NODES} nodes for ${MINUTES} virtual minutes`,
      value: memoryMb,
      unit: 'MB',
      least: 4096,
      aim: 2048,
      better: 'lower',
      references: [],
      control: { what: 'a database in memory for each', value: (each * NODES) / 1e6 },
    },
  ]
}

/** Returns events per second of CPU time. */
function rate(events: number, step: () => void): number {
  const before = process.cpuUsage()
  for (let i = 0; i < events; i++) step()
  const { user, system } = process.cpuUsage(before)
  return (1e6 * events) / (user + system)
}

function heapLoop(): number {
  const queue = new EventQueue()
  for (let i = 0; i < PENDING; i++) queue.add(delay(i), 0, i)
  return rate(PROCESSED, () => {
    queue.next(Number.POSITIVE_INFINITY)
    queue.add(queue.at + delay(queue.subject), 0, queue.subject)
  })
}

function listLoop(): number {
  const list = Array.from({ length: PENDING }, (_, i) => delay(i))
  return rate(PROCESSED / 1000, () => {
    list.push((list.shift() ?? 0) + delay(list.length))
    list.sort((a, b) => a - b)
  })
}

/** A deterministic pseudo-random delay of up to about a second. */
function delay(number: number): number {
  return Math.imul(number + 1, 0x9e3779b1) >>> 22
}
