/** Computes the known answers of the tab's self-test in Node. */
import { toBase64 } from '@askee/core'
import { instrument } from '@askee/wasm'
import { generateModule, runInV8 } from '@askee/wasm/testing'
import { buildTaskFromInstructions } from '../../../packages/sandbox/src/testing/wat.ts'
import { type KnownAnswers, SELF_TEST_LIMITS, summarizeResult } from '../src/sandbox/self-test.ts'

/** Generated modules on which JavaScriptCore 2.50 gives other results than V8 and wasmtime. */
const SEEDS = [121, 308, 762]

const ZERO = '(i32.load (i32.const 4))'
/** One instruction for each trap that the engine itself names. */
const TRAPS = [
  'unreachable',
  '(call_indirect (i32.const 0))',
  `(drop (i32.div_s (i32.const 1) ${ZERO}))`,
  '(drop (i32.trunc_f32_s (f32.const nan)))',
  '(drop (i32.trunc_f32_s (f32.const 1e30)))',
  `(drop (i32.div_s (i32.const 0x80000000) (i32.sub ${ZERO} (i32.const 1))))`,
  '(call_indirect (i32.const 1))',
  '(drop (i32.load (i32.const -1)))',
]

function solve(name: string, bytes: Uint8Array, entry: string, inputs: number): KnownAnswers {
  const results = Array.from({ length: inputs }, (_, index) =>
    runInV8(bytes, { ...SELF_TEST_LIMITS, entry, input: Uint8Array.of(index) }),
  )
  const mayFault = results.some(({ trap }) => trap !== null)
  return { name, module: toBase64(bytes), answers: results.map(summarizeResult), mayFault }
}

export function solveGeneratedModule(seed: number, checkpoints: boolean): KnownAnswers {
  const { bytes, withoutCheckpoints } = instrument(generateModule(seed), { checkpoints })
  const isStepwise = checkpoints && withoutCheckpoints === undefined
  return solve(
    `module ${seed}${isStepwise ? ' with checkpoints' : ''}`,
    bytes,
    isStepwise ? 'step' : 'run',
    1,
  )
}

export async function computeKnownAnswers(): Promise<KnownAnswers[]> {
  const branches = TRAPS.map(
    (trap, index) => `(if (i32.eq (i32.load (i32.const 0)) (i32.const ${index})) (then ${trap}))`,
  )
  const traps = await buildTaskFromInstructions(
    `(drop (call $input_read (i32.const 0) (i32.const 0) (i32.const 1))) ${branches.join(' ')}`,
    '(table 1 funcref)',
  )
  return [
    ...SEEDS.map((seed) => solveGeneratedModule(seed, false)),
    solveGeneratedModule(0, true),
    solve('traps', traps, 'run', TRAPS.length),
  ]
}
