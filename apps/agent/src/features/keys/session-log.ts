import {
  type AuditSink,
  BoundedMap,
  createTokenBucket,
  errorText,
  getOrInsert,
  type NodeId,
  type TokenBucketLimiter,
} from '@askee/core'
import type { Session, SessionObserver } from '@askee/keys'
import type { SystemPorts } from '../../runtime/context.ts'

/** Entries for one peer. A peer that renews its sessions every five minutes, as under attack, needs 48 an hour at most. */
const ENTRY_RATE = { burst: 60, perSecond: 1 / 60 }
const MAX_PEERS = 20_000

interface SessionLogComponents extends Pick<SystemPorts, 'clock' | 'logger'> {
  readonly audit: AuditSink
  readonly isKnown: (peer: NodeId) => boolean
}

/** Records the hashes of each session with a known peer in the audit log. Unknown peers could fill the disk, so they get none. */
export function createSessionLog({
  audit,
  isKnown,
  clock,
  logger,
}: SessionLogComponents): SessionObserver & { settled(): Promise<unknown> } {
  /** A revocation or an accusation makes a peer unknown before its sessions end, and those sessions matter most. */
  const withKnownPeer = new WeakSet<Session>()
  const quotas = new BoundedMap<NodeId, { readonly take: TokenBucketLimiter; skipped: number }>(MAX_PEERS)
  let lastWrite: Promise<unknown> = Promise.resolve()

  return {
    onUsed(session) {
      if (!withKnownPeer.has(session) && isKnown(session.peer)) withKnownPeer.add(session)
    },
    onClosed(session) {
      const { peer, context, ended = null } = session
      if (!withKnownPeer.has(session) && !isKnown(peer)) return
      const { sent, received } = session.transcripts()
      if (sent.messages + received.messages === 0) return
      const quota = getOrInsert(quotas, peer, () => ({
        take: createTokenBucket(clock, ENTRY_RATE),
        skipped: 0,
      }))
      if (!quota.take()) {
        quota.skipped++
        return
      }
      const content = {
        session: context.sid,
        conversation: context.conv,
        ended,
        sent: sent.messages,
        sentHash: sent.hash,
        received: received.messages,
        receivedHash: received.hash,
        signed: received.signed,
        ...(quota.skipped > 0 && { skipped: quota.skipped }),
      }
      quota.skipped = 0
      lastWrite = audit
        .append({ action: 'session.closed', subject: peer, outcome: 'done', content })
        .catch((error: unknown) =>
          logger.warn({ peer, error: errorText(error) }, 'a session could not be recorded in the audit log'),
        )
    },
    settled: () => lastWrite,
  }
}
