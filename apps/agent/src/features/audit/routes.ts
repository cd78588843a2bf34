import {
  type AuditLog,
  type DecryptedLogEntry,
  parseEntry,
  verifyAuditCheckpoint,
  verifyLog,
} from '@askee/audit'
import type { AuditEntryView, AuditVerificationView, auditRoutes } from '@askee/client'
import { errorCode, parse, toHex } from '@askee/core'
import { z } from 'zod'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import { acceptAuditState } from './acceptance.ts'
import { describeVerificationVerdict, toAuditHealthView, toWitnessView } from './views.ts'

type Components = Uses<'audit' | 'consents' | 'nodeKeys'>

/** How many entries are decrypted before yielding to the event loop, so that revoking a consent still kills tasks promptly. */
const ENTRIES_PER_YIELD = 32

const indexSchema = z
  .string()
  .regex(/^\d{1,15}$/, 'expected the number of an entry')
  .transform(Number)

export function createAuditHandlers(components: Components): RouteHandlers<typeof auditRoutes> {
  const { log, watch, exporter } = components.audit
  const { checkpointing } = watch

  return {
    auditLog: async ({ query: { about, limit, before } }) => {
      const size = log.size()
      const end = Math.min(before ?? size, size)
      // Fetching one extra entry shows whether there are older ones.
      const positions =
        about === undefined
          ? Array.from({ length: Math.min(limit + 1, end) }, (_, i) => end - Math.min(limit + 1, end) + i)
          : log.about(about, limit + 1, end)
      const shown = positions.slice(-limit)
      const entries: AuditEntryView[] = []
      for (const index of shown) {
        if (entries.length % ENTRIES_PER_YIELD === ENTRIES_PER_YIELD - 1) await components.timers.sleep(0)
        entries.push(entryView(readEntry(log, index)))
      }
      return { size, entries, before: positions.length > shown.length ? (shown[0] ?? null) : null }
    },
    verifyAudit: ({ body }) => verifyAuditLog(components, body.key),
    acceptAudit: async ({ body: { reason } }) => {
      const suspended = await acceptAuditState(components, reason)
      return { audit: toAuditHealthView(log, watch), suspended }
    },
    exportAudit: ({ body: { reason, content, from, to } }) => {
      const range = { ...(from === undefined ? {} : { from }), ...(to === undefined ? {} : { to }) }
      return exporter.make({ reason, content, exporter: components.secrets.owner.id, ...range })
    },
    proveAudit: ({ params }) => {
      const index = parse(params.index, indexSchema)
      log.prove(index) // refuses a number that does not exist before anything is signed for it
      const { size, note } = checkpointing.covering(index + 1) ?? checkpointing.sign()
      const { entry, hashes } = log.prove(index, size)
      return { index, size, entry: toHex(entry), hashes: hashes.map(toHex), note }
    },
  }
}

type ShownEntry = Omit<DecryptedLogEntry, 'event'> & {
  readonly event: DecryptedLogEntry['event'] | 'damaged'
}

/** Reads an audit entry. Damaged content is marked instead of thrown, so that the other entries can still be listed. */
function readEntry(log: AuditLog, index: number): ShownEntry {
  try {
    return log.read(index)
  } catch (error) {
    const code = errorCode(error) ?? ''
    if (!code.startsWith('store/') && code !== 'audit/content') throw error
    return { index, entry: parseEntry(log.prove(index).entry), event: 'damaged' }
  }
}

function entryView({ index, entry, event }: ShownEntry): AuditEntryView {
  const { at, action, outcome } = entry
  return typeof event === 'string'
    ? { index, at, action, outcome, state: event, subject: null, content: null }
    : { index, at, action, outcome, state: 'readable', subject: event.subject, content: { ...event.content } }
}

/**
 * Verifies the audit log's integrity. Also checks the log against this node's own checkpoints, against the checkpoints stored
 * by connected witnesses, and against an earlier audit public key if the owner supplies one.
 */
async function verifyAuditLog(
  { audit, identity, nodeKeys }: Components,
  recordedKey: string | undefined,
): Promise<AuditVerificationView> {
  const { log, watch } = audit
  const { checkpointing, inquiry, beginnings, health } = watch
  // Ask the witnesses before signing anything new.
  const { asked, answered, kept } = await inquiry.askAll()
  if (log.size() > 0 && !health.isHeld()) checkpointing.sign()
  await checkpointing.cosign()
  const latest = checkpointing.latest()
  const known = kept
    .flatMap(({ notes }) => notes)
    .filter((note) => isCheckpointOf(note, beginnings.current().log))
  const key = nodeKeys.keys().find(({ use, state }) => use === 'audit' && state === 'active')?.kid ?? null
  // The current key has sealed nothing yet: it seals the log when it is rotated.
  const isCurrentKey = recordedKey === key
  const verified = await verifyLog(
    { ...audit, origin: identity.id },
    known,
    isCurrentKey ? undefined : recordedKey,
  )
  const sealed = isCurrentKey ? { size: 0, at: null, next: key } : verified.sealed
  const witnessed = toWitnessView(watch)
  const verdict = describeVerificationVerdict(verified.found, witnessed, sealed, key)
  const { alarms, cosigned } = witnessed
  // The verification and its result are evidence too.
  await log.append({
    action: 'audit.verified',
    subject: 'audit-verifications',
    outcome: verdict === 'changed' ? 'failed' : 'done',
    content: {
      verdict,
      entries: verified.entries,
      findings: verified.found,
      alarms: alarms.length,
      cosigned: cosigned?.size ?? 0,
    },
  })
  return {
    verdict,
    entries: verified.entries,
    checkpoints: verified.checkpoints,
    seals: verified.seals,
    sealed,
    key,
    contents: verified.contents,
    findings: verified.findings.map((finding) => ({ ...finding })),
    found: verified.found,
    latest: latest
      ? { size: latest.size, cosignedBy: latest.cosignatures.map(({ witness }) => witness) }
      : null,
    asked,
    answered,
    witnesses: kept.map(({ witness }) => witness),
    ...witnessed,
  }
}

/** Whether a checkpoint belongs to the given log. Checkpoints of an earlier log prove nothing about the current one. */
function isCheckpointOf(note: string, log: string): boolean {
  try {
    return verifyAuditCheckpoint(note).log === log
  } catch {
    return false
  }
}
