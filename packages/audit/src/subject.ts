import { createHmac, createSecretKey, type KeyObject } from 'node:crypto'

/** Maps an audit subject to the HMAC that stands for it in the database. */
export type SubjectHasher = (subject: string) => string

/** Returns a function that pseudonymizes subjects with HMAC-SHA-256 under the 32-byte `key`. */
export function createSubjectHasher(key: Uint8Array): SubjectHasher {
  const secret: KeyObject = createSecretKey(key)
  return (subject) => createHmac('sha256', secret).update(subject).digest('hex')
}
