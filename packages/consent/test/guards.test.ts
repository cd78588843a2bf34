/** Rare turns of events, for which a consent has one guard each. `test/mutation` finds guards without a test. */
import { silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it, vi } from 'vitest'
import { transitionConsent } from '../src/life/machine.ts'
import { RevocationRebroadcaster } from '../src/revocation/rebroadcaster.ts'
import { grantForTest, TEST_TERMS as terms, testRegistry } from '../src/testing/index.ts'
import { NOW, nodeIdentity, requester, thrownErrorCode } from './support.ts'

it('CON-3 a token cannot be granted for longer than the reviewed terms say', () => {
  const asked = { manifest: 'm', terms, until: 1000 }
  const grant = (expires: number) =>
    transitionConsent(
      { phase: 'reviewed', asked, shown: { terms, textDigest: 'text', clauses: [] } },
      { type: 'Grant', now: 0, textDigest: 'text', token: 't', expires },
    )
  expect(grant(terms.lifetime).state.phase).toBe('granted')
  expect(grant(terms.lifetime + 1).effects).toMatchObject([{ type: 'reject', code: 'consent/limits' }])
})

it('CON-5 a revocation whose gossip stalls and fails is repeated in the next round, and no sooner', async () => {
  const clock = new VirtualTime()
  const stalled = Promise.withResolvers<void>()
  const publish = vi.fn().mockReturnValueOnce(stalled.promise)
  const rebroadcaster = new RevocationRebroadcaster(
    { mesh: { publish } as never, clock, timers: clock, logger: silentLogger },
    1000,
  )
  rebroadcaster.add('certificate')
  await clock.advance(3100)
  stalled.reject(new Error('no peers'))
  await clock.advance(100)
  expect(publish).toHaveBeenCalledTimes(1)
  await clock.advance(1000)
  expect(publish).toHaveBeenCalledTimes(2)
  rebroadcaster.stop()
})

it('CON-6 an expired consent cannot be continued once its renewals are used up', async () => {
  const clock = new VirtualTime(NOW)
  const { registry } = testRegistry(nodeIdentity.id, { clock })
  const { id } = grantForTest(registry, requester.id, { ...terms, maxRenewals: 0 })
  await clock.advance(terms.lifetime + 1000)
  registry.sweep()
  expect(thrownErrorCode(() => registry.reinstate(id))).toBe('consent/renewals')
})
