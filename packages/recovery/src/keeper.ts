import { mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError, decode, encode, type Mesh, type MeshRequest, type NodeId } from '@askee/core'
import { signerOf } from '@askee/keys'
import { fileDiskBytes, measureAllocationUnit } from '@askee/store'
import { folderPlace, keyOfFolder } from './folder-place.ts'
import { isNote } from './place.ts'
import {
  GENERATIONS,
  isTicket,
  KEEPING,
  KEEPING_LIMITS,
  type KeepingAct,
  MAX_NAMES,
  requestSchema,
} from './protocol.ts'

export type KeeperErrorCode = 'recovery/not-kept' | 'recovery/full'

/** What this machine keeps for one other node. */
export interface Kept {
  readonly node: NodeId
  readonly bytes: number
  readonly maxBytes: number
}

export interface KeeperComponents {
  readonly mesh: Pick<Mesh, 'self' | 'handle' | 'peers'>
  /** Only this keeper writes there. */
  readonly folder: string
}

/**
 * Keeps backups of other nodes, for those alone whom this machine's person named, and within the room that it gave each. They are
 * sealed by their owners. Whoever has a node's recovery key may read and list, from any node: that is the way back. Only the node itself
 * may write; a standby leaves notes.
 */
export interface Keeper {
  /** @param allowed bytes at most, by node */
  start(allowed: ReadonlyMap<NodeId, number>): Promise<void>
  /** With 0 all that is kept for the node is erased. */
  allow(node: NodeId, maxBytes: number): Promise<void>
  list(): readonly Kept[]
  stop(): void
}

const SMALL_NOTE_BYTES = 4096

interface Room {
  maxBytes: number
  bytes: number
  /** Recovery keys that the node used. */
  readonly keys: Set<NodeId>
  /** The node's folder and the subdirectories that `bytes` includes. */
  readonly directories: Set<string>
  readonly allocationUnit: number
}

export function createKeeper({ mesh, folder }: KeeperComponents): Keeper {
  const rooms = new Map<NodeId, Room>()
  let end = (): void => {}
  const folderOf = (node: NodeId): string => join(folder, node)
  /** Tried again where something is written meanwhile. */
  const erase = (node: NodeId): Promise<void> =>
    rm(folderOf(node), { recursive: true, force: true, maxRetries: 10 })

  /** For whom the backups of this key are kept. */
  const ownerOf = (key: NodeId, from: NodeId): NodeId | undefined =>
    rooms.has(from) ? from : [...rooms].find(([, { keys }]) => keys.has(key))?.[0]

  const answer = async ({ from, body }: MeshRequest): Promise<Uint8Array> => {
    const { ticket, act } = decode(body, requestSchema, KEEPING_LIMITS.maxRequestBytes)
    const key = signerOf(ticket)
    // Strangers are refused before their signature is looked at.
    const owner = ownerOf(key, from)
    const room = owner === undefined ? undefined : rooms.get(owner)
    if (owner === undefined || room === undefined || !isTicket(ticket, from, mesh.self)) throw notKept()
    if (act.do === 'sees-owner') {
      return Uint8Array.from(owner !== from && mesh.peers().includes(owner) ? [1] : [])
    }
    const isWriting = act.do === 'remove' || (act.do === 'put' && !isNote(act.name))
    if (isWriting && owner !== from) throw notKept()
    if (act.do === 'put') room.keys.add(key)
    const answered = await carryOut(act, folderPlace(folderOf(owner), key), room)
    if (act.do !== 'put' || rooms.has(owner)) return answered
    // The person said meanwhile that nothing is kept any more.
    await erase(owner)
    throw notKept()
  }

  return {
    async start(allowed) {
      for (const [node, maxBytes] of allowed) {
        await mkdir(folderOf(node), { recursive: true, mode: 0o700 })
        rooms.set(node, { maxBytes, ...(await contentsOf(folderOf(node))) })
      }
      end = mesh.handle(KEEPING, KEEPING_LIMITS, answer)
    },
    async allow(node, maxBytes) {
      if (maxBytes === 0) {
        rooms.delete(node)
        await erase(node)
        return
      }
      await mkdir(folderOf(node), { recursive: true, mode: 0o700 })
      const contents = rooms.get(node) ?? (await contentsOf(folderOf(node)))
      // An existing object is kept, because writes in progress update it.
      rooms.set(node, Object.assign(rooms.get(node) ?? contents, { maxBytes }))
    },
    list: () => [...rooms].map(([node, { bytes, maxBytes }]) => ({ node, bytes, maxBytes })),
    stop: () => end(),
  }
}

async function carryOut(
  act: Exclude<KeepingAct, { do: 'sees-owner' }>,
  place: ReturnType<typeof folderPlace>,
  room: Room,
): Promise<Uint8Array> {
  const nothing = new Uint8Array(0)
  switch (act.do) {
    case 'list': {
      const all = await (act.after < GENERATIONS ? place.list() : place.generations())
      const names = [...all].filter((name) => name > act.after)
      return encode(names.sort().slice(0, MAX_NAMES))
    }
    case 'get':
      return (await place.get(act.name)) ?? nothing
    case 'put': {
      const path = place.pathOf(act.name)
      const replaced = await diskBytesOf(path, room.allocationUnit)
      // A note never creates a directory.
      const directories = isNote(act.name) ? [] : missingDirectories(path, room.directories)
      const directoryBytes = directories.length * fileDiskBytes(1, room.allocationUnit)
      const more = fileDiskBytes(act.bytes.byteLength, room.allocationUnit) - replaced
      // A node ends that cannot renew its word, and no standby takes over: not for want of some bytes.
      const isSmallNote = isNote(act.name) && act.bytes.byteLength <= SMALL_NOTE_BYTES
      if (!isSmallNote && room.bytes + more + directoryBytes > room.maxBytes) {
        throw new AskeeError('recovery/full', `expected at most ${room.maxBytes} bytes in all`)
      }
      // Before it is written: several may come at once.
      room.bytes += more + directoryBytes
      for (const directory of directories) room.directories.add(directory)
      await place.put(act.name, act.bytes).catch((error: unknown) => {
        room.bytes -= more
        throw error
      })
      return nothing
    }
    case 'remove':
      for (const name of act.names) {
        const bytes = await diskBytesOf(place.pathOf(name), room.allocationUnit)
        await place.remove([name])
        room.bytes -= bytes
      }
      return nothing
  }
}

/** Measures what a node already stores in its folder. */
async function contentsOf(folder: string): Promise<Omit<Room, 'maxBytes'>> {
  const allocationUnit = await measureAllocationUnit(folder)
  const directories = new Set([folder])
  let bytes = 0
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isDirectory()) directories.add(path)
    bytes += entry.isDirectory() ? fileDiskBytes(1, allocationUnit) : await diskBytesOf(path, allocationUnit)
  }
  return { bytes, keys: new Set((await readdir(folder)).map(keyOfFolder)), directories, allocationUnit }
}

/** The disk space of a file, or 0 if it does not exist. */
async function diskBytesOf(path: string, allocationUnit: number): Promise<number> {
  const found = await stat(path).catch(() => undefined)
  return found === undefined ? 0 : fileDiskBytes(found.size, allocationUnit)
}

/** The directories above `path` that writing it would create. One of its ancestors must be in `existing`. */
function missingDirectories(path: string, existing: ReadonlySet<string>): string[] {
  const parent = dirname(path)
  return existing.has(parent) ? [] : [parent, ...missingDirectories(parent, existing)]
}

function notKept(): AskeeError {
  return new AskeeError('recovery/not-kept', 'no backups of this node are kept here')
}
