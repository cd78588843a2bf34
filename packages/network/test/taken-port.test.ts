import { createServer } from 'node:net'
import { describe, expect, it } from 'vitest'
import { loopbackNode } from './nodes.ts'

describe('an address to listen at', () => {
  it('NET-1 is refused with the reason when its port is taken or the address is another machine’s', async () => {
    const other = createServer()
    const port = await new Promise<number>((resolve) =>
      other.listen(0, '127.0.0.1', () => resolve((other.address() as { port: number }).port)),
    )
    const taken = loopbackNode({ listen: ['/ip4/127.0.0.1/tcp/0', `/ip4/127.0.0.1/tcp/${port}`] })
    await expect(taken.start()).rejects.toMatchObject({
      code: 'mesh/cannot-listen',
      message: expect.stringContaining(`another program uses port ${port}`),
    })
    await new Promise((resolve) => other.close(resolve))
    // The same node starts once the port is free, and again where it listened itself.
    for (let time = 0; time < 2; time++) {
      await taken.start()
      expect(taken.addresses().join()).toContain(`/tcp/${port}/`)
      await taken.stop()
    }
    await expect(loopbackNode({ listen: ['/ip4/192.0.2.1/tcp/4001'] }).start()).rejects.toMatchObject({
      code: 'mesh/cannot-listen',
      message: expect.stringContaining('no address 192.0.2.1'),
    })
  })
})
