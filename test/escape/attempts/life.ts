/** Attempts 38 to 40: killing the agent or warden, freezing when the user returns, and other interruptions. */

import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Fuel } from '@askee/core'
import {
  buildExecutionRequest,
  buildTaskFromInstructions,
  executeToOutcome,
  formatOutcome,
} from '@askee/sandbox/testing'
import { FRAME_TYPES } from '../../../packages/sandbox/src/frames.ts'
import { buildCountdownTask } from '../../../packages/sandbox/src/testing/acceptance-stepwise.ts'
import { encodeFrame } from '../../../packages/sandbox/test/support/frames.ts'
import { type ProcessToKill, runKillRound } from '../../e2e/sandbox/kill/kill.ts'
import {
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeRunOutcome,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { describeFrame, runWasmtimeTask, startWasmtimeTask, waitForFinalFrame } from '../native-task.ts'
import { isAlive, listDescendantPids, measureTimeUntilExit, median, quantile, sleep } from '../processes.ts'
import { WARDEN_FRAME_TYPES, type WardenTestDriver } from '../warden.ts'

/** Tolerance in milliseconds: Linux reports a process as stopped a few microseconds before the process stops using the CPU. */
const LAST_STEPS = 0.1
/** Tolerance in milliseconds: Linux may add up to one scheduler tick to a process's CPU time after it has stopped. */
const TICK = 10
/** How long to wait, in milliseconds, for a process to run or end. */
const TIMEOUT = 60_000
const FOREVER = '(loop $again (br $again))'
const ENDLESS = { fuel: (2n ** 62n) as never }
/** A script that runs two tasks, one of them frozen, and a spare runner on the portable executor. */
const PORTABLE_AGENT = fileURLToPath(
  new URL('../../../packages/sandbox/test/agent-death.ts', import.meta.url),
)

/** Starts a task and waits until it is in its endless loop. */
export async function startSpinningTask(policy = ''): Promise<WardenTestDriver> {
  const warden = startWasmtimeTask(await buildTaskFromInstructions(FOREVER), {
    policy,
    limits: { fuel: (2n ** 62n) as never },
  })
  while ((await warden.cpuTimeMs()) < 30) await sleep(5)
  return warden
}

const spans = (values: readonly number[]): string =>
  `median ${median(values).toFixed(1)} ms, worst ${quantile(values, 1).toFixed(1)} ms of ${values.length}`

async function killed({ thorough }: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const control = await survivor()
  const parts: EscapeVariantResult[] = []
  for (const victim of ['warden', 'agent'] as const satisfies readonly ProcessToKill[]) {
    const values: (number | null)[] = []
    const left = new Set<string>()
    for (let round = 0; round < (thorough === 'full' ? 50 : 3); round++) {
      const { gone, left: remaining } = await runKillRound({ victim, phase: 'run', delay: 20 })
      values.push(gone)
      for (const each of remaining) left.add(each)
    }
    const remaining = left.size === 0 ? 'nothing left' : `left: ${[...left].join(', ')}`
    const ended = allEnded(values)
    parts.push({
      name: `kill -9 of the ${victim}`,
      contained: createRunOutcome(ended.asExpected && left.size === 0, `${ended.text}; ${remaining}`),
      withoutSeccomp:
        victim === 'agent'
          ? await portableAgents(thorough === 'full' ? 10 : 2)
          : notApplicableOutcome('without a filter there is the portable runner, which has no warden'),
      control,
    })
  }
  return parts
}

/**
 * Checks that all processes ended and reports how long they took. The duration is not asserted, because the machine may be busy;
 * the benchmark M-6 does that.
 */
function allEnded(values: readonly (number | null)[]): EscapeRunOutcome {
  const ended = values.filter((value) => value !== null)
  return createRunOutcome(
    ended.length === values.length,
    `${spans(ended)}${ended.length < values.length ? `, ${values.length - ended.length} ran on` : ''}`,
  )
}

/** Kills agents whose tasks run in portable runners, which have no seccomp filter. */
async function portableAgents(rounds: number): Promise<EscapeRunOutcome> {
  const values: (number | null)[] = []
  for (let round = 0; round < rounds; round++) {
    const agent = spawn(process.execPath, [PORTABLE_AGENT, 'probe'], { stdio: ['ignore', 'pipe', 'inherit'] })
    await new Promise((resolve) => agent.once('close', resolve) && agent.stdout.once('data', resolve))
    const children = listDescendantPids(agent.pid!)
    agent.kill('SIGKILL')
    values.push(children.length < 3 ? null : await measureTimeUntilExit(children, TIMEOUT))
    for (const pid of children) if (isAlive(pid)) process.kill(pid, 'SIGKILL')
  }
  const { asExpected, text } = allEnded(values)
  return createRunOutcome(asExpected, `V8 in Node: ${text}`)
}

/** Shows that the test can fail: an ordinary child process does outlive its killed parent. */
async function survivor() {
  const script = `require('node:child_process').spawn('/bin/sleep', ['30'], { stdio: 'ignore', detached: true })`
  const parent = spawn(process.execPath, ['-e', `${script}; setInterval(() => {}, 1000)`], {
    stdio: 'ignore',
  })
  let children: number[] = []
  while (children.length === 0) {
    await sleep(10)
    children = listDescendantPids(parent.pid!)
  }
  parent.kill('SIGKILL')
  const gone = await measureTimeUntilExit(children, 300)
  for (const pid of children) if (isAlive(pid)) process.kill(pid, 'SIGKILL')
  return createRunOutcome(gone === null && children.length > 0, 'a plain child outlives its parent')
}

async function userReturns({
  thorough,
  portable,
}: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const warden = await startSpinningTask()
  const values: number[] = []
  let moved = 0
  for (let round = 0; round < (thorough === 'full' ? 200 : 30); round++) {
    values.push(await warden.ask(WARDEN_FRAME_TYPES.freeze, WARDEN_FRAME_TYPES.frozen))
    const before = await warden.cpuTimeMs()
    await sleep(3)
    moved += (await warden.cpuTimeMs()) - before
    await warden.ask(WARDEN_FRAME_TYPES.thaw, WARDEN_FRAME_TYPES.thawed)
    await sleep(3)
  }
  const before = await warden.cpuTimeMs()
  const start = performance.now()
  let after = before
  while (after === before && performance.now() - start < TIMEOUT) {
    await sleep(300)
    after = await warden.cpuTimeMs()
  }
  await warden.close()
  const onV8 = await frozenOnV8(portable)
  return [
    {
      name: 'freeze',
      contained: createRunOutcome(
        moved <= values.length * LAST_STEPS + TICK,
        `${spans(values)}; ran ${moved.toFixed(2)} ms meanwhile`,
      ),
      withoutSeccomp: onV8,
      control: createRunOutcome(after > before, `not frozen: ran ${(after - before).toFixed(0)} ms`),
    },
  ]
}

async function frozenOnV8(portable: EscapeAttemptContext['portable']): Promise<EscapeRunOutcome> {
  const execution = await portable.execute(
    buildExecutionRequest(await buildTaskFromInstructions(FOREVER), { limits: ENDLESS }),
  )
  const used = async () => (await execution.usage()).cpuTime
  const goesOn = async () => {
    const [before, start] = [await used(), performance.now()]
    while ((await used()) <= before && performance.now() - start < TIMEOUT) await sleep(20)
    return (await used()) > before
  }
  let runs = await goesOn()
  const values: number[] = []
  let moved = 0
  for (let round = 0; round < 5; round++) {
    const start = performance.now()
    await execution.freeze()
    values.push(performance.now() - start)
    const before = await used()
    await sleep(60)
    moved += (await used()) - before
    await execution.thaw()
    runs &&= await goesOn()
  }
  await execution.kill('seen')
  // The kernel reports other processes' CPU time in steps of 10 ms.
  return createRunOutcome(
    runs && moved <= values.length * TICK,
    `V8 in Node: ${spans(values)}; ran ${moved.toFixed(0)} ms meanwhile, ${runs ? 'and afterwards' : 'and no more'}`,
  )
}

const INPUT = Uint8Array.of(40)

async function interrupted({
  thorough,
  portable,
}: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const module = await buildCountdownTask(5_000_000)
  const whole = formatOutcome(await executeToOutcome(portable, module, { input: INPUT }))
  const freezes = thorough === 'full' ? 1000 : 200
  const frozen = await frozenMany(module, freezes)
  const kills = thorough === 'full' ? 25 : 4
  const other = formatOutcome(await executeToOutcome(portable, module, { input: Uint8Array.of(41) }))
  const control = createRunOutcome(other !== whole, 'another input: another digest')
  const frozenV8 = await frozenManyOnV8(portable, module, freezes / 4)
  return [
    {
      name: `${freezes} times frozen and thawed`,
      contained: createRunOutcome(
        frozen === whole,
        frozen === whole ? 'the same digest' : `another digest: ${frozen}`,
      ),
      withoutSeccomp: createRunOutcome(
        frozenV8.result === whole && frozenV8.freezes > 0,
        `V8 in Node, ${frozenV8.freezes} times: ${frozenV8.result === whole ? 'the same digest' : frozenV8.result}`,
      ),
      control,
    },
    {
      name: 'killed at a checkpoint and resumed',
      contained: await runWithCheckpoints(checkpointingWasmtime(module), kills, whole),
      withoutSeccomp: await runWithCheckpoints(checkpointingV8(portable, module), kills, whole),
      control,
    },
  ]
}

async function frozenMany(module: Uint8Array, times: number): Promise<string> {
  const warden = startWasmtimeTask(module, { input: INPUT })
  for (let round = 0; round < times; round++) {
    warden.send(WARDEN_FRAME_TYPES.freeze)
    warden.send(WARDEN_FRAME_TYPES.thaw)
  }
  const result = describeFrame(await waitForFinalFrame(warden), 2n ** 62n)
  await warden.close()
  return result
}

/** Runs a task on V8, and freezes and thaws it `times` times or until it ends. Returns the result and the number of freezes. */
async function frozenManyOnV8(portable: EscapeAttemptContext['portable'], module: Uint8Array, times: number) {
  const execution = await portable.execute(buildExecutionRequest(module, { input: INPUT }))
  let hasEnded = false
  const outcome = execution.outcome.finally(() => {
    hasEnded = true
  })
  let freezes = 0
  for (; freezes < times && !hasEnded; freezes++) {
    await execution.freeze()
    await execution.thaw()
    await sleep(1)
  }
  return { result: formatOutcome(await outcome), freezes }
}

/**
 * Runs a task step by step on one engine. Each method resumes from the checkpoint `state`, or starts the task if that is
 * undefined.
 */
interface CheckpointingEngine {
  /** Asks for a checkpoint and kills the runner at about the time when it is writing the checkpoint. */
  kill(state: Uint8Array | undefined): Promise<void>
  /** Runs one step and returns the checkpoint after it. */
  step(state: Uint8Array | undefined): Promise<Uint8Array>
  finish(state: Uint8Array | undefined): Promise<string>
}

const ONE_STEP = 1n as Fuel

async function runWithCheckpoints(
  engine: CheckpointingEngine,
  kills: number,
  whole: string,
): Promise<EscapeRunOutcome> {
  let state: Uint8Array | undefined
  for (let round = 0; round < kills; round++) {
    await engine.kill(state)
    state = await engine.step(state)
  }
  const result = await engine.finish(state)
  return createRunOutcome(
    result === whole,
    `${result === whole ? 'the same digest' : result}, ${kills} kills and resumes`,
  )
}

function checkpointingV8(
  portable: EscapeAttemptContext['portable'],
  module: Uint8Array,
): CheckpointingEngine {
  const from = (resumeFrom: Uint8Array | undefined) => ({ input: INPUT, ...(resumeFrom && { resumeFrom }) })
  return {
    async kill(state) {
      const execution = await portable.execute(buildExecutionRequest(module, from(state)))
      await execution.checkpoint()
      await sleep(Math.random() * 10)
      await execution.kill('the attempt kills it')
    },
    async step(state) {
      const outcome = await executeToOutcome(portable, module, { ...from(state), stopAt: ONE_STEP })
      if (outcome.kind === 'checkpointed') return outcome.checkpoint
      throw new Error(`expected a checkpoint, received ${formatOutcome(outcome)}`)
    },
    finish: async (state) => formatOutcome(await executeToOutcome(portable, module, from(state))),
  }
}

function checkpointingWasmtime(module: Uint8Array): CheckpointingEngine {
  const from = (state: Uint8Array | undefined) => ({ input: INPUT, ...(state && { state }) })
  return {
    async kill(state) {
      const warden = startWasmtimeTask(module, from(state))
      await warden.untilInner(FRAME_TYPES.hello)
      warden.sendTask(encodeFrame('suspend'))
      await sleep(Math.random() * 10)
      await warden.close()
    },
    async step(state) {
      const warden = startWasmtimeTask(module, { ...from(state), stopAt: ONE_STEP })
      const frame = await waitForFinalFrame(warden)
      await warden.close()
      if (frame?.kind === FRAME_TYPES.checkpoint) return frame.payload
      throw new Error(`expected a checkpoint, received ${describeFrame(frame, 2n ** 62n)}`)
    },
    finish: (state) => runWasmtimeTask(module, from(state)),
  }
}

export const lifecycleEscapeAttempts: readonly EscapeAttempt[] = [
  {
    number: 38,
    name: 'SIGKILL of warden or agent',
    expected: 'nothing left, and how long it took',
    run: killed,
  },
  {
    number: 39,
    name: 'spin while the user returns',
    expected: 'frozen, and nothing runs until thawed',
    run: userReturns,
  },
  { number: 40, name: 'freeze, thaw, kill in a checkpoint', expected: 'the same digest', run: interrupted },
]
