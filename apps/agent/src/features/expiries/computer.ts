/** The expiries that concern a volunteer. */
import { isWaitingInvitation } from '@askee/client'
import { formatExpiry, isNearExpiry } from '@askee/client/renewal'
import type { ConsentEntry } from '@askee/consent'
import { shellQuote, type Timestamp } from '@askee/core'
import { shortNodeId } from '@askee/core/text'
import { HOUR } from '@askee/core/units'
import type { Uses } from '../../http/components.ts'
import { toConsentView } from '../../http/views.ts'
import { isStillOffered, listCurrentConsents } from '../consents/expiry.ts'
import type { SignedCode } from '../invitations/signed-codes.ts'
import type { Expiry } from './list.ts'

type Components = Uses<'consents' | 'dismissedExpiries' | 'inbox' | 'membership' | 'signedCodes'>

export function listComputerExpiries(components: Components, now: Timestamp): Expiry[] {
  const entries = components.consents.list()
  return [
    ...listConsents(components, entries, now),
    ...listRestoredOffers(entries, now),
    ...listSignedCodes(components, now),
  ]
}

function listConsents(components: Components, entries: readonly ConsentEntry[], now: Timestamp): Expiry[] {
  return listCurrentConsents(entries).flatMap((entry): Expiry[] => {
    const { id, claims, tokens } = entry
    if (claims === null || !isNearExpiry({ since: claims.notBefore, until: claims.expires }, now)) return []
    if (components.dismissedExpiries.has(tokens[0])) return []
    const remedy = components.membership.requesters().includes(entry.manifest.requester)
      ? "The fleet's policy has not continued it. Its operator sees why with: askee fleet machines DIRECTORY"
      : describeRenewal(entry, isStillOffered(entry, components.consents, now), claims.expires <= now)
    const message = `Your consent to ${describeProject(entry)} ${formatExpiry(claims.expires, now)}. ${remedy}`
    return [{ kind: 'consent', subject: id, at: claims.expires, message }]
  })
}

function describeRenewal(
  { id, phase, terms }: ConsentEntry,
  isOffered: boolean,
  hasExpired: boolean,
): string {
  const name = id.slice(0, 8)
  if (terms.maxRenewals === 0)
    return `It has no renewal left. To go on helping, ${isOffered ? 'open the invitation again' : 'get a new invitation from the project'}: askee join LINK`
  if (phase === 'suspended' && !hasExpired)
    return `It is suspended. To go on helping: askee consent resume ${name}, and then: askee consent renew ${name}`
  return `To go on helping: askee consent renew ${name}`
}

function listRestoredOffers(entries: readonly ConsentEntry[], now: Timestamp): Expiry[] {
  return entries.flatMap((entry): Expiry[] => {
    const { id, restored, changed } = entry
    if (restored === undefined || !isWaitingInvitation(toConsentView(entry), now)) return []
    if (!isNearExpiry({ since: changed, until: restored.until }, now)) return []
    const message = `The offer to help ${describeProject(entry)} again ${formatExpiry(restored.until, now)}. To read it and agree: askee join ${id.slice(0, 8)}`
    return [{ kind: 'restored-consent', subject: id, at: restored.until, message }]
  })
}

function describeProject({ manifest: { name, requester } }: ConsentEntry): string {
  return name === null ? `project ${shortNodeId(requester)}` : JSON.stringify(name)
}

function listSignedCodes({ signedCodes, inbox }: Components, now: Timestamp): Expiry[] {
  const list = (kind: SignedCode['kind'], describe: (expiry: string, code: SignedCode) => string): Expiry[] =>
    signedCodes
      .list(kind)
      .filter((code) => isNearExpiry(code, now))
      .map((code) => {
        const { subject, until: at } = code
        return { kind, subject, at, message: describe(formatExpiry(at, now), code) }
      })
  return [
    ...list(
      'announcement',
      (expiry, { subject: domain }) =>
        `An announcement of this computer for ${domain} ${expiry}. If you have published it, replace it: askee announce ${domain}`,
    ),
    ...list(
      'inbox-code',
      (expiry) => `A code of your inbox ${expiry}. If you have published it, replace it: askee inbox open`,
    ).filter(() => inbox.ticket() !== null),
    // The agent never receives the certificate, but an authority must issue it within five minutes of the request.
    ...list(
      'certificate',
      (expiry, { subject, since, until }) =>
        `The certificate that this computer requested ${expiry} or minutes later, if it was issued. Request the next one for its authority: askee keys request FILE --capabilities ${shellQuote(subject)} --hours ${Math.round((until - since) / HOUR)}`,
    ),
  ]
}
