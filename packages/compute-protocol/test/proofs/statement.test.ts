import { utf8 } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { decodeProof, encodeProof, readProofClaim } from '../../src/proofs/document.ts'
import {
  hashClaimWithoutInput,
  type ProofClaim,
  parseCompositeNumber,
  parseFactors,
} from '../../src/proofs/statement.ts'

const NUMBER = 549_755_813_881n * 1_208_925_819_614_629_174_706_189n
const CLAIM: ProofClaim = {
  campaign: 'ab'.repeat(32),
  task: 3,
  input: utf8(`${NUMBER}\n`),
  node: '12D3KooWGMiFJwgJdaHaq4vWTZfjeLDQJJxA7swNd4hAc4tkHRoz',
  deadline: 1_800_000_000_000,
}
/** Changes to one field of `CLAIM`, each with the error that is expected when a proof is read for the changed claim. */
const OTHERS: readonly (readonly [Partial<ProofClaim>, string])[] = [
  [{ campaign: 'cd'.repeat(32) }, 'another task'],
  [{ task: 4 }, 'another task'],
  [{ input: utf8('15') }, 'another task'],
  [{ node: '12D3KooWDQTYX8Ck93DnEkWoBrrypRxtYCznNBngVbjEGzLNx4Fo' }, 'another worker'],
  [{ deadline: 1_800_000_000_001 }, 'another task'],
]

describe('the factoring statement', () => {
  it('CMP-7 accepts only composite numbers of up to 120 bits', () => {
    expect(parseCompositeNumber(CLAIM.input)).toBe(NUMBER)
    const refused = ['', '0', '1', '3', '007', '6 ', '0x0f', '-15', '15\n\n', '1e6', String(2n ** 120n)]
    for (const text of refused) expect(() => parseCompositeNumber(utf8(text)), text).toThrow()
    expect(() => parseCompositeNumber(utf8('2147483647'))).toThrow(
      '2147483647 is not a product of two numbers greater than 1',
    )
    expect(parseCompositeNumber(utf8(String(2n ** 120n - 1n)))).toBe(2n ** 120n - 1n)
  })

  it('CMP-7 accepts only a nontrivial factor in canonical decimal form', () => {
    expect(parseFactors(15n, utf8('5'))).toEqual([3n, 5n])
    expect(parseFactors(15n, utf8('3\n'))).toEqual([3n, 5n])
    for (const answer of ['1', '15', '0', '4', '30', '', '05', '3 of course', '-3']) {
      expect(parseFactors(15n, utf8(answer)), answer).toBeNull()
    }
  })

  it('CMP-7 has public inputs that change with the campaign, the task, the input, the worker and the deadline', () => {
    const claims = [CLAIM, ...OTHERS.map(([other]) => ({ ...CLAIM, ...other }))]
    const publicInputs = claims.map((claim) =>
      [parseCompositeNumber(claim.input), hashClaimWithoutInput(claim)].join(),
    )
    expect(new Set(publicInputs).size).toBe(claims.length)
    for (const claim of claims) expect(hashClaimWithoutInput(claim) < 2n ** 248n).toBe(true)
    // The binding must stay the same across versions.
    expect(hashClaimWithoutInput(CLAIM).toString(16)).toBe(
      '8d3b840600b5977dba0a860c09c1460495d8eea3006c81c70476ee8a39cb45',
    )
  })
})

describe('a proof document', () => {
  it('CMP-7 is rejected, with a reason, if it was made for a different claim', () => {
    const answer = encodeProof(CLAIM, 'cHJvb2Y=')
    expect(decodeProof(CLAIM, answer)).toBe('cHJvb2Y=')
    expect(readProofClaim(answer)).toEqual({ ...CLAIM, input: utf8(String(NUMBER)) })
    for (const [other, why] of OTHERS) expect(() => decodeProof({ ...CLAIM, ...other }, answer)).toThrow(why)
    expect(() => decodeProof(CLAIM, new Uint8Array())).toThrow('the module found no factor')
    expect(() => decodeProof(CLAIM, utf8('549755813881'))).toThrow('it is not a proof')
    expect(() => decodeProof(CLAIM, new Uint8Array(100_000))).toThrow('expected at most 65536 bytes')
    const older = utf8(Buffer.from(answer).toString().replace('factors-proof-', 'factors-proof-0'))
    expect(() => decodeProof(CLAIM, older)).toThrow('one side has another version')
  })
})
