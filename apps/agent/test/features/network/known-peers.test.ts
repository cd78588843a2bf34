import type { RevocationNotifier } from '@askee/consent'
import { grantForTest, TEST_TERMS, testRegistry } from '@askee/consent/testing'
import { ListenerSet, type NodeId, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import type { CampaignEvent, VolunteerLoad } from '@askee/requester'
import { describe, expect, it } from 'vitest'
import { createKnownPeers } from '../../../src/features/network/known-peers.ts'

const newId = (): NodeId => createIdentity(systemRandom).id

function setting() {
  const time = new VirtualTime()
  const { registry: consents } = testRegistry(newId(), { clock: time })
  const events = new ListenerSet<[CampaignEvent]>()
  const loads = new ListenerSet<[VolunteerLoad]>()
  const revoked = new ListenerSet<Parameters<Parameters<RevocationNotifier['onRevoked']>[0]>>()
  const knownPeers = createKnownPeers(consents, time)
  knownPeers.observe({ onEvent: events.add, onVolunteerLoad: loads.add }, { onRevoked: revoked.add })
  return {
    ...knownPeers,
    time,
    consents,
    accuse: (node: NodeId) => events.emit({ type: 'accused', accusation: { node } } as CampaignEvent),
    load: (node: NodeId, campaign: string, tasks: number) =>
      loads.emit({ node, campaign, tasks } as VolunteerLoad),
    revoke: (subject: NodeId, id: string) => revoked.emit({ tokens: [{ subject, id } as never] }),
  }
}

describe('known peers', () => {
  it('MSG-1 include peers with a live consent and peers that offered work', () => {
    const { consents, isKnown, isAdmitted, addVolunteer } = setting()
    const [granted, invited, volunteer] = [newId(), newId(), newId()]
    grantForTest(consents, granted)
    consents.propose(invited, TEST_TERMS)
    addVolunteer(volunteer)
    const peers = [granted, invited, volunteer, newId()]
    expect(peers.filter(isKnown)).toEqual([granted, volunteer])
    // Any peer can get a task, so workers never displace peers with a consent.
    expect(peers.filter(isAdmitted)).toEqual([granted])
  })

  it('NET-4 are partners only while a consent lasts, in either direction', () => {
    const { consents, isPartner, addVolunteer, observeRoster } = setting()
    const peers = [newId(), newId(), newId()] as const
    const [project, volunteer, former] = peers
    const { id } = grantForTest(consents, project)
    addVolunteer(former)
    observeRoster({ hasConsent: (node) => node === volunteer })
    expect(peers.filter(isPartner)).toEqual([project, volunteer])
    consents.revoke(id, 'a test')
    expect(peers.filter(isPartner)).toEqual([volunteer])
  })

  it('NET-7 become dormant without tasks, however often they offer', async () => {
    const { time, addVolunteer, load, isDormant } = setting()
    const peers = [newId(), newId()] as const
    const [idle, worker] = peers
    for (const peer of peers) addVolunteer(peer)
    load(worker, 'a', 1)
    load(worker, 'b', 0)
    await time.advance(HOUR)
    addVolunteer(idle)
    load(idle, 'a', 0)
    expect(peers.filter(isDormant)).toEqual([idle])
    load(worker, 'a', 0)
    expect(peers.filter(isDormant)).toEqual([idle])
    await time.advance(HOUR)
    expect(peers.filter(isDormant)).toEqual(peers)
  })

  it('NET-7 exclude volunteers that were accused or whose current consent was revoked', () => {
    const { addVolunteer, accuse, revoke, load, isKnown } = setting()
    const peers = [newId(), newId(), newId()] as const
    const [accused, revoked, renewed] = peers
    for (const peer of peers) addVolunteer(peer, 'current')
    accuse(accused)
    revoke(revoked, 'current')
    revoke(renewed, 'earlier')
    for (const peer of peers) load(peer, 'a', 1)
    expect(peers.filter(isKnown)).toEqual([renewed])
  })

  it('MSG-1 are updated immediately when a consent changes its state', async () => {
    const { time, consents, isAdmitted } = setting()
    const peer = newId()
    const seen = [isAdmitted(peer)]
    const { id } = grantForTest(consents, peer)
    seen.push(isAdmitted(peer))
    consents.suspend(id, 'a test')
    seen.push(isAdmitted(peer))
    consents.resume(id)
    seen.push(isAdmitted(peer))
    consents.revoke(id, 'a test')
    seen.push(isAdmitted(peer))
    grantForTest(consents, peer)
    seen.push(isAdmitted(peer))
    await time.advance(TEST_TERMS.lifetime)
    seen.push(isAdmitted(peer))
    expect(seen).toEqual([false, true, false, true, false, true, false])
  })
})
