import { type Code, get, globalSet, i32, set, type as t, tee, u32 } from './builder.ts'
import { generateAddress, generateExpression } from './generate-expressions.ts'
import { generateFloatStatement } from './generate-floats.ts'
import { type FunctionScope, VALUE_TYPES } from './generate-scope.ts'

const MAX_NESTED_LOOPS = 3

/** Generates `count` statements, which leave the operand stack unchanged. */
export function generateStatements(scope: FunctionScope, count: number, depth: number): Code {
  const floats = (): Code =>
    scope.module.forOptimizer
      ? Array.from({ length: scope.random.below(4) }, () => generateFloatStatement(scope))
      : []
  return Array.from({ length: count }, () => [floats(), statement(scope, depth), floats()])
}

function statement(scope: FunctionScope, depth: number): Code {
  const { random } = scope
  const type = random.pick(VALUE_TYPES)
  const choice = random.below(100)
  if (choice < 22 || depth <= 0) return [generateExpression(scope, type, depth), set(scope.local(type))]
  if (choice < 32 && scope.module.forOptimizer) return dispatchLoop(scope, depth)
  if (choice < 38) return store(scope, depth)
  if (choice < 46) return ifStatement(scope, depth)
  if (choice < 58) return loop(scope, depth)
  if (choice < 64) return blockStatement(scope, depth)
  if (choice < 72) return branchOut(scope, depth)
  if (choice < 78) return branchTable(scope, depth)
  if (choice < 84) return bulk(scope, depth)
  if (choice < 90) return writeGlobal(scope, type, depth)
  if (choice < 93) return blockWithParameters(scope, depth)
  if (choice < 96) return hostCall(scope, depth)
  if (choice < 97) return leave(scope, depth)
  return [generateExpression(scope, type, depth), 0x1a]
}

export const STORES: ReadonlyMap<number, readonly number[]> = new Map([
  [t.i32, [0x36, 0x3a, 0x3b]],
  [t.i64, [0x37, 0x3c, 0x3d, 0x3e]],
  [t.f32, [0x38]],
  [t.f64, [0x39]],
])

function store(scope: FunctionScope, depth: number): Code {
  const type = scope.random.pick(VALUE_TYPES)
  const value = scope.observable(type, generateExpression(scope, type, depth - 1))
  const offset = u32(scope.random.below(16))
  if (type === t.v128) {
    if (scope.random.chance(70)) return [generateAddress(scope, depth), value, 0xfd, 11, 0, offset]
    const exponent = scope.random.below(4)
    const lane = scope.random.below(16 >> exponent)
    return [generateAddress(scope, depth), value, 0xfd, 88 + exponent, 0, offset, lane]
  }
  const code = scope.random.pick(STORES.get(type)!)
  return [generateAddress(scope, depth), value, code, 0, offset]
}

function ifStatement(scope: FunctionScope, depth: number): Code {
  const condition = generateExpression(scope, t.i32, depth - 1)
  return scope.inside([], () => {
    const first = generateStatements(scope, 1 + scope.random.below(2), depth - 1)
    const second = scope.random.chance(50) ? [0x05, generateStatements(scope, 1, depth - 1)] : []
    return [condition, 0x04, 0x40, first, second, 0x0b]
  })
}

/** Generates a loop whose iteration count is bounded, whatever branches it contains. */
function loop(scope: FunctionScope, depth: number): Code {
  if (scope.loops >= MAX_NESTED_LOOPS) return []
  scope.loops++
  const counter = scope.newLocal(t.i32)
  const header = [get(counter), i32(1), 0x6b, tee(counter), i32(0), 0x48, 0x0d, 1]
  const body = scope.inside([], () =>
    scope.inside([], () => [
      generateStatements(scope, 1 + scope.random.below(3), depth - 1),
      scope.random.chance(70) ? [0x0c, 0] : [generateExpression(scope, t.i32, depth - 1), 0x0d, 0],
    ]),
  )
  scope.loops--
  const times = i32(1 + scope.random.below(5))
  return [times, set(counter), 0x02, 0x40, 0x03, 0x40, header, body, 0x0b, 0x0b]
}

/** Generates jumps as Go's compiler writes them: each case sets the number of the next one, and restarts a loop around a table. */
function dispatchLoop(scope: FunctionScope, depth: number): Code {
  const next = scope.newLocal(t.i32)
  const successors = scope.random.pick([
    [1, 2, 3],
    [2, 3, 1],
    [2, 0, 4],
  ])
  const cases = successors.map((successor, index) => {
    // Statements never branch to a label that is listed with a result, so the loop ends.
    const outer = scope.labels.length
    for (let open = index; open < 4; open++) scope.labels.push([t.i32])
    const body = generateStatements(scope, 1, depth - 2)
    scope.labels.length = outer
    return [0x0b, body, i32(successor), set(next), 0x0c, 3 - index]
  })
  const blocks = [0, 1, 2, 3].map(() => [0x02, 0x40])
  return [i32(0), set(next), 0x03, 0x40, blocks, get(next), 0x0e, 3, 0, 1, 2, 3, cases, 0x0b, 0x0b]
}

function blockStatement(scope: FunctionScope, depth: number): Code {
  const count = 1 + scope.random.below(3)
  return scope.inside([], () => [0x02, 0x40, generateStatements(scope, count, depth - 1), 0x0b])
}

/** Labels without results that can be branched to, as relative depths. */
function openLabels(scope: FunctionScope): number[] {
  const last = scope.labels.length - 1
  return scope.labels.flatMap((results, index) => (results.length === 0 ? [last - index] : []))
}

function branchOut(scope: FunctionScope, depth: number): Code {
  const labels = openLabels(scope)
  if (labels.length === 0) return []
  const label = scope.random.pick(labels)
  const condition = [generateExpression(scope, t.i32, depth - 1), i32(3), 0x71]
  if (scope.random.chance(70)) return [condition, 0x0d, u32(label)]
  return [condition, 0x45, 0x04, 0x40, 0x0c, u32(label + 1), 0x0b]
}

function branchTable(scope: FunctionScope, depth: number): Code {
  return scope.inside([], () => {
    const labels = openLabels(scope)
    const selector = scope.inside([], () => [generateExpression(scope, t.i32, depth - 1), i32(7), 0x71])
    const targets = [0, 1, 0, 1, scope.random.chance(20) ? scope.random.pick(labels) + 1 : 0]
    const inner = [0x02, 0x40, selector, 0x0e, targets.length, targets, 1, 0x0b]
    return [0x02, 0x40, inner, generateStatements(scope, 1, depth - 1), 0x0b]
  })
}

function bulk(scope: FunctionScope, depth: number): Code {
  const { module, random } = scope
  const short = [generateExpression(scope, t.i32, depth - 1), i32(63), 0x71]
  const choice = random.below(4)
  if (choice === 0)
    return [generateAddress(scope, depth), generateExpression(scope, t.i32, 1), short, 0xfc, 11, 0]
  if (choice === 1)
    return [generateAddress(scope, depth), generateAddress(scope, depth), short, 0xfc, 10, 0, 0]
  if (choice === 2 && module.dataSegments > 0) {
    const length = [generateExpression(scope, t.i32, 1), i32(random.chance(95) ? 7 : 31), 0x71]
    return [generateAddress(scope, depth), i32(0), length, 0xfc, 8, 0, 0]
  }
  if (!random.chance(30)) return []
  return [i32(random.below(2)), 0x40, 0, 0x1a]
}

function writeGlobal(scope: FunctionScope, type: number, depth: number): Code {
  const global = scope.globalOf(type)
  return global === null ? [] : [generateExpression(scope, type, depth - 1), globalSet(global)]
}

function blockWithParameters(scope: FunctionScope, depth: number): Code {
  const type = scope.module.typeOf([t.i32, t.i64], [t.i64, t.i32])
  const [first, second] = [scope.local(t.i32), scope.local(t.i64)]
  const args = [generateExpression(scope, t.i32, depth - 1), generateExpression(scope, t.i64, depth - 1)]
  const swap = [set(second), set(first), get(second), get(first)]
  return [args, 0x02, u32(type), swap, get(first), 0x0d, 0, 0x0b, set(first), set(second)]
}

function hostCall(scope: FunctionScope, depth: number): Code {
  const { imports } = scope.module
  const short = (): Code => [generateExpression(scope, t.i32, 1), i32(31), 0x71]
  const write = imports.get('output_write')
  const read = imports.get('input_read')
  const size = imports.get('input_size')
  if (write === undefined || read === undefined || size === undefined) return []
  const choice = scope.random.below(3)
  if (choice === 0) return [generateAddress(scope, depth), short(), 0x10, u32(write)]
  if (choice === 1) return [generateAddress(scope, depth), short(), short(), 0x10, u32(read), 0x1a]
  return [0x10, u32(size), set(scope.local(t.i32))]
}

/** Generates an early return or, rarely, `unreachable`. */
function leave(scope: FunctionScope, depth: number): Code {
  const condition = [generateExpression(scope, t.i32, depth - 1), i32(7), 0x71, 0x45]
  const way = scope.random.chance(10)
    ? [0x00]
    : [...scope.results.map((type) => generateExpression(scope, type, 1)), 0x0f]
  return [condition, 0x04, 0x40, way, 0x0b]
}
