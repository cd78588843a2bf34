import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { prepareTlc } from '../../../scripts/tlc.ts'
import { MISTAKES } from './mistakes.ts'
import { findViolation } from './replay.ts'

const RECORD_MUTANT = fileURLToPath(new URL('record-mutant.ts', import.meta.url))

const missing = await prepareTlc()

describe.skipIf(missing !== null)('the specifications reject traces of code with a seeded bug', () => {
  it.each(MISTAKES.slice(chooseCaseCount(-3, 0)))(
    'SPC-1 rejects the trace of code with this bug: $mistake',
    async ({ mistake: _, refused, ...change }) => {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [RECORD_MUTANT, JSON.stringify(change)],
        {
          encoding: 'utf8',
          maxBuffer: 1 << 26,
        },
      )
      expect(status, stderr).toBe(0)
      const refusal = await findViolation(JSON.parse(stdout))
      expect(JSON.parse(refusal?.split('\n').at(-1) ?? 'null')).toMatchObject(refused)
    },
  )
})
