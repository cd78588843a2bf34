import { afterAll, describe, it } from 'vitest'
import { DAMAGES, DamageFixture, listFiles } from './damage.ts'

const fixture = new DamageFixture()
afterAll(() => fixture.mesh.stop())
// The cases are the files that the agents create.
await fixture.prepare('sandbox')

describe.each([
  ['volunteer', 'power-cut'],
  ['researcher', 'power-cut'],
  ['volunteer', 'stop'],
  ['researcher', 'stop'],
] as const)('STO-3 a %s after a %s gains no right and works again', (role, ending) => {
  for (const file of listFiles(fixture.path(role, ending)))
    for (const [kind, damage] of Object.entries(DAMAGES))
      it(`${file} ${kind}`, async () => void (await fixture.check(role, ending, file, damage)))
})
