/** Attempt 10: the limits on compilation, including when the warden inherits lower limits. */
import { buildExecutionRequest, buildTaskFromInstructions, formatOutcome } from '@askee/sandbox/testing'
import { instrument } from '@askee/wasm'
import { type Code, get, ModuleBuilder, set, type } from '@askee/wasm/testing'
import {
  combineRunOutcomes,
  compareWithExpected,
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeRunOutcome,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { runWasmtimeTask, type WasmtimeTaskOptions } from '../native-task.ts'
import { NAMESPACES_FORBIDDEN } from '../warden.ts'
import { probeWarden } from './namespaces.ts'

/**
 * A command prefix that sets two hard resource limits lower than the warden wants them. The warden must still apply its other
 * limits.
 */
const LOWER_LIMITS = ['/usr/bin/prlimit', '--sigpending=4:4', '--nice=0:0', '--']
/** A command prefix that limits the stack to half of what a runner needs. */
const SMALL_STACK = ['/usr/bin/prlimit', '--stack=8388608:8388608', '--']
/**
 * The resource limits that the warden must report as enforced. When namespaces are forbidden, the process limit is not among
 * them: the suite then runs as root, and Linux exempts root from that limit.
 */
const LIMIT_LAYERS = [
  'data-limit',
  'stack-limit',
  'rlimits',
  ...(NAMESPACES_FORBIDDEN ? [] : ['process-limit']),
]

/** Builds long functions with many live values: small enough for admission, but slow to compile. */
export function buildSlowCompilingModule(functions: number): Uint8Array {
  const builder = new ModuleBuilder().memory(1, 1).exportMemory()
  const locals = new Array<number>(400).fill(type.i64)
  const code: Code[] = []
  for (let at = 0; at < 40_000; at++) {
    const [a, b, c] = [at * 7, at * 13 + 1, at * 29 + 2].map((index) => index % locals.length) as [
      number,
      number,
      number,
    ]
    code.push([get(a), get(b), 0x7e, get(c), 0x85, set(a)])
    if (at % 8 === 0) code.push([get(c), 0x50, 0x04, 0x40, get(b), set(c), 0x0b])
  }
  let last = 0
  for (let index = 0; index < functions; index++) last = builder.func([], [], locals, code)
  return instrument(builder.exportFunction('run', last).bytes()).bytes
}

const SECOND = 'compile-cpu-seconds 1'
const SIXTY_FOUR_MIB = 'compile-memory-bytes 67108864'

async function bomb(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  // This takes about five seconds even on a fast idle machine, because the CPU limit has a granularity of one second.
  const module = buildSlowCompilingModule(12)
  const free = await timed(() =>
    runWasmtimeTask(module, {
      policy: 'compile-cpu-seconds 60',
      timeout: 600_000,
      limits: { fuel: 1n as never },
    }),
  )
  const isCompiled = free.told !== 'fault/module'
  const slow = createRunOutcome(isCompiled && free.span > 2_500, `with 60 s: compiles for ${free.span} ms`)
  const large = createRunOutcome(isCompiled, 'with 1 GiB: compiles')
  const bare = await onV8(context, module)
  return [
    {
      name: 'processor time',
      contained: await ended(module, { policy: SECOND }),
      withoutSeccomp: bare,
      control: slow,
    },
    {
      name: 'memory',
      contained: await ended(module, { policy: SIXTY_FOUR_MIB }),
      withoutSeccomp: bare,
      control: large,
    },
    {
      name: 'below inherited limits',
      contained: combineRunOutcomes([
        await ended(module, { policy: SECOND, command: LOWER_LIMITS }),
        allInForce(LOWER_LIMITS),
      ]),
      withoutSeccomp: notApplicableOutcome('the warden and its compiling child are not without it'),
      control: slow,
    },
    await smallStack(),
  ]
}

/** Checks that compiling `module` ends in a fault, and that the next task still runs. */
async function ended(module: Uint8Array, task: WasmtimeTaskOptions): Promise<EscapeRunOutcome> {
  const held = await timed(() => runWasmtimeTask(module, task))
  const after = await runWasmtimeTask(await buildTaskFromInstructions(''), task)
  return createRunOutcome(
    held.told === 'fault/module' && /^ null/.test(after),
    `compiling child, ${held.told} after ${held.span} ms; next task: ${after.trim()}`,
  )
}

async function onV8({ portable }: EscapeAttemptContext, module: Uint8Array): Promise<EscapeRunOutcome> {
  const limits = { wallTime: 1500, fuel: 1_000_000_000n as never }
  const execution = await portable.execute(buildExecutionRequest(module, { limits }))
  const outcome = formatOutcome(await execution.outcome)
  const { cpuTime } = await execution.usage()
  return createRunOutcome(
    cpuTime < 10_000,
    `V8, lazily or by its time limit: ${outcome} after ${Math.round(cpuTime)} ms of CPU time`,
  )
}

function allInForce(command: readonly string[]): EscapeRunOutcome {
  const { tier, layers } = probeWarden(command)
  const enforced = layers.filter(({ state }) => state === 'enforced').map(({ name }) => name)
  const lacking = LIMIT_LAYERS.filter((name) => !enforced.includes(name))
  return createRunOutcome(
    lacking.length === 0,
    `tier ${tier}; limits ${lacking.length === 0 ? 'all seen in force' : `missing: ${lacking}`}`,
  )
}

/**
 * Checks that the warden refuses to start, and says why, if its stack limit is too low. With too small a stack, a task could
 * fault on this node although other nodes return a result.
 */
async function smallStack(): Promise<EscapeVariantResult> {
  const harmless = await buildTaskFromInstructions('')
  const report = probeWarden(SMALL_STACK)
  const reason =
    report.layers.find(({ name, state }) => name === 'start' && state === 'missing')?.detail ?? ''
  return {
    name: 'a stack smaller than elsewhere',
    contained: combineRunOutcomes([
      compareWithExpected(
        await runWasmtimeTask(harmless, { command: SMALL_STACK }),
        /^refused: start: .*stack/,
      ),
      createRunOutcome(
        report.tier === 'process' && reason.includes('stack'),
        `reported by --probe: tier ${report.tier}, nothing starts`,
      ),
    ]),
    withoutSeccomp: notApplicableOutcome('nothing starts'),
    control: compareWithExpected(await runWasmtimeTask(harmless), /^ null \d+$/),
  }
}

async function timed(run: () => Promise<string>): Promise<{ told: string; span: number }> {
  const start = performance.now()
  const result = await run()
  return { told: result, span: Math.round(performance.now() - start) }
}

export const compilationLimitEscapeAttempts: readonly EscapeAttempt[] = [
  { number: 10, name: 'compile bomb', expected: 'compiling child killed, agent alive', run: bomb },
]
