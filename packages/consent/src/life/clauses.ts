/** Finds what a consent allows, from the wording that its user accepted. */
import { WORDING, type Wording } from './earlier-text.ts'
import { type ConsentClause, listClauses, renderLines, type TextSubject } from './lines.ts'
import type { ConsentManifest } from './manifest.ts'
import type { GrantedTerms } from './state.ts'
import { listWordings } from './text.ts'

/** Maps each digest with which a text can be granted to what it allows. */
export function mapClausesByDigest(subject: TextSubject): Record<string, ConsentClause[]> {
  const wordings = listWordings(renderLines(subject))
  return Object.fromEntries(wordings.map(({ digest, wording }) => [digest, listClauses(wording, subject)]))
}

const inferred = new WeakMap<GrantedTerms, readonly ConsentClause[]>()

export function clausesOf(given: GrantedTerms, manifest: ConsentManifest): readonly ConsentClause[] {
  if (given.clauses !== undefined) return given.clauses[given.textDigest] ?? []
  const clauses = inferred.get(given) ?? listClauses(inferWording(given, manifest))
  inferred.set(given, clauses)
  return clauses
}

/**
 * Infers the wording of a consent that 0.5.0 or earlier stored, from the digests that each release added.
 * @param manifest tells two wordings of 0.1.0 apart; without it, the older is assumed
 */
export function inferWording(given: GrantedTerms, manifest?: ConsentManifest): Wording {
  const { textDigest, untold, withoutNotices, withoutRecovery } = given
  if (untold === undefined || textDigest === untold) return WORDING.first
  if (withoutNotices === undefined)
    return manifest !== undefined && namesSavedTasks(given, manifest) ? WORDING.savedTasks : WORDING.reports
  if (textDigest === withoutNotices) return WORDING.savedTasks
  return withoutRecovery === undefined || textDigest === withoutRecovery ? WORDING.notices : WORDING.recovery
}

/** The text was not stored, so this renders each one that the user may have seen. None matches after a narrowing renewal. */
function namesSavedTasks({ terms, textDigest }: GrantedTerms, manifest: ConsentManifest): boolean {
  for (let maxRenewals = terms.maxRenewals; maxRenewals <= manifest.terms.maxRenewals; maxRenewals++)
    for (const containment of ['contained', 'process'] as const)
      for (const processor of ['held', 'not-held'] as const)
        for (const domain of ['unconfirmed', 'confirmed'] as const) {
          const text = renderLines({
            manifest,
            terms: { ...terms, maxRenewals },
            containment,
            processor,
            domain,
          })
          const match = listWordings(text).find(({ hashes }) => hashes.includes(textDigest))
          if (match !== undefined) return match.wording >= WORDING.savedTasks
        }
  return false
}
