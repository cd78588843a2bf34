import { type Digest, digestOf, type Fuel, type NodeId } from '@askee/core'
import type { ExecutionOutcome, ExecutionRequest, Executor, RunningTaskHandle } from '@askee/sandbox'
import { type FaultKind, isNextResultALie, SLOW_NODE_DELAY } from '@askee/simulator/faults'
import type { CoalitionAssignments } from './coalition.ts'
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
 */
export function createFaultyExecutor(
  honest: Executor,
  config: FaultConfig,
  self: () => NodeId,
  stolen: ResultStealer,
  restartWithNewIdentity: () => void,
  assignments?: CoalitionAssignments,
): Executor {
  let answers = 0
  /** Computes the correct result, but falsifies its output once the node has switched from being honest to lying. */
  const honestUntilTrusted = async (
    kind: FaultKind,
    request: ExecutionRequest,
    salt: string,
  ): Promise<RunningTaskHandle> => {
    const execution = await honest.execute(request)
    if (!isNextResultALie(kind, answers++)) return execution
    return withOutcome(execution, (outcome) => falsified(outcome, salt, digestOf(request.input)))
  }
  let isExposed = false
  const conspire = async (request: ExecutionRequest, input: Digest): Promise<RunningTaskHandle> => {
    if (assignments === undefined || !isNextResultALie('conspirator', answers++))
      return honest.execute(request)
    await assignments.record(input, self(), true)
    return withOutcome(await honest.execute(request), async (outcome) => {
      await new Promise((resolve) => setTimeout(resolve, CONFER_MS))
      if (!(await assignments.holdsAll(input))) {
        await assignments.record(input, self(), false)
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
    execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
      const input = digestOf(request.input)
      const kind = faultForInput(config, input)
      switch (kind) {
        case 'liar':
          return Promise.resolve(fakeExecution(claimed(createFakeOutput(`liar ${self()}`, input))))
        case 'colluder':
          return Promise.resolve(fakeExecution(claimed(createFakeOutput(`colluders ${config.seed}`, input))))
        case 'copier':
          return Promise.resolve(
            fakeExecution(
              stolen
                .steal(input)
                .then((answer) => claimed(answer ?? createFakeOutput(`copier ${self()}`, input))),
            ),
          )
        case 'crasher':
          if (Number.parseInt(input.slice(-2), 16) % 2 === 0) {
            setTimeout(() => process.kill(process.pid, 'SIGKILL'), CRASH_AFTER_MS)
          }
          return honest.execute(request)
        case 'silent':
          return Promise.resolve(fakeExecution(new Promise(() => {})))
        case 'slow':
          return honest.execute(request).then((execution) => withOutcome(execution, late))
        case 'turncoat':
        case 'sneak':
        case 'oscillator':
          return honestUntilTrusted(kind, request, self())
        case 'conspirator':
          return honestUntilTrusted(kind, request, `conspirators ${config.seed}`)
        case 'coalition':
          return conspire(request, input)
        case 'returner':
          if (answers++ === 0) setTimeout(restartWithNewIdentity, IDENTITY_LIFETIME_MS)
          return Promise.resolve(fakeExecution(claimed(createFakeOutput(`returner ${self()}`, input))))
      }
    },
  }
}

function claimed(output: Uint8Array): ExecutionOutcome {
  return { kind: 'completed', result: { output, trap: null, fuel: CLAIMED_FUEL as Fuel } }
}

/** A fake execution that runs nothing. */
function fakeExecution(answer: ExecutionOutcome | Promise<ExecutionOutcome>): RunningTaskHandle {
  let kill = (_reason: string): void => {}
  const killed = new Promise<ExecutionOutcome>((resolve) => {
    kill = (reason) => resolve({ kind: 'killed', reason })
  })
  return {
    outcome: Promise.race([killed, answer]),
    freeze: async () => {},
    thaw: async () => {},
    kill: async (reason) => kill(reason),
    checkpoint: async () => {},
    usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
  }
}

async function late(outcome: ExecutionOutcome): Promise<ExecutionOutcome> {
  if (outcome.kind !== 'killed') await new Promise((resolve) => setTimeout(resolve, SLOW_NODE_DELAY))
  return outcome
}

async function falsified(outcome: ExecutionOutcome, salt: string, input: Digest): Promise<ExecutionOutcome> {
  if (outcome.kind !== 'completed') return outcome
  return { ...outcome, result: { ...outcome.result, output: createFakeOutput(salt, input) } }
}

/** Wraps an honest execution to alter its outcome. */
function withOutcome(
  execution: RunningTaskHandle,
  change: (outcome: ExecutionOutcome) => Promise<ExecutionOutcome>,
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
