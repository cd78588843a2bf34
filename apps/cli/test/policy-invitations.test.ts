import { signConsentManifest } from '@askee/consent'
import { systemClock } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { buildFullLink } from '@askee/discovery'
import { expect, it } from 'vitest'
import { requester, SAMPLE_CONSENT_TERMS } from '../../../packages/consent/test/support.ts'
import { formatInvitationTerms } from '../src/commands/fleet/policy-invitations.ts'

it('NET-9 shows the operator of a fleet the relay and the STUN server of an invitation', () => {
  const manifest = signConsentManifest(requester, {
    id: 'ab'.repeat(16),
    now: systemClock.now(),
    requester: requester.id,
    terms: SAMPLE_CONSENT_TERMS,
    validFor: HOUR,
  })
  const direct = `/ip4/192.0.2.1/tcp/4001/p2p/${requester.id}`
  const relayed = `${direct}/p2p-circuit/p2p/${requester.id}`
  const terms = formatInvitationTerms(buildFullLink(manifest, [relayed], undefined, 'stun.example.org:3478'))
  expect(terms).toMatch(/relay +192\.0\.2\.1/)
  expect(terms).toMatch(/STUN +stun\.example\.org:3478/)
  expect(formatInvitationTerms(buildFullLink(manifest, [direct]))).not.toMatch(/ (relay|STUN) /)
})
