import { type BlockStore, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { createDomainDiscovery, createInvitationService, isDomainLike } from '@askee/discovery'
import { createIdentity } from '@askee/keys'
import { createLibp2pMesh, proxyFromEnvironment } from '@askee/network'

const ports = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }

/** The mesh looks up a block's size before it serves the block, and this node fetches none. */
const NO_BLOCKS: Pick<BlockStore, 'sizeOf'> = { sizeOf: async () => undefined }

/**
 * Opens a link, page address or domain as an agent does. A fleet's server has no agent, so a temporary node that listens nowhere
 * resolves short links. The caller must verify the manifest.
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function fetchInvitation(
  text: string,
): Promise<{ manifest: string; peers: readonly string[]; secret?: string | undefined; stun?: string }> {
  const mesh = createLibp2pMesh(
    { ...ports, identity: createIdentity(systemRandom), blocks: NO_BLOCKS as BlockStore },
    {
      network: 'public',
      upnp: 'off',
      autonat: 'off',
      listen: [],
      mdns: 'off',
      dht: 'client',
      minimumPeers: 0,
      topics: new Map(),
      proxy: proxyFromEnvironment(),
    },
  )
  const invitations = createInvitationService({
    ...ports,
    mesh: { ...mesh, dial: (address) => mesh.start().then(() => mesh.dial(address)) },
    memory: { read: () => undefined, write() {} },
    answerTo: () => 'none',
  })
  // Any QR code may contain a web address, and reading one must not contact its host.
  const found =
    isDomainLike(text) && !text.includes('://')
      ? await createDomainDiscovery(ports).invitation(text)
      : { link: text, peers: [] }
  const { manifest, peers, secret, stun } = await invitations.open(found.link).finally(() => mesh.stop())
  return {
    manifest,
    peers: [...new Set([...found.peers.slice(0, 2), ...peers])],
    ...(secret && { secret }),
    ...(stun && { stun }),
  }
}
