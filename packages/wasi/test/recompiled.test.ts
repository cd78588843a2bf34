import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ADAPTER_FILES, COMPILED_FOLDER, compileAdapters } from '../scripts/compile.ts'

it('WSM-2 the checked-in adapter equals a fresh compilation of its sources', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'askee-adapter-'))
  try {
    await compileAdapters(folder)
    for (const name of ADAPTER_FILES) {
      const [fresh, kept] = [await readFile(join(folder, name)), await readFile(join(COMPILED_FOLDER, name))]
      expect(kept.equals(fresh), 'run npm run compile -w @askee/wasi').toBe(true)
    }
  } finally {
    await rm(folder, { recursive: true })
  }
})
