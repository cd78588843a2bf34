import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'

const PACKAGE = join(import.meta.dirname, '..')
const DHT = '@libp2p/kad-dht@16.5.0'
const GOSSIP = '@libp2p/gossipsub@17.2.9'
const RELAY = '@libp2p/circuit-relay-v2@4.2.22'

/** For each patch: the versions whose source it was written against, and the private members that it uses. */
const PATCHES: Record<string, Record<string, string>> = {
  'address-timeout.ts': { 'libp2p@3.6.2': 'transportManager addressDialTimeout' },
  'components.ts': {
    [DHT]: 'ping',
    [RELAY]: 'randomWalk getConnections',
    '@libp2p/autonat@3.0.37': 'randomWalk openConnection',
    '@libp2p/webrtc@8.0.6': 'createInboundAbortSignal upgradeInbound peerConnection',
  },
  'connection-manager.ts': {
    'libp2p@3.6.2':
      'connectionPruner reconnectQueue afterStart acceptIncomingConnection afterUpgradeInbound getConnectionsMap',
  },
  'connection-traffic.ts': { 'libp2p@3.6.2': 'maConn', '@libp2p/webrtc@8.0.6': 'channel' },
  'dht-connections.ts': { [DHT]: 'routingTable routingTableRefresh refreshTable network sendRequest' },
  'dht-discovery.ts': { [DHT]: '_writeReadMessage safeDispatchEvent closestPeers' },
  'dht-rate-limits.ts': { [DHT]: 'rpc handlers' },
  'gossip-crowds.ts': { [GOSSIP]: 'topics backoff heartbeat selectPeersToForward createOutboundStream' },
  'gossip-interop.ts': { [GOSSIP]: 'gossipTracer seenCache sendRpc' },
  'gossip-streams.ts': { [GOSSIP]: 'protocols streamsOutbound onPeerConnected' },
  'noise.ts': { '@chainsafe/libp2p-noise@17.0.0': 'crypto decoder lengthDecoder' },
  'private-addresses.ts': {
    [DHT]: 'rpc handleMessage',
    [RELAY]: 'makeReservation',
    '@libp2p/identify@4.1.23': 'getAddresses getConnections',
  },
  'relay-routing-table.ts': { [DHT]: 'routingTable closestPeers kb root peers left right kadId' },
  'relay-server.ts': { [RELAY]: 'reservationStore handleConnect stopHop' },
  'relay-transport.ts': { [RELAY]: 'onStop' },
  'ssdp.ts': { '@achingbrain/ssdp@4.2.4': 'abortController parseSsdpMessage' },
  'tcp.ts': { '@libp2p/tcp@11.0.37': '_connect' },
  'webrtc-messages.ts': { '@libp2p/webrtc@8.0.6': '_sendMessage' },
  'webrtc-signaling.ts': { '@libp2p/webrtc@8.0.6': '_onProtocol' },
  'websocket.ts': { '@libp2p/websockets@10.1.31': '_connect server wsServer onWsServerConnection' },
  'window-updates.ts': {
    '@libp2p/yamux@8.0.16':
      'recvWindow recvWindowCapacity maxStreamWindowSize onData sendWindowUpdate sendFrame streamId',
  },
  'yamux.ts': { '@libp2p/yamux@8.0.16': 'sendGoAway' },
}

function readLibrary(name: string) {
  const folder = [PACKAGE, join(PACKAGE, '../..')]
    .map((at) => join(at, 'node_modules', name))
    .find(existsSync) as string
  const files = readdirSync(join(folder, 'dist/src'), { recursive: true, encoding: 'utf8' })
  const code = files
    .filter((file) => file.endsWith('.js'))
    .map((file) => readFileSync(join(folder, 'dist/src', file), 'utf8'))
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  return { version, names: new Set(code.join('\n').match(/\w+/g)) }
}

describe("the patches of libp2p's internals", () => {
  it('NET-1 are all listed here', () => {
    expect(readdirSync(join(PACKAGE, 'src/patches')).sort()).toEqual(Object.keys(PATCHES))
  })

  it.for(Object.entries(PATCHES))('NET-1 %s fits the installed libraries', ([patch, libraries]) => {
    for (const [library, members] of Object.entries(libraries)) {
      const name = library.slice(0, library.lastIndexOf('@'))
      const { version, names } = readLibrary(name)
      expect(
        members.split(' ').filter((member) => !names.has(member)),
        `members that ${name} no longer has`,
      ).toEqual([])
      expect(`${name}@${version}`, `compare ${patch} with the new source, then update this table`).toBe(
        library,
      )
    }
  })
})
