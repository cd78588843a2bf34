import type { MetadataKind, Root, Snapshot, Targets, Timestamp } from '@tufjs/models'
import { Metadata } from '@tufjs/models'
import { createUpdateError } from './errors.ts'

export interface MetadataTypeByRole {
  readonly root: Root
  readonly timestamp: Timestamp
  readonly snapshot: Snapshot
  readonly targets: Targets
}
export type RoleName = keyof MetadataTypeByRole
export type RoleMetadata = Metadata<MetadataTypeByRole[RoleName]>

/**
 * Parses a role's metadata without verifying its signatures.
 * @throws AskeeError `update/damaged`
 */
export function parseMetadata<R extends RoleName>(role: R, text: string): Metadata<MetadataTypeByRole[R]> {
  try {
    const metadata = Metadata.fromJSON(role as MetadataKind.Root, JSON.parse(text)) as Metadata<Root>
    const { version, expires } = metadata.signed
    // The library accepts any version number, and treats an invalid date as never expiring.
    if (!Number.isSafeInteger(version) || version < 1 || Number.isNaN(Date.parse(expires)))
      throw new RangeError(`version ${version}, expires ${expires}`)
    return metadata as RoleMetadata as Metadata<MetadataTypeByRole[R]>
  } catch (cause) {
    const message = `The file of the role ${role} is damaged, or is not TUF metadata.`
    throw createUpdateError('update/damaged', message, cause)
  }
}

/**
 * Checks that the metadata meets the signature threshold that `root` sets for the role.
 * @throws AskeeError `update/signatures`, `update/wrong-role`
 */
export function assertSigned(root: Metadata<Root>, role: RoleName, metadata: RoleMetadata): void {
  const { keys, roles } = root.signed
  const { keyIDs = [], threshold } = roles[role] ?? {}
  try {
    // One key under two IDs must not count as two signatures.
    const distinct = new Set(keyIDs.map((id) => keys[id]?.keyVal.public))
    if (distinct.size !== keyIDs.length) throw new RangeError('a key has two names')
    root.verifyDelegate(role, metadata)
  } catch (cause) {
    const foreign = Object.keys(metadata.signatures).filter((id) => id in keys && !keyIDs.includes(id))
    const other = Object.keys(roles).find((name) => foreign.some((id) => roles[name]?.keyIDs.includes(id)))
    if (other !== undefined) {
      const text = `The keys of the role ${other} signed for the role ${role}, which is not allowed.`
      throw createUpdateError('update/wrong-role', text, cause)
    }
    const text = `The role ${role} needs ${threshold} valid signatures of its keys and has fewer: this does not come from Askee's maintainers.`
    throw createUpdateError('update/signatures', text, cause)
  }
}
