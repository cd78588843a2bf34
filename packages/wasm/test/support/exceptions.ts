import loadWabt from 'wabt'
import { Prng } from '../../src/testing/index.ts'

export type ExceptionEncoding = 'legacy' | 'exnref'

const FUNCTIONS = 5

const wabt = await loadWabt()

export function compileWat(text: string): Uint8Array {
  const module = wabt.parseWat('task.wat', text, { exceptions: true, extended_const: true })
  try {
    return module.toBinary({}).buffer.slice()
  } finally {
    module.destroy()
  }
}

/**
 * Text of a random task that throws and catches in nested blocks, loops and calls. Every statement writes a number to the output, so
 * two runs with equal output took the same path.
 */
export function generateThrowingTask(seed: number, encoding: ExceptionEncoding): string {
  const random = new Prng(seed)
  const pick = <T>(...choices: T[]): T => choices[random.below(choices.length)] as T
  let names = 0

  /**
   * The enclosing blocks that generated code can target: `labels` with `br`, `tries` with `delegate`, `handlers` with
   * `rethrow`.
   */
  interface Scope {
    own: number
    depth: number
    labels: string[]
    tries: string[]
    handlers: string[]
  }

  const statements = (scope: Scope): string =>
    Array.from({ length: 1 + random.below(3) }, () => statement({ ...scope, depth: scope.depth + 1 })).join(
      '\n',
    )
  const sometimes = (code: string): string => `(if (call $chance) (then ${code}))`
  const emit = (value: string): string => `(call $emit ${value})`

  function statement(scope: Scope): string {
    const name = `$l${names++}`
    const callee = scope.own + 1 + random.below(FUNCTIONS - scope.own)
    const inner = { ...scope, labels: [...scope.labels, name] }
    const rethrow =
      encoding === 'legacy' ? `(rethrow ${pick(...scope.handlers)})` : '(throw_ref (local.get $caught))'
    const leaves = [
      () => emit(`(i32.const ${names})`),
      () => sometimes(`(throw $a (i32.const ${names}))`),
      () =>
        sometimes(encoding === 'legacy' ? `(throw $b (i64.const ${names}) (f64.const 2.5))` : '(throw $b)'),
      () => sometimes(scope.handlers.length > 0 ? rethrow : '(return (i32.const 7))'),
      () => `(br_if ${pick(...scope.labels)} (call $chance))`,
      () => emit(`(i32.add (i32.const 1000) (call $f${callee}))`),
      () => emit(`(i32.add (i32.const 2000) (call_indirect (result i32) (i32.const ${callee})))`),
    ]
    const nested = [
      () => `(block ${name} ${statements(inner)})`,
      () => `(loop ${name} ${statements(scope)} (br_if ${name} (call $chance)))`,
      () => (encoding === 'legacy' ? legacyTry(name, scope) : tryTable(name, scope)),
      () => (encoding === 'legacy' ? legacyTry(name, scope) : tryTable(name, scope)),
    ]
    return pick(...(scope.depth < 4 && random.below(2) === 0 ? nested : leaves))()
  }

  function legacyTry(name: string, scope: Scope): string {
    const tries = [...scope.tries, name]
    const handler = (): string =>
      `${statements({ ...scope, tries, handlers: [...scope.handlers, name] })} (i32.const 3)`
    const clauses = [
      `(catch $a (call $emit) ${handler()})`,
      `(catch $b (call $emit (i32.trunc_f64_s)) (call $emit (i32.wrap_i64)) ${handler()})`,
      `(catch_all ${handler()})`,
    ].filter(() => random.below(2) === 0)
    const end =
      random.below(4) === 0 ? `(delegate ${pick(...scope.tries, ...scope.labels)})` : clauses.join(' ')
    const body = `(call $emit) ${statements({ ...scope, tries })} (i32.const 4)`
    return `(i32.const 5) (try ${name} (param i32) (result i32) (do ${body}) ${end}) (call $emit)`
  }

  function tryTable(name: string, scope: Scope): string {
    const [clause, results, receive] = pick(
      ['catch $a', 'i32', '(call $emit)'],
      ['catch $b', '', ''],
      ['catch_ref $a', 'i32 exnref', '(local.set $caught) (call $emit)'],
      ['catch_all', '', ''],
      ['catch_all_ref', 'exnref', '(local.set $caught)'],
    )
    const outer = random.below(3) === 0 ? `(catch $b ${pick(...scope.labels)})` : ''
    const handlers = results.includes('exnref') ? [name] : scope.handlers
    return `(block ${name} (block ${name}h (result ${results})
      (i32.const 5) (try_table (param i32) ${outer} (${clause} ${name}h) (call $emit) ${statements(scope)}) (br ${name}))
      ${receive} ${statements({ ...scope, handlers })})`
  }

  const functions = Array.from({ length: FUNCTIONS }, (_, own) => {
    const body = statements({ own, depth: 0, labels: ['$body'], tries: [], handlers: [] })
    return `(func $f${own} (result i32) ${encoding === 'exnref' ? '(local $caught exnref)' : ''} (block $body ${body}) (i32.const ${own}))`
  })
  const all = Array.from({ length: FUNCTIONS + 1 }, (_, own) => `$f${own}`)
  return `(module
    (import "askee" "output_write" (func $write (param i32 i32)))
    (memory (export "memory") 1 1)
    (tag $a (param i32))
    (tag $b (param ${encoding === 'legacy' ? 'i64 f64' : ''}))
    (global $state (mut i32) (i32.const ${seed}))
    (table funcref (elem ${all.join(' ')}))
    (func $emit (param i32) (i32.store (i32.const 0) (local.get 0)) (call $write (i32.const 0) (i32.const 4)))
    (func $chance (result i32)
      (global.set $state (i32.add (i32.mul (global.get $state) (i32.const 1103515245)) (i32.const 12345)))
      (i32.lt_u (global.get $state) (i32.const 0x60000000)))
    ${functions.join('\n')}
    (func $f${FUNCTIONS} (result i32) ${sometimes('(throw $a (i32.const 99))')} (i32.const 9))
    (func (export "run") (call $emit (call $f0))))`
}
