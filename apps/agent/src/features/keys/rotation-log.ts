import { AsyncLocalStorage } from 'node:async_hooks'
import type { AuditSink } from '@askee/core'
import type { KeyRing } from '@askee/keys'

/** Why a key was replaced: on schedule, at the user's request, or in an emergency. */
export type RotationCause = 'due' | 'asked' | 'emergency'

export interface RotationLog {
  /** The key ring's audit sink. It forwards each event, and adds `key.rotated` when a key succeeds another. */
  readonly sink: AuditSink
  /** Subscribes to the keys that the ring creates. */
  follow(ring: KeyRing): void
  /** Runs `work`, and records `cause` as the reason for each key that `work` creates. Concurrent operations are not affected. */
  during<T>(cause: RotationCause, work: () => Promise<T>): Promise<T>
}

/**
 * Records each key rotation once in the audit log, with the previous key and the cause. The key ring's own audit events do not
 * suffice: they only say that a key was published, and the ring publishes its keys again after each start.
 */
export function createRotationLog(audit: AuditSink): RotationLog {
  /** Why each new key was created, for the keys whose rotation is not logged yet. */
  const pendingCauses = new Map<string, { cause: RotationCause; ring: KeyRing }>()
  // Tracked per async context, because scheduled and requested rotations can overlap.
  const causes = new AsyncLocalStorage<RotationCause>()

  return {
    sink: {
      async append(event) {
        const kid = event.action === 'key.published' ? String(event.content.kid) : ''
        const pending = pendingCauses.get(kid)
        // An emergency key is no rotation, even when it is published again because the log was full.
        if (pending?.cause === 'emergency') pendingCauses.delete(kid)
        const receipt = await audit.append(event)
        if (pending === undefined || !pendingCauses.has(kid)) return receipt
        const { cause, ring } = pending
        const key = ring.keys().find((one) => one.kid === kid)
        if (key !== undefined && key.previous !== null) {
          const content = { use: key.use, kid, previous: key.previous, cause }
          await audit.append({ action: 'key.rotated', subject: 'system', outcome: 'done', content })
        }
        pendingCauses.delete(kid)
        return receipt
      },
    },
    // Capture the cause now, because another operation may publish the key.
    follow: (ring) =>
      void ring.onMade((_, kid) => pendingCauses.set(kid, { cause: causes.getStore() ?? 'due', ring })),
    during: (cause, work) => causes.run(cause, work),
  }
}
