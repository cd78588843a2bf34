import { utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { FRAME_KINDS } from '@askee/keys'
import { beforeEach, describe, expect, it } from 'vitest'
import { alarmThreshold, verifyMessageMarkers } from '../src/markers/evidence.ts'
import { MarkerKeyRatchet } from '../src/markers/ratchet.ts'
import { decodeMessageSections, encodeMessageSections } from '../src/markers/sections.ts'
import { deriveMessageStyle, MARKER_MODES } from '../src/markers/style.ts'
import { DAY } from './events.ts'
import { createMarkerTestNode, type FakeDisk, type MarkerTestNode, openMarkerTestSession } from './pair.ts'

let time: VirtualTime
let disk: FakeDisk
let alice: MarkerTestNode
let bob: MarkerTestNode

beforeEach(async () => {
  time = new VirtualTime()
  disk = { kept: undefined }
  alice = await createMarkerTestNode('alice', time, disk)
  bob = await createMarkerTestNode('bob', time)
})

/** Lets Alice and Bob exchange a secret and waits a day, after which impostors raise alarms. */
async function becomePartners(): Promise<void> {
  const first = openMarkerTestSession(alice, bob, time)
  for (let i = 0; i < 5; i++) first.ask()
  await time.advance(1.1 * DAY)
  expect(bob.markers.partners()).toMatchObject([{ peer: 'alice', phase: 'active', alarm: null }])
  expect(alice.markers.partners()).toMatchObject([{ peer: 'bob', phase: 'active', alarm: null }])
}

/** Counts the messages sent until the first alarm. */
function messagesToAlarm(at: MarkerTestNode, send: () => unknown, maxMessages = 50): number {
  for (let i = 1; i <= maxMessages; i++) {
    send()
    if (at.markers.counts().alarms > 0) return i
  }
  return Number.POSITIVE_INFINITY
}

describe('impostor detection by markers', () => {
  it.each(MARKER_MODES)('BEH-1 BEH-3 recovers the markers of an encoded message in %s mode', (mode) => {
    const ratchet = new MarkerKeyRatchet(new Uint8Array(32).fill(7), 64)
    for (let seq = 1; seq < 1000; seq++) {
      const style = deriveMessageStyle(ratchet.at(seq) as Uint8Array, mode)
      const content = {
        typ: `type ${seq}`,
        checkpoint: seq % 2 === 0 ? { document: utf8('document'), leaves: new Uint8Array(seq) } : undefined,
        body: utf8('body'),
      }
      const header = { kind: FRAME_KINDS.request, seq, ts: time.now() + seq, checkpoint: seq % 2 === 0 }
      const traits = { paranoia: 0, patience: (seq % 5) / 4, formality: seq % 2 }
      const write = (session: typeof content): Uint8Array =>
        encodeMessageSections({ content: session, mode, control: utf8('control') }, header.ts, style, traits)
      const read = decodeMessageSections(write(content), header)
      const long = { ...content, typ: 'a'.repeat(256) }
      expect(() => decodeMessageSections(write(long), header)).toThrow()
      expect(read).toEqual({ content, mode, control: utf8('control'), style })
    }
  })

  it('BEH-3 varies only the order of message sections when the marker mode is `stealth`', () => {
    const ratchet = new MarkerKeyRatchet(new Uint8Array(32), 64)
    const styles = Array.from({ length: 500 }, (_, i) =>
      deriveMessageStyle(ratchet.at(i) as Uint8Array, 'stealth'),
    )
    expect(new Set(styles.map(({ order: _, ...rest }) => JSON.stringify(rest))).size).toBe(1)
    expect(new Set(styles.map(({ order }) => String(order))).size).toBeGreaterThan(480)
  })

  it('PER-1 BEH-1 shifts timestamps according to personality traits, unless the marker mode is `stealth`', () => {
    const ts = 1_790_000_000_123
    const header = { kind: FRAME_KINDS.request, seq: 1, ts, checkpoint: false }
    const content = { typ: 'test', checkpoint: undefined, body: utf8('') }
    const given = (mode: (typeof MARKER_MODES)[number], patience: number, formality: number): number => {
      const style = {
        order: [4, 0, 1, 2, 3, 5, 6, 7],
        padding: 0,
        precision: 'coarse',
        timing: 'early',
      } as const
      const traits = { paranoia: 0, patience, formality }
      const bytes = encodeMessageSections({ content, mode, control: utf8('') }, header.ts, style, traits)
      return ts - Buffer.from(bytes).readUIntBE(5, 6)
    }
    expect([given('normal', 0, 0), given('normal', 1, 0), given('normal', 0, 1)]).toEqual([23, 43, 23])
    expect([given('attacked', 0, 0), given('attacked', 1, 0), given('attacked', 0, 1)]).toEqual([43, 83, 123])
    expect(given('stealth', 0, 0)).toBe(given('stealth', 1, 1))
  })

  it('BEH-1 cannot derive the markers of messages older than the reordering window', () => {
    const ratchet = new MarkerKeyRatchet(new Uint8Array(32), 64)
    const first = Uint8Array.from(ratchet.at(5) as Uint8Array)
    expect(ratchet.at(5)).toEqual(first)
    ratchet.at(300)
    expect(ratchet.at(5)).toEqual(first)
    ratchet.at(600)
    expect(ratchet.at(5)).toBeUndefined()
  })

  it('BEH-2 scores a message half by its section order and half by its other markers', () => {
    const right = deriveMessageStyle(new Uint8Array([0, 0, 1, 2, 3, 0, 0, 0]), 'normal')
    const wrong = { ...right, order: right.order.toReversed() }
    expect(verifyMessageMarkers(right, right, 'normal')).toEqual({ score: 1, evidence: -3 })
    expect(verifyMessageMarkers(right, wrong, 'normal')).toEqual({ score: 0.5, evidence: 3 })
    expect(verifyMessageMarkers(right, wrong, 'stealth').evidence).toBe(3)
    expect(alarmThreshold('normal')).toBeCloseTo(17.3, 1)
    expect(alarmThreshold('attacked')).toBeLessThan(12)
  })

  it('BEH-6 raises alarms only after the first day of a partnership', async () => {
    const first = openMarkerTestSession(alice, bob, time)
    expect(first.ask('swordfish')).toBe('swordfish')
    for (let i = 0; i < 3; i++) first.ask()
    expect(bob.markers.partners()[0]?.phase).toBe('baseline')
    const restored = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
    const again = openMarkerTestSession(restored, bob, time)
    expect(messagesToAlarm(bob, () => again.ask())).toBe(Number.POSITIVE_INFINITY)
    await time.advance(1.1 * DAY)
    expect(messagesToAlarm(bob, () => again.ask())).toBe(Number.POSITIVE_INFINITY)
    const thief = openMarkerTestSession(
      await createMarkerTestNode('alice', time, undefined, { seed: 10 }),
      bob,
      time,
    )
    expect(messagesToAlarm(bob, () => thief.ask())).toBe(6)
  })

  it.each(['initiator', 'responder'])(
    'BEH-5 detects an impostor with a stolen identity key, acting as %s',
    async (role) => {
      await becomePartners()
      const thief = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
      const session =
        role === 'initiator'
          ? openMarkerTestSession(thief, bob, time)
          : openMarkerTestSession(bob, thief, time)
      expect(messagesToAlarm(bob, () => session.ask())).toBeLessThanOrEqual(8)
      expect(bob.markers.partners()).toMatchObject([{ peer: 'alice', alarm: { cause: 'impostor' } }])
    },
  )

  it('BEH-5 TRU-2 notifies alarm listeners only of messages from a detected impostor', async () => {
    await becomePartners()
    const alarms: string[] = []
    bob.markers.onAlarm((peer) => alarms.push(peer))
    const own = openMarkerTestSession(alice, bob, time)
    const thief = openMarkerTestSession(
      await createMarkerTestNode('alice', time, undefined, { seed: 9 }),
      bob,
      time,
    )
    // A peer without the partner's key cannot cause an alarm.
    const stranger = openMarkerTestSession(
      await createMarkerTestNode('mallory', time, undefined, { seed: 10 }),
      bob,
      time,
    )
    for (let i = 0; i < 20; i++) stranger.ask()
    for (let i = 0; i < 5; i++) thief.ask()
    expect(alarms).toEqual([])
    for (let i = 0; i < 3; i++) thief.ask()
    expect(alarms).toEqual(['alice', 'alice', 'alice'])
    for (let i = 0; i < 20; i++) own.ask()
    expect(alarms).toHaveLength(3)
  })

  it('PER-1 BEH-3 stays alert for longer after an alarm if the paranoia trait is higher', async () => {
    const alertHours = async (paranoia: number): Promise<number> => {
      bob = await createMarkerTestNode('bob', time, undefined, {
        manner: { paranoia, patience: 0, formality: 0 },
      })
      alice = await createMarkerTestNode('alice', time)
      await becomePartners()
      const session = openMarkerTestSession(
        await createMarkerTestNode('alice', time, undefined, { seed: 9 }),
        bob,
        time,
      )
      messagesToAlarm(bob, () => session.ask())
      let hours = 0
      while (session.forms[1].renewAfter < DAY) {
        await time.advance(DAY / 96)
        hours += 0.25
      }
      return hours
    }
    expect(await alertHours(0)).toBe(0.5)
    expect(await alertHours(1)).toBe(2)
  })

  it('BEH-5 detects an impostor that opens a new session for each message, even while the real partner is active', async () => {
    await becomePartners()
    const thief = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
    const own = openMarkerTestSession(alice, bob, time)
    const asked = messagesToAlarm(bob, () => {
      own.ask()
      openMarkerTestSession(thief, bob, time).ask()
    })
    expect(asked).toBeLessThanOrEqual(8)
  })

  it('BEH-5 detects an impostor that poses as an older agent without markers', async () => {
    await becomePartners()
    const thief = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
    const session = openMarkerTestSession(thief, bob, time, { isMutual: false })
    expect(messagesToAlarm(bob, () => session.ask())).toBe(6)
  })

  it('BEH-5 detects an impostor that skips sequence numbers to avoid verification', async () => {
    await becomePartners()
    const [own, theirs] = openMarkerTestSession(
      await createMarkerTestNode('alice', time, undefined, { seed: 9 }),
      bob,
      time,
    ).forms
    const session = messagesToAlarm(bob, () => {
      const header = { kind: FRAME_KINDS.request, seq: 2 ** 20, ts: time.now(), checkpoint: false }
      const content = { typ: 'test', checkpoint: undefined, body: utf8('hello') }
      theirs.read(header, own.write(content, { ...header, seq: 1 }))
    })
    expect(session).toBe(6)
  })

  it('BEH-5 detects a cloned node once two sessions have opened with an unexpected token', async () => {
    await becomePartners()
    openMarkerTestSession(alice, bob, time).ask()
    await time.advance(60_000)
    const copy = await createMarkerTestNode('alice', time, disk, { seed: 9 })
    openMarkerTestSession(copy, bob, time).ask()
    openMarkerTestSession(copy, bob, time).ask()
    expect(bob.markers.counts().alarms).toBe(0)
    // One mismatch could come from two crashes.
    openMarkerTestSession(alice, bob, time).ask()
    expect(bob.markers.counts().alarms).toBe(0)
    openMarkerTestSession(copy, bob, time).ask()
    expect(bob.markers.partners()).toMatchObject([{ peer: 'alice', alarm: { cause: 'copy' } }])
  })

  it('BEH-2 raises no alarm after restarts that lose recent state', async () => {
    await becomePartners()
    for (let i = 0; i < 50; i++) {
      const session = openMarkerTestSession(i % 2 === 0 ? alice : bob, i % 2 === 0 ? bob : alice, time)
      for (let j = 0; j < 10; j++) session.ask()
      await time.advance(i % 3 === 0 ? 1000 : 60_000)
      if (i % 5 === 0) alice = await createMarkerTestNode('alice', time, disk, { seed: i })
    }
    expect([alice, bob].map(({ markers }) => markers.counts().alarms)).toEqual([0, 0])
    expect(bob.markers.counts().verified).toBeGreaterThan(400)
  })

  it("BEH-2 ends only the impostor's sessions under the `enforce` policy", async () => {
    bob = await createMarkerTestNode('bob', time, undefined, { policy: 'enforce' })
    await becomePartners()
    const thief = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
    const session = openMarkerTestSession(thief, bob, time)
    for (let i = 0; i < 5; i++) session.ask()
    expect(() => session.ask()).toThrow(expect.objectContaining({ code: 'session/unusual' }))
    expect(() => openMarkerTestSession(thief, bob, time).ask()).toThrow(
      expect.objectContaining({ code: 'session/unusual' }),
    )
    expect(openMarkerTestSession(alice, bob, time).ask('me')).toBe('me')
  })

  it('BEH-7 never accepts a suspect by itself, even if the real partner stays silent', async () => {
    bob = await createMarkerTestNode('bob', time, undefined, { policy: 'enforce' })
    await becomePartners()
    // Alice lost her disk and restored her keys from a backup.
    const restored = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
    const isAccepted = (): boolean => {
      try {
        openMarkerTestSession(restored, bob, time).ask()
        return true
      } catch {
        return false
      }
    }
    for (let i = 0; i < 10; i++) isAccepted()
    expect(isAccepted()).toBe(false)
    for (let day = 0; day < 8; day++) {
      await time.advance(DAY)
      for (let i = 0; i < 10; i++) isAccepted()
    }
    expect(isAccepted()).toBe(false)
  })

  it.each(['lost', 'kept'])(
    'BEH-2 accepts a partner that %s its files as soon as the user dismisses the alarm',
    async (files) => {
      await becomePartners()
      const other = await createMarkerTestNode('alice', time, undefined, { seed: 9 })
      for (let i = 0; i < 10; i++) openMarkerTestSession(other, bob, time).ask()
      expect(() => bob.markers.accept('carl')).toThrow(expect.objectContaining({ code: 'behavior/no-alarm' }))
      await time.advance(1000)
      if (files === 'kept') openMarkerTestSession(alice, bob, time).ask()
      bob.markers.accept('ali')
      expect(bob.markers.tierOf(alice.id)).toBe(1)
      const partner = files === 'kept' ? alice : other
      for (let i = 0; i < 50; i++) openMarkerTestSession(partner, bob, time).ask()
      const phase = files === 'kept' ? 'active' : 'baseline'
      expect(bob.markers.partners()).toMatchObject([{ peer: 'alice', phase, alarm: null }])
      expect(partner.markers.partners()).toMatchObject([{ peer: 'bob', phase, alarm: null }])
      expect(bob.markers.counts()).toMatchObject({ alarms: 1, falseAlarms: 1 })
    },
  )

  it('BEH-1 BEH-6 establishes a shared secret when peers start working together late in a session', async () => {
    let areWorking = false
    alice = await createMarkerTestNode('alice', time, undefined, { isKnown: () => areWorking })
    bob = await createMarkerTestNode('bob', time, undefined, { isKnown: () => areWorking })
    const session = openMarkerTestSession(alice, bob, time)
    for (let i = 0; i < 10_000; i++) session.ask()
    areWorking = true
    for (let i = 0; i < 5; i++) session.ask()
    expect(bob.markers.partners()).toMatchObject([{ peer: 'alice', phase: 'baseline' }])
    expect(alice.markers.partners()).toMatchObject([{ peer: 'bob', phase: 'baseline' }])
    expect(bob.markers.counts().unusual).toBe(0)
  })

  it('BEH-1 stores no state for unknown peers', async () => {
    bob = await createMarkerTestNode('bob', time, undefined, { isKnown: () => false })
    openMarkerTestSession(alice, bob, time).ask()
    expect(bob.markers.partners()).toEqual([])
  })
})
