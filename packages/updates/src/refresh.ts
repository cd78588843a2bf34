import { digestOf, utf8 } from '@askee/core'
import type { Metadata, MetaFile, Root, Targets } from '@tufjs/models'
import { z } from 'zod'
import { createUpdateError } from './errors.ts'
import { assertSigned, parseMetadata, type RoleMetadata, type RoleName } from './metadata.ts'
import type { ReleaseRepository } from './repository.ts'

/** Maximum size of each role's metadata, as in TUF's reference clients. */
const MAX_BYTES: Readonly<Record<RoleName, number>> = {
  root: 512_000,
  timestamp: 16_384,
  snapshot: 2_000_000,
  targets: 5_000_000,
}
const MAX_ROOTS = 256
const ONLINE_ROLES = ['timestamp', 'snapshot'] as const
type OnlineRole = (typeof ONLINE_ROLES)[number]

/** The signed metadata that this computer already trusts. It is stored to prevent rollback to an older release. */
export const trustedSchema = z.strictObject({
  /** Digests of all versions of the root metadata up to the current one. An installed release may ship with any of them. */
  line: z.array(z.string().length(64)).max(10_000),
  root: z.string(),
  timestamp: z.string().optional(),
  snapshot: z.string().optional(),
})
export type TrustedMetadata = z.output<typeof trustedSchema>
const NO_ONLINE_METADATA = { timestamp: undefined, snapshot: undefined }

/**
 * Returns the metadata from which an update check starts. That is the stored metadata `known` if its root is `root` or a
 * successor of `root`. Otherwise the check starts from `root`.
 * @param root the root metadata that ships with the installed release
 */
export function initialTrustedMetadata(root: string, known: TrustedMetadata | undefined): TrustedMetadata {
  const digest = digestOf(utf8(root))
  // The stored timestamp and snapshot of another chain are used only if the new root's keys signed them.
  return known?.line.includes(digest) === true ? known : { ...known, line: [digest], root }
}

/**
 * Runs the TUF client workflow (specification 1.0, section 5) and returns the verified targets metadata.
 * @param now the wall-clock time, fixed for the whole workflow
 * @param remember called with the metadata trusted so far after each step, so that progress persists if a later step fails
 * @throws AskeeError with a distinct `update/*` code for each attack
 */
export async function refreshMetadata(
  repository: ReleaseRepository,
  known: TrustedMetadata,
  now: number,
  remember: (trusted: TrustedMetadata) => void,
): Promise<Targets> {
  let trusted = known
  const trust = (more: Partial<TrustedMetadata>): void => {
    trusted = { ...trusted, ...more }
    remember(trusted)
  }
  const read = async (role: RoleName, version?: number): Promise<Buffer> => {
    const path = `metadata/${version === undefined ? '' : `${version}.`}${role}.json`
    const bytes = await repository.read(path, MAX_BYTES[role])
    if (bytes !== undefined) return bytes
    const text = `There is no ${path}: this place has no releases, or a part of it is missing.`
    throw createUpdateError('update/unreachable', text)
  }
  /** Reads and verifies the file that the timestamp or snapshot metadata lists as `meta`. */
  const readListed = async <R extends 'snapshot' | 'targets'>(role: R, meta: MetaFile) => {
    const bytes = await read(role, meta.version)
    const mixed = `The file of the role ${role} is not the one that was published with the others: somebody is mixing releases, or one is being copied there just now.`
    try {
      meta.verify(bytes)
    } catch (cause) {
      throw createUpdateError('update/mix-and-match', mixed, cause)
    }
    const text = bytes.toString()
    const metadata = parseMetadata(role, text)
    assertSigned(root, role, metadata)
    if (metadata.signed.version !== meta.version) throw createUpdateError('update/mix-and-match', mixed)
    return { metadata, text }
  }
  const assertFresh = (role: RoleName, { signed }: RoleMetadata): void => {
    if (!signed.isExpired(new Date(now))) return
    const text = `The metadata at this place expired at ${signed.expires} (${role}): somebody may be hiding newer releases from you. Check your computer's clock, and try again later or from another place.`
    throw createUpdateError('update/freeze', text)
  }

  let root = parseMetadata('root', trusted.root)
  assertSigned(root, 'root', root)
  for (let count = 0; count < MAX_ROOTS; count++) {
    const version = root.signed.version + 1
    const bytes = await repository.read(`metadata/${version}.root.json`, MAX_BYTES.root)
    if (bytes === undefined) break
    const next = parseMetadata('root', bytes.toString())
    assertSigned(root, 'root', next)
    assertSigned(next, 'root', next)
    if (next.signed.version !== version) {
      const text = `This place gives root ${next.signed.version} for root ${version}: somebody is serving you older keys.`
      throw createUpdateError('update/rollback', text)
    }
    // Step 5.3.11. It is stored together with the root, so that a refresh that fails later cannot skip it.
    const discarded = hasOtherOnlineKeys(root.signed, next.signed) && NO_ONLINE_METADATA
    root = next
    trust({ root: bytes.toString(), line: [...trusted.line, digestOf(bytes)], ...discarded })
  }
  assertFresh('root', root)

  // The stored files may predate a root that came with a new release and so did not pass through the loop above.
  const stored = {
    timestamp: storedIfSigned(root, 'timestamp', trusted.timestamp),
    snapshot: storedIfSigned(root, 'snapshot', trusted.snapshot),
  }
  const isStale = ONLINE_ROLES.some((role) => trusted[role] !== undefined && stored[role] === undefined)
  if (isStale) trust(NO_ONLINE_METADATA)
  const previous = isStale ? undefined : stored

  const timestampBytes = await read('timestamp')
  const timestamp = parseMetadata('timestamp', timestampBytes.toString())
  assertSigned(root, 'timestamp', timestamp)
  const before = previous?.timestamp?.signed
  const { snapshotMeta } = timestamp.signed
  assertNotOlder('timestamp', timestamp.signed.version, before?.version)
  assertNotOlder('snapshot', snapshotMeta.version, before?.snapshotMeta.version)
  assertFresh('timestamp', timestamp)
  trust({ timestamp: timestampBytes.toString() })

  const { metadata: snapshot, text: snapshotText } = await readListed('snapshot', snapshotMeta)
  const meta = snapshot.signed.meta['targets.json']
  if (meta === undefined)
    throw createUpdateError('update/damaged', 'The file of the role snapshot names no releases.')
  assertNotOlder('targets', meta.version, previous?.snapshot?.signed.meta['targets.json']?.version)
  assertFresh('snapshot', snapshot)
  trust({ snapshot: snapshotText })

  const { metadata: targets } = await readListed('targets', meta)
  assertFresh('targets', targets)
  return targets.signed
}

/**
 * Whether the timestamp or snapshot keys were rotated. If so, the stored timestamp and snapshot must be discarded. Someone who
 * stole the old keys may have signed very high version numbers, which would block all honest updates (a fast-forward attack).
 */
function hasOtherOnlineKeys(before: Root, after: Root): boolean {
  const keysOf = (root: Root, role: RoleName) => root.roles[role]?.keyIDs.toSorted().join()
  return ONLINE_ROLES.some((role) => keysOf(before, role) !== keysOf(after, role))
}

function storedIfSigned<R extends OnlineRole>(root: Metadata<Root>, role: R, text: string | undefined) {
  if (text === undefined) return undefined
  try {
    const metadata = parseMetadata<R>(role, text)
    assertSigned(root, role, metadata)
    return metadata
  } catch {
    return undefined
  }
}

function assertNotOlder(role: RoleName, version: number, seen = 0): void {
  if (version >= seen) return
  const text = `This place offers version ${version} of the role ${role}, and this computer has seen version ${seen}: somebody is serving you an older release.`
  throw createUpdateError('update/rollback', text)
}
