/**
 * `node test/bench/first-task.ts OTHER [PAIRS]`: compares this checkout with another built one. Measures how long an agent takes
 * to start, and how long its first task takes after it has been idle, from submission to result.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { createControlClient } from '@askee/client'
import { systemRandom } from '@askee/core'
import { invite } from '../../apps/cli/src/simulate/design/steps/consent.ts'
import { NO_OPERATION, submitTask } from '../../apps/cli/src/simulate/design/tasks.ts'
import type { Machine } from '../../apps/cli/src/simulate/design/testbed.ts'
import { estimateSlowdown } from '../../packages/simulator/src/scenarios/interference/statistics.ts'

/** Long enough for an idle agent to release its memory. */
const IDLE_MS = 35_000
const OPTIONS =
  '--listen /ip4/127.0.0.1/tcp/0 --network local --no-mdns --unattended --lifeline --json --log-level error'
const [other = '', pairs = '5'] = process.argv.slice(2)
const CHECKOUTS = { this: fileURLToPath(new URL('../../', import.meta.url)), other }
const folder = mkdtempSync(join(tmpdir(), 'askee-first-task-'))
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))

async function startAgent(checkout: string): Promise<Machine & { stop(): Promise<unknown> }> {
  const args = [
    join(checkout, 'apps/cli/bin/askee.js'),
    'agent',
    '--data',
    mkdtempSync(join(folder, 'a')),
    ...OPTIONS.split(' '),
  ]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const { socket } = JSON.parse(String(await once(child.stdout, 'data')))
  const stop = () => once(child.stdin.end() && child, 'exit')
  return { name: 'agent', client: createControlClient(socket), stop } as never
}

const runs = []
for (let pair = 0; pair < Number(pairs); pair++) {
  for (const [name, checkout] of pair % 2 === 0
    ? Object.entries(CHECKOUTS)
    : Object.entries(CHECKOUTS).reverse()) {
    const project = await startAgent(other)
    const startedAt = performance.now()
    const volunteer = await startAgent(checkout)
    runs.push({ name, project, volunteer, startMs: performance.now() - startedAt })
    await invite(project, [volunteer])
  }
}
await sleep(IDLE_MS)
const rows: { name: string; startMs: number; firstTaskMs: number }[] = []
for (const { name, project, volunteer, startMs } of runs) {
  const submittedAt = performance.now()
  const campaign = await submitTask(project, NO_OPERATION, { f: 0 })
  while ((await project.client.campaign(campaign)).state === 'running') await sleep(5)
  rows.push({ name, startMs: Math.round(startMs), firstTaskMs: Math.round(performance.now() - submittedAt) })
  await Promise.all([project.stop(), volunteer.stop()])
}
console.table(rows.toSorted((a, b) => a.name.localeCompare(b.name) || a.firstTaskMs - b.firstTaskMs))
const timesOf = (name: string): number[] => rows.flatMap((row) => (row.name === name ? row.firstTaskMs : []))
const { middle, low, high } = estimateSlowdown(timesOf('other'), timesOf('this'), systemRandom)
const [change, from, to] = [middle, low, high].map((share) => (100 * share).toFixed(1))
console.log(`first task, against the other checkout: ${change} % (95 % interval: ${from} to ${to})`)
