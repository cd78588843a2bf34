import { silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { describe, expect, it } from 'vitest'
import {
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  createTokenVerifier,
} from '../src/index.ts'
import { signStatusKeyDelegation } from '../src/revocation/status-key.ts'
import { signStatusList, verifyStatusList } from '../src/revocation/status-list.ts'
import { testRegistry } from '../src/testing/index.ts'
import {
  expectedParties,
  grantTestConsent,
  NOW,
  nodeIdentity,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

const HOUR = 3_600_000
const statusKey = createIdentity(systemRandom)

function listBy(signer: typeof volunteer, uri: string, now = NOW): string {
  return signStatusList(signer, { uri, now, lifetime: 24 * HOUR, entries: 4096, statuses: new Map() })
}

/** Creates a node's revocation exchange and its consent registry. */
function exchangeOn(
  network: ReturnType<typeof createMemoryMeshNetwork>,
  time: VirtualTime,
  id = createIdentity(systemRandom).id,
) {
  const mesh = network.node(id, { topics: createConsentTopicRules(time) })
  const { registry, volunteer: owner } = testRegistry(id, { clock: time })
  const book = createRevocationStore({ database: openDatabase(':memory:', CONSENT_MIGRATIONS), clock: time })
  const parts = { mesh, clock: time, timers: time, logger: silentLogger, registry, book }
  return {
    mesh,
    registry,
    owner,
    exchange: createRevocationExchange({ ...parts, statusKey: async () => statusKey }),
  }
}

describe('the status key', () => {
  const uri = 'askee://list'
  const parties = { uri, issuer: volunteer.id }

  it('CON-5 can sign only the status list that the owner’s delegation names', () => {
    const list = listBy(statusKey, uri)
    const read = (grant: string, of = list, now = NOW) =>
      thrownErrorCode(() => verifyStatusList(`${grant}~${of}`, parties, now).at(0))
    const grant = signStatusKeyDelegation(volunteer, statusKey.id, uri, NOW)
    expect(read(grant)).toBeUndefined()
    expect(
      thrownErrorCode(() => verifyStatusList(list, parties, NOW)),
      'without the word of the owner',
    ).toBe('consent/issuer')
    expect(read(grant, listBy(unrelatedIdentity, uri))).toBe('consent/issuer')
    expect(read(signStatusKeyDelegation(unrelatedIdentity, statusKey.id, uri, NOW))).toBe('consent/issuer')
    expect(read(signStatusKeyDelegation(volunteer, statusKey.id, 'askee://other', NOW))).toBe(
      'consent/subject',
    )
    expect(read(signStatusKeyDelegation(volunteer, statusKey.id, uri, NOW + HOUR))).toBe(
      'consent/not-yet-valid',
    )
    const later = NOW + 8 * 24 * HOUR
    expect(read(grant, listBy(statusKey, uri, later), later)).toBe('consent/expired')
    const [head, body] = grant.split('.')
    expect(read(`${head}.${body}.${'A'.repeat(86)}`)).toBe('consent/signature')
    expect(read(`${grant}~${grant}`)).toBe('consent/malformed')
    expect(read(list)).toBe('consent/type')
  })

  it('CON-5 signs successive lists under one delegation', async () => {
    const time = new VirtualTime(NOW)
    const network = createMemoryMeshNetwork({ clock: time, timers: time })
    const [asker, worker] = [exchangeOn(network, time), exchangeOn(network, time)]
    for (const { mesh, exchange } of [asker, worker]) {
      await mesh.start()
      await exchange.start()
    }
    const { registry } = worker
    const text = await asker.exchange.fetch(registry.statusUri, worker.mesh.self)
    expect(text).toContain('~')
    verifyStatusList(text as string, { uri: registry.statusUri, issuer: worker.owner.id }, NOW)
    await time.advance(HOUR)
    const again = await asker.exchange.fetch(registry.statusUri, worker.mesh.self)
    expect(again).not.toBe(text)
    expect(again?.split('~')[0]).toBe(text?.split('~')[0])
    for (const { mesh, exchange } of [asker, worker]) await exchange.stop().then(() => mesh.stop())
  })

  it('CON-5 gets a new, valid delegation as soon as the node’s wrong clock is corrected', () => {
    let ahead = -30 * 24 * HOUR
    let uptime = 0
    const clock = { now: () => NOW + ahead, monotonic: () => uptime }
    const { registry, volunteer: owner } = testRegistry(nodeIdentity.id, { clock })
    const read = () => {
      const parties = { uri: registry.statusUri, issuer: owner.id }
      uptime += HOUR
      return thrownErrorCode(() => verifyStatusList(registry.statusList(statusKey), parties, clock.now()))
    }
    expect(read()).toBeUndefined()
    ahead = 0
    expect(read()).toBeUndefined()
    ahead = -HOUR
    expect(read()).toBeUndefined()
  })

  it('CON-5 no longer confirms tokens through cached status lists once it is revoked', async () => {
    const clock = new VirtualTime(NOW)
    const { token, claims } = grantTestConsent({ data: ['personal'], lifetime: 100 * HOUR })
    let list: string | undefined
    let tell = (_node: string, _use: string): void => {}
    const verify = createTokenVerifier({
      clock,
      statuses: { fetch: async () => list },
      onVoid: (listener) => {
        tell = listener as typeof tell
      },
    })
    const verdict = () =>
      verify(token, expectedParties).then(
        () => 'good',
        ({ code }) => code,
      )
    await clock.advance(HOUR)
    list = listBy(volunteer, claims.status.list, clock.now())
    expect(await verdict()).toBe('good')
    list = undefined
    tell(claims.subject, 'sealing')
    tell(unrelatedIdentity.id, 'status')
    expect(await verdict()).toBe('good')
    tell(claims.subject, 'status')
    expect(await verdict()).toBe('consent/stale')
    await clock.advance(11_000)
    list = listBy(volunteer, claims.status.list, clock.now())
    expect(await verdict()).toBe('good')
  })
})
