import { globSync, readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'

it('DSK-3 the page and its node take less than 1 MB gzipped', async () => {
  await Promise.all([import('../scripts/build.ts'), import('../../dashboard/scripts/build.ts')])
  const files = globSync(['../build/*.{js,json,wasm}', '../../dashboard/build/invitation/*'], {
    cwd: import.meta.dirname,
  })
  const sizeOf = (file: string): number =>
    gzipSync(readFileSync(`${import.meta.dirname}/${file}`), { level: 9 }).length
  const { translations = [], others = [] } = Object.groupBy(files, (file) =>
    file.includes('messages-') ? 'translations' : 'others',
  )
  // A visitor loads one translation.
  const sizes = [...others.map(sizeOf), Math.max(...translations.map(sizeOf))]
  expect(others.join()).toContain('tab-node.js')
  expect(translations.join()).toContain('messages-de.json')
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(1_000_000)
})
