/**
 * `npm run test:platform -- faults [--seed N] [--seconds N] [--tasks N] [--volunteers N] [--size N] [--faults kill,stop] [--grace N]`: runs
 * two jobs on real agents while agents and commands are killed, stopped, suspended and paused at random. It passes if both jobs
 * end within `grace` seconds of the last fault, each submitted once, with the native results and without an accusation.
 * Tasks run at idle priority, so it needs a quiet machine. The seed fixes the random draws, but not the timing.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { seededRandom } from '@askee/core/testing'
import { compileNativeAndWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'

const REQUESTER = 'requester'
const option = (value: string) => ({ type: 'string', default: value }) as const
const { values } = parseArgs({
  options: {
    seed: option('1'),
    seconds: option('180'),
    tasks: option('12'),
    volunteers: option('4'),
    size: option('8'),
    faults: option('kill,stop,sleep,pause,interrupt'),
    grace: option('600'),
  },
})

const random = seededRandom(Number(values.seed))
const between = (low: number, high: number): number =>
  low + (Buffer.from(random.bytes(4)).readUInt32LE() % (high - low + 1))
const pick = <T>(list: readonly T[]): T => list[between(0, list.length - 1)] as T
const sleep = (seconds: number): Promise<void> => setTimeout(seconds * 1000)
const now = (): number => performance.now() / 1000
const log = (text: string): void => console.log(`${now().toFixed(0).padStart(4)} s  ${text}`)

const agents = new Map<string, RunningAgent>()
/** The latest `askee run` of each job. */
const commands = new Map<string, ChildProcess>()
const agent = (name: string): RunningAgent => agents.get(name) as RunningAgent

const FAULTS: Readonly<Record<string, (name: string) => Promise<unknown>>> = {
  kill: (name) => restart(name, 'kill'),
  stop: (name) => restart(name, 'stop'),
  sleep: (name) => sleep(between(2, 45)).then(agent(name).sleep()),
  async pause(name) {
    await agent(name).client.pause({ until: 'resumed' })
    await sleep(between(1, 20))
    await agent(name).client.resumeWork()
  },
  interrupt: async () => pick([...commands.values()]).kill('SIGKILL'),
}
const kinds = values.faults.split(',')
if (!kinds.every((kind) => kind in FAULTS))
  throw new Error(`--faults: expected some of ${Object.keys(FAULTS)}, received ${values.faults}`)

const program = compileNativeAndWasi('../../../../test/platform/faults/faults.c')
if (program === undefined) throw new Error('clang with the target wasm32-wasi is missing')
const mesh = new AgentMeshFixture()
const at = (...names: string[]): string => join(mesh.directory, ...names)

/** The requester's first addresses. It listens on them again after each restart, because the volunteers dial them. */
let bootstrap: readonly string[] = []

async function startAgent(name: string): Promise<void> {
  const listen = bootstrap.flatMap((address) => ['--listen', address.replace(/\/p2p\/.*/, '')])
  const started =
    name === REQUESTER ? mesh.start(name, [], listen) : mesh.start(name, bootstrap, ['--unattended'])
  agents.set(name, await started)
}

async function restart(name: string, how: 'kill' | 'stop'): Promise<void> {
  await agent(name)[how]()
  await sleep(between(0, 10))
  await startAgent(name)
}

/** Writes a job's inputs, and returns the native result for each result file. */
function writeInputs(job: string, maxSize: number, native: string): [path: string, expected: string][] {
  mkdirSync(at(job))
  return Array.from({ length: Number(values.tasks) }, (_, task) => {
    const input = `${task} ${between(1, maxSize)}\n`
    writeFileSync(at(job, `${task}.txt`), input)
    return [at(`${job}-out`, `${task}.txt.out`), execFileSync(native, { input, encoding: 'utf8' })]
  })
}

/** Repeats a job's command until it succeeds, as its user would. */
async function runJob(job: string): Promise<void> {
  const words = ['run', at('faults.wasm'), '--data', at(REQUESTER), '--purpose', TEST_CONSENT_PURPOSE]
  for (;;) {
    const child = spawn(
      process.execPath,
      [ASKEE_BIN_PATH, ...words, '--input-dir', at(job), '--output-dir', at(`${job}-out`)],
      { stdio: ['ignore', 'pipe', 'pipe'] },
    )
    commands.set(job, child)
    const { code, stderr } = await waitForCommandExit(child)
    writeFileSync(at(`${job}.log`), stderr, { flag: 'a' })
    if (code === 0) return log(`${job} is done`)
    log(`${job} ended with ${code ?? child.signalCode}: ${stderr.trim().split('\n').at(-1)?.slice(0, 150)}`)
    await sleep(5)
  }
}

/** Injects faults, at most one at a time for each agent. Resolves with their number when all have ended. */
async function injectFaults(isDone: () => boolean): Promise<number> {
  const affected = new Set<string>()
  const faults: Promise<unknown>[] = []
  for (const end = now() + Number(values.seconds); !isDone() && now() < end;) {
    await sleep(between(3, 12))
    const [kind, name] = [pick(kinds), pick([...agents.keys()])]
    if (affected.has(name)) continue
    log(`${kind} ${kind === 'interrupt' ? 'a job' : name}`)
    affected.add(name)
    const fault = Promise.resolve(FAULTS[kind]?.(name)).then(() => affected.delete(name))
    faults.push(fault.catch((error: unknown) => problems.push(`${kind} ${name}: ${error}`)))
  }
  return (await Promise.all(faults)).length
}

const problems: string[] = []
try {
  writeFileSync(at('faults.wasm'), program.wasi)
  const size = Number(values.size)
  const expected = [
    ...writeInputs('short', size, program.native),
    ...writeInputs('long', 5 * size, program.native),
  ]
  await startAgent(REQUESTER)
  bootstrap = agent(REQUESTER).addresses
  for (let i = 1; i <= Number(values.volunteers); i++) {
    await startAgent(`volunteer-${i}`)
    await grantTestConsent(agent(`volunteer-${i}`), agent(REQUESTER))
  }
  log('the jobs start')
  let isDone = false
  const done = Promise.all(['short', 'long'].map(runJob)).then(() => (isDone = true))
  const count = await injectFaults(() => isDone)
  log(`no more faults after ${count}`)
  await Promise.race([done, sleep(Number(values.grace))])
  if (!isDone) problems.push(`not done ${values.grace} s after the last fault`)
  const wrong = expected.filter(([path, text]) => !existsSync(path) || readFileSync(path, 'utf8') !== text)
  if (wrong.length > 0) problems.push(`${wrong.length} results are missing or differ`)
  for (const [name, { client }] of agents)
    await client.status().catch(() => problems.push(`${name} ended by itself`))
  const campaigns = await agent(REQUESTER).client.campaigns()
  if (campaigns.length !== commands.size)
    problems.push(`${campaigns.length} campaigns for ${commands.size} jobs`)
  if (campaigns.some(({ volunteers }) => volunteers.accused > 0))
    problems.push('an honest volunteer was accused')
} catch (error) {
  problems.push(String(error))
}
for (const command of commands.values()) command.kill('SIGKILL')
program.remove()
await (problems.length === 0 ? mesh.stop() : mesh.stopAgents())
log(problems.length === 0 ? 'passed' : `FAILED: ${problems.join('; ')}. The data is in ${mesh.directory}`)
process.exit(problems.length === 0 ? 0 : 1)
