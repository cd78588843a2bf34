import { describe, expect, it } from 'vitest'
import {
  type ChooseExecutorInit,
  chooseExecutor,
  enforcesCpuLimit,
  locateNativeBinaries,
} from '../src/index.ts'
import { testComponents } from './quiet-logger.ts'

async function isHeldBy(init: ChooseExecutorInit): Promise<boolean> {
  const executor = chooseExecutor(testComponents, init)
  await executor.start()
  const holds = enforcesCpuLimit(executor.describe())
  await executor.stop()
  return holds
}

describe('enforcesCpuLimit', () => {
  it('GOV-7 is true for the portable executor', async () => {
    expect(await isHeldBy({ policy: 'portable' })).toBe(true)
    expect(await isHeldBy({ policy: 'best', native: { missing: 'a test' } })).toBe(true)
  })

  it.skipIf('missing' in locateNativeBinaries())(
    'GOV-7 is true under the warden, with or without a cgroup',
    async () => {
      expect(await isHeldBy({ policy: 'native' })).toBe(true)
    },
  )

  it('GOV-7 ignores containment layers that are not enforced', () => {
    const layer = (name: string, state: 'enforced' | 'missing') => ({ name, state, detail: '' })
    const base = { name: 'x', engine: 'v8', engineVersion: '0', tier: 'process', layers: [] } as const
    expect(enforcesCpuLimit(base)).toBe(false)
    const report = [layer('cgroup-cpu', 'missing'), layer('seccomp', 'enforced')]
    expect(enforcesCpuLimit({ ...base, report })).toBe(false)
    for (const name of ['cgroup-cpu', 'duty-cycle', 'cpu-rate']) {
      expect(enforcesCpuLimit({ ...base, report: [layer(name, 'enforced')] })).toBe(true)
    }
  })
})
