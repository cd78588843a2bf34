import { AskeeError } from '@askee/core'

/** Why an update is rejected: the attacks that the TUF specification lists, and other failures. */
export type UpdateErrorCode =
  /** The metadata has fewer valid signatures than its role requires (TUF's arbitrary software attack). */
  | 'update/signatures'
  /** The metadata was signed with the keys of another role. */
  | 'update/wrong-role'
  /** The metadata is older than a version that this computer has already seen. */
  | 'update/rollback'
  /** The metadata has expired: an attacker or an abandoned mirror may be hiding newer releases. */
  | 'update/freeze'
  /** The metadata files belong to different releases. */
  | 'update/mix-and-match'
  | 'update/endless-data'
  | 'update/slow-retrieval'
  /** A downloaded file does not match its signed hash. */
  | 'update/wrong-file'
  /** The file is not valid TUF metadata. */
  | 'update/damaged'
  | 'update/unreachable'

export function createUpdateError(
  code: UpdateErrorCode,
  text: string,
  cause?: unknown,
): AskeeError<UpdateErrorCode> {
  return new AskeeError(code, text, {}, cause === undefined ? undefined : { cause })
}
