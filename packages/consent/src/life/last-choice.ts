/** What a volunteer last chose for a project. Every review and renewal starts from it (CON-6). */
import type { Timestamp } from '@askee/core'
import { intersectTerms, listLoweredTerms } from '../intersect.ts'
import { type ConsentChoices, type ConsentTerms, isTrial } from '../terms.ts'
import type { ConsentManifest } from './manifest.ts'
import type { ConsentState } from './state.ts'

/** A volunteer's decision on an invitation: a grant or a renewal, here or on a lost computer. */
export interface Decision {
  /** The terms that the volunteer has set. The others are as the invitation asks. A trial sets no duration. */
  readonly choices: ConsentChoices
  /** Later than all earlier decisions about the requester, even if the clock was set back. */
  readonly at: Timestamp
}

interface Decided {
  readonly manifest: ConsentManifest
  readonly decision?: Decision | undefined
}

export interface LastChoice {
  /** The choices that also apply to the given invitation. */
  readonly choices: ConsentChoices
  /** The terms that the volunteer last decided on, with all their renewals, or null for a new requester. */
  readonly terms: ConsentTerms | null
}

/**
 * Finds the latest decision on the invitation's purposes, or else on any purpose of its requester.
 * @param consents in any phase, because a choice outlasts its consent
 */
export function findLastChoice(consents: readonly Decided[], invitation: ConsentManifest): LastChoice {
  const rank = ({ terms }: ConsentManifest): number =>
    Number(JSON.stringify(terms.purposes) === JSON.stringify(invitation.terms.purposes))
  const decided = consents
    .flatMap(({ manifest, decision }) =>
      decision && manifest.requester === invitation.requester ? { manifest, ...decision } : [],
    )
    .sort((a, b) => rank(b.manifest) - rank(a.manifest) || b.at - a.at)
  // Terms that the volunteer wrote are a choice in themselves, so they neither inherit choices nor pass them on.
  const source = decided.find(({ manifest }) =>
    isInvitation(invitation) ? isInvitation(manifest) : manifest.id === invitation.id,
  )
  const [last] = decided
  return {
    choices: selectApplicable(source?.choices ?? {}, invitation.terms),
    terms: last ? intersectTerms(last.manifest.terms, last.choices) : null,
  }
}

/**
 * The choices to remember if the volunteer agrees after picking `picked`.
 * @param shown the choices of the previous review, whose duration and renewals a trial continues with
 */
export function mergeChoices(
  asked: ConsentTerms,
  last: ConsentChoices,
  picked: ConsentChoices,
  shown: ConsentChoices = last,
): ConsentChoices {
  if (!isTrial({ ...asked, ...picked }, asked)) return { ...last, ...picked }
  const { lifetime, maxRenewals } = shown
  const merged = Object.entries({ ...last, ...picked, lifetime, maxRenewals })
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined))
}

/**
 * Derives the decision of a consent that was stored without one from its terms.
 * @param continued the decision of the expired consent whose renewal this one is
 */
export function inferDecision(
  state: ConsentState,
  asked: ConsentTerms,
  at: Timestamp,
  continued?: Decision,
): Decision | undefined {
  if ('asked' in state && state.asked.isRestored)
    return { choices: listLoweredTerms(asked, state.asked.terms), at }
  if (!('given' in state) || state.given === null) return undefined
  const { terms, tokens } = state.given
  // Each renewal has used up one of `maxRenewals`.
  const maxRenewals = continued
    ? (continued.choices.maxRenewals ?? asked.maxRenewals)
    : terms.maxRenewals + tokens.length - 1
  const granted = { ...terms, maxRenewals }
  return { choices: mergeChoices(asked, {}, listLoweredTerms(asked, granted)), at }
}

function isInvitation({ author, requester }: ConsentManifest): boolean {
  return author === requester
}

/** Drops a selection of which nothing is asked for any more, because it would leave nothing to agree to. */
export function selectApplicable(choices: ConsentChoices, asked: ConsentTerms): ConsentChoices {
  const { kinds, purposes, ...others } = choices
  return {
    ...others,
    ...(kinds?.some((kind) => asked.permissions.tasks.kinds.includes(kind)) && { kinds }),
    ...(purposes?.some((purpose) => asked.purposes.includes(purpose)) && { purposes }),
  }
}
