import { spawnSync } from 'node:child_process'
import { chooseCaseCount } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { prepareTlc } from '../../../scripts/tlc.ts'

const missing = await prepareTlc()

it.skipIf(missing !== null)(
  'SPC-1 the model checker confirms every specified property and catches every seeded mistake',
  () => {
    const { status, stdout, stderr } = spawnSync(
      'node',
      ['scripts/specs.ts', ...chooseCaseCount(['--quick'], [])],
      { encoding: 'utf8' },
    )
    expect(status, stdout + stderr).toBe(0)
  },
)
