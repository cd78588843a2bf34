import { createServer } from 'node:net'
import { describe, expect, it } from 'vitest'
import { explainBindFailure } from '../src/listen-failures.ts'
import { createLoopbackNode } from './nodes.ts'

describe('listen addresses', () => {
  it('NET-1 start-up fails if fixed ports cannot be bound, and the error names them all', async () => {
    const other = createServer()
    const port = await new Promise<number>((resolve) =>
      other.listen(0, '127.0.0.1', () => resolve((other.address() as { port: number }).port)),
    )
    const taken = `/ip4/127.0.0.1/tcp/${port}`
    const foreign = '/ip4/192.0.2.1/tcp/4001'
    await expect(createLoopbackNode({ listen: [taken, foreign] }).start()).rejects.toMatchObject({
      code: 'mesh/cannot-listen',
      message: expect.stringMatching(`another program uses port ${port}.*\n.*no address 192.0.2.1`),
      details: {
        failures: [
          { address: taken, cause: 'port-in-use' },
          { address: foreign, cause: 'address-not-local' },
        ],
      },
    })

    const node = createLoopbackNode({ listen: ['/ip4/127.0.0.1/tcp/0', taken] })
    await expect(node.start()).rejects.toMatchObject({ code: 'mesh/cannot-listen' })
    await new Promise((resolve) => other.close(resolve))
    // The same node starts once the port is free, and restarts on the port that it just used.
    for (let time = 0; time < 2; time++) {
      await node.start()
      expect(node.addresses().join()).toContain(`/tcp/${port}/`)
      expect(node.listenFailures?.()).toEqual([])
      await node.stop()
    }
  })

  it('NET-1 an unusable address that has no fixed port is reported, but does not prevent start-up', async () => {
    const foreign = '/ip4/192.0.2.1/tcp/0'
    const quic = '/ip4/127.0.0.1/udp/0/quic-v1'
    const node = createLoopbackNode({ listen: [foreign, '/ip4/127.0.0.1/tcp/0', quic] })
    await node.start()
    const [addresses, failures] = [node.addresses(), node.listenFailures?.()]
    await node.stop()
    expect(addresses).toHaveLength(1)
    expect(failures).toEqual([
      {
        address: foreign,
        cause: 'address-not-local',
        message: expect.stringContaining('no address 192.0.2.1'),
      },
      { address: quic, cause: 'unsupported', message: expect.stringContaining('expected a TCP address') },
    ])
  })

  it('NET-1 reports a privileged port as a permission problem', () => {
    expect(explainBindFailure('/ip4/0.0.0.0/tcp/80', { code: 'EACCES' })).toMatchObject({
      cause: 'permission-denied',
      message: expect.stringContaining('may not use port 80'),
    })
  })

  it('NET-1 reports no failure for the default address :: on a machine without IPv6', () => {
    expect(explainBindFailure('/ip6/::/tcp/0', { code: 'EAFNOSUPPORT' })).toBeUndefined()
    expect(explainBindFailure('/ip6/::1/tcp/0', { code: 'EAFNOSUPPORT' })?.cause).toBe('address-not-local')
  })
})
