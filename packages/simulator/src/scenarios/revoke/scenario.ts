import { randomBytes } from 'node:crypto'
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { AskeeError } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { FleetAgent, FleetLauncher } from '../launcher.ts'
import { countBusyProcesses, findFilesContaining, listBusyProcesses, listDataFiles } from './probes.ts'
import {
  createInterruptedError,
  judgeRevocations,
  type RevocationReport,
  type RevocationRound,
} from './report.ts'

export interface RevocationOptions {
  readonly nodes: number
  readonly rounds: number
  readonly seed: number
  readonly executor: ExecutorPolicy
}

/** The smallest module whose `run` never returns. */
const ENDLESS = Uint8Array.from([
  0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00, 0x01, 0x04, 0x01, 0x60, 0x00, 0x00, 0x03, 0x02, 0x01, 0x00,
  0x05, 0x04, 0x01, 0x01, 0x01, 0x01, 0x07, 0x10, 0x02, 0x06, 0x6d, 0x65, 0x6d, 0x6f, 0x72, 0x79, 0x02, 0x00,
  0x03, 0x72, 0x75, 0x6e, 0x00, 0x00, 0x0a, 0x09, 0x01, 0x07, 0x00, 0x03, 0x40, 0x0c, 0x00, 0x0b, 0x0b,
])
/** Large enough to be sent as a block and stored on the worker's disk. */
const INPUT_BYTES = 64 * 1024
/** A plaintext prefix of every input, which the probes search for on disk. */
const MARK = randomBytes(24)
/** Tasks per node. This is more than a worker accepts at once, so that tasks remain when a worker grants a new consent. */
const TASKS_PER_NODE = 24
/** The scenario tolerates this many rounds in which the task ends before its consent can be revoked. */
const MAX_IDLE = 6
const TIMEOUT_MS = 180_000
const POLL_MS = 10
/** Shortest time between two lines of progress. */
const PROGRESS_MS = 5_000

/**
 * Revokes consents during tasks, on each worker in turn, and checks the worker's processes, disk and history, and every
 * other node. Each probe also runs just before the revocation, as a positive control.
 */
export async function simulateRevocations(
  launcher: FleetLauncher,
  options: RevocationOptions,
  signal: AbortSignal,
): Promise<RevocationReport> {
  const { invite, untilMet, executorOf, isInterrupted, printNote } = launcher
  const fleet = await launcher.createFleet()
  const begun = performance.now()
  const rounds: RevocationRound[] = []
  try {
    printNote(`starting ${options.nodes + 1} agents`)
    const plan = { faults: [], seed: options.seed, executor: options.executor }
    const requester = await fleet.launch({ ...plan, name: 'requester' })
    const names = Array.from({ length: options.nodes }, (_, i) => `worker-${i + 1}`)
    const workers = await fleet.launchAll(names.map((name) => ({ ...plan, name })))
    printNote('meeting and granting consent')
    await invite(requester, workers)
    await untilMet(requester, options.nodes, signal)
    const lostLeases: Record<string, number> = {}
    void countLosses(requester, lostLeases, signal)
    const campaign = await submitEndless(requester, options.nodes, launcher.purpose)

    printNote(`revoking ${options.rounds} times in mid task`)
    let idle = 0
    let printedAt = performance.now()
    while (rounds.length < options.rounds) {
      signal.throwIfAborted()
      const worker = workers[rounds.length % workers.length] as FleetAgent
      const round = await revokeOnce(worker, [requester, ...workers], signal)
      if (round !== null) rounds.push(round)
      else if (++idle > MAX_IDLE)
        throw new AskeeError('simulate/revoke', `${idle} times a task ended before it was revoked`)
      await invite(requester, [worker])
      if (performance.now() - printedAt >= PROGRESS_MS) {
        printedAt = performance.now()
        printNote(`${rounds.length} of ${options.rounds}`)
      }
    }
    const { accused } = await requester.client.campaign(campaign)
    const setting = {
      nodes: options.nodes,
      executor: await executorOf(workers),
      load: Number((loadavg()[0] ?? 0).toFixed(1)),
      wallSeconds: (performance.now() - begun) / 1000,
    }
    return judgeRevocations(setting, rounds, { lostLeases, accused: accused.length })
  } catch (error) {
    throw (await isInterrupted(signal)) ? createInterruptedError(rounds, options.rounds) : error
  } finally {
    await fleet.stop()
  }
}

async function submitEndless(requester: FleetAgent, nodes: number, purpose: string): Promise<string> {
  const module = await requester.client.putBlock(ENDLESS)
  const inputs: string[] = []
  for (let i = 0; i < nodes * TASKS_PER_NODE; i++) {
    const input = new Uint8Array(INPUT_BYTES)
    input.set(MARK)
    input.set(randomBytes(32), MARK.byteLength)
    inputs.push(await requester.client.putBlock(input))
  }
  const { id } = await requester.client.submit({
    purpose,
    kind: 'scientific-compute',
    module,
    inputs,
    resources: { fuel: '9000000000000000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 3_000_000 },
    f: 0,
    deadlineMs: 3_600_000,
    minReputation: 0,
  })
  return id
}

/**
 * Revokes one consent during a task and measures the effects. Returns null if the task ended before the revocation, which can
 * happen on a busy machine because leases time out.
 */
async function revokeOnce(
  worker: FleetAgent,
  nodes: readonly FleetAgent[],
  signal: AbortSignal,
): Promise<RevocationRound | null> {
  const { client, directory, pid } = worker
  const consent = await runningConsent(worker, signal)
  const token = await client.consentToken(consent)
  const acceptedBefore = await countNodesAcceptingToken(nodes, token)
  const processes = await listBusyProcesses(pid)
  const filesBefore = listDataFiles(directory).length

  const begun = performance.now()
  const { killMs, eraseMs } = await client.revoke(consent, 'a simulation')
  const filesAfter = listDataFiles(directory).length
  // Polling starts only now, because it would slow the kill that is being timed.
  await untilRefusedByAll(nodes, token, signal)
  const meshMs = performance.now() - begun
  const traces = findFilesContaining(directory, MARK).length
  const processesAfter = processes === null ? null : await countBusyProcesses(processes)
  const history = await client.consentHistory(consent)
  if (killMs === null) return null
  return {
    worker: worker.node,
    killMs,
    eraseMs,
    meshMs,
    filesBefore,
    filesAfter,
    traces,
    processesBefore: processes?.length ?? null,
    processesAfter,
    acceptedBefore,
    isRecorded: history.some(({ act, receipt }) => act === 'revoked' && receipt !== null),
  }
}

/** Waits until a task is running, and returns its consent. */
async function runningConsent({ client, name }: FleetAgent, signal: AbortSignal): Promise<string> {
  const what = () => `${name} runs a task`
  return poll(what, signal, async () => {
    const live = (await client.consents()).find((consent) => consent.live)
    const { leases } = (await client.status()).worker
    const isRunning = leases.some(
      ({ state, consent }) => state === 'running' && live?.tokens.includes(consent),
    )
    return isRunning ? live?.id : undefined
  })
}

async function countNodesAcceptingToken(nodes: readonly FleetAgent[], token: string): Promise<number> {
  const verdicts = await Promise.all(nodes.map(({ client }) => client.verifyConsent({ token })))
  return verdicts.filter(({ valid }) => valid).length
}

async function untilRefusedByAll(nodes: readonly FleetAgent[], token: string, signal: AbortSignal) {
  let left = nodes.length
  const what = () => `every computer refuses the token (${left} of ${nodes.length} still take it)`
  await poll(what, signal, async () => {
    left = await countNodesAcceptingToken(nodes, token)
    return left === 0 ? true : undefined
  })
}

async function poll<T>(what: () => string, signal: AbortSignal, probe: () => Promise<T | undefined>) {
  const deadline = performance.now() + TIMEOUT_MS
  for (;;) {
    signal.throwIfAborted()
    const seen = await probe()
    if (seen !== undefined) return seen
    if (performance.now() > deadline)
      throw new AskeeError('simulate/revoke', `${what()}: not within ${TIMEOUT_MS / 1000} s`)
    await sleep(POLL_MS)
  }
}

async function countLosses(requester: FleetAgent, losses: Record<string, number>, signal: AbortSignal) {
  try {
    for await (const event of requester.client.events(signal)) {
      const { reason } = event as { reason?: unknown }
      if (event.type === 'lease-lost' && typeof reason === 'string')
        losses[reason] = (losses[reason] ?? 0) + 1
    }
  } catch {
    // The stream ends with the requester.
  }
}
