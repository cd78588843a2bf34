/** The expiries that concern a researcher. */

import { formatExpiry, isNearExpiry, type Validity } from '@askee/client/renewal'
import { verifyConsentManifest } from '@askee/consent'
import { shellQuote, type Timestamp } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { IssuedInvitation } from '@askee/discovery'
import type { Uses } from '../../http/components.ts'
import type { Expiry } from './list.ts'
import { FILE_TERMS, formatTermOptions, INVITATION_TERMS, OWN_INVITATION_TERMS } from './term-options.ts'

type Components = Uses<'invitations' | 'requester' | 'roster' | 'signedCodes'>

/** An invitation or job that lasts no longer, such as the invitation of a pairing code, is meant for immediate use. */
const MAX_UNANNOUNCED_LIFETIME = HOUR

export function listProjectExpiries(components: Components, now: Timestamp): Expiry[] {
  return [
    ...listVolunteerConsents(components, now),
    ...listInvitations(components, now),
    ...listInvitationFiles(components, now),
    ...listJobs(components, now),
  ]
}

function isAnnounced(validity: Validity, now: Timestamp): boolean {
  return validity.until - validity.since > MAX_UNANNOUNCED_LIFETIME && isNearExpiry(validity, now)
}

function listVolunteerConsents({ roster, requester }: Components, now: Timestamp): Expiry[] {
  const ends = roster.expiringConsents()
  if (ends.size === 0) return []
  // A site's nodes are short-lived, and each new one agrees again.
  const times = requester.admission
    .members(ends.keys())
    .flatMap(({ node, status, site }) =>
      status === 'admitted' && site === undefined ? (ends.get(node) ?? []) : [],
    )
  return [...Map.groupBy(times, (at) => at <= now)].map(([hasExpired, group]) => {
    const at = group.reduce((a, b) => (hasExpired ? Math.max(a, b) : Math.min(a, b)))
    const expiry = formatExpiry(at, now)
    const [summary, owner] =
      group.length === 1
        ? [`The consent of 1 volunteer ${expiry}.`, 'Its owner']
        : [
            `The consents of ${group.length} volunteers ${hasExpired ? 'have run out: the last' : 'run out soon: the first'} ${expiry}.`,
            'Each owner',
          ]
    const message = [
      summary,
      `${owner} can renew it${hasExpired ? '' : ', also afterwards,'} with "Keep helping" or "askee consent renew".`,
      'With no renewal left, the owner needs a valid invitation.',
      'See who: askee volunteers list --sort consent',
    ].join(' ')
    return { kind: 'volunteer-consents', at, count: group.length, message }
  })
}

function listInvitations({ invitations, requester, init }: Components, now: Timestamp): Expiry[] {
  const issued = invitations.issued()
  const near = issued.filter(({ created: since, until }) => isAnnounced({ since, until }, now))
  if (near.length === 0) return []
  const limits = new Map(requester.admission.invitations(true).map((one) => [one.id, one]))
  // Verifying a manifest is slow, so only those that can be or replace an entry are read.
  const earliest = Math.min(...near.map(({ until }) => until))
  const candidates = issued.filter(({ until }) => until >= earliest).map(readInvitation)
  const audiences = Map.groupBy(candidates, ({ audience }) => audience)
  const nearIds = new Set(near.map(({ id }) => id))
  return candidates.flatMap(({ id, until, access, domain, purpose, audience, manifest }): Expiry[] => {
    if (!nearIds.has(id)) return []
    const limit = limits.get(id)
    // Each site needs an invitation of its own.
    const isReplaced = audiences
      .get(audience)
      ?.some((one) => one.until > until && limits.get(one.id)?.site?.label === limit?.site?.label)
    const isUsedUp = limit !== undefined && limit.machines >= (limit.maxMachines ?? Number.POSITIVE_INFINITY)
    // Most invitations have done their job when they expire. A site and a domain depend on theirs.
    const isStillNeeded = until > now || access === 'site' || domain !== null
    if (isReplaced || isUsedUp || !isStillNeeded) return []
    const options = [
      formatTermOptions(
        manifest,
        limit?.isOwn || access === 'site' ? OWN_INVITATION_TERMS : INVITATION_TERMS,
      ),
      access === 'site' && `--site ${shellQuote(limit?.site?.label ?? 'NAME')}`,
      limit?.isOwn ? '--own' : access === 'private' && '--private',
      limit?.maxMachines && `--max-machines ${limit.maxMachines}`,
    ]
    const isPublished = domain !== null && domain !== init.domain
    const message = [
      `The ${access} invitation ${id.slice(0, 8)} for ${JSON.stringify(purpose)} ${formatExpiry(until, now)}, with its links, codes and page.`,
      access === 'site'
        ? "The site's new agents need a valid invitation."
        : 'Computers that have joined are not affected.',
      `To admit more, publish a new one: askee invite create ${options.filter(Boolean).join(' ')}`,
      ...(isPublished
        ? [`--domain ${shellQuote(domain)} and then: askee announce ${shellQuote(domain)}`]
        : []),
    ].join(' ')
    return [{ kind: 'invitation', subject: id, at: until, message }]
  })
}

/** An invitation replaces an earlier one with the same `audience`. */
function readInvitation({ id, until, manifest: signed, access }: IssuedInvitation) {
  const { manifest } = verifyConsentManifest(signed)
  const { domain, terms } = manifest
  const purpose = terms.purposes.join('; ')
  return { id, until, access, domain, purpose, manifest, audience: JSON.stringify([access, domain, purpose]) }
}

function listInvitationFiles({ signedCodes, invitations }: Components, now: Timestamp): Expiry[] {
  return signedCodes.list('invitation-file').flatMap(({ kind, subject, ...validity }): Expiry[] => {
    const { until: at } = validity
    if (at <= now || !isAnnounced(validity, now)) return []
    const file = invitations
      .listPublic()
      .flatMap(({ isFile, isValid, manifest }) =>
        isFile && isValid ? verifyConsentManifest(manifest).manifest : [],
      )
      .sort((a, b) => b.until - a.until)
      .find(({ terms }) => terms.purposes.join('; ') === subject)
    // It was withdrawn.
    if (file === undefined) return []
    const domain = file.domain === null ? '' : ` --domain ${shellQuote(file.domain)}`
    const message = `The invitation file for ${JSON.stringify(subject)} ${formatExpiry(at, now)}. Computers that have agreed are not affected. To admit more, sign a new one: askee consent offer ${formatTermOptions(file, FILE_TERMS)}${domain}`
    return [{ kind, subject, at, message }]
  })
}

function listJobs({ requester }: Components, now: Timestamp): Expiry[] {
  const near = requester
    .list()
    .flatMap(({ id, job, timeout }) =>
      timeout !== undefined && now < timeout.until && isAnnounced(timeout, now)
        ? { id: job?.id ?? id, until: timeout.until }
        : [],
    )
  return [...Map.groupBy(near, ({ id }) => id)].map(([id, campaigns]) => {
    const until = campaigns.reduce((first, one) => Math.min(first, one.until), Number.POSITIVE_INFINITY)
    const job = id.slice(0, 12)
    const message = `The job ${job} ${formatExpiry(until, now)} unless it finishes first. Progress postpones that, up to its deadline. Its results are kept. See what it waits for: askee jobs why ${job}`
    return { kind: 'job', subject: id, at: until, message }
  })
}
