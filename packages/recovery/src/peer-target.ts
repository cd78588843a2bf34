import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorCode,
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Timers,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import {
  BACKUP_HOSTING_PROTOCOL,
  GENERATION_LISTING_START,
  type HostingOperation,
  MAX_NAMES_PER_MESSAGE,
  objectNamesSchema,
  signBackupAccessTicket,
} from './protocol.ts'
import { MAX_OBJECT_BYTES } from './sealing.ts'
import { type BackupTarget, backupTargetError } from './target.ts'

/** Timeout of a request. It is enough for a piece of 128 KiB at 50 kbit/s. */
const TIMEOUT: Milliseconds = 30_000

export interface PeerTargetComponents {
  readonly mesh: Pick<Mesh, 'self' | 'isConnected' | 'dial' | 'request'>
  readonly clock: Clock
  readonly timers: Timers
}

/** Maximum number of objects in a listing. That many pieces hold about 250 GB. */
const MAX_OBJECTS = 2_000_000

/** Extracts the node ID from a target's name, which is an ID or a multiaddr. Returns undefined for a folder. */
export function getTargetNodeId(target: string): NodeId | undefined {
  return /(?:^|\/p2p\/)(12D3KooW[1-9A-HJ-NP-Za-km-z]{44})$/.exec(target)?.[1] as NodeId | undefined
}

/**
 * A backup target on a peer whose user agreed to host this node's backups.
 * @param target the peer's ID, or a multiaddr that ends with it
 * @param signal aborts all requests
 */
export function openPeerTarget(
  { mesh, clock, timers }: PeerTargetComponents,
  target: string,
  key: Identity,
  signal?: AbortSignal,
): BackupTarget {
  const node = getTargetNodeId(target)
  if (node === undefined) throw backupTargetError(target, 'is neither a computer’s ID nor its address')
  const ticket = signBackupAccessTicket(key, mesh.self, node)
  const ask = async (act: HostingOperation): Promise<Uint8Array> => {
    try {
      // If the address is outdated, the request finds the peer by its ID.
      if (target !== node && !mesh.isConnected(node)) await mesh.dial(target, signal).catch(() => {})
      const options = { timeout: TIMEOUT, maxResponseBytes: MAX_OBJECT_BYTES, ...(signal && { signal }) }
      return await mesh.request(node, BACKUP_HOSTING_PROTOCOL, encode({ ticket, act }), options)
    } catch (error) {
      throw backupTargetError(target, refusalText(error, mesh.self), error)
    }
  }
  const names = async (first: string): Promise<ReadonlySet<string>> => {
    const all = new Set<string>()
    for (let after = first; ;) {
      const page = decode(await ask({ do: 'list', after }), objectNamesSchema, MAX_OBJECT_BYTES)
      for (const name of page) all.add(name)
      const last = page.at(-1)
      // Stop if the page is out of order, or a faulty peer would be queried for ever.
      if (last === undefined || last <= after) return all
      if (all.size > MAX_OBJECTS) throw backupTargetError(target, 'lists more pieces than it can hold')
      after = last
    }
  }
  return {
    name: target,
    list: () => names(''),
    generations: () => names(GENERATION_LISTING_START),
    async get(name) {
      const object = await ask({ do: 'get', name })
      return object.byteLength === 0 ? undefined : object
    },
    async put(name, bytes) {
      const began = clock.monotonic()
      await ask({ do: 'put', name, bytes })
      // Pause for as long as the upload took, which leaves half of the bandwidth to the user.
      await timers.sleep(clock.monotonic() - began, signal)
    },
    async remove(names) {
      for (let at = 0; at < names.length; at += MAX_NAMES_PER_MESSAGE) {
        await ask({ do: 'remove', names: names.slice(at, at + MAX_NAMES_PER_MESSAGE) })
      }
    },
    seesOwner: async () => (await ask({ do: 'sees-owner' })).byteLength > 0,
  }
}

/** Whether a target's error means that the host's quota is used up. */
export function isOverQuota(error: unknown): boolean {
  return error instanceof AskeeError && remoteCode(error.cause) === 'recovery/full'
}

function remoteCode(error: unknown): unknown {
  return error instanceof AskeeError ? (error.details as { code?: unknown }).code : undefined
}

function refusalText(error: unknown, self: NodeId): string {
  const code = remoteCode(error)
  if (code === 'recovery/not-kept') {
    return `keeps nothing for this computer. Its owner has to agree on that computer: askee recovery keep-for ${self}`
  }
  if (code === 'recovery/full') {
    return `has no more room for this computer. Its owner can free space on its disk, or allow more on that computer: askee recovery keep-for ${self} --storage-gb SIZE`
  }
  if (errorCode(error) === 'mesh/unsupported-protocol')
    return 'keeps no backups: it is starting, or its Askee must be updated'
  return `cannot be reached: ${errorText(error)}`
}
