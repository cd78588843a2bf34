import { noise } from '@chainsafe/libp2p-noise'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { expect, it, onTestFinished } from 'vitest'
import { type RunningAgent, TestMesh } from './mesh.ts'

it('CON-1 an agent accepts the relay protocol only with --relay', async () => {
  const mesh = new TestMesh()
  const peer = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })
  onTestFinished(async () => {
    await peer.stop()
    await mesh.stop()
  })
  const askToRelay = ({ addresses: [address] }: RunningAgent) =>
    peer.dialProtocol(multiaddr(address), RELAY_V2_HOP_CODEC)
  const [plain, relay] = await Promise.all([mesh.start('plain'), mesh.start('relay', [], ['--relay'])])
  await expect(askToRelay(plain)).rejects.toMatchObject({ name: 'UnsupportedProtocolError' })
  await expect(askToRelay(relay)).resolves.toMatchObject({ protocol: RELAY_V2_HOP_CODEC })
})
