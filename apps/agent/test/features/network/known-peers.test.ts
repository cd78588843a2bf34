import type { CampaignEvent } from '@askee/compute'
import { grantForTest, TEST_TERMS, testRegistry } from '@askee/consent/testing'
import { type NodeId, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import { createKnownPeers } from '../../../src/features/network/known-peers.ts'

const newId = (): NodeId => createIdentity(systemRandom).id

function setting() {
  const time = new VirtualTime()
  const { registry: consents } = testRegistry(newId(), { clock: time })
  let emit: (event: CampaignEvent) => void = () => {}
  const knownPeers = createKnownPeers(consents)
  knownPeers.observe({
    onEvent: (listener) => {
      emit = listener
      return () => {}
    },
  })
  const happens = (type: 'offer' | 'assigned', node: NodeId): void =>
    emit({ type, campaign: 'c', task: 't', node } as unknown as CampaignEvent)
  return { time, consents, happens, ...knownPeers }
}

describe('known peers', () => {
  it('MSG-1 include peers with a live consent and peers that offered work or were assigned a task', () => {
    const { consents, isKnown, isAdmitted, happens } = setting()
    const [granted, invited, worker, volunteer] = [newId(), newId(), newId(), newId()]
    grantForTest(consents, granted)
    consents.propose(invited, TEST_TERMS)
    happens('offer', volunteer)
    happens('assigned', worker)
    const peers = [granted, invited, worker, volunteer, newId()]
    expect(peers.filter(isKnown)).toEqual([granted, worker, volunteer])
    // Any peer can get a task, so workers never displace peers with a consent.
    expect(peers.filter(isAdmitted)).toEqual([granted])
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
