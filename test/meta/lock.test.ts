import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'

it('OPS-2 installing the locked packages with an older Node prints no engine warning', () => {
  const lock = readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8')
  const { packages } = JSON.parse(lock) as { packages: Record<string, { engines?: object }> }
  const withEngines = Object.keys(packages).filter(
    (path) => path.includes('node_modules/') && packages[path]?.engines !== undefined,
  )
  expect(withEngines, 'run node scripts/engines.ts').toEqual([])
  expect(packages['']?.engines).toEqual({ node: '>=20', npm: '>=10' })
})
