import type { OwnInvitationView, Phrase } from '@askee/client'
import type { TaskKind } from '@askee/consent/terms'
import { escapeTerminalText, formatDuration } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import { usageError } from '../errors.ts'
import type { JobHost } from '../host.ts'
import { option, phrase } from '../phrase.ts'
import type { MemoryAndTimeLimits } from './limits.ts'

/** The purpose and kind of a campaign, exactly as its volunteers agreed to them. */
export interface CampaignTerms {
  readonly purpose: string
  readonly kind: TaskKind
  /** The highest limits that valid invitations for this work ask for. Absent without one. */
  readonly invited?: MemoryAndTimeLimits
}

export interface CampaignTermsOptions extends Partial<Omit<CampaignTerms, 'invited'>> {
  /** The id of an invitation, or a prefix of it. */
  readonly invitation?: string
}

/**
 * Determines a campaign's purpose and kind from the options, or else from the valid invitations, or else from the last one.
 * @throws AskeeError `cli/usage` if they are ambiguous
 */
export async function resolveCampaignTerms(
  client: Pick<JobHost, 'invitations'>,
  { purpose, kind, invitation: id }: CampaignTermsOptions,
): Promise<CampaignTerms> {
  if (purpose !== undefined && id !== undefined)
    throw usageError(phrase`give ${option('purpose')} or ${option('invitation')}, not both`)
  const valid = (await client.invitations('terms')).filter((one) => one.id.startsWith(id ?? ''))
  const work =
    purpose === undefined
      ? onlyWork(valid, kind, id)
      : { purpose, kind: kind ?? defaultKind(valid.filter((one) => one.purpose === purpose)) }
  const limits = valid
    .filter((one) => one.purpose === work.purpose && one.kinds.includes(work.kind))
    .map((one) => one.limits)
  if (limits.length === 0) return work
  const memoryBytes = Math.max(...limits.map(({ ramMbMax }) => ramMbMax)) * MIB
  const timeMs = Math.floor(Math.max(...limits.map(({ maxDurationHours }) => maxDurationHours)) * 3_600_000)
  return { ...work, invited: { memoryBytes, timeMs } }
}

function kindsOf(invitations: readonly OwnInvitationView[]): TaskKind[] {
  return [...new Set(invitations.flatMap(({ kinds }) => kinds))]
}

function defaultKind(invitations: readonly OwnInvitationView[]): TaskKind {
  const [only, ...others] = kindsOf(invitations)
  return only !== undefined && others.length === 0 ? only : 'scientific-compute'
}

function onlyWork(valid: readonly OwnInvitationView[], kind?: TaskKind, id?: string): CampaignTerms {
  const ofKind = valid.filter(({ kinds }) => kind !== undefined && kinds.includes(kind))
  const found = ofKind.length > 0 ? ofKind : valid
  const [first] = found
  if (first === undefined) {
    throw usageError(
      id === undefined
        ? phrase`say what the work is for with ${option('purpose')}, or invite volunteers first: askee invite create`
        : `there is no valid invitation ${id}. See them with: askee invite list`,
      'which-invitation',
    )
  }
  if (found.some(({ purpose }) => purpose !== first.purpose)) {
    const list = found.map((one) => `${one.id.slice(0, 8)} ("${escapeTerminalText(one.purpose)}")`).join(', ')
    throw usageError(
      phrase`there are several valid invitations: name one with ${option('invitation')}. They are ${list}`,
      'which-invitation',
    )
  }
  const kinds = kindsOf(found)
  const name = `invitation ${first.id.slice(0, 8)}`
  if (kind !== undefined && !kinds.includes(kind))
    throw usageError(phrase`${option('kind')}: ${name} asks for ${kinds.join(', ')} only`, 'which-kind')
  if (kind === undefined && kinds.length !== 1) {
    const subject = found.length === 1 ? `${name} asks` : 'your invitations ask'
    throw usageError(
      phrase`${subject} for several kinds of work: choose one with ${option('kind', kinds.join('|'))}`,
      'which-kind',
    )
  }
  return { purpose: first.purpose, kind: kind ?? (kinds[0] as TaskKind) }
}

/** @throws AskeeError `cli/usage` if a task needs more memory or time than the invitations ask volunteers for */
export function assertWithinInvitationLimits({ invited }: CampaignTerms, limits: ExecutionLimits): void {
  const { memoryBytes, wallTime } = limits
  const refuse = (asked: string, allowed: string, lower: Phrase, higher: string): never => {
    throw usageError(
      phrase`a task may take ${asked}, but your invitation asks volunteers for only ${allowed}. Use ${lower}, or invite them again with ${higher}. Nothing was sent.`,
      'limit',
    )
  }
  if (invited === undefined) return
  if (memoryBytes > invited.memoryBytes) {
    const [asked, allowed] = [Math.ceil(memoryBytes / MIB), invited.memoryBytes / MIB]
    refuse(`${asked} MiB of memory`, `${allowed} MiB`, option('memory-mb', allowed), `--ram-mb ${asked}`)
  }
  if (wallTime > invited.timeMs) {
    const allowed = formatDuration(Math.floor(invited.timeMs / 1000) * 1000)
    const hours = Math.ceil(wallTime / 36_000) / 100
    refuse(
      `${formatDuration(wallTime)} of CPU time`,
      allowed,
      option('time', allowed),
      `--task-hours ${hours}`,
    )
  }
}
