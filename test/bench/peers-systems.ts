/** The schedulers that peers.ts compares. Each has two slots, and listens on loopback only. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import type { ControlClient } from '@askee/client'
import { ASKEE_BIN_PATH } from '../fixtures/askee.ts'
import { type AgentMeshFixture, waitForCondition } from '../fixtures/mesh.ts'

/** Runs of `fifths.c`, numbered from `first`. With `hasInputs`, each reads `in/NUMBER`. Outputs go to `out`. */
export interface ProgramRuns {
  readonly first: number
  readonly count: number
  readonly hasInputs: boolean
}

export interface Scheduler {
  readonly name: string
  /** The processes that run between jobs. */
  readonly daemons: readonly number[]
  command(runs: ProgramRuns): string[]
  /** The command of peers-client.py, if the scheduler runs Python functions. */
  readonly python?: readonly string[]
  stop(): Promise<void>
}

/** HTCondor accepts no jobs from root. */
const AS_USER =
  process.getuid?.() === 0 ? ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups'] : []

export function isInstalled(program: string): boolean {
  const folders = [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin']
  return folders.some((folder) => existsSync(join(folder, program)))
}

function numbersOf({ first, count }: ProgramRuns): string[] {
  return Array.from({ length: count }, (_, i) => String(first + i))
}

export async function startAskee(
  mesh: AgentMeshFixture,
  python: string,
): Promise<Scheduler & Readonly<Record<'researcher' | 'machine', ControlClient>>> {
  const researcher = await mesh.start('requester')
  const machine = await mesh.start('machine', [], ['--unattended', '--slots', '2'])
  const terms = { purpose: 'benchmark', kinds: ['scientific-compute' as const], private: { own: true } }
  const { link } = await researcher.client.createInvitation({ ...terms, bandwidthMbpsMax: 1000 })
  const { id } = await machine.client.join(link)
  await machine.client.agree(id, (await machine.client.review(id, {})).textDigest)
  const run = [process.execPath, ASKEE_BIN_PATH, 'run', 'fifths.wasm', '--data', 'requester']
  return {
    name: 'Askee',
    researcher: researcher.client,
    machine: machine.client,
    daemons: [researcher.pid, machine.pid],
    command: ({ first, count, hasInputs }) => [
      ...[...run, '--output-dir', 'out'],
      ...(hasInputs
        ? ['--each', 'in/*', '--', '0', '{}']
        : ['--sweep', `i=${first}..${first + count - 1}`, '--', '{i}']),
    ],
    python: [python, 'peers-client.py', 'askee'],
    stop: () => mesh.stopAgents(),
  }
}

export function useParallel(): Scheduler {
  return {
    name: 'GNU parallel',
    daemons: [],
    command: (runs) => [
      ...['parallel', '--will-cite', '-j2', `./fifths ${runs.hasInputs ? '0 in/{}' : '{}'} >out/{}.out`],
      ...[':::', ...numbersOf(runs)],
    ],
    stop: async () => {},
  }
}

export async function startDask(folder: string, python: string): Promise<Scheduler> {
  const [contact, log] = [join(folder, 'dask.json'), { text: '' }]
  const start = (...args: string[]): ChildProcess => {
    const common = ['--host', '127.0.0.1', '--no-dashboard', '--dashboard-address', '127.0.0.1:0']
    const env = { ...process.env, OPENBLAS_NUM_THREADS: '1', PYTHONDONTWRITEBYTECODE: undefined }
    const child = spawn(python, ['-m', 'dask', ...args, ...common, '--scheduler-file', contact], {
      cwd: folder,
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    child.stderr.on('data', (chunk) => {
      log.text = (log.text + chunk).slice(-100_000)
    })
    return child
  }
  const daemons = [
    start('scheduler', '--port', '0'),
    start('worker', '--nthreads', '2', '--local-directory', join(folder, 'dask')),
  ]
  const stop = () => stopAll(daemons, 'SIGTERM')
  await waitForCondition('Dask has a worker', async () => log.text.includes('Registered to')).catch(
    rethrowAfter(stop),
  )
  const client = [python, 'peers-client.py', JSON.parse(readFileSync(contact, 'utf8')).address as string]
  return {
    name: 'Dask',
    daemons: daemons.map(({ pid }) => pid ?? 0),
    command: ({ first, count, hasInputs }) => [
      ...[...client, 'programs', join(folder, 'fifths'), String(first), String(count)],
      ...(hasInputs ? ['in'] : []),
    ],
    python: client,
    stop,
  }
}

/** Starts a personal pool. It needs the daemons of Debian's package `condor`. */
export async function startCondor(folder: string): Promise<Scheduler> {
  const pool = join(folder, 'pool')
  for (const name of ['', 'log', 'spool', 'execute', 'lock', 'run']) {
    mkdirSync(join(pool, name))
    chmodSync(join(pool, name), 0o1777)
  }
  chmodSync(folder, 0o755)
  const empty =
    'CONDOR_VIEW_HOST BASE_CGROUP JAVA STARTD_DETECT_GPUS CONDOR_DEVELOPERS_COLLECTOR LOCAL_CONFIG_DIR'
  const settings = `RELEASE_DIR=/usr LIBEXEC=/usr/libexec/condor LOCAL_DIR=${pool} LOCK=${pool}/lock RUN=${pool}/run
    SEC_DEFAULT_AUTHENTICATION_METHODS=FS ALLOW_READ=* ALLOW_WRITE=* ALLOW_DAEMON=* ALLOW_NEGOTIATOR=* ALLOW_ADMINISTRATOR=*
    CONDOR_HOST=127.0.0.1 COLLECTOR_HOST=127.0.0.1:0 USE_SHARED_PORT=false NETWORK_INTERFACE=127.0.0.1
    BIND_ALL_INTERFACES=false ENABLE_IPV6=false NETWORK_HOSTNAME=localhost UID_DOMAIN=localhost CONDOR_DEVELOPERS=NONE
    MAIL=/bin/true CREATE_CGROUP_WITHOUT_ROOT=false HIBERNATION_PLUGIN=/bin/true ENABLE_URL_TRANSFERS=false
    RUNBENCHMARKS=false NUM_CPUS=2 SCHEDD_INTERVAL=5 NEGOTIATOR_INTERVAL=2 NEGOTIATOR_CYCLE_DELAY=5 UPDATE_INTERVAL=5`
  const lines = ['use ROLE:Personal', 'use SECURITY:user_based', ...settings.split(/\s+/)]
  writeFileSync(
    join(pool, 'config'),
    [...lines, ...empty.split(' ').map((name) => `${name}=`), ''].join('\n'),
  )
  const prefix = ['env', `CONDOR_CONFIG=${pool}/config`, ...AS_USER] as const
  const master = spawn('env', [...prefix.slice(1), '/usr/sbin/condor_master', '-f'], { stdio: 'ignore' })
  const stop = () => stopAll([master], 'SIGQUIT')
  const prints = async (command: string, text: string): Promise<boolean> =>
    (await promisify(execFile)('env', [...prefix.slice(1), command]).catch(() => undefined))?.stdout.includes(
      text,
    ) === true
  await waitForCondition(
    'HTCondor has a slot',
    async () => (await prints('condor_status', 'Unclaimed')) && prints('condor_q', 'Total'),
  ).catch(rethrowAfter(stop))
  return {
    name: 'HTCondor',
    daemons: [master.pid ?? 0],
    command(runs) {
      const job = `executable=fifths log=out/log output=out/$(i).out should_transfer_files=YES request_memory=128 request_disk=200MB`
      const own = runs.hasInputs ? ['transfer_input_files=in/$(i)', 'arguments=0 $(i)'] : ['arguments=$(i)']
      const queue = `queue i in (${numbersOf(runs).join(' ')})\n`
      writeFileSync(join(folder, 'job.sub'), [...job.split(' '), ...own, queue].join('\n'))
      chmodSync(join(folder, 'out'), 0o777)
      return [...prefix, 'sh', '-c', 'condor_submit job.sub && condor_wait out/log']
    },
    stop,
  }
}

async function stopAll(children: readonly ChildProcess[], signal: NodeJS.Signals): Promise<void> {
  for (const child of children.toReversed())
    if (child.exitCode === null && child.kill(signal)) await once(child, 'exit')
}

function rethrowAfter(cleanUp: () => Promise<void>): (error: unknown) => Promise<never> {
  return async (error) => {
    await cleanUp()
    throw error
  }
}
