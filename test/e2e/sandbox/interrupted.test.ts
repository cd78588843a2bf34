import { readFileSync } from 'node:fs'
import { type Fuel, utf8 } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { locateNativeBinaries } from '@askee/sandbox'
import { encodeProgramInput, prepareTask } from '@askee/wasi'
import { describe, expect, it } from 'vitest'
import { expectSameResultAfterResume } from '../../../packages/sandbox/test/support/migration.ts'
import { useBothEngines } from '../../../packages/sandbox/test/support/two-engines.ts'
import { compileNativeAndWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { fetchInterpreters } from '../../fixtures/interpreters.ts'

const LIMITS = {
  fuel: (10n ** 12n) as Fuel,
  memoryBytes: 256 * 2 ** 20,
  outputBytes: 2 ** 20,
  wallTime: 1_100_000,
}
const TEXT = utf8(Array.from({ length: 2000 }, (_, index) => `${index % 97}.5 word${index % 89}\n`).join(''))
const SCRIPT = readFileSync(new URL('../../../packages/wasi/test/programs/words.py', import.meta.url))

/** Each with its number of stops. Every stop compiles the program on both engines. */
const PROGRAMS = [
  ['words.c', 5],
  ['words.cpp', 3],
  ['words.rs', 3],
  ['words.go', 1],
] as const

describe.skipIf('missing' in locateNativeBinaries())(
  'a WASI program that is interrupted at random points',
  () => {
    const engines = useBothEngines()

    async function expectSame(program: Uint8Array, args: readonly string[], stops: number): Promise<void> {
      const { module } = await prepareTask(program, { memoryBytes: LIMITS.memoryBytes, input: 'described' })
      const files = [
        { path: 'text.txt', bytes: TEXT },
        { path: 'words.py', bytes: SCRIPT },
      ]
      const input = encodeProgramInput({
        args: ['program', ...args],
        stdin: TEXT,
        files,
        seed: new Uint8Array(8),
      })
      const options = { seed: program.byteLength, stops }
      expect(
        await expectSameResultAfterResume(engines, module, { input, limits: LIMITS }, options),
      ).toBeGreaterThan(0)
    }

    it.for(PROGRAMS.slice(0, chooseCaseCount(1, PROGRAMS.length)))(
      'WSM-7 resumes on the other engine with the same output and fuel: %s',
      async ([source, stops], { skip }) => {
        const programs = compileNativeAndWasi(source)
        if (programs === undefined) return skip(`no compiler for ${source} here`)
        programs.remove()
        await expectSame(programs.wasi, ['text.txt'], stops)
      },
    )

    it.for(chooseCaseCount([], ['CPython']))(
      'WSM-7 resumes on the other engine with the same output and fuel: %s',
      async (_, { skip }) => {
        const interpreters = fetchInterpreters()
        if (typeof interpreters === 'string') return skip(interpreters)
        const program = readFileSync(interpreters.python)
        interpreters.remove()
        await expectSame(program, ['words.py', 'text.txt'], 1)
      },
    )
  },
)
