import { expect, it } from 'vitest'
import { classifyProblem } from '../src/problems.ts'

it.each([
  ['clock', ['clock-skew', 'bundle-expired']],
  ['identity-revoked', ['identity-revoked']],
  ['key-exchange', ['no-peer-key', 'revoked', 'unknown-key', 'key-revoked', 'key-expired', 'not-started']],
  ['key-exchange', ['bundle-forged', 'bundle-stale', 'bundle-conflict', 'revocation-forged']],
  ['key-store', ['closed', 'no-token', 'pin-locked', 'chain-file', 'unwrap-refused', 'added-later']],
])('GOV-10 gives the cause %s to the key errors %j', (cause, codes) => {
  for (const code of codes) expect(classifyProblem(`keys/${code}`), code).toBe(cause)
})
