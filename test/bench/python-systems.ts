/** The systems that python-preparation.ts compares. Each runs peers-client.py in a new folder, with an empty cache. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, cpSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { toolchainCachePath } from '../../packages/toolchain/src/cache.ts'
import { waitForCommandExit } from '../fixtures/askee.ts'
import { AgentMeshFixture, type RunningAgent } from '../fixtures/mesh.ts'
import { CpuTimeMeter, listChildren, readProcFile } from './cpu-time.ts'
import { startDask } from './peers-systems.ts'

/** Daemons that use less CPU time than this in a second count as idle. */
const IDLE_CPU_MS = 60
const MAX_SETTLING_SECONDS = 300

/** The CPU time of all processes for one run or call, and the client's result. */
interface Measurement {
  readonly seconds: number
  readonly answer: number
}

interface Calls {
  readonly warmUp: number
  /** Milliseconds between the warm-up and the measured calls. */
  readonly pause: number
  readonly count: number
}

export interface PythonSystem extends AsyncDisposable {
  /** The volunteer's agent, until a restart. */
  readonly volunteer?: number
  /** Runs the client to its end. */
  run(work: string): Promise<Measurement>
  /** Makes calls one after another, in one client. */
  call(work: string, calls: Calls): Promise<Measurement>
  restart(): Promise<void>
  /** Adds checkpoints to the runtime that was linked last, and returns the CPU seconds. */
  convert?(): Promise<number>
}

/** @param isOwn whether the volunteer is the researcher's own computer. The results of another one are audited */
export async function startAskeeSystem(python: string, main: string, isOwn: boolean): Promise<PythonSystem> {
  await using cleanup = new AsyncDisposableStack()
  const mesh = cleanup.adopt(new AgentMeshFixture(), (one) => one.stop())
  const at = (name: string): string => join(mesh.directory, name)
  const root = join(main, '../../../..')
  cpSync(join(root, 'packages/python/src/askee'), at('library/askee'), { recursive: true })
  for (const name of ['home', 'cache']) mkdirSync(at(name))
  symlinkSync(at('requester'), at('home/askee'))
  for (const name of readdirSync(toolchainCachePath()).filter((one) => /^wasi.python/.test(one)))
    symlinkSync(join(toolchainCachePath(), name), at(`cache/${name}`))
  // The agents must share the client's cache, as they do for a user.
  const sharedCache = process.env.ASKEE_CACHE
  process.env.ASKEE_CACHE = at('cache')
  cleanup.defer(() => {
    if (sharedCache === undefined) delete process.env.ASKEE_CACHE
    else process.env.ASKEE_CACHE = sharedCache
  })
  const env = { ASKEE_COMMAND: main, PYTHONPATH: at('library'), XDG_DATA_HOME: at('home') }
  const client = new Client(mesh.directory, env, () => ({
    daemons: agents.map(({ pid }) => pid),
    command: [python, 'peers-client.py', 'askee'],
    settle: () => waitUntilIdle(agents.map(({ pid }) => pid)),
  }))
  await client.complete([python, '-m', 'compileall', '-q', 'library'])
  const startAgents = async (): Promise<[RunningAgent, RunningAgent]> => {
    const requester = await mesh.start('requester', [], [], main)
    const options = ['--unattended', '--slots', isOwn ? '2' : '1']
    return [requester, await mesh.start('volunteer', requester.addresses, options, main)]
  }
  let agents = await startAgents()
  const [requester, volunteer] = agents
  const terms = { purpose: 'benchmark', kinds: ['scientific-compute' as const], bandwidthMbpsMax: 1000 }
  const { link } = await requester.client.createInvitation({
    ...terms,
    ...(isOwn && { private: { own: true } }),
  })
  const { id } = await volunteer.client.join(link)
  await volunteer.client.agree(id, (await volunteer.client.review(id, {})).textDigest)
  const owned = cleanup.move()
  return {
    volunteer: volunteer.pid,
    run: (work) => client.run(work),
    call: (work, calls) => client.call(work, calls),
    async restart() {
      for (const agent of agents.toReversed()) await agent.stop()
      agents = await startAgents()
    },
    convert: () =>
      client.complete([
        process.execPath,
        join(import.meta.dirname, 'python-conversion.ts'),
        root,
        at('cache'),
      ]),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

export async function startDaskSystem(python: string): Promise<PythonSystem> {
  const mesh = new AgentMeshFixture()
  let dask = await startDask(mesh.directory, python)
  const client = new Client(mesh.directory, {}, () => ({
    daemons: dask.daemons,
    command: dask.python ?? [],
    // Dask does nothing for a call after its result, and waiting would add its daemons' polling to the cost.
    settle: async () => {},
  }))
  return {
    run: (work) => client.run(work),
    call: (work, calls) => client.call(work, calls),
    async restart() {
      await dask.stop()
      dask = await startDask(mesh.directory, python)
    },
    [Symbol.asyncDispose]: () => dask.stop().finally(() => mesh.stop()),
  }
}

type Target = () => {
  readonly daemons: readonly number[]
  readonly command: readonly string[]
  /** Waits for what the daemons do after a result, such as an audit. */
  readonly settle: () => Promise<void>
}

class Client {
  readonly #folder: string
  readonly #env: NodeJS.ProcessEnv
  readonly #target: Target

  constructor(folder: string, env: NodeJS.ProcessEnv, target: Target) {
    this.#folder = folder
    this.#env = { ...process.env, PYTHONDONTWRITEBYTECODE: undefined, OPENBLAS_NUM_THREADS: '1', ...env }
    this.#target = target
    copyFileSync(new URL('peers-client.py', import.meta.url), join(folder, 'peers-client.py'))
  }

  /** Runs a command, and returns the number that it prints. */
  async complete(command: readonly string[]): Promise<number> {
    const { code, stdout, stderr } = await waitForCommandExit(this.#start(command))
    if (code !== 0) throw new Error(`${command[0]} ended with ${code}: ${stderr.slice(-2000)}`)
    return Number(stdout)
  }

  run(work: string): Promise<Measurement> {
    const { daemons, command, settle } = this.#target()
    return measure(daemons, settle, 1, () => this.complete([...command, work]))
  }

  async call(work: string, { warmUp, pause, count }: Calls): Promise<Measurement> {
    const { daemons, command, settle } = this.#target()
    const client = this.#start([...command, work])
    client.stderr.resume()
    const closed = once(client, 'close')
    const answers = createInterface({ input: client.stdout })[Symbol.asyncIterator]()
    const call = async (calls: number): Promise<number> => {
      client.stdin.write(`${calls}\n`)
      return Number((await answers.next()).value)
    }
    try {
      await call(warmUp)
      await settle()
      await sleep(pause)
      return await measure([...daemons, client.pid ?? 0], settle, count, () => call(count))
    } finally {
      client.stdin.end()
      await closed
    }
  }

  #start([file = '', ...args]: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn(file, args, { cwd: this.#folder, env: this.#env })
  }
}

async function measure(
  daemons: readonly number[],
  settle: () => Promise<void>,
  count: number,
  work: () => Promise<number>,
): Promise<Measurement> {
  await settle()
  using meter = new CpuTimeMeter(daemons)
  const answer = await work()
  await settle()
  return { seconds: meter.read() / 1000 / count, answer }
}

async function waitUntilIdle(daemons: readonly number[]): Promise<void> {
  // On a busy machine, a process with work may get hardly any CPU time.
  const isRunnable = (pid: number): boolean =>
    /^State:\s+R/m.test(readProcFile(`${pid}/status`)) || listChildren(pid).some(isRunnable)
  for (let second = 0; second < MAX_SETTLING_SECONDS; second++) {
    using meter = new CpuTimeMeter(daemons)
    await sleep(1000)
    if (meter.read() < IDLE_CPU_MS && !daemons.some(isRunnable)) return
  }
  throw new Error(`the daemons are still busy after ${MAX_SETTLING_SECONDS} s`)
}
