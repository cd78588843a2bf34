import { execFileSync, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { VECTORS_FILE_PATH } from '../../vectors/protocol/make.ts'

const READER = fileURLToPath(new URL('../../vectors/protocol/reader.go', import.meta.url))
/** Whether Go 1.26 or later is installed, which the reader needs for `crypto/hpke`. */
const hasGo = Number(/go1\.(\d+)/.exec(String(spawnSync('go', ['version']).stdout))?.[1] ?? 0) >= 26

describe('the protocol test vectors', () => {
  it.skipIf(!hasGo)('NET-6 are decoded by an independent implementation (needs Go 1.26)', () => {
    const output = execFileSync('go', ['run', READER, VECTORS_FILE_PATH], { encoding: 'utf8' })
    expect(output).toMatch(/^\d{2,} checks$/m)
  })
})
