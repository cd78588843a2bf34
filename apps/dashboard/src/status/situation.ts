import type { ConsentView, WorkStateView } from '@askee/client'

/**
 * Who is looking at Now. A volunteer that also runs a project counts as a volunteer.
 * - `retired`: every project that this computer helps has moved its standing to another computer
 * - `restored`: a recovery code was entered here, and no consent was given yet
 * - `inactive`: it has volunteered or was repaired, and has no live consent
 */
export type Situation = 'volunteer' | 'retired' | 'restored' | 'researcher' | 'inactive' | 'newcomer'

export function findSituation(facts: {
  work: Pick<WorkStateView, 'state' | 'reasons' | 'damage'>
  consents: readonly Pick<ConsentView, 'live' | 'requester' | 'textDigest'>[]
  isRestored: boolean
  hasProject: boolean
}): Situation {
  const { work, consents } = facts
  if (work.state !== 'unused') {
    const projects = new Set(consents.flatMap(({ live, requester }) => (live ? requester : [])))
    const retired = work.reasons.filter(({ code }) => code === 'admission/retired').length
    return retired > 0 && retired >= projects.size ? 'retired' : 'volunteer'
  }
  const hasAgreed = consents.some(({ textDigest }) => textDigest !== null)
  if (facts.isRestored && !hasAgreed) return 'restored'
  if (facts.hasProject) return 'researcher'
  // A repair may have lost every consent.
  return hasAgreed || work.damage?.some(({ outcome }) => outcome === 'consents-suspended')
    ? 'inactive'
    : 'newcomer'
}
