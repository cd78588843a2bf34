/** The reference of M-24: the memory of a libp2p node with no services, per idle connection. Run as a program, it is that node. */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { noise } from '@chainsafe/libp2p-noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p, type Libp2p } from 'libp2p'

const CONNECTIONS = 1000

function createBareNode(listen: string[]): Promise<Libp2p> {
  return createLibp2p({
    addresses: { listen },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
    connectionManager: { maxConnections: 2 * CONNECTIONS, inboundConnectionThreshold: CONNECTIONS },
  })
}

/** Returns the resident memory, in MiB, of a process that holds up to 1,000 connections. */
export async function measureBareConnections(count: number): Promise<number> {
  const server = fork(import.meta.filename)
  const client = await createBareNode([])
  try {
    const [address] = await once(server, 'message')
    for (let i = 0; i < count; i++) await client.dial(multiaddr(address), { force: true })
    server.send('memory')
    return (await once(server, 'message'))[0] / 1024 ** 2
  } finally {
    server.kill('SIGKILL')
    await client.stop()
  }
}

if (import.meta.main) {
  process.on('disconnect', () => process.exit())
  process.on('message', () => process.send?.(process.memoryUsage.rss()))
  process.send?.(String((await createBareNode(['/ip4/127.0.0.1/tcp/0'])).getMultiaddrs()[0]))
}
