import { expect, it } from 'vitest'
import { createShrinkwrap, PLATFORM_DEPENDENCIES } from '../../scripts/third-party.ts'

it('OPS-6 the package has only exact dependencies, because npm 12 ignores the lock file of a tarball', () => {
  const { packages } = createShrinkwrap({ dependencies: PLATFORM_DEPENDENCIES }) as {
    packages: Record<string, { dependencies?: object; optionalDependencies?: object }>
  }
  const ranges = Object.values(packages).flatMap((entry) =>
    Object.entries({ ...entry.dependencies, ...entry.optionalDependencies }),
  )
  expect(ranges.filter(([, range]) => !/^\d+\.\d+\.\d+$/.test(String(range)))).toEqual([])
})
