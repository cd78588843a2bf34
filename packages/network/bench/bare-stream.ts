/**
 * Prints the rate, in MB/s, of one libp2p stream (TCP, Noise, yamux) between two processes on loopback.
 * Usage: `bare-stream.ts BYTES`. The script acts as the receiver. It starts a second copy of itself as the sender, and passes the
 * receiver's address as a second argument.
 */
import { spawn } from 'node:child_process'
import { noise } from '@chainsafe/libp2p-noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'

const PROTOCOL = '/bench/1'
const PIECE = new Uint8Array(64 * 1024)
const [bytes = '0', receiver] = process.argv.slice(2)

const node = await createLibp2p({
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
})

if (receiver === undefined) {
  await node.handle(PROTOCOL, (stream) => {
    const started = performance.now()
    let received = 0
    stream.addEventListener('message', ({ data }) => {
      received += data.byteLength
      if (received < Number(bytes)) return
      process.stdout.write(`${received / 1000 / (performance.now() - started)}\n`)
      sender.kill()
      process.exit(0)
    })
  })
  const sender = spawn(process.execPath, [import.meta.filename, bytes, String(node.getMultiaddrs()[0])])
  sender.once('exit', () => process.exit(1))
} else {
  const stream = await node.dialProtocol(multiaddr(receiver), PROTOCOL)
  for (let sent = 0; sent < Number(bytes); sent += PIECE.byteLength) {
    if (!stream.send(PIECE)) await stream.onDrain()
  }
}
