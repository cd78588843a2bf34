import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { adjustLockFile } from '../../scripts/engines.ts'
import { createShrinkwrap, PLATFORM_DEPENDENCIES } from '../../scripts/third-party.ts'

it('OPS-2 installing the locked packages with an older Node prints no engine warning about a dependency', () => {
  const lock = readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, { engines?: object }> }
  const withEngines = Object.keys(packages).filter(
    (path) => path.includes('node_modules/') && packages[path]?.engines !== undefined,
  )
  expect(withEngines, 'run node scripts/start.js scripts/engines.ts').toEqual([])
  expect(packages['']?.engines).toEqual({ node: '>=26', npm: '>=10' })
})

it('OPS-6 the lock file has the adjustments that npm 10 needs', () => {
  const lock = readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8')
  expect(adjustLockFile(lock) === lock, 'run node scripts/start.js scripts/engines.ts').toBe(true)
})

it('OPS-6 the package has only exact dependencies, because npm 12 ignores the lock file of a tarball', () => {
  const { packages } = createShrinkwrap({ dependencies: PLATFORM_DEPENDENCIES }) as {
    packages: Record<string, { dependencies?: object; optionalDependencies?: object }>
  }
  const ranges = Object.values(packages).flatMap((entry) =>
    Object.entries({ ...entry.dependencies, ...entry.optionalDependencies }),
  )
  expect(ranges.filter(([, range]) => !/^\d+\.\d+\.\d+$/.test(String(range)))).toEqual([])
})
