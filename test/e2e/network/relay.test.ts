import { expect, it, onTestFinished } from 'vitest'
import { acceptsRelayProtocol } from '../../../packages/network/test/relay-probe.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

it('CON-1 an agent accepts the relay protocol only with --relay', async () => {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  const [plain, relay] = await Promise.all([mesh.start('plain'), mesh.start('relay', [], ['--relay'])])
  expect(await acceptsRelayProtocol(plain.addresses[0]!)).toBe(false)
  expect(await acceptsRelayProtocol(relay.addresses[0]!)).toBe(true)
})
