import { mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Digest, digestOf, type Fuel, type NodeId } from '@askee/core'
import type { ExecutionOutcome, ExecutionRequest, Executor, RunningTaskHandle } from '@askee/sandbox'
import { isNextResultALie, SLOW_NODE_DELAY } from '@askee/simulator/faults'
import { createFakeOutput, type FaultConfig, faultForInput } from './draw.ts'
import type { ResultStealer } from './mesh.ts'

/** How long after a task starts a node with the fault `crasher` kills itself. */
const CRASH_AFTER_MS = 40
/** How long after its first wrong result a node with the fault `returner` takes a new identity. */
const IDENTITY_LIFETIME_MS = 2000
/** How long a node with the fault `coalition` waits to learn which of its conspirators were assigned the same task. */
const CONFER_MS = 200
/** The fuel that lying nodes report. It is constant, so that the false results of colluding nodes match. */
const CLAIMED_FUEL = 1_000_000n

/**
 * Wraps an executor to inject faults.
 * - liar: invents a result without computing
 * - colluder: invents the same result as the other colluders
 * - copier: tries to get the result from other nodes, and invents one if that fails
 * - crasher: kills the whole agent in every second task
 * - turncoat: is honest until trusted, then falsifies every output
 * - conspirator: like a turncoat, with the same output as the other conspirators
 * - sneak: is honest until trusted, then falsifies an occasional output
 * - oscillator: is honest until trusted, then alternates between wrong and correct outputs
 * - returner: lies, and comes back under a new identity
 * - coalition: is honest until trusted, lies only when its members hold every replica, and then takes a new identity
 * - silent: accepts the task and never responds
 * - slow: is honest but late
 * @param coalition the folder in which members share their assignments, and the number of replicas of each task
 */
export function createFaultyExecutor(
  honest: Executor,
  config: FaultConfig,
  self: () => NodeId,
  stolen: ResultStealer,
  restartWithNewIdentity: () => void,
  coalition?: { readonly directory: string; readonly replicas: number },
): Executor {
  let answers = 0
  let isExposed = false
  const conspire = async (request: ExecutionRequest, input: Digest): Promise<RunningTaskHandle> => {
    if (coalition === undefined || !isNextResultALie('conspirator', answers++)) return honest.execute(request)
    // The folder has a file for each member that currently holds the task.
    const holders = join(coalition.directory, input)
    await mkdir(holders, { recursive: true })
    await writeFile(join(holders, self()), '')
    return withOutcome(await honest.execute(request), async (outcome) => {
      await sleep(CONFER_MS)
      if ((await readdir(holders)).length < coalition.replicas) {
        await rm(join(holders, self()), { force: true })
        return outcome
      }
      if (!isExposed) setTimeout(restartWithNewIdentity, IDENTITY_LIFETIME_MS)
      isExposed = true
      return falsified(outcome, `coalition ${config.seed}`, input)
    })
  }
  return {
    start: (signal) => honest.start(signal),
    stop: () => honest.stop(),
    describe: () => honest.describe(),
    async execute(request) {
      const input = digestOf(request.input)
      const kind = faultForInput(config, input)
      const invent = (salt: string): ExecutionOutcome => claimed(createFakeOutput(salt, input))
      switch (kind) {
        case 'liar':
          return fakeExecution(invent(`liar ${self()}`))
        case 'colluder':
          return fakeExecution(invent(`colluders ${config.seed}`))
        case 'copier':
          return fakeExecution(
            stolen.steal(input).then((output) => (output ? claimed(output) : invent(`copier ${self()}`))),
          )
        case 'crasher':
          if (Number.parseInt(input.slice(-2), 16) % 2 === 0)
            setTimeout(() => process.kill(process.pid, 'SIGKILL'), CRASH_AFTER_MS)
          return honest.execute(request)
        case 'silent':
          return fakeExecution(new Promise(() => {}))
        case 'slow':
          return withOutcome(await honest.execute(request), (outcome) =>
            outcome.kind === 'killed' ? outcome : sleep(SLOW_NODE_DELAY, outcome),
          )
        case 'turncoat':
        case 'sneak':
        case 'oscillator':
        case 'conspirator': {
          const salt = kind === 'conspirator' ? `conspirators ${config.seed}` : self()
          const execution = await honest.execute(request)
          if (!isNextResultALie(kind, answers++)) return execution
          return withOutcome(execution, (outcome) => falsified(outcome, salt, input))
        }
        case 'coalition':
          return conspire(request, input)
        case 'returner':
          if (answers++ === 0) setTimeout(restartWithNewIdentity, IDENTITY_LIFETIME_MS)
          return fakeExecution(invent(`returner ${self()}`))
      }
    },
  }
}

function claimed(output: Uint8Array): ExecutionOutcome {
  return { kind: 'completed', result: { output, trap: null, fuel: CLAIMED_FUEL as Fuel } }
}

function fakeExecution(answer: ExecutionOutcome | Promise<ExecutionOutcome>): RunningTaskHandle {
  const killed = Promise.withResolvers<ExecutionOutcome>()
  return {
    outcome: Promise.race([killed.promise, answer]),
    freeze: async () => {},
    thaw: async () => {},
    kill: async (reason) => killed.resolve({ kind: 'killed', reason }),
    checkpoint: async () => {},
    usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
  }
}

function falsified(outcome: ExecutionOutcome, salt: string, input: Digest): ExecutionOutcome {
  if (outcome.kind !== 'completed') return outcome
  return { ...outcome, result: { ...outcome.result, output: createFakeOutput(salt, input) } }
}

/** Wraps an honest execution to alter its outcome. */
export function withOutcome(
  execution: RunningTaskHandle,
  change: (outcome: ExecutionOutcome) => ExecutionOutcome | Promise<ExecutionOutcome>,
): RunningTaskHandle {
  return {
    outcome: execution.outcome.then(change),
    freeze: () => execution.freeze(),
    thaw: () => execution.thaw(),
    kill: (reason) => execution.kill(reason),
    checkpoint: () => execution.checkpoint(),
    usage: () => execution.usage(),
  }
}
