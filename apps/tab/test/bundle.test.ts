import { globSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'

/** Half a second on a mobile connection of 1.6 Mbit/s. */
const MAX_FIRST_SCREEN_BYTES = 100_000

it('DSK-3 the first screen of the page takes less than 100 kB gzipped', async () => {
  await import('../../dashboard/scripts/build.ts')
  const folder = fileURLToPath(new URL('../../dashboard/build/invitation/', import.meta.url))
  const sizeOf = (file: string): number => gzipSync(readFileSync(folder + file), { level: 9 }).length
  // The files that begin with `tab-` load later. test/e2e/tab/tab.test.ts checks that.
  const files = globSync('*', { cwd: folder }).filter((file) => !file.startsWith('tab-'))
  const { translations = [], others = [] } = Object.groupBy(files, (file) =>
    file.startsWith('messages-') ? 'translations' : 'others',
  )
  // A visitor loads one translation.
  const sizes = [...others.map(sizeOf), Math.max(...translations.map(sizeOf))]
  expect(others).toContain('invitation.js')
  expect(translations).toContain('messages-de.json')
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(MAX_FIRST_SCREEN_BYTES)
})
