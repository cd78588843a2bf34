import { systemRandom as random, silentLogger } from '@askee/core'
import { describe, expect, it, vi } from 'vitest'
import {
  createSessionTestNetwork,
  registerEchoHandler,
  sendText,
} from '../../keys/test/support/session-network.ts'
import { type SessionNode, useTemporaryKeyFolder } from '../../keys/test/support/session-node.ts'
import { createMarkerService, type MarkerService } from '../src/index.ts'

useTemporaryKeyFolder()

async function nodeWithMarkers({
  time,
  node,
}: ReturnType<typeof createSessionTestNetwork>): Promise<[SessionNode, MarkerService]> {
  let markers: MarkerService | undefined
  const made = await node({
    formOf(self) {
      const memory = { read: () => undefined, write: () => undefined }
      const parts = {
        self,
        clock: time,
        timers: time,
        random,
        logger: silentLogger,
        isKnown: () => true,
        manner: () => ({ paranoia: 0.5, patience: 0.5, formality: 0.5 }),
        memory,
      }
      markers = createMarkerService(parts, 'enforce')
      return markers.formOf
    },
  })
  return [made, markers as MarkerService]
}

describe('impostor detection in real sessions', () => {
  it('BEH-1 verifies hundreds of messages in both directions without a false alarm', async () => {
    const mesh = createSessionTestNetwork()
    const [[alice, ofAlice], [bob, ofBob]] = [await nodeWithMarkers(mesh), await nodeWithMarkers(mesh)]
    registerEchoHandler(alice)
    registerEchoHandler(bob)
    const texts = Array.from({ length: 300 }, (_, i) => `message ${i}`)
    const both = texts.flatMap((text) => [sendText(alice, bob, text), sendText(bob, alice, text)])
    expect(await Promise.all(both)).toEqual(texts.flatMap((text) => [`${text} heard`, `${text} heard`]))
    await mesh.time.advance(26 * 3_600_000)
    // The keys rotated meanwhile, and announcing them takes real time.
    await vi.waitFor(() => sendText(alice, bob, 'a new day'), { timeout: 60_000 })
    for (const text of texts) await sendText(alice, bob, text)
    for (const markers of [ofAlice, ofBob]) {
      expect(markers.partners()).toMatchObject([{ phase: 'active', alarm: null }])
      expect(markers.counts()).toMatchObject({ unusual: 0, alarms: 0 })
      expect(markers.counts().verified).toBeGreaterThan(300)
    }
  })

  it('BEH-1 interoperates with agents without markers, whichever side opens the session', async () => {
    const mesh = createSessionTestNetwork()
    const [[alice, markers], older] = [await nodeWithMarkers(mesh), await mesh.node()]
    registerEchoHandler(alice)
    registerEchoHandler(older)
    expect(await sendText(alice, older, 'new to old')).toBe('new to old heard')
    expect(await sendText(older, alice, 'old to new')).toBe('old to new heard')
    expect(markers.partners()).toEqual([])
  })
})
