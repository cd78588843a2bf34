import type { Fuel } from '@askee/core'
import type { TrapCode } from '@askee/wasm'
import { buildManuallyMeteredTask, buildTaskFromInstructions } from './wat.ts'

export interface TrapCase {
  readonly name: string
  readonly trap: TrapCode
  readonly module: () => Promise<Uint8Array>
  /** The fuel limit. By default it is high enough never to be reached. */
  readonly fuel?: Fuel
}

const TABLE = `
  (type $nothing (func)) (type $number (func (result i32)))
  (func $number_seven (type $number) (i32.const 7))
  (table 4 funcref) (elem (i32.const 0) $number_seven)`

/** Builds a test case whose task runs the instructions `text`. `rest` has the module's other fields. */
const caseOf =
  (trap: TrapCode, build = buildTaskFromInstructions) =>
  (name: string, text: string, rest = ''): TrapCase => ({ name, trap, module: () => build(text, rest) })

const memory = caseOf('memory-out-of-bounds')
const table = caseOf('table-out-of-bounds')
const mismatch = caseOf('indirect-call-mismatch')
const byZero = caseOf('divide-by-zero')
const overflow = caseOf('integer-overflow')
const conversion = caseOf('invalid-conversion')
// These modules trap at instantiation. Admission rejects them, but executors must handle them too.
const memoryAtStart = caseOf('memory-out-of-bounds', buildManuallyMeteredTask)
const tableAtStart = caseOf('table-out-of-bounds', buildManuallyMeteredTask)

/** One test case for each trap that an admitted module can cause, with the trap code that all engines must report. */
export const TRAP_CASES: readonly TrapCase[] = [
  caseOf('unreachable')('unreachable', 'unreachable'),
  memory('a load past the memory', '(drop (i32.load (i32.const 65533)))'),
  memory('a load near 4 GiB', '(drop (i64.load offset=4294967295 (i32.const -1)))'),
  memory('a store past the memory', '(i64.store (i32.const -8) (i64.const 1))'),
  memory('a vector load past the memory', '(drop (v128.load (i32.const 65530)))'),
  memory('memory.fill past the memory', '(memory.fill (i32.const 65535) (i32.const 1) (i32.const 2))'),
  memory('memory.copy past the memory', '(memory.copy (i32.const 0) (i32.const 65535) (i32.const 2))'),
  memory(
    'memory.init past its segment',
    '(memory.init $bytes (i32.const 0) (i32.const 1) (i32.const 3))',
    '(data $bytes "abc")',
  ),
  memoryAtStart('an active data segment past the memory', '', '(data (i32.const 65535) "ab")'),
  memory(
    'input_read past the memory',
    '(drop (call $input_read (i32.const 65536) (i32.const 0) (i32.const 1)))',
  ),
  memory('output_write whose end is past 2^32', '(call $output_write (i32.const 16) (i32.const -1))'),
  memory('log at 4 GiB', '(call $log (i32.const -1) (i32.const 1))'),
  table('call_indirect past the table', '(call_indirect (type $nothing) (i32.const 4))', TABLE),
  table(
    'table.init past the table',
    '(table.init $more (i32.const 4) (i32.const 0) (i32.const 1))',
    `${TABLE} (elem $more func $number_seven)`,
  ),
  table('table.copy past the table', '(table.copy (i32.const 3) (i32.const 0) (i32.const 2))', TABLE),
  tableAtStart('an active element segment past the table', '', `${TABLE} (elem (i32.const 4) $number_seven)`),
  mismatch('call_indirect of an empty place', '(call_indirect (type $nothing) (i32.const 1))', TABLE),
  mismatch('call_indirect with another type', '(call_indirect (type $nothing) (i32.const 0))', TABLE),
  byZero('division by zero', '(drop (i32.div_s (i32.const 1) (i32.load (i32.const 0))))'),
  byZero('64-bit unsigned division by zero', '(drop (i64.div_u (i64.const 1) (i64.load (i32.const 0))))'),
  byZero('remainder by zero', '(drop (i32.rem_u (i32.const 1) (i32.load (i32.const 0))))'),
  overflow(
    'the least integer by minus one',
    '(drop (i32.div_s (i32.const 0x80000000) (i32.sub (i32.load (i32.const 0)) (i32.const 1))))',
  ),
  overflow(
    'the least 64-bit integer by minus one',
    '(drop (i64.div_s (i64.const 0x8000000000000000) (i64.sub (i64.load (i32.const 0)) (i64.const 1))))',
  ),
  conversion('NaN to integer', '(drop (i32.trunc_f32_s (f32.const nan)))'),
  conversion('a float too large for an integer', '(drop (i64.trunc_f64_u (f64.const 1e300)))'),
  caseOf('stack-overflow')('no stack left', '(call $deeper)', '(func $deeper (call $deeper) (call $deeper))'),
  { ...caseOf('out-of-fuel')('no fuel left', '(loop $again (br $again))'), fuel: 1_000_000n as Fuel },
  caseOf('output-too-large')(
    'one byte of output too many',
    '(call $output_write (i32.const 0) (i32.const 2049))',
  ),
]
