import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { compileTask } from '../scripts/compile.ts'
import { COMPILED_MODULES_FOLDER } from '../scripts/compiled.ts'
import { MODULES } from '../src/index.ts'

const RENEW = 'changed sources: run npm run compile -w @askee/workloads'

it('SIM-1 recompiling the sources reproduces the committed modules byte for byte', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'askee-compiled-'))
  try {
    for (const [moduleName, memoryBytes] of MODULES) {
      const source = fileURLToPath(new URL(`../assembly/${moduleName}.ts`, import.meta.url))
      const output = join(folder, `${moduleName}.wasm`)
      await compileTask(source, output, memoryBytes / 65_536)
      const fresh = await readFile(output)
      const kept = await readFile(join(COMPILED_MODULES_FOLDER, `${moduleName}.wasm`))
      expect(kept.equals(fresh), `${moduleName}: ${RENEW}`).toBe(true)
    }
  } finally {
    await rm(folder, { recursive: true })
  }
})
