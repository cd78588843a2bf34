import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { AskeeError, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { createIdentity, type Identity } from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { createBlockStore } from '@askee/store'
import { openFolderTarget } from '../folder-target.ts'
import { getTargetNodeId, openPeerTarget, type PeerTargetComponents } from '../peer-target.ts'
import type { BackupTarget } from '../target.ts'

/**
 * Opens a backup target from a peer's ID or address, or from an absolute folder path.
 * @throws AskeeError `recovery/place`
 */
export function openBackupTarget(
  name: string,
  key: Identity,
  components: PeerTargetComponents,
  signal?: AbortSignal,
): BackupTarget {
  if (getTargetNodeId(name) !== undefined) return openPeerTarget(components, name, key, signal)
  if (isAbsolute(name)) return openFolderTarget(name, key.id)
  throw new AskeeError(
    'recovery/place',
    `expected the path of a folder, or a computer’s ID or address, received ${name}`,
  )
}

/** Connections to backup targets, made while no agent is running. Peers are contacted under a temporary identity. */
export interface BackupTargetConnections {
  readonly places: readonly BackupTarget[]
  close(): Promise<void>
}

/**
 * Connects to backup targets without needing a running agent.
 * @param names peer IDs, peer addresses or absolute folder paths
 * @throws AskeeError `recovery/place`
 */
export async function connectToBackupTargets(
  names: readonly string[],
  key: Identity,
): Promise<BackupTargetConnections> {
  // The mesh requires a block store, which stays empty.
  const directory = await mkdtemp(join(tmpdir(), 'askee-visit-'))
  const components = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }
  const mesh = createLibp2pMesh(
    {
      ...components,
      identity: createIdentity(systemRandom),
      blocks: await createBlockStore(components, { directory, maxBytes: 0 }),
    },
    { network: 'public', topics: new Map(), mdns: 'off', upnp: 'off', autonat: 'off', dht: 'client' },
  )
  const close = async (): Promise<void> => {
    await mesh.stop()
    await rm(directory, { recursive: true, force: true })
  }
  try {
    const places = names.map((name) => openBackupTarget(name, key, { ...components, mesh }))
    if (names.some((name) => getTargetNodeId(name) !== undefined)) await mesh.start()
    return { places, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Connects to backup targets for the duration of `use`. */
export async function withBackupTargets<T>(
  names: readonly string[],
  key: Identity,
  use: (targets: readonly BackupTarget[]) => Promise<T>,
): Promise<T> {
  const { places, close } = await connectToBackupTargets(names, key)
  try {
    return await use(places)
  } finally {
    await close()
  }
}
