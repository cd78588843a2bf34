import { createHmac, createSecretKey, type KeyObject } from 'node:crypto'

/** Maps an audit subject to the HMAC that stands for it in the database. */
export type SubjectTags = (subject: string) => string

/** Returns a function that pseudonymizes subjects with HMAC-SHA-256 under the 32-byte `key`. */
export function subjectTags(key: Uint8Array): SubjectTags {
  const secret: KeyObject = createSecretKey(key)
  return (subject) => createHmac('sha256', secret).update(subject).digest('hex')
}
