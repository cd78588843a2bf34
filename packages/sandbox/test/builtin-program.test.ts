import { fileURLToPath } from 'node:url'
import { utf8 } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { type BuiltinProgramLimits, type ExecutionOutcome, runBuiltinProgram } from '../src/index.ts'
import { testComponents } from './quiet-logger.ts'

const MIB = 1024 * 1024
const FOLDER = new URL('./support/', import.meta.url)
/** Timeout. Like any task, the program gets little CPU time on a busy machine. */
const TIMEOUT = 120_000

/** Runs support/builtin-program.ts with a command and returns the outcome. */
async function outcomeOf(
  command: string,
  limits: Partial<BuiltinProgramLimits> = {},
): Promise<ExecutionOutcome> {
  const program = {
    module: new URL('builtin-program.ts', FOLDER).href,
    reads: [fileURLToPath(FOLDER)],
    writes: [],
  }
  const defaults = { outputBytes: 1000, wallTime: TIMEOUT, cpuPercent: 100, processBytes: 256 * MIB }
  return (await runBuiltinProgram(testComponents, program, utf8(command), { ...defaults, ...limits })).outcome
}

describe('runBuiltinProgram', () => {
  it(
    'CMP-7 returns the output of a program, or a fault if it throws or accesses a forbidden file',
    async () => {
      const [returned, thrown, secret] = await Promise.all(
        ['echo', 'throw', 'read /etc/hostname'].map((command) => outcomeOf(command)),
      )
      expect(returned?.kind === 'completed' && Buffer.from(returned.result.output).toString()).toBe('echo')
      expect(thrown).toMatchObject({ kind: 'fault', message: 'Error: thrown' })
      expect(secret).toMatchObject({ kind: 'fault', message: expect.stringContaining('restricted') })
    },
    TIMEOUT,
  )

  it(
    'CMP-7 enforces memory and time limits',
    async () => {
      const [large, long] = await Promise.all([outcomeOf('fill'), outcomeOf('wait', { wallTime: 300 })])
      expect([large, long]).toMatchObject([{ code: 'fault/host-memory' }, { code: 'fault/wall-time' }])
    },
    TIMEOUT,
  )
})
