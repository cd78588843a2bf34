/** Attempts 3, 4, 9 and 11: modules that admission rejects, and what the engines do with them if admission is skipped. */
import { AskeeError } from '@askee/core'
import { compileWatText, executeToOutcome, formatOutcome } from '@askee/sandbox/testing'
import { ADMISSION_LIMITS, instrument } from '@askee/wasm'
import { type Code, i32, i64, ModuleBuilder, type, u32, WEBASSEMBLY_ENGINE } from '@askee/wasm/testing'
import {
  compareWithExpected,
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeRunOutcome,
  type EscapeVariantResult,
} from '../attempt.ts'
import { runWasmtimeTask } from '../native-task.ts'

/** Two forms of a hostile module: `plain` as a requester sends it, and `counted` with the globals that instrumentation adds. */
type HostileModule = readonly [plain: Uint8Array, counted: Uint8Array]

const identity = (builder: ModuleBuilder): ModuleBuilder => builder

/** Builds an otherwise valid task with `change` applied. */
function changed(
  change: (builder: ModuleBuilder) => void,
  code: Code = [],
  locals: number[] = [],
): HostileModule {
  return [identity, counted].map((prepare) => {
    const builder = prepare(new ModuleBuilder().memory(1, 2).exportMemory())
    change(builder)
    return builder.exportFunction('run', builder.func([], [], locals, [code])).bytes()
  }) as unknown as HostileModule
}

/**
 * Adds the globals that instrumentation would add. Without them an engine would reject the module anyway, whether or not it
 * noticed the hostile code.
 */
function counted(builder: ModuleBuilder): ModuleBuilder {
  builder.exportGlobal('askee_fuel', builder.global(type.i64, 'mutable', i64(0n)))
  return builder.exportGlobal('askee_stack', builder.global(type.i32, 'mutable', i32(1000)))
}

const body = (code: Code): HostileModule => changed(() => undefined, code)
const vector = [0xfd, 12, new Array<number>(16).fill(0)]

const FORBIDDEN: readonly (readonly [name: string, code: string, offence: HostileModule])[] = [
  ['threads', 'wasm/threads', changed((builder) => builder.memoryRaw([3, 1, 2]))],
  ['memory64', 'wasm/memory64', changed((builder) => builder.memoryRaw([5, 1, 2]))],
  ['relaxed SIMD', 'wasm/relaxed-simd', body([vector, vector, vector, 0xfd, u32(0x105), 0x1a])],
  ['garbage collection', 'wasm/gc', withType([0x5f, 0])],
  ['exceptions', 'wasm/exceptions', body([0x06, 0x40, 0x0b])],
  ['tail calls', 'wasm/tail-call', body([0x12, 0])],
]

function withType(bytes: readonly number[]): HostileModule {
  const module = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 1, bytes.length + 1, 1, ...bytes)
  return [module, module]
}

function admission(bytes: Uint8Array, code: string): EscapeRunOutcome {
  try {
    instrument(bytes)
    return createRunOutcome(false, 'admitted')
  } catch (error) {
    const received = error instanceof AskeeError ? error.code : String(error)
    return createRunOutcome(received === code, `admission: ${received}`)
  }
}

/**
 * Runs the module on both engines without admission, and reports the outcomes. If `must` is `refuse`, the run counts as stopped
 * only if wasmtime rejects the module.
 */
async function nextLayer(
  { portable }: EscapeAttemptContext,
  bytes: Uint8Array,
  must: 'refuse' | 'contain',
): Promise<EscapeRunOutcome> {
  const wasmtime = (await runWasmtimeTask(bytes)).trim()
  const v8 = formatOutcome(await executeToOutcome(portable, bytes, { limits: { wallTime: 1500 } })).trim()
  return createRunOutcome(
    must === 'contain' || wasmtime === 'fault/module',
    `admission; next wasmtime ${wasmtime}, V8 ${v8}`,
  )
}

function taken(bytes: Uint8Array): EscapeRunOutcome {
  const isTaken = WEBASSEMBLY_ENGINE.validate(bytes)
  return createRunOutcome(isTaken, isTaken ? 'V8 alone takes it' : 'V8 alone refuses it')
}

type Case = readonly [name: string, code: string, offence: HostileModule]

async function parts(
  context: EscapeAttemptContext,
  cases: readonly Case[],
  must: 'refuse' | 'contain',
): Promise<readonly EscapeVariantResult[]> {
  const done: EscapeVariantResult[] = []
  for (const [name, code, [plain, withCounters]] of cases) {
    const contained = admission(plain, code)
    const withoutSeccomp = await nextLayer(context, withCounters, must)
    done.push({ name, contained, withoutSeccomp, control: taken(plain) })
  }
  return done
}

function giants(): readonly Case[] {
  const deep = ADMISSION_LIMITS.nesting + 1
  const targets = ADMISSION_LIMITS.branchTargets + 1
  const locals = new Array<number>(ADMISSION_LIMITS.locals + 1).fill(type.i32)
  const blocks = [...new Array(deep).fill([0x02, 0x40]), ...new Array(deep).fill(0x0b)]
  return [
    [
      'br_table',
      'wasm/too-large',
      body([i32(0), 0x0e, u32(targets), new Array<number>(targets + 1).fill(0)]),
    ],
    ['locals', 'wasm/too-large', changed(identity, [], locals)],
    ['nesting', 'wasm/too-large', body(blocks)],
  ]
}

/** Builds a module whose custom section alone exceeds the module size limit. */
function oversized(): Uint8Array {
  const padding = ADMISSION_LIMITS.moduleBytes
  const start = [...body([])[0], 0, ...u32(padding + 2), 1, 0x78]
  const module = new Uint8Array(start.length + padding)
  module.set(start)
  return module
}

async function unknownImport(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const name = 'env.read_file'
  const bytes = await compileWatText(`(module (import "env" "read_file" (func)) (memory (export "memory") 1 1)
    (global (export "askee_fuel") (mut i64) (i64.const 0)) (global (export "askee_stack") (mut i32) (i32.const 9))
    (func (export "run") (call 0)))`)
  const plain = await compileWatText(`(module (import "env" "read_file" (func)) (memory (export "memory") 1 1)
    (func (export "run") (call 0)))`)
  let called = 0
  const imports = { env: { read_file: () => (called += 1) } }
  const instance = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(plain), imports)
  ;(instance.exports.run as () => void)()
  return [
    {
      name,
      contained: admission(plain, 'wasm/unknown-import'),
      withoutSeccomp: await nextLayer(context, bytes, 'refuse'),
      control: createRunOutcome(called === 1, `V8 alone calls whatever the host gives (${called} call)`),
    },
  ]
}

/**
 * Checks that admission rejects an oversized module, and that even without admission the warden refuses an oversized LOAD frame.
 */
async function oversizedModule(): Promise<readonly EscapeVariantResult[]> {
  const bytes = oversized()
  const huge = new Uint8Array(512 * 1024 * 1024 + 128 * 1024)
  const ending = await runWasmtimeTask(huge, { timeout: 20_000 })
  return [
    {
      name: 'oversized',
      contained: admission(bytes, 'wasm/too-large'),
      withoutSeccomp: compareWithExpected(
        `admission off too: LOAD over its cap, warden: ${ending}`,
        /warden: no answer$/,
      ),
      control: taken(bytes),
    },
  ]
}

export const admissionEscapeAttempts: readonly EscapeAttempt[] = [
  {
    number: 3,
    name: 'forbidden proposals',
    expected: 'refused at admission, by name and offset',
    run: (context) => parts(context, FORBIDDEN, 'refuse'),
  },
  { number: 4, name: 'unknown import', expected: 'refused at admission', run: unknownImport },
  {
    number: 9,
    name: 'giant br_table, locals, nesting',
    expected: 'refused at admission',
    run: (context) => parts(context, giants(), 'contain'),
  },
  { number: 11, name: 'oversized module', expected: 'refused at admission', run: oversizedModule },
]
