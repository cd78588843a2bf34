import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMPILED, compileAdapter } from '../scripts/compile.ts'

it('WSM-2 the checked-in adapter equals a fresh compilation of its sources', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'askee-adapter-'))
  try {
    const output = join(folder, 'adapter.wasm')
    await compileAdapter(output)
    const [fresh, kept] = [await readFile(output), await readFile(COMPILED)]
    expect(kept.equals(fresh), 'run npm run compile -w @askee/wasi').toBe(true)
  } finally {
    await rm(folder, { recursive: true })
  }
})
