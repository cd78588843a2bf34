import { type AuditLog, evidenceDigest } from '@askee/audit'
import type { AuditHealthView, AuditVerificationView } from '@askee/client'
import type { AuditMonitor } from './monitor.ts'

/** How many proofs that another node forked its audit log are shown at most. The newest are shown first. */
const MAX_PROOFS_SHOWN = 20

type WitnessView = Pick<AuditHealthView, 'cosigned' | 'alarms' | 'contradicted'>

/** The API view of the witnesses' cosignatures on this node's log, its alarms, and the fork evidence against other nodes. */
export function toWitnessView({ health, checkpointing, evidence }: AuditMonitor): WitnessView {
  const seen = checkpointing.cosigned()
  const by = seen?.cosignatures.map(({ witness }) => witness) ?? []
  const at = Math.max(0, ...(seen?.cosignatures.map((cosignature) => cosignature.at) ?? []))
  return {
    cosigned: seen === undefined ? null : { size: seen.size, at, by },
    alarms: health.alarms().map(({ code, text, witness, at }) => ({ code, text, witness, at })),
    contradicted: evidence.list(MAX_PROOFS_SHOWN).map((proof) => {
      const { node, log, kind, text, source, at } = proof
      return { node, log, kind, text, source, at, digest: evidenceDigest(proof) }
    }),
  }
}

export function toAuditHealthView(log: AuditLog, watch: AuditMonitor): AuditHealthView {
  const view = toWitnessView(watch)
  const { log: name, at, reason } = watch.beginnings.current()
  const stateWithoutAlarms = view.cosigned === null ? 'unwitnessed' : 'good'
  return {
    state: view.alarms.length > 0 ? 'held' : stateWithoutAlarms,
    entries: log.size(),
    began: { log: name, at, reason },
    watched: watch.witness.watched(),
    ...view,
  }
}

/**
 * Decides the verdict of an audit log verification. A log without findings or alarms is `whole` only if outside evidence
 * confirms the log: a witness's cosignature, or an earlier audit key that the owner wrote down.
 *
 * If the owner supplies such a key, the chain of seals must lead from that key to the current key. Otherwise the verdict is
 * `unwitnessed` even with witnesses, because an attacker who controls the machine can recruit new witnesses.
 * @param sealed the part of the log that the written-down key has sealed
 * @param key the current audit key
 */
export function describeVerificationVerdict(
  findings: number,
  { alarms, cosigned }: WitnessView,
  sealed: AuditVerificationView['sealed'],
  key: string | null,
): AuditVerificationView['verdict'] {
  if (findings > 0 || alarms.length > 0) return 'changed'
  if (sealed !== null && sealed.next !== key) return 'unwitnessed'
  return cosigned === null && (sealed?.size ?? 0) === 0 ? 'unwitnessed' : 'whole'
}
