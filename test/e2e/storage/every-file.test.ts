import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, describe, it } from 'vitest'
import { DAMAGES, DamageFixture, listFiles } from './damage.ts'

/** Of about 200 cases for each directory, every one with this distance runs. A prime alternates the kinds of damage. */
const STRIDE = chooseCaseCount(29, 1)

const fixture = new DamageFixture()
afterAll(() => fixture.mesh.stop())
// The cases are the files that the agents create.
await fixture.prepare('sandbox')

describe.each([
  ['volunteer', 'power-cut', 0],
  ['researcher', 'power-cut', 7],
  ['volunteer', 'stop', 14],
  ['researcher', 'stop', 21],
] as const)('STO-3 a %s after a %s gains no right and works again', (role, ending, offset) => {
  const cases = listFiles(fixture.path(role, ending))
    .sort()
    .flatMap((file) => Object.entries(DAMAGES).map(([kind, damage]) => ({ file, kind, damage })))
  for (const { file, kind, damage } of cases.filter((_, i) => i % STRIDE === offset % STRIDE))
    it(`${file} ${kind}`, async () => void (await fixture.check(role, ending, file, damage)))
})
