import {
  Metadata,
  type MetadataKind,
  type Root,
  type Snapshot,
  type Targets,
  type Timestamp,
} from '@tufjs/models'
import { refuse } from './errors.ts'

export interface SignedOf {
  readonly root: Root
  readonly timestamp: Timestamp
  readonly snapshot: Snapshot
  readonly targets: Targets
}
export type RoleName = keyof SignedOf

/**
 * Metadata of one role from its text; not verified yet.
 * @throws AskeeError `update/damaged`
 */
export function openMetadata<R extends RoleName>(role: R, text: string): Metadata<SignedOf[R]> {
  try {
    const metadata = Metadata.fromJSON(role as MetadataKind.Root, JSON.parse(text)) as Metadata<Root>
    const { version, expires } = metadata.signed
    // The library takes any number, and calls a date that is none one that never comes.
    if (!Number.isSafeInteger(version) || version < 1 || Number.isNaN(Date.parse(expires)))
      throw new RangeError(`version ${version}, expires ${expires}`)
    return metadata as Metadata<Root | Timestamp | Snapshot | Targets> as Metadata<SignedOf[R]>
  } catch (cause) {
    throw refuse('update/damaged', `The file of the role ${role} is damaged, or is not TUF metadata.`, cause)
  }
}

/**
 * Whether enough keys that `root` gives the role have signed the metadata.
 * @throws AskeeError `update/signatures`, `update/wrong-role`
 */
export function assertSigned(
  root: Metadata<Root>,
  role: RoleName,
  metadata: Metadata<SignedOf[RoleName]>,
): void {
  const { keys, roles } = root.signed
  const { keyIDs = [], threshold } = roles[role] ?? {}
  try {
    // Two names of one key are one signature.
    const distinct = new Set(keyIDs.map((id) => keys[id]?.keyVal.public))
    if (distinct.size !== keyIDs.length) throw new RangeError('a key has two names')
    root.verifyDelegate(role, metadata)
  } catch (cause) {
    const foreign = Object.keys(metadata.signatures).filter((id) => id in keys && !keyIDs.includes(id))
    const other = Object.keys(roles).find((name) => foreign.some((id) => roles[name]?.keyIDs.includes(id)))
    if (other !== undefined) {
      const text = `The keys of the role ${other} signed for the role ${role}, which is not allowed.`
      throw refuse('update/wrong-role', text, cause)
    }
    const text = `The role ${role} needs ${threshold} valid signatures of its keys and has fewer: this does not come from Askee's maintainers.`
    throw refuse('update/signatures', text, cause)
  }
}
