import { mkdir, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError, decode, encode, isDiskFull, type Mesh, type MeshRequest, type NodeId } from '@askee/core'
import { readDocumentSigner } from '@askee/keys'
import { fileDiskBytes, measureAllocationUnit } from '@askee/store'
import { type FolderTarget, keyIdFromFolderName, openFolderTarget } from './folder-target.ts'
import {
  BACKUP_HOSTING_LIMITS,
  BACKUP_HOSTING_PROTOCOL,
  GENERATION_LISTING_START,
  type HostingOperation,
  hostingRequestSchema,
  isValidBackupTicket,
  MAX_NAMES_PER_MESSAGE,
} from './protocol.ts'
import { isFailoverRecordName } from './target.ts'

export type BackupHostErrorCode = 'recovery/not-kept' | 'recovery/full'

/** Disk usage and quota of the backups hosted for one node. */
export interface HostedBackupUsage {
  readonly node: NodeId
  readonly bytes: number
  readonly maxBytes: number
}

export interface BackupHostComponents {
  readonly mesh: Pick<Mesh, 'self' | 'handle' | 'isConnected'>
  /** The folder that stores the hosted backups. Nothing else may write to it. */
  readonly folder: string
}

/**
 * Hosts encrypted backups for the nodes that the user allowed, with a quota for each node.
 * Any peer that has a node's recovery key may list and read that node's backups in order to restore them. Only the node itself
 * may write backups. The node's standby may write only failover records.
 */
export interface BackupHost {
  /** Starts serving, with the given quota in bytes for each node. */
  start(allowed: ReadonlyMap<NodeId, number>): Promise<void>
  /** Sets the quota of a node. A quota of 0 deletes its backups. */
  allow(node: NodeId, maxBytes: number): Promise<void>
  list(): readonly HostedBackupUsage[]
  stop(): void
}

const SMALL_RECORD_BYTES = 4096

interface Quota {
  maxBytes: number
  bytes: number
  /** IDs of the recovery keys that the node has used. */
  readonly keys: Set<NodeId>
  /** The directories whose own disk space is already counted in `bytes`. */
  readonly directories: Set<string>
  readonly allocationUnit: number
}

export function createBackupHost({ mesh, folder }: BackupHostComponents): BackupHost {
  const quotas = new Map<NodeId, Quota>()
  let end = (): void => {}
  const folderOf = (node: NodeId): string => join(folder, node)
  /** Deletes a node's backups. The deletion is retried, because a write may be in progress. */
  const erase = (node: NodeId): Promise<void> =>
    rm(folderOf(node), { recursive: true, force: true, maxRetries: 10 })

  /** The node whose backups a request refers to: the sender if it has a quota, otherwise the node that used this recovery key. */
  const ownerOf = (key: NodeId, from: NodeId): NodeId | undefined =>
    quotas.has(from) ? from : [...quotas].find(([, { keys }]) => keys.has(key))?.[0]

  const answer = async ({ from, body }: MeshRequest): Promise<Uint8Array> => {
    const { ticket, act } = decode(body, hostingRequestSchema, BACKUP_HOSTING_LIMITS.maxRequestBytes)
    const key = readDocumentSigner(ticket)
    // Unknown peers are rejected before the signature is verified.
    const owner = ownerOf(key, from)
    const quota = owner === undefined ? undefined : quotas.get(owner)
    if (owner === undefined || quota === undefined || !isValidBackupTicket(ticket, from, mesh.self))
      throw notHosted()
    if (act.do === 'sees-owner') return Uint8Array.from(owner !== from && mesh.isConnected(owner) ? [1] : [])
    const isWriting = act.do === 'remove' || (act.do === 'put' && !isFailoverRecordName(act.name))
    if (isWriting && owner !== from) throw notHosted()
    if (act.do === 'put') quota.keys.add(key)
    const answered = await execute(act, openFolderTarget(folderOf(owner), key), quota)
    if (act.do !== 'put' || quotas.has(owner)) return answered
    // The user withdrew the quota during the write.
    await erase(owner)
    throw notHosted()
  }

  return {
    async start(allowed) {
      for (const [node, maxBytes] of allowed) {
        await mkdir(folderOf(node), { recursive: true, mode: 0o700 })
        quotas.set(node, { maxBytes, ...(await contentsOf(folderOf(node))) })
      }
      end = mesh.handle(BACKUP_HOSTING_PROTOCOL, BACKUP_HOSTING_LIMITS, answer)
    },
    async allow(node, maxBytes) {
      if (maxBytes === 0) {
        quotas.delete(node)
        await erase(node)
        return
      }
      await mkdir(folderOf(node), { recursive: true, mode: 0o700 })
      const contents = quotas.get(node) ?? (await contentsOf(folderOf(node)))
      // Update the existing quota in place, because writes in progress refer to it.
      quotas.set(node, Object.assign(quotas.get(node) ?? contents, { maxBytes }))
    },
    list: () => [...quotas].map(([node, { bytes, maxBytes }]) => ({ node, bytes, maxBytes })),
    stop: () => end(),
  }
}

async function execute(
  act: Exclude<HostingOperation, { do: 'sees-owner' }>,
  target: FolderTarget,
  quota: Quota,
): Promise<Uint8Array> {
  const nothing = new Uint8Array(0)
  switch (act.do) {
    case 'list': {
      const all = await (act.after < GENERATION_LISTING_START ? target.list() : target.generations())
      const names = [...all].filter((name) => name > act.after)
      return encode(names.sort().slice(0, MAX_NAMES_PER_MESSAGE))
    }
    case 'get':
      return (await target.get(act.name)) ?? nothing
    case 'put': {
      const path = target.pathOf(act.name)
      const replaced = await diskBytesOf(path, quota.allocationUnit)
      // A control record never creates a directory.
      const directories = isFailoverRecordName(act.name) ? [] : missingDirectories(path, quota.directories)
      const directoryBytes = directories.length * fileDiskBytes(1, quota.allocationUnit)
      const more = fileDiskBytes(act.bytes.byteLength, quota.allocationUnit) - replaced
      // Small control records are exempt from the quota: a full host must not stop the primary or block a failover.
      const isSmallRecord = isFailoverRecordName(act.name) && act.bytes.byteLength <= SMALL_RECORD_BYTES
      if (!isSmallRecord && quota.bytes + more + directoryBytes > quota.maxBytes) {
        throw new AskeeError('recovery/full', `expected at most ${quota.maxBytes} bytes in all`)
      }
      // Reserve the space before writing, because puts run concurrently.
      quota.bytes += more + directoryBytes
      for (const directory of directories) quota.directories.add(directory)
      await target.put(act.name, act.bytes).catch((error: unknown) => {
        quota.bytes -= more
        throw isDiskFull(error) ? new AskeeError('recovery/full', 'the disk is too full') : error
      })
      return nothing
    }
    case 'remove':
      for (const name of act.names) {
        const bytes = await diskBytesOf(target.pathOf(name), quota.allocationUnit)
        await target.remove([name])
        quota.bytes -= bytes
      }
      return nothing
  }
}

/** Measures what a node already stores in its folder. */
async function contentsOf(folder: string): Promise<Omit<Quota, 'maxBytes'>> {
  const allocationUnit = await measureAllocationUnit(folder)
  const directories = new Set([folder])
  let bytes = 0
  for (const entry of await readdir(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isDirectory()) directories.add(path)
    bytes += entry.isDirectory() ? fileDiskBytes(1, allocationUnit) : await diskBytesOf(path, allocationUnit)
  }
  const keys = new Set((await readdir(folder)).map(keyIdFromFolderName))
  return { bytes, keys, directories, allocationUnit }
}

/** The disk space of a file, or 0 if it does not exist. */
async function diskBytesOf(path: string, allocationUnit: number): Promise<number> {
  const found = await stat(path).catch(() => undefined)
  return found === undefined ? 0 : fileDiskBytes(found.size, allocationUnit)
}

/** Lists the parent directories that writing `path` would create. `existing` must contain at least one ancestor of `path`. */
function missingDirectories(path: string, existing: ReadonlySet<string>): string[] {
  const parent = dirname(path)
  return existing.has(parent) ? [] : [parent, ...missingDirectories(parent, existing)]
}

function notHosted(): AskeeError {
  return new AskeeError('recovery/not-kept', 'no backups of this computer are kept here')
}
