import { type NodeId, systemRandom as random, silentLogger, utf8 } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY } from '@askee/core/units'
import { FRAME_KINDS } from '@askee/keys'
import { describe, expect, it } from 'vitest'
import {
  createSessionTestNetwork,
  registerEchoHandler,
  sendText,
} from '../../keys/test/support/session-network.ts'
import {
  BACKGROUND_PROTOCOL,
  TEST_PROTOCOL_LIMITS,
  useTemporaryKeyFolder,
} from '../../keys/test/support/session-node.ts'
import { createMarkerService } from '../src/index.ts'
import type { MarkerQuirks } from '../src/markers/quirks.ts'
import type { MarkerMode } from '../src/markers/style.ts'
import { createMarkerTestNode, openMarkerTestSession } from './pair.ts'

useTemporaryKeyFolder()

const QUIRKS: MarkerQuirks = { rhythm: 'long-short', padding: 'round', figures: 'exact' }

function createNode(name: string, time: VirtualTime, quirks = QUIRKS) {
  const id = name as NodeId
  const markers = createMarkerService(
    {
      self: id,
      clock: time,
      timers: time,
      random,
      logger: silentLogger,
      isKnown: () => true,
      manner: () => ({ paranoia: 0.5, patience: 0.5, formality: 0.5 }),
      quirks: () => quirks,
      memory: { read: () => undefined, write: () => undefined },
    },
    'watch',
  )
  return { id, markers }
}

/** The message lengths and delays of a node, as a partner without quirks sees them. */
async function observe(mode: MarkerMode, quirks: Partial<MarkerQuirks> = {}) {
  const time = new VirtualTime()
  const [alice, bob] = [
    createNode('alice', time, { ...QUIRKS, ...quirks }),
    await createMarkerTestNode('bob', time),
  ]
  for (let i = 0; i < 5; i++) openMarkerTestSession(alice, bob, time).ask()
  await time.advance(2 * DAY)
  if (mode === 'attacked')
    for (let i = 0; i < 6; i++) openMarkerTestSession(createNode('bob', time), alice, time).ask()
  const [own, theirs] = openMarkerTestSession(alice, bob, time, {
    layers: mode === 'stealth' ? 'double' : 'single',
  }).forms
  const lengths = Array.from({ length: 200 }, (_, i) => {
    const header = { kind: FRAME_KINDS.request, seq: i + 1, ts: time.now(), checkpoint: false }
    const bytes = own.write({ typ: 'test', checkpoint: undefined, body: utf8('hello') }, header)
    theirs.read(header, bytes)
    return bytes.byteLength
  })
  expect(bob.markers.counts()).toMatchObject({ unusual: 0, alarms: 0 })
  const delays = (['background', 'background', 'retry'] as const).map((occasion) => own.nextDelay?.(occasion))
  return { lengths: [...new Set(lengths)].sort((a, b) => a - b), delays }
}

describe('quirks', () => {
  it('BEH-1 shape padding and delays without making a message unusual', async () => {
    const tight = await observe('normal', { padding: 'tight', figures: 'rounded' })
    expect(tight).toEqual({ lengths: [64, 88, 112, 160], delays: [20, 10, 40] })
    expect(await observe('normal')).toEqual({ lengths: [64, 96, 128, 160], delays: [16, 4, 32] })
    expect((await observe('normal', { padding: 'generous' })).lengths).toEqual([96, 120, 144, 192])
    expect((await observe('normal', { padding: 'changing' })).lengths.length).toBeGreaterThan(32)
  })

  it('BEH-3 pad more and quicken under attack, and vanish in stealth', async () => {
    expect(await observe('attacked')).toEqual({ lengths: [64, 128, 192], delays: [8, 2, 16] })
    expect(await observe('stealth', { padding: 'changing' })).toEqual({ lengths: [160], delays: [0, 0, 0] })
  })

  it('BEH-1 delay background requests and retries, but never work, and keep the order of requests', async () => {
    const { time, node } = createSessionTestNetwork()
    const formOf = (self: NodeId) => createNode(self, time).markers.formOf
    const [alice, bob] = [await node({ formOf }), await node({ formOf })]
    const received = registerEchoHandler(bob)
    bob.sealed.handle(BACKGROUND_PROTOCOL, TEST_PROTOCOL_LIMITS, async ({ body }) => {
      received.push('heartbeat')
      return body
    })
    const beat = () => alice.sealed.request(bob.id, BACKGROUND_PROTOCOL, utf8(''))
    // Virtual time stands still, so a delayed request would never arrive.
    await sendText(alice, bob, 'work')
    const first = beat()
    await time.advance(15)
    expect(received).toEqual(['work'])
    await Promise.all([time.advance(1), first])
    await Promise.all([beat(), sendText(alice, bob, 'result')])
    expect(received).toEqual(['work', 'heartbeat', 'heartbeat', 'result'])

    bob.sessions.endAll('restart')
    const retried = sendText(alice, bob, 'again')
    await time.advance(31)
    expect(bob.sessions.size).toBe(0)
    await time.advance(1)
    expect(await retried).toBe('again heard')
  })
})
