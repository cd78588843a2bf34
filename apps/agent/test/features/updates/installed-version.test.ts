import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { detectPendingUpgrade } from '../../../src/features/updates/installed-version.ts'
import { AGENT_VERSION } from '../../../src/version.ts'

it('OPS-2 detects that another version was installed over the running one', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-version-'))
  const file = join(folder, 'package.json')
  const seen = (text: string): string | undefined => {
    writeFileSync(file, text)
    return detectPendingUpgrade(pathToFileURL(file))
  }
  try {
    expect(seen('{ "version": "9.9.9" }')).toBe('9.9.9')
    expect(seen(JSON.stringify({ version: AGENT_VERSION }))).toBeUndefined()
    for (const broken of ['', '{}', '{ "version": 1 }']) expect(seen(broken)).toBeUndefined()
    expect(detectPendingUpgrade()).toBeUndefined()
  } finally {
    rmSync(folder, { recursive: true })
  }
})
