/**
 * The browser's WebSocket transport with a listener, which the acceptance suite of meshes needs. For each dial, both nodes open
 * a WebSocket to the test's server, which joins consecutive sockets.
 */
import { SerialQueue } from '@askee/core'
import { webSockets as dialOnly } from '../../../../node_modules/@libp2p/websockets/dist/src/index.js'

type Transport = ReturnType<ReturnType<typeof dialOnly>>
type Address = Parameters<Transport['dial']>[0]
type Upgrader = Parameters<Transport['createListener']>[0]['upgrader']
type Socket = Parameters<Upgrader['upgradeInbound']>[0]

const P2P_CODE = 421
/** The upgrader of each node, by its id. */
const listeners = new Map<string | undefined, Upgrader>()
const dials = new SerialQueue()

export const webSockets: typeof dialOnly = () => (components) => {
  const transport = dialOnly()(components)
  const dial = transport.dial.bind(transport)
  const self = String((components as { peerId?: unknown }).peerId)
  transport.listenFilter = (addresses) => addresses
  transport.createListener = ({ upgrader }) => {
    const addresses: Address[] = []
    listeners.set(self, upgrader)
    return Object.assign(new EventTarget(), {
      listen: async (address: Address) => void addresses.push(address),
      getAddrs: () => addresses,
      updateAnnounceAddrs: () => {},
      close: async () => void listeners.delete(self),
    }) as never
  }
  transport.dial = async (address, options) => {
    const listener = listeners.get(String(address).split('/').at(-1))
    if (listener === undefined) throw new Error('no node listens there')
    const raw = {
      signal: new AbortController().signal,
      upgrader: { upgradeOutbound: (socket: Socket) => socket },
    }
    const open = () => dial(address, raw as never) as unknown as Promise<Socket>
    const [inbound, outbound] = await dials.run(async () => [await open(), await open()] as const)
    const [connection] = await Promise.all([
      options.upgrader.upgradeOutbound(outbound, options),
      listener.upgradeInbound(
        Object.assign(inbound, { direction: 'inbound', remoteAddr: address.decapsulateCode(P2P_CODE) }),
        { signal: options.signal },
      ),
    ])
    return connection
  }
  return transport
}
