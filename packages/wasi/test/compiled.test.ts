import { readFile } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { COMPILED, DIGEST, sourceDigest } from '../scripts/compile.ts'

/** compiled.heavy.test.ts checks that recompiling gives the same bytes. */
it('WSM-2 the checked-in adapter matches the source digest and is the one in use', async () => {
  const kept = await readFile(COMPILED)
  const renew = 'changed sources: run npm run compile -w @askee/wasi'
  expect((await readFile(DIGEST, 'utf8')).trim(), renew).toBe(sourceDigest())
  const built = await readFile(new URL('../build/adapter.wasm', import.meta.url))
  expect(built.equals(kept), 'run npm run build').toBe(true)
})
