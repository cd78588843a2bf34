import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { expect, it } from 'vitest'
import { buildFullLink, buildRecoveryCode, parseRecoveryCode } from '../src/index.ts'

const seed = new Uint8Array(32).fill(7)
const at = (host: string): string => `/ip4/${host}/tcp/4001/p2p/${createIdentity(systemRandom).id}`
const address = at('192.168.1.2')
const code = buildRecoveryCode(seed, [[at('127.0.0.1'), address], [address], []])

it('PER-8 reads a code in lower case, wrapped and surrounded by prose', () => {
  const text = `My code: ${code.toLowerCase().replaceAll('-', '\r\n')} Keep it secret.`
  expect(parseRecoveryCode(text)).toEqual({ seed, addresses: [address] })
})

it('PER-8 reports a typo in the seed, and refuses other text', () => {
  expect(() => parseRecoveryCode(code.replace('1:0', '1:2'))).toThrow(/^part 1 /)
  expect(() => parseRecoveryCode('hello')).toThrow(/not a recovery code/)
})

it('PER-8 adds the addresses of an invitation', () => {
  const moved = at('192.168.1.3')
  const link = buildFullLink(`a.b.${'c'.repeat(86)}`, [moved])
  expect(parseRecoveryCode(`${code}\n${link}`).addresses).toEqual([address, moved])
})
