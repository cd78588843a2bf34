import { lookup } from 'node:dns/promises'
import { expect, it, vi } from 'vitest'
import { checkReachability } from '../src/reachability.ts'

vi.mock('node:dns/promises')

it.each([
  ['ENOTFOUND', 'has no IPv4 address'],
  ['EAI_AGAIN', 'could not be looked up'],
])('NET-4 after the DNS error %s, the check says that the domain %s', async (code, text) => {
  vi.mocked(lookup).mockRejectedValue(Object.assign(new Error(code), { code }))
  expect(await checkReachability('lab.example', 'node', [])).toEqual([
    { name: 'DNS', state: 'failed', text: expect.stringContaining(text) },
  ])
})
