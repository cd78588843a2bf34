import { type NodeId, utf8 } from '@askee/core'
import { seededRandom, VirtualTime } from '@askee/core/testing'
import { FRAME_KINDS } from '@askee/keys'
import { beforeEach, describe, expect, it } from 'vitest'
import { CloneDetector } from '../src/markers/clone-detector.ts'
import { decodeMessageSections } from '../src/markers/sections.ts'
import { DAY } from './events.ts'
import { createMarkerTestNode, type FakeDisk, type MarkerTestNode, openMarkerTestSession } from './pair.ts'

// The node with the lower id generates the shared secret, so both orders are tested.
describe.each([
  ['alice', 'bob'],
  ['bob', 'alice'],
])('a restore of %s, observed by %s', (id, observerId) => {
  let time: VirtualTime
  let original: MarkerTestNode
  let observer: MarkerTestNode
  let backups: Record<'before' | 'after', FakeDisk>

  function work(from: MarkerTestNode, to = observer): void {
    const session = openMarkerTestSession(from, to, time)
    for (let i = 0; i < 10; i++) session.ask()
  }
  const restore = (backup: FakeDisk, options = {}) =>
    createMarkerTestNode(id, time, structuredClone(backup), { seed: 9, ...options })
  const alarms = (...nodes: MarkerTestNode[]) => nodes.map(({ markers }) => markers.counts().alarms)

  beforeEach(async () => {
    time = new VirtualTime()
    const disk: FakeDisk = { kept: undefined }
    original = await createMarkerTestNode(id, time, disk)
    observer = await createMarkerTestNode(observerId, time, undefined, { seed: 2 })
    const before = structuredClone(disk)
    work(original)
    work(original)
    await time.advance(1.1 * DAY)
    backups = { before, after: structuredClone(disk) }
    for (let i = 0; i < 3; i++) work(original)
  })

  describe.each(['before', 'after'] as const)('from a backup made %s they shared a secret', (when) => {
    it('BEH-7 raises no alarm, even if it is repeated', async () => {
      for (let i = 0; i < 4; i++) {
        const restored = await restore(backups[when])
        if (i % 2 === 0) work(observer, restored)
        for (let j = 0; j < 3; j++) work(restored)
        expect(alarms(observer, restored)).toEqual([0, 0])
      }
    })

    it('BEH-7 raises no alarm once the first day after it has passed', async () => {
      const restored = await restore(backups[when])
      work(restored)
      await time.advance(2 * DAY)
      work(restored)
      work(observer, restored)
      expect(alarms(observer, restored)).toEqual([0, 0])
    })

    it('BEH-7 raises no alarm while the restored node does not know its partner', async () => {
      work(await restore(backups[when], { isKnown: () => false }))
      expect(alarms(observer)).toEqual([0])
    })

    it('BEH-7 raises an alarm if the original still runs', async () => {
      const copy = await restore(backups[when])
      for (const node of [copy, copy, original]) work(node)
      expect(observer.markers.partners()).toMatchObject([{ alarm: { cause: 'copy' } }])
      expect(alarms(original)).toEqual([0])
    })

    it('BEH-7 gives a thief of the keys no opening', async () => {
      work(await restore(backups[when]))
      work(await restore({ kept: undefined }, { seed: 10 }))
      expect(observer.markers.partners()).toMatchObject([{ alarm: { cause: 'impostor' } }])
    })
  })

  it('BEH-7 takes no new proof after the first day, so one lucky guess of the markers does not reveal the secret', async () => {
    const { partners = [] } = structuredClone(backups.after.kept) ?? {}
    // This node stands in for a thief's lucky guess: its markers are right, but its proof is new.
    const lucky = {
      v: 1 as const,
      seed: seededRandom(10).bytes(32),
      partners: partners.map((one) => ({ ...one, since: time.now() })),
    }
    work(await restore({ kept: lucky }, { seed: 10 }))
    work(await restore({ kept: undefined }, { seed: 10 }))
    expect(observer.markers.partners()).toMatchObject([{ alarm: { cause: 'impostor' } }])
  })

  it('BEH-7 detects a thief of the keys who opens many sessions before it uses any', async () => {
    const thief = await restore({ kept: undefined }, { seed: 10 })
    const sessions = Array.from({ length: 10 }, () => openMarkerTestSession(thief, observer, time))
    for (const session of sessions) session.ask()
    expect(observer.markers.partners()).toMatchObject([{ alarm: { cause: 'impostor' } }])
  })

  it('BEH-7 presents one outdated token at most', async () => {
    const restored = await restore(backups.after)
    const header = { kind: FRAME_KINDS.request, seq: 1, ts: time.now(), checkpoint: false }
    const content = { typ: 'test', checkpoint: undefined, body: utf8('') }
    const tokenLengths = ['compute', 'consent/exchange'].map((conv) => {
      const [own] = openMarkerTestSession(restored, observer, time, { conv }).forms
      return decodeMessageSections(own.write(content, header), header).control.byteLength
    })
    expect(tokenLengths).toEqual([8, 0])
  })
})

it('BEH-7 a stored alarm survives a restart', async () => {
  const partner = { peer: 'alice', secret: new Uint8Array(32), since: 1, right: 1, tokens: [] }
  const alarm = { at: 2, cause: 'copy' as const }
  const kept = { v: 1 as const, seed: new Uint8Array(32), partners: [{ ...partner, alarm }] }
  const { markers } = await createMarkerTestNode('bob', new VirtualTime(), { kept })
  expect(markers.alarmOf('alice' as NodeId)).toEqual(alarm)
})

describe('the clone detector', () => {
  it('BEH-7 accepts any sequence of lost responses and rollbacks of a single node', () => {
    for (let seed = 0; seed < 100; seed++) {
      const random = seededRandom(seed)
      const detector = new CloneDetector()
      const history = [random.bytes(8)]
      for (let session = 0; session < 50; session++) {
        const issued = random.bytes(8)
        expect(detector.record(history.at(-1) as Uint8Array, issued)).toBe(false)
        if (random.below(4) > 0) history.push(issued)
        if (random.below(4) === 0) history.length = 1 + random.below(history.length)
      }
    }
  })
})
