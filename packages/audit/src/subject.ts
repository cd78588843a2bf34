import { createHmac, createSecretKey } from 'node:crypto'

/** Returns a function that pseudonymizes subjects for the database, with HMAC-SHA-256 under the 32-byte `key`. */
export function createSubjectHasher(key: Uint8Array): (subject: string) => string {
  const secret = createSecretKey(key)
  return (subject) => createHmac('sha256', secret).update(subject).digest('hex')
}
