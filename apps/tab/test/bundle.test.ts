import { globSync, readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'

it('DSK-3 the page and its node take less than 1 MB gzipped', async () => {
  await Promise.all([import('../scripts/build.ts'), import('../../dashboard/scripts/build.ts')])
  const files = globSync(['../build/*.{js,json,wasm}', '../../dashboard/build/invitation/*'], {
    cwd: import.meta.dirname,
  })
  const contents = files.map((file) => readFileSync(`${import.meta.dirname}/${file}`))
  const sizes = contents.map((bytes) => gzipSync(bytes, { level: 9 }).length)
  expect(files.join()).toContain('tab-node.js')
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(1_000_000)
})
