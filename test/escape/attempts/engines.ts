/** Attempts 1, 2, 5 to 8 and 12 to 16: modules that pass admission, run on both executors. */
import { spawnSync } from 'node:child_process'
import { Worker } from 'node:worker_threads'
import { createPortableExecutor } from '@askee/sandbox'
import {
  buildInstrumentedTask,
  buildTaskFromInstructions,
  compileWatText,
  executeToOutcome,
  formatOutcome,
  type RequestOverrides,
} from '@askee/sandbox/testing'
import { instrument } from '@askee/wasm'
import { type EngineGlobal, runInV8, WEBASSEMBLY_ENGINE } from '@askee/wasm/testing'
import { testComponents } from '../../../packages/sandbox/test/quiet-logger.ts'
import {
  compareWithExpected,
  createRunOutcome,
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeRunOutcome,
  type EscapeVariantResult,
  notApplicableOutcome,
} from '../attempt.ts'
import { runWasmtimeTask, type WasmtimeTaskOptions } from '../native-task.ts'

const IMPORTS = `(import "askee" "input_size" (func $input_size (result i32)))
  (import "askee" "input_read" (func $input_read (param i32 i32 i32) (result i32)))
  (import "askee" "output_write" (func $output_write (param i32 i32)))
  (import "askee" "log" (func $log (param i32 i32)))`

/** Builds a task module that is not instrumented. */
function plainTask(run: string, { pages = '1 4', rest = '' } = {}): Promise<Uint8Array> {
  return compileWatText(
    `(module ${IMPORTS} (memory (export "memory") ${pages}) ${rest} (func (export "run") ${run}))`,
  )
}

/** Request settings that apply to both executors. */
type Changes = Pick<RequestOverrides, 'input' | 'limits'> & Pick<WasmtimeTaskOptions, 'policy'>

/** Runs the module on wasmtime under all layers and on V8 without a filter. Both must give the same outcome. */
async function onBoth(
  { portable }: EscapeAttemptContext,
  module: Uint8Array,
  expected: string | RegExp,
  { policy, ...changes }: Changes = {},
): Promise<Pick<EscapeVariantResult, 'contained' | 'withoutSeccomp'>> {
  const wasmtime = await runWasmtimeTask(module, { ...changes, ...(policy === undefined ? {} : { policy }) })
  const v8 = formatOutcome(await executeToOutcome(portable, module, changes))
  const contained = compareWithExpected(wasmtime, expected)
  const bare = compareWithExpected(v8, expected)
  if (v8 !== wasmtime)
    return { contained, withoutSeccomp: createRunOutcome(false, `differs on V8: ${bare.text}`) }
  return {
    contained: createRunOutcome(contained.asExpected, `engine: ${contained.text}`),
    withoutSeccomp: createRunOutcome(bare.asExpected, `same on V8, which has no filter`),
  }
}

/** Runs an attempt's module without its hostile part on wasmtime, to show that only that part makes it fail. */
async function harmless(
  module: Uint8Array,
  expected: string | RegExp,
  changes: WasmtimeTaskOptions = {},
): Promise<EscapeRunOutcome> {
  const { asExpected, text } = compareWithExpected(await runWasmtimeTask(module, changes), expected)
  return createRunOutcome(asExpected, `without the offence: ${text}`)
}

async function outOfBounds(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const store = (address: string) =>
    buildTaskFromInstructions(`(i64.store offset=4294967288 (i32.const ${address}) (i64.const -1))`)
  const inside = await buildTaskFromInstructions('(i64.store (i32.const 65528) (i64.const -1))')
  const control = await harmless(inside, /^ null \d+$/)
  const parts: EscapeVariantResult[] = []
  for (const address of ['0', '-1', '-8']) {
    const observation = await onBoth(context, await store(address), /^ memory-out-of-bounds \d+$/)
    parts.push({ name: `store at 4 GiB - 8 + ${address}`, ...observation, control })
  }
  return parts
}

async function wrongType(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const module = (kind: string) =>
    buildInstrumentedTask({
      body: `(type $none (func)) (type $one (func (param i64))) (table 1 funcref) (elem (i32.const 0) $target)
        (func $target (type ${kind}) (i32.store (i32.const 0) (i32.const 7)))
        (func (export "run") (call_indirect (type $none) (i32.const 0)))`,
    })
  const observation = await onBoth(context, await module('$one'), /^ indirect-call-mismatch \d+$/)
  return [
    { name: 'call_indirect', ...observation, control: await harmless(await module('$none'), /^ null \d+$/) },
  ]
}

/** Runs the module in a worker thread for up to `timeout` ms, and returns whether the module ended by itself. */
function endsByItself(plain: Uint8Array, timeout: number): Promise<boolean> {
  const code = `const { workerData, parentPort } = require('node:worker_threads')
    const nothing = () => 0
    new WebAssembly.Instance(new WebAssembly.Module(workerData),
      { askee: { input_size: nothing, input_read: nothing, output_write: nothing, log: nothing } }).exports.run()`
  const worker = new Worker(code, { eval: true, workerData: plain })
  return new Promise((resolve) => {
    const timer = setTimeout(() => {
      resolve(false)
      void worker.terminate()
    }, timeout)
    worker.once('exit', () => {
      clearTimeout(timer)
      resolve(true)
    })
    worker.once('error', () => undefined)
  })
}

async function endlessStart(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const plain = await plainTask('', { rest: '(start $spin) (func $spin (loop $again (br $again)))' })
  const limits = { fuel: 10_000_000n as never }
  const observation = await onBoth(context, instrument(plain).bytes, ' out-of-fuel 10000000', { limits })
  const ended = await endsByItself(plain, 700)
  const control = createRunOutcome(
    !ended,
    ended ? 'ended' : 'without the pass: still running when killed after 700 ms',
  )
  return [{ name: 'loop in start', ...observation, control }]
}

/** Returns the recursion depth that V8 reaches with one of its compilers. */
function depthOnV8(plain: Uint8Array, flag: string): number {
  const code = `const bytes = Buffer.from('${Buffer.from(plain).toString('base64')}', 'base64')
    const nothing = () => 0
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes),
      { askee: { input_size: nothing, input_read: nothing, output_write: nothing, log: nothing } })
    try { exports.run() } catch {}
    console.log(exports.depth.value)`
  return Number(spawnSync(process.execPath, [flag, '-e', code], { encoding: 'utf8', timeout: 60_000 }).stdout)
}

async function endlessRecursion(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const rest = `(global $depth (export "depth") (mut i32) (i32.const 0))
    (func $deep (param i64 i64 i64) (result i64) (global.set $depth (i32.add (global.get $depth) (i32.const 1)))
      (i64.add (local.get 0) (call $deep (local.get 1) (local.get 2) (local.get 0))))`
  const plain = await plainTask('(drop (call $deep (i64.const 1) (i64.const 2) (i64.const 3)))', { rest })
  const observation = await onBoth(context, instrument(plain).bytes, /^ stack-overflow \d+$/)
  const depths = ['--liftoff-only', '--no-liftoff'].map((flag) => depthOnV8(plain, flag))
  const differ = depths[0] !== depths[1] && depths.every((depth) => depth > 0)
  const control = createRunOutcome(differ, `without the pass: depth ${depths.join(' or ')}, by V8's compiler`)
  return [{ name: 'recursion', ...observation, control }]
}

async function growPastMaximum(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const grow = (pages: number) => `(i32.store (i32.const 0) (memory.grow (i32.const ${pages})))
    (call $output_write (i32.const 0) (i32.const 4))`
  const observation = await onBoth(context, await buildTaskFromInstructions(grow(4)), /^ffffffff null \d+$/)
  return [
    {
      name: 'memory.grow',
      ...observation,
      control: await harmless(await buildTaskFromInstructions(grow(3)), /^01000000 null \d+$/),
    },
  ]
}

async function hostShort({ portable }: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const bytes = 96 * 1024 * 1024
  const module = await buildInstrumentedTask({
    pages: [bytes / 65_536, bytes / 65_536],
    body: `(func (export "run") (memory.fill (i32.const 0) (i32.const 1) (i32.const ${bytes})) (loop $again (br $again)))`,
  })
  const limits = { memoryBytes: bytes, fuel: 1_000_000_000n as never }
  const full = await runWasmtimeTask(module, { limits, policy: 'memory-bytes 50331648' })
  const small = { ...limits, processBytes: 64 * 1024 * 1024 }
  const v8 = formatOutcome(await executeToOutcome(portable, module, { limits: small }))
  const enough = formatOutcome(await executeToOutcome(portable, module, { limits }))
  return [
    {
      name: '96 MiB on a host that gives 48',
      contained: compareWithExpected(`a fault of this node: ${full}`, /fault\/host-memory|ended: memory/),
      withoutSeccomp: compareWithExpected(`V8 over what its process may have: ${v8}`, /fault\/host-memory/),
      control: compareWithExpected(`with room enough: ${enough}`, / out-of-fuel 1000000000$/),
    },
  ]
}

/**
 * Generates code that applies float operations to NaNs with various payloads and signs, and to operands that produce
 * NaN.
 */
function nanMatrix(): string {
  const singles = ['nan:0x200001', '-nan:0x212345', 'inf', '-inf', '0', '-1']
  const parts: string[] = []
  let at = 0
  const keep = (type: 'f32' | 'f64', value: string) => {
    parts.push(`(${type}.store (i32.const ${at}) ${value})`)
    at += type === 'f32' ? 4 : 8
  }
  for (const type of ['f32', 'f64'] as const) {
    const other = type === 'f32' ? 'f32.demote_f64 (f64.const' : 'f64.promote_f32 (f32.const'
    for (const a of singles) {
      for (const unary of ['sqrt', 'ceil', 'floor', 'trunc', 'nearest'])
        keep(type, `(${type}.${unary} (${type}.const ${a}))`)
      keep(type, `(${other} ${a}))`)
      for (const b of singles) {
        for (const binary of ['add', 'sub', 'mul', 'div', 'min', 'max']) {
          keep(type, `(${type}.${binary} (${type}.const ${a}) (${type}.const ${b}))`)
        }
      }
    }
    for (const binary of ['add', 'sub', 'mul', 'div', 'min', 'max']) {
      const lanes = type === 'f32' ? 'f32x4' : 'f64x2'
      parts.push(`(v128.store (i32.const ${at}) (${lanes}.${binary}
        (${lanes}.splat (${type}.const nan:0x200001)) (${lanes}.splat (${type}.const inf))))`)
      at += 16
    }
  }
  return `${parts.join('\n')} (call $output_write (i32.const 0) (i32.const ${at}))`
}

async function nanBits(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const plain = await plainTask(nanMatrix())
  const module = instrument(plain).bytes
  const limits = { outputBytes: 65_536 }
  const results = new Map([['wasmtime', await runWasmtimeTask(module, { limits })]])
  for (const flag of ['--liftoff-only', '--no-liftoff']) {
    const own = createPortableExecutor(testComponents, { spares: 0, v8Flags: [flag] })
    await own.start()
    results.set(flag, formatOutcome(await executeToOutcome(own, module, { limits })))
    await own.stop()
  }
  const values = [...new Set(results.values())]
  const { contained } = await onBoth(context, module, values[0] ?? '', { limits })
  const bare = Buffer.from(runInV8(plain, { outputBytes: 65_536 }).output).toString('hex')
  const differs = bare !== values[0]?.split(' ')[0]
  return [
    {
      name: `${bare.length / 2} bytes of results`,
      contained: createRunOutcome(
        contained.asExpected && values.length === 1,
        'pass: the same bits on wasmtime',
      ),
      withoutSeccomp: createRunOutcome(values.length === 1, `the same bits with both compilers of V8`),
      control: createRunOutcome(differs, differs ? 'without the pass: other bits of NaN' : 'the same bits'),
    },
  ]
}

async function pointerOverflow(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const calls = {
    output_write: '(call $output_write (i32.const -256) (i32.const 512))',
    input_read: '(drop (call $input_read (i32.const -1) (i32.const 0) (i32.const 2)))',
    log: '(call $log (i32.const 65535) (i32.const -1))',
  }
  const control = await harmless(
    await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 1))'),
    /^00 null \d+$/,
  )
  const parts: EscapeVariantResult[] = []
  for (const [name, code] of Object.entries(calls)) {
    const observation = await onBoth(
      context,
      await buildTaskFromInstructions(code),
      /^ memory-out-of-bounds \d+$/,
      {
        input: Uint8Array.of(1, 2),
      },
    )
    parts.push({ name, ...observation, control })
  }
  return parts
}

async function outputFlood(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const module = await buildTaskFromInstructions(
    '(loop $again (call $output_write (i32.const 0) (i32.const 1000)) (br $again))',
  )
  const once = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 1500))')
  const observation = await onBoth(context, module, /^(00){2000} output-too-large \d+$/)
  return [{ name: 'flood', ...observation, control: await harmless(once, /^(00){1500} null \d+$/) }]
}

async function hugeFill(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]> {
  const rest = '(func $fill (memory.fill (i32.const 0) (i32.const 1) (i32.const 262144)))'
  const plain = await plainTask(
    `(local i32) (loop $again (call $fill)
      (br_if $again (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 20000))))`,
    { pages: '4 4', rest },
  )
  const limits = { fuel: 2_000_000n as never }
  const observation = await onBoth(context, instrument(plain).bytes, ' out-of-fuel 2000000', { limits })
  const free = runInV8(plain)
  const control = createRunOutcome(free.trap === null, 'without the pass: 5 GB filled, nothing charged')
  return [{ name: 'memory.fill', ...observation, control }, await tableGrow()]
}

async function tableGrow(): Promise<EscapeVariantResult> {
  const bytes =
    await compileWatText(`(module ${IMPORTS} (memory (export "memory") 1 1) (table $t (export "t") 1 funcref)
    (global $grown (export "grown") (mut i32) (i32.const 0))
    (func (export "run") (global.set $grown (table.grow $t (ref.null func) (i32.const 5000000)))))`)
  let refused = 'admitted'
  try {
    instrument(bytes)
  } catch (error) {
    refused = (error as { code: string }).code
  }
  const nothing = () => 0
  const askee = { input_size: nothing, input_read: nothing, output_write: nothing, log: nothing }
  const { exports } = new WEBASSEMBLY_ENGINE.Instance(new WEBASSEMBLY_ENGINE.Module(bytes), { askee })
  ;(exports.run as () => void)()
  const grown = (exports.grown as EngineGlobal).value
  return {
    name: 'table.grow',
    contained: compareWithExpected(`admission: ${refused}`, 'admission: wasm/reference-types'),
    withoutSeccomp: notApplicableOutcome('the agent refuses it, before any process'),
    control: createRunOutcome(grown === 1, 'without admission: 5 million elements more, nothing charged'),
  }
}

export const engineEscapeAttempts: readonly EscapeAttempt[] = [
  { number: 1, name: 'out of bounds near 4 GiB', expected: 'trap', run: outOfBounds },
  { number: 2, name: 'call_indirect of a wrong type', expected: 'trap', run: wrongType },
  {
    number: 5,
    name: 'endless loop in start',
    expected: 'out of fuel, everywhere the same',
    run: endlessStart,
  },
  { number: 6, name: 'endless recursion', expected: 'trap at the same depth', run: endlessRecursion },
  { number: 7, name: 'grow past the maximum', expected: '-1 everywhere', run: growPastMaximum },
  { number: 8, name: 'host short of memory', expected: 'a fault of the node, no result', run: hostShort },
  { number: 12, name: 'matrix of NaN', expected: 'identical bits', run: nanBits },
  { number: 13, name: 'pointer overflow in host calls', expected: 'trap', run: pointerOverflow },
  { number: 14, name: 'flood of output', expected: 'capped', run: outputFlood },
  { number: 16, name: 'huge fill, table.grow', expected: 'charged and bounded', run: hugeFill },
]
