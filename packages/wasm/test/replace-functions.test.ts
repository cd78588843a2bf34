import { expect, it } from 'vitest'
import loadWabt from 'wabt'
import { withReplacedFunctions } from '../src/index.ts'
import { WEBASSEMBLY_ENGINE as ENGINE } from '../src/testing/engine.ts'

const wabt = await loadWabt()

function compile(text: string): Uint8Array {
  const module = wabt.parseWat('module.wat', `(module ${text})`)
  try {
    return module.toBinary({ write_debug_names: true }).buffer.slice()
  } finally {
    module.destroy()
  }
}

const PROGRAM = compile(`(import "host" "log" (func))
  (func $tens (result i32) (i32.const 10))
  (func $ones (result i32) (i32.const 1))
  (func (export "sum") (result i32) (i32.add (call $tens) (call $ones)))`)
const donor = (name: string, value: number, type = 'i32') =>
  compile(`(func (export "${name}") (result ${type}) (${type}.const ${value}))`)

it('WSM-11 replaces a function by its name, and keeps the names for the next edit', () => {
  const edited = withReplacedFunctions(withReplacedFunctions(PROGRAM, donor('ones', 2)), donor('tens', 4000))
  const instance = new ENGINE.Instance(new ENGINE.Module(edited), { host: { log: () => {} } })
  expect((instance.exports.sum as () => number)()).toBe(4002)
})

it('WSM-11 refuses a function with another name or signature', () => {
  for (const other of [donor('hundreds', 2), donor('ones', 2, 'i64')])
    expect(() => withReplacedFunctions(PROGRAM, other)).toThrow('of the same signature, found 0')
})
