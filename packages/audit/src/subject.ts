import { createHmac, createSecretKey, type KeyObject } from 'node:crypto'

/** Maps a subject to the keyed hash under which it is indexed. */
export type SubjectTags = (subject: string) => string

/** @param key 32 bytes; imported once, because that costs more than computing a tag */
export function subjectTags(key: Uint8Array): SubjectTags {
  const secret: KeyObject = createSecretKey(key)
  return (subject) => createHmac('sha256', secret).update(subject).digest('hex')
}
