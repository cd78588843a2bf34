import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { buildProtocolVectors, formatVectorsJson, VECTORS_FILE_PATH } from '../../vectors/protocol/make.ts'

describe('the protocol test vectors', () => {
  it('NET-6 match what this version encodes', async () => {
    const kept = readFileSync(VECTORS_FILE_PATH, 'utf8')
    expect(formatVectorsJson(await buildProtocolVectors(JSON.parse(kept).session))).toBe(kept)
  })
})
