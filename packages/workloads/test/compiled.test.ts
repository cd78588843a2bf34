import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import {
  COMPILED_MODULES_FOLDER,
  DIGESTS_FILE,
  serializeSharedBuildInputs,
  sourceDigest,
} from '../scripts/compiled.ts'
import { loadModule, MODULES } from '../src/index.ts'

const RENEW = 'changed sources: run npm run compile -w @askee/workloads'

it('SIM-1 the committed modules are up to date with their sources and identical to the built modules', async () => {
  const digests: Record<string, string> = JSON.parse(await readFile(DIGESTS_FILE, 'utf8'))
  const shared = await serializeSharedBuildInputs()
  for (const [moduleName, memoryBytes] of MODULES) {
    const source = fileURLToPath(new URL(`../assembly/${moduleName}.ts`, import.meta.url))
    const digest = await sourceDigest(source, memoryBytes / 65_536, shared)
    expect(digests[moduleName], `${moduleName}: ${RENEW}`).toBe(digest)
    const kept = await readFile(join(COMPILED_MODULES_FOLDER, `${moduleName}.wasm`))
    expect(kept.equals(await loadModule(moduleName)), `${moduleName}: run npm run build`).toBe(true)
  }
})
