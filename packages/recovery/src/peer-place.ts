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
import { type Place, placeError } from './place.ts'
import { GENERATIONS, KEEPING, type KeepingAct, MAX_NAMES, namesSchema, signTicket } from './protocol.ts'
import { MAX_OBJECT_BYTES } from './sealing.ts'

/** A piece over a slow line: 128 KiB at 50 kbit/s. */
const TIMEOUT: Milliseconds = 30_000

export interface PeerPlaceComponents {
  readonly mesh: Pick<Mesh, 'self' | 'peers' | 'dial' | 'request'>
  readonly clock: Clock
  readonly timers: Timers
}

/** 250 GB of them. */
const MAX_OBJECTS = 2_000_000

/** The node in the text of a place: its id, or an address that ends with it. Undefined for a folder. */
export function nodeOfPlace(place: string): NodeId | undefined {
  return /(?:^|\/p2p\/)(12D3KooW[1-9A-HJ-NP-Za-km-z]{44})$/.exec(place)?.[1] as NodeId | undefined
}

/**
 * A peer whose person agreed to keep backups of this node.
 * @param place id of the node, or an address that ends with it
 * @param signal ends whatever is asked of it
 */
export function peerPlace(
  { mesh, clock, timers }: PeerPlaceComponents,
  place: string,
  key: Identity,
  signal?: AbortSignal,
): Place {
  const node = nodeOfPlace(place)
  if (node === undefined) throw placeError(place, 'is neither a node nor its address')
  const ticket = signTicket(key, mesh.self, node)
  const ask = async (act: KeepingAct): Promise<Uint8Array> => {
    try {
      // Where nobody answers any more, the request looks for the node by its id.
      if (place !== node && !mesh.peers().includes(node)) await mesh.dial(place, signal).catch(() => {})
      const options = { timeout: TIMEOUT, maxResponseBytes: MAX_OBJECT_BYTES, ...(signal && { signal }) }
      return await mesh.request(node, KEEPING, encode({ ticket, act }), options)
    } catch (error) {
      throw placeError(place, refusalText(error, mesh.self), error)
    }
  }
  const names = async (first: string): Promise<ReadonlySet<string>> => {
    const all = new Set<string>()
    for (let after = first; ; ) {
      const page = decode(await ask({ do: 'list', after }), namesSchema, MAX_OBJECT_BYTES)
      for (const name of page) all.add(name)
      const last = page.at(-1)
      // One that answers out of order would be asked for ever.
      if (last === undefined || last <= after) return all
      if (all.size > MAX_OBJECTS) throw placeError(place, 'lists more pieces than it can hold')
      after = last
    }
  }
  return {
    name: place,
    list: () => names(''),
    generations: () => names(GENERATIONS),
    async get(name) {
      const object = await ask({ do: 'get', name })
      return object.byteLength === 0 ? undefined : object
    },
    async put(name, bytes) {
      const began = clock.monotonic()
      await ask({ do: 'put', name, bytes })
      // Half of the line stays free for whoever sits at this machine.
      await timers.sleep(clock.monotonic() - began, signal)
    },
    async remove(names) {
      for (let at = 0; at < names.length; at += MAX_NAMES) {
        await ask({ do: 'remove', names: names.slice(at, at + MAX_NAMES) })
      }
    },
    seesOwner: async () => (await ask({ do: 'sees-owner' })).byteLength > 0,
  }
}

function refusalText(error: unknown, self: NodeId): string {
  const code = error instanceof AskeeError ? (error.details as { code?: unknown }).code : undefined
  if (code === 'recovery/not-kept') {
    return `keeps nothing for this node. Its owner has to agree on that computer: askee recovery keep-for ${self}`
  }
  if (code === 'recovery/full') {
    return `has no more room for this node. Its owner can allow more on that computer: askee recovery keep-for ${self} --storage-gb SIZE`
  }
  if (errorCode(error) === 'mesh/unsupported-protocol') return 'runs an older version, which keeps no backups'
  return `cannot be reached: ${errorText(error)}`
}
