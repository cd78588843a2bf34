import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { boundedBytesField, fixedLengthBytesField } from '../../packages/compute-protocol/src/fields.ts'
import { COMPUTE_PROTOCOL_IDS } from '../../packages/compute-protocol/src/names.ts'
import { REQUESTS } from '../../scripts/protocol-formats.ts'
import { describeType, renderProtocolPages } from '../../scripts/protocol-reference.ts'

describe('the protocol reference', () => {
  it('NET-6 states the fields and limits of the code', () => {
    const remedy = 'the page is outdated; run: npx node scripts/protocol-reference.ts'
    for (const { page, text } of renderProtocolPages()) expect(readFileSync(page, 'utf8'), remedy).toBe(text)
  })

  it('NET-6 lists every request between a requester and a worker', () => {
    const listed = Object.values(REQUESTS).flatMap((formats) => formats.map(([name]) => `/askee/${name}`))
    expect(Object.values(COMPUTE_PROTOCOL_IDS).filter((name) => !listed.includes(name))).toEqual([])
  })

  it('finds the exact limits of a byte string', () => {
    expect(describeType(boundedBytesField(1001))).toBe('bytes (≤ 1,001 B)')
    expect(describeType(fixedLengthBytesField(16))).toBe('16 bytes')
  })

  it('fails on a type that it cannot describe', () => {
    expect(() => describeType(z.custom((value) => value === 'text'))).toThrow('NAMED_TYPES')
  })
})
