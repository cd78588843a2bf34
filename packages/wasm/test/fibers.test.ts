import { expect, it } from 'vitest'
import { instrument, surveyModule, withFibers } from '../src/index.ts'
import {
  type Code,
  call,
  get,
  globalGet,
  globalSet,
  i32,
  ModuleBuilder,
  runInV8,
  type,
} from '../src/testing/index.ts'

it('WSM-6 a fiber that suspends inside a recursion resumes with its locals and stack operands intact', () => {
  const builder = new ModuleBuilder()
  const write = builder.importFunction('askee', 'output_write', [type.i32, type.i32], [])
  builder.memory(1, 1).exportMemory()
  const [head, tail] = [0, 0].map(() => builder.global(type.i32, 'mutable', i32(8))) as [number, number]
  const advance = (global: number): Code => [globalGet(global), i32(8), 0x6a, globalSet(global)]
  const named = (name: string, ...definition: Parameters<ModuleBuilder['func']>): number => {
    const index = builder.func(...definition)
    builder.exportFunction(name, index)
    return index
  }
  const suspend = named('suspend', [], [], [], [0x00])
  const hasSuspended = named('hasSuspended', [], [type.i32], [], [0x00])
  const resumeFrame = named('resumeFrame', [], [], [], [0x00])
  // The saved words form a queue.
  named('saveWord', [type.i64], [], [], [globalGet(tail), get(0), 0x37, 3, 0, advance(tail)])
  named('loadWord', [], [type.i64], [], [globalGet(head), 0x29, 3, 0, advance(head)])
  const print = builder.func([type.i32], [], [], [i32(0), get(0), 0x3a, 0, 0, i32(0), i32(1), call(write)])
  // sum(n) = n + sum(n - 1); sum(0) suspends and returns 100.
  const recurse = [get(0), get(0), i32(1), 0x6b, call(print + 1), 0x6a]
  const sum = builder.func(
    [type.i32],
    [type.i32],
    [],
    [get(0), 0x04, type.i32, recurse, 0x05, call(suspend), i32(100), 0x0b],
  )
  const fiber = builder.func([], [], [], [i32(4), call(sum), call(print)])
  const resumeAll = [0x03, 0x40, call(resumeFrame), globalGet(head), globalGet(tail), 0x47, 0x0d, 0, 0x0b]
  const report = [call(hasSuspended), call(print)]
  const scheduler = named('scheduler', [], [], [], [call(fiber), report, resumeAll, report])
  named('run', [], [], [], [call(scheduler)])

  const names = { suspend: 'suspend', hasSuspended: 'hasSuspended', resumeFrame: 'resumeFrame' }
  const module = withFibers(builder.bytes(), {
    ...names,
    saveWord: 'saveWord',
    loadWord: 'loadWord',
    boundaries: ['scheduler'],
  })
  expect(runInV8(instrument(module).bytes)).toMatchObject({ trap: null, output: Uint8Array.of(1, 110, 0) })
  expect(surveyModule(module).exports).toEqual(['memory', 'run'])
})
