import { eventually } from '@askee/core/testing'
import { type KeyRing, ROTATION_POLICIES } from '../../src/index.ts'

/** Resolves when the key ring has finished the rotations due by `now`. Virtual time does not await disk writes. */
export function waitForKeyRotations(ring: KeyRing, now: number): Promise<void> {
  return eventually(() => {
    const keys = ring.keys()
    return keys.every(({ use, state, notBefore, expires, sequence }) => {
      const { lead, grace } = ROTATION_POLICIES[use]
      const hasNext = keys.some((next) => next.use === use && next.sequence > sequence)
      if (state === 'pre-active') return notBefore > now
      if (state === 'active') return now < expires && (hasNext || now < expires - lead)
      return state === 'destroyed' || (state === 'grace' && now < expires + grace)
    })
  })
}
