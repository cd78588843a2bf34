/** `npm run fuzz:mesh`: runs the product's requester and workers through random scenarios, and checks their invariants (M-27). */
import { fork } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { on } from 'node:events'
import { availableParallelism } from 'node:os'
import { inspect, parseArgs } from 'node:util'
import { BoundCheck } from './bound-check.ts'
import { type Cost, formatCostTable } from './cost.ts'
import { KNOWN_FAULTS, putBack } from './known-faults.ts'
import type { SeedResult } from './run-seed.ts'

const PROGRESS_SEEDS = 250
const USAGE = `Usage: npm run fuzz:mesh -- [options]
  --seeds N         how many seeds to run (default: 1000)
  --from SEED       the first seed (default: a fresh one)
  --jobs N          processes (default: one for each CPU)
  --profile NAME    skip the seeds of other kinds of scenario
  --keep-going      do not stop at the first failure
  --replay SEED     print one scenario and all its events
  --put-back FAULT  run with a known fault, which the fuzzer must find: ${Object.keys(KNOWN_FAULTS).join(', ')}`

const values = parseOptions()
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}
if (values['put-back'] !== undefined && !Object.hasOwn(KNOWN_FAULTS, values['put-back']))
  refuse(`--put-back: there is no fault ${values['put-back']}`)
const fault = values['put-back'] === undefined ? [] : ['--put-back', values['put-back']]
if (values['put-back'] !== undefined) putBack(values['put-back'])
// The product is loaded only now, with the fault.
const { runSeed } = await import('./run-seed.ts')
const { drawRun, PROFILES } = await import('./draw-run.ts')
if (values.profile !== undefined && !PROFILES.some((name) => name === values.profile))
  refuse(`--profile: expected one of ${PROFILES.join(', ')}, received ${values.profile}`)

if (process.send !== undefined) await serveSeeds()
else if (values.replay !== undefined) await replay(wholeNumber('replay', 0))
else await fuzz(wholeNumber('from', 0), wholeNumber('seeds', 1), wholeNumber('jobs', 1))

function parseOptions() {
  try {
    return parseArgs({
      options: {
        seeds: { type: 'string', default: '1000' },
        from: { type: 'string', default: `${randomInt(2 ** 31)}` },
        jobs: { type: 'string', default: `${availableParallelism()}` },
        profile: { type: 'string' },
        replay: { type: 'string' },
        'put-back': { type: 'string' },
        help: { type: 'boolean' },
        'keep-going': { type: 'boolean', default: false },
      },
    }).values
  } catch (error) {
    refuse((error as Error).message)
  }
}

function refuse(message: string): never {
  console.error(`${message}\n\n${USAGE}`)
  process.exit(2)
}

function wholeNumber(name: 'seeds' | 'from' | 'jobs' | 'replay', min: number): number {
  const value = /^\d+$/.test(values[name] ?? '') ? Number(values[name]) : -1
  if (value >= min && value < 2 ** 32) return value
  refuse(`--${name}: expected a whole number from ${min} to ${2 ** 32 - 1}, received ${values[name]}`)
}

async function serveSeeds(): Promise<void> {
  const messages = on(process, 'message', { close: ['disconnect'] })
  process.send?.('ready')
  for await (const [seed] of messages) process.send?.(await runSeed(seed))
}

async function replay(seed: number): Promise<void> {
  console.log(inspect(drawRun(seed), { depth: null, breakLength: 140, compact: 2, maxArrayLength: 40 }))
  const { violation, bound, cost, eventLogHash } = await runSeed(seed, { onEvent: console.log })
  for (const figures of [bound, cost]) if (figures) console.log(figures)
  const outcome = violation?.message ?? 'passed'
  console.log(`seed ${seed}: ${outcome}\nevent log ${eventLogHash}`)
  process.exitCode = violation ? 1 : 0
}

function* seedsFrom(first: number, profile = values.profile): Generator<number, undefined> {
  for (let seed = first; ; seed++) if (profile === undefined || drawRun(seed).profile === profile) yield seed
}

async function fuzz(from: number, count: number, jobs: number): Promise<void> {
  console.log(`${count} seeds from ${from}`)
  const total = { seeds: 0, failed: 0, campaigns: 0, cpuTime: 0 }
  const costs: Cost[] = []
  const bounds = new BoundCheck()
  const seeds = seedsFrom(from).take(count)
  const fail = (seed: number, text: string, replayArgs = ['--replay', seed]): void => {
    total.failed++
    console.log(`\nseed ${seed} failed, after ${total.seeds} seeds: ${text}`)
    console.log(`replay it: npm run fuzz:mesh -- ${[...replayArgs, ...fault].join(' ')}`)
  }
  const add = ({ seed, campaigns, bound, cost, violation, cpuTime }: SeedResult): void => {
    if (cost) costs.push(cost)
    total.seeds++
    total.campaigns += campaigns
    total.cpuTime += cpuTime
    if (violation)
      fail(seed, [violation.message, ...(values['keep-going'] ? [] : violation.events)].join('\n  '))
    if (bound && !bounds.add(bound)) {
      // No single seed refutes the bound.
      const seen = seedsFrom(from, 'collusion')
      let length = 1
      while (seen.next().value !== seed) length++
      const replayArgs = ['--profile', 'collusion', '--from', from, '--seeds', length, '--jobs', 1]
      fail(seed, `the bound on wrong results does not hold: ${bounds}`, replayArgs)
    }
    if (total.seeds % PROGRESS_SEEDS === 0) console.log(`${total.seeds} seeds, ${total.failed} failed`)
  }
  const work = async (): Promise<void> => {
    const child = fork(import.meta.filename, fault, { execArgv: ['--max-semi-space-size=64'] })
    let seed: number | undefined
    for await (const [result] of on(child, 'message', { close: ['exit'] })) {
      if (result !== 'ready') add(result)
      seed = total.failed === 0 || values['keep-going'] ? seeds.next().value : undefined
      if (seed === undefined) child.disconnect()
      else child.send(seed)
    }
    if (seed !== undefined) fail(seed, 'its process ended')
  }
  await Promise.all(Array.from({ length: Math.min(jobs, count) }, work))
  const rate = Math.round((60_000 * total.campaigns) / Math.max(1, total.cpuTime))
  console.log(`\n${total.campaigns} campaigns, ${rate} for each CPU minute`)
  console.log(`${bounds}\n\n${formatCostTable(costs)}\n`)
  console.log(`${Math.max(0, total.seeds - total.failed)} passed, ${total.failed} failed`)
  if (fault.length > 0 && total.failed === 0) console.log(`these seeds did not find ${values['put-back']}`)
  process.exitCode = total.failed === 0 && total.seeds === count ? 0 : 1
}
