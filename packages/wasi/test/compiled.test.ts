import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ADAPTER_FILES, COMPILED_FOLDER, SOURCE_DIGEST_PATH, sourceDigest } from '../scripts/compile.ts'

it.each(ADAPTER_FILES)(
  'WSM-2 the checked-in %s was compiled from the current sources and equals the copy in build/',
  async (name) => {
    const kept = await readFile(join(COMPILED_FOLDER, name))
    const renew = 'changed sources: run npm run compile -w @askee/wasi'
    expect((await readFile(SOURCE_DIGEST_PATH, 'utf8')).trim(), renew).toBe(sourceDigest())
    const built = await readFile(new URL(`../build/${name}`, import.meta.url))
    expect(built.equals(kept), 'run npm run build').toBe(true)
  },
)
