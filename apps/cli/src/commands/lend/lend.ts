import { mkdtempSync, rmSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Agent, AgentInit } from '@askee/agent'
import { MAX_MACHINE_NAME_LENGTH } from '@askee/client'
import {
  AskeeError,
  type Milliseconds,
  type NodeId,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { formatCount, formatDuration, parseDuration } from '@askee/core/text'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import { Command, InvalidArgumentError, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { followAgentLoad, tuneGarbageCollection } from '../../garbage-collection.ts'
import { ignoreStdoutFailures, printNote } from '../../terminal/output.ts'
import type { AgentCommandOptions } from '../agent/agent.ts'
import { waitForDirectPath } from '../agent/peer-paths.ts'
import { createClient } from '../client.ts'
import { askForAgreement, buildConsentPrompt } from '../consent/agreement.ts'
import { createExecutorOption, createIntegerParser, createNetworkKindOption } from '../options.ts'
import { resolveInvitation } from '../volunteer/join.ts'
import { formatReason } from '../volunteer/reasons.ts'
import { createEvictionSignal } from './eviction.ts'
import { detectSlotLimits, parseSlurmTime } from './lend-allocation.ts'
import { openProgramCache } from './program-cache.ts'

/** The memory that the agent itself needs. Tasks get the rest. */
const AGENT_BYTES = 256 * MIB
/** How long before its time limit the node begins to hand over its tasks, or a tenth of its time if that is less. */
const HANDOVER_MARGIN = MINUTE
/** How long an idle node waits for its results to be accepted. They may need another volunteer's vote first. */
const DELIVERY_TIMEOUT = 15 * MINUTE
const MAX_SOCKET_FOLDER = 70

interface LendOptions extends Pick<AgentCommandOptions, 'network' | 'executor' | 'slots'> {
  readonly acceptTerms?: string
  readonly name?: string
  readonly idle: Milliseconds
  readonly time?: Milliseconds
  readonly memoryMb?: number
  readonly evictedExitCode: number
  readonly cache: boolean
}

/** @internal */
export function createLendCommand(): Command {
  return new Command('lend')
    .description(
      'work for one project as a job of a cluster, and exit when idle (askee help operators/clusters)',
    )
    .argument('<invitation>', 'a file with the link from askee invite create --site')
    .option('--accept-terms <hash>', 'SHA-256 of the terms, which this command prints without the option')
    .addOption(
      new Option('--idle <time>', 'exit after this long without a task')
        .argParser(parseTime)
        .default(5 * MINUTE, '5m'),
    )
    .option(
      '--time <time>',
      "hand over and exit within this time, such as 4h or Slurm's 4:00:00 (default: the job's limit)",
      (text) => parseSlurmTime(text) || parseTime(text),
    )
    .option('--slots <count>', "tasks run at once (default: the job's CPUs)", createIntegerParser(1, 256))
    .option(
      '--memory-mb <MiB>',
      "memory of the agent and its tasks (default: the job's)",
      createIntegerParser(1, 2 ** 24),
    )
    .option(
      '--name <name>',
      "the host's name, which the researcher sees after a wrong result (default: the system's)",
    )
    .option(
      '--evicted-exit-code <code>',
      'exit code after a signal; Kubernetes replaces a pod only if it is not 0',
      createIntegerParser(0, 255),
      0,
    )
    .option('--no-cache', "do not share prepared runtimes with this user's other agents")
    .addOption(createNetworkKindOption())
    .addOption(createExecutorOption())
    .action((invitation: string, options: LendOptions) =>
      // libp2p leaves timers that would keep the process alive. The error is reported first.
      lend(invitation, options).finally(() => setImmediate(() => process.exit())),
    )
}

function parseTime(text: string): Milliseconds {
  const time = parseDuration(text)
  if (time >= SECOND) return time
  throw new InvalidArgumentError('expected a time of at least 1s, such as 45s, 90m or 1h30m')
}

async function lend(invitation: string, options: LendOptions): Promise<void> {
  tuneGarbageCollection()
  ignoreStdoutFailures()
  process.umask(0o077)
  const stopping = createEvictionSignal()
  const link = await resolveInvitation(invitation)
  if (!(await import('@askee/discovery')).isSiteLink(link))
    throw usageError(
      'this invitation is not for a site. Ask the researcher for one: askee invite create --site NAME',
    )
  const { DEFAULT_AGENT_INIT, startAgent } = await import('@askee/agent')
  const fitted = fitToSlot(options)
  const agent = await startAgent({
    ...DEFAULT_AGENT_INIT,
    ...fitted,
    dataDirectory: createScratchFolder(tmpdir()),
    // A job's temporary folder may be too deep for a socket.
    ...(process.platform !== 'win32' &&
      tmpdir().length > MAX_SOCKET_FOLDER && {
        controlSocket: join(createScratchFolder('/tmp'), 'control.sock'),
      }),
    listen: [],
    localDiscovery: 'off',
    network: options.network,
    executor: options.executor,
    // The files that a killed node leaves behind are unreadable.
    deviceKey: { provider: 'memory', key: systemRandom.bytes(32) },
    logLevel: 'warn',
  })
  try {
    followAgentLoad(agent)
    const client = createClient({ control: agent.socket })
    // An open project would take an offer before it knows the node's site.
    await client.pause({ until: 'resumed' })
    // A project accepts only these characters in a host's name.
    const name = (options.name || hostname() || 'unnamed')
      .replace(/[^\w.-]/g, '-')
      .slice(0, MAX_MACHINE_NAME_LENGTH)
    await client.setMachineName({ name })
    const { id, requester } = await client.join(link)
    await client.agree(
      id,
      await askForAgreement(await buildConsentPrompt(client, id, {}), options.acceptTerms),
    )
    const {
      slots,
      allocation: { memoryBytes, endsAt },
    } = fitted
    const time = Number.isFinite(endsAt)
      ? ` for ${formatDuration(Math.max(0, endsAt - systemClock.now()))}`
      : ''
    printNote(
      `lending ${formatCount(slots, 'CPU')} and ${Math.floor(memoryBytes / MIB)} MiB${time}, as the host ${name}`,
    )
    const limits = { idle: options.idle, endsAt, stopping }
    const reason = await workUntilStop(agent, requester as NodeId, limits, () => client.resumeWork()).catch(
      async (error: unknown) => {
        const blocked = await waitForDirectPath(client, requester).catch(() => undefined)
        throw blocked === undefined ? error : new AskeeError('admission/waiting', blocked)
      },
    )
    printNote(`stopping after ${formatCount(agent.worker.status().completed, 'task')}: ${reason}`)
    if (stopping.aborted) process.exitCode = options.evictedExitCode
  } finally {
    await agent.stop()
  }
}

function createScratchFolder(parent: string): string {
  const folder = mkdtempSync(join(parent, 'askee-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  return folder
}

function fitToSlot(options: LendOptions) {
  const now = systemClock.now()
  const limits = detectSlotLimits(process.env, now)
  const memoryBytes = options.memoryMb === undefined ? limits.memoryBytes : options.memoryMb * MIB
  if (memoryBytes < 2 * AGENT_BYTES)
    throw usageError(
      `a node needs ${(2 * AGENT_BYTES) / MIB} MiB of memory, and this job has ${Math.floor(memoryBytes / MIB)}`,
    )
  const time = Math.min(limits.endsAt - now, options.time ?? Number.POSITIVE_INFINITY)
  const endsAt = now + time - Math.min(HANDOVER_MARGIN, time / 10)
  return {
    slots: options.slots ?? Math.min(limits.cpus, 256),
    storageBytes: Math.min(10e9, Math.floor(0.9 * limits.diskBytes)),
    allocation: {
      memoryBytes: memoryBytes - AGENT_BYTES,
      endsAt,
      instrument: options.cache ? openProgramCache() : undefined,
    },
  } satisfies Partial<AgentInit>
}

/**
 * Calls `start` once the project admits the node, and waits until the node should stop. Returns why.
 * @throws AskeeError `admission/*` if the project refuses the node or never answers
 */
async function workUntilStop(
  { worker }: Agent,
  requester: NodeId,
  { idle, endsAt, stopping }: { idle: Milliseconds; endsAt: number; stopping: AbortSignal },
  start: () => Promise<unknown>,
): Promise<string> {
  let lastWork = systemClock.monotonic()
  let isAdmitted = false
  worker.onCompleted(() => {
    lastWork = systemClock.monotonic()
  })
  for (;;) {
    if (stopping.aborted) return 'evicted'
    if (systemClock.now() >= endsAt) return 'the time is up'
    const status = worker.standingWith(requester)?.status ?? 'waiting'
    if (status !== 'admitted' && status !== 'probation' && status !== 'waiting')
      throw new AskeeError(`admission/${status}`, formatReason(`admission/${status}`))
    if (status !== 'waiting' && !isAdmitted) await start()
    isAdmitted ||= status !== 'waiting'
    const { leases } = worker.status()
    if (leases.some(({ state }) => state === 'fetching' || state === 'running'))
      lastWork = systemClock.monotonic()
    const timeout = leases.length > 0 ? Math.max(idle, DELIVERY_TIMEOUT) : idle
    if (systemClock.monotonic() - lastWork >= timeout) break
    await systemTimers.sleep(SECOND, stopping).catch(() => undefined)
  }
  if (isAdmitted) return `no task for ${formatDuration(idle)}`
  const cause = worker.standingWith(requester)
    ? 'has not approved this site'
    : 'cannot be reached. Its agent must run, and this node must reach an address or a relay in the invitation'
  throw new AskeeError('admission/waiting', `the project ${cause}`)
}
