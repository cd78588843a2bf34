import { describe, expect, it } from 'vitest'
import {
  captureErrorCodes,
  createSessionTestNetwork,
  HOUR,
  registerEchoHandler,
  sendText,
} from './support/session-network.ts'
import { useTemporaryKeyFolder } from './support/session-node.ts'

useTemporaryKeyFolder()

async function startPair(hoursOff: number) {
  const { node, time } = createSessionTestNetwork()
  const [volunteer, project] = [await node({ clockOff: hoursOff * HOUR }), await node()]
  registerEchoHandler(project)
  return { volunteer, project, time }
}

describe('clocks that differ', () => {
  it.each([-24 * 365, -48, 48, 24 * 365])('GOV-10 are named on both sides at %i hours', async (hours) => {
    const { volunteer, project } = await startPair(hours)
    const { peerCode } = await captureErrorCodes(sendText(volunteer, project, 'one'))
    expect(peerCode).toBe('keys/clock-skew')
    expect(project.peerClocks.isSkewed(volunteer.id)).toBe(true)
  })

  it('GOV-10 are noticed from the handshake of a peer that sends no time', async () => {
    const { volunteer, project } = await startPair(2)
    await volunteer.exchange.fetch(project.id)
    project.peerClocks.record(volunteer.id, false)
    await captureErrorCodes(sendText(volunteer, project, 'one'))
    expect(project.peerClocks.isSkewed(volunteer.id)).toBe(true)
  })

  it('GOV-10 are no longer named once a session has opened', async () => {
    const { volunteer, project } = await startPair(0)
    await volunteer.exchange.fetch(project.id)
    project.peerClocks.record(volunteer.id, true)
    await sendText(volunteer, project, 'one')
    expect(project.peerClocks.isSkewed(volunteer.id)).toBe(false)
  })

  it.each([0, 7, 9, 16])('GOV-10 are not inferred from a request of %i bytes', async (length) => {
    const { volunteer, project } = await startPair(0)
    await volunteer.mesh.request(project.id, '/askee/keys/documents/1', new Uint8Array(length))
    expect(project.peerClocks.isSkewed(volunteer.id)).toBe(false)
  })
})
