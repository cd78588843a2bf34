import type { StateReasonView, TransferView, WorkStateView } from '@askee/client'
import { estimateTransferTime } from '@askee/client/transfer-time'
import type { createFormatters } from './formats.ts'
import type { CommonMessages } from './types/common.ts'
import type { StatusMessages } from './types/status.ts'

type Messages = CommonMessages & StatusMessages

export interface StatusText {
  /** The headline, which names the current state. */
  readonly say: string
  /** The cause or consequence of that state. */
  readonly because: string
}

/**
 * Describes what this computer is doing, for both the window and the tray.
 * @param shown formats a requester's unverified name
 */
export function describeWorkState(
  work: WorkStateView,
  messages: Messages,
  shown: (name: string) => string = messages.quoted,
): StatusText {
  const { say, because } = describeActivity(work, messages, shown)
  const refusal = work.reasons.find(({ code, action }) => code.startsWith('admission/') && action === 'wait')
  const problem = work.reasons.find(({ code }) => code.startsWith('task/'))
  const unreachable = work.reasons.find(({ code }) => code === 'work/own-network')
  const notices = [refusal, unreachable, problem].map(
    (reason) => reason && describeStanding(reason, messages, shown),
  )
  return { say, because: [because, ...notices].filter(Boolean).join(' ') }
}

/** The text of a reason. A code that a newer agent has added is named in a sentence. */
export function describeReason(code: string, { reasons, why }: Messages): string {
  return reasons[code] ?? why.unknown(code)
}

/** Compares a reason's measured value with its threshold. The result is empty if there is nothing to compare. */
export function describeMeasurement(
  { code, measured, threshold }: StateReasonView,
  { why }: Messages,
  count: (value: number) => string,
): string {
  const shown = (value: number | string): string => (typeof value === 'number' ? count(value) : value)
  if (measured === null) return ''
  if (code === 'rules/program') return why.program(measured)
  if (threshold === null) return ''
  return (why.measured[code] ?? why.compared)({ now: shown(measured), needed: shown(threshold) })
}

/** Whether the reason is shown in every state, as a notice of its own. */
export function isNotice({ code }: StateReasonView): boolean {
  return /^(admission\/|task\/|work\/own-network$)/.test(code)
}

/** Describes why a project restricts this computer and until when, or why its tasks fail here. */
export function describeStanding(
  { code, until, project, error }: Pick<StateReasonView, 'code' | 'until' | 'project' | 'error'>,
  messages: Messages,
  shown: (name: string) => string = messages.quoted,
): string {
  const parts = [
    project && `${shown(project)}:`,
    describeReason(code, messages),
    code === 'task/unknown' && error?.code,
    until && messages.why.excludedUntil(until),
  ]
  return parts.filter(Boolean).join(' ')
}

/** Like `describeWorkState`, for a screen that lists the notices itself. */
export function describeActivity(
  { state, until, next, running, reasons, transfers: [transfer] = [] }: WorkStateView,
  messages: Messages,
  shown: (name: string) => string,
): StatusText {
  const text = messages.now
  if (state === 'paused') {
    if (until === null) return { say: text.pausedOpen, because: text.pausedOpenWhy }
    const isLonger = next !== null && next > until
    return {
      say: text.paused(until),
      because: isLonger ? text.pausedUntilHours(next) : text.pausedWhy,
    }
  }
  if (state === 'finishing') return { say: text.finishing, because: text.finishingWhy }
  if (state === 'unused') {
    const code = reasons[0]?.code ?? 'consent/none'
    const why = code === 'consent/none' ? undefined : describeReason(code, messages)
    return { say: text.unused, because: why ?? text.unusedWhy }
  }
  // A task has no end time until its data has arrived.
  const isOnlyTransferring =
    state === 'working'
      ? running.every(({ ends }) => ends === null)
      : reasons[0]?.code === 'work/transferring'
  if (transfer !== undefined && isOnlyTransferring)
    return { say: messages.transfers.say, because: describeTransfer(transfer, messages) }
  if (state === 'working') {
    const projects = new Map(running.map(({ name, requester }) => [name ?? requester, name]))
    const [name = null] = projects.values()
    if (projects.size > 1) return { say: text.helpingMany(projects.size), because: text.working }
    return { say: text.helping(name === null ? messages.somebody : shown(name)), because: text.working }
  }
  const [reason] = reasons
  if (reason === undefined || reason.code === 'work/none') return { say: text.idle, because: text.idleWhy }
  if (isNotice(reason)) return { say: text.waiting, because: '' }
  const why = describeReason(reason.code, messages)
  return { say: text.waiting, because: [why, ...endOf(reason, next, messages)].join(' ') }
}

/** Names a transfer and what limits it. The text has no figures, so that it suits the tray's menu. */
export function describeTransfer({ direction, kind, limit }: TransferView, { transfers }: Messages): string {
  return transfers.sentence({ what: transfers[direction][kind], limit: transfers.limits[limit] })
}

/** Formats a transfer's progress, and the time left while it moves. */
export function formatTransferProgress(
  transfer: TransferView,
  { transfers }: Messages,
  { bytes, roughSpan }: Pick<ReturnType<typeof createFormatters>, 'bytes' | 'roughSpan'>,
): string {
  const { bytes: done, totalBytes } = transfer
  const progress =
    totalBytes === 0 ? bytes(done) : transfers.progress({ done: bytes(done), total: bytes(totalBytes) })
  const left = estimateTransferTime(transfer)
  return left === undefined ? progress : `${progress} · ${transfers.left(roughSpan(left))}`
}

/** Describes when work resumes. The text has no countdown, because updating the tray's text would close its open menu. */
function endOf({ code, threshold }: StateReasonView, next: number | null, { why }: Messages): string[] {
  if (code === 'rules/user-active' && typeof threshold === 'number') return [why.afterLeaving(threshold)]
  return code === 'rules/hours' && next !== null ? [why.next(next)] : []
}
