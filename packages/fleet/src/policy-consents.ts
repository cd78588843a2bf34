import { formatExpiry, isNearExpiry, noticePeriodOf } from '@askee/client/renewal'
import { type ConsentEntry, type ConsentRegistry, diffTerms, verifyConsentManifest } from '@askee/consent'
import { AskeeError, errorText, type NodeId, type Timestamp } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import type { InvitationService } from '@askee/discovery'
import { type Executor, enforcesCpuLimit } from '@askee/sandbox'
import { z } from 'zod'
import type { ProjectAlarm } from './dismissals.ts'
import type { Membership } from './membership-state.ts'

/** A consent is renewed this many notice periods before its expiry, so that only a missing renewal is announced. */
const RENEWAL_LEAD = 8 / 7

/** The state that this machine keeps after it leaves a fleet. */
const historySchema = z.strictObject({
  /** The join code that was in `codeFile` when this machine left its fleet. It does not rejoin with it automatically. */
  left: z.string().nullable(),
  /** The IDs of consents that a fleet, not the user, revoked. A later policy may grant them again. */
  ended: z.array(z.string()),
  /** The IDs of consents that a policy, not the user, granted. A policy can revoke only these. */
  given: z.array(z.string()),
})
const MAX_HISTORY = 1000

export interface PolicyConsentComponents {
  readonly consents: ConsentRegistry
  readonly invitations: InvitationService
  readonly executor: Executor
  readonly revoke: (consent: string, reason: string) => Promise<unknown>
  /**
   * Called before a consent is granted.
   * @throws AskeeError if this node's data is known to have been rolled back, or the project's key may be stolen
   */
  readonly assertMayGrant: (project: NodeId) => void
  readonly projectAlarms: () => readonly ProjectAlarm[]
}

/** The consents that a fleet's policy grants on this machine. */
interface PolicyConsents {
  /** Grants, renews and revokes consents to match the policy, and lists where they still differ in `problems`. */
  reconcile(fleet: Membership, signal: AbortSignal): Promise<Membership>
  /** Revokes them all. @param code the join code with which the machine must not rejoin by itself */
  leave(fleet: Membership, code: string | null): Promise<void>
  hasLeftWith(code: string): boolean
  /** Whether the user granted a consent, or ended or narrowed one that the policy names. */
  hasUserChanges(fleet: Membership): boolean
}

/** @param current the membership when the agent starts */
export function openPolicyConsents(
  base: NodeContext,
  parts: PolicyConsentComponents,
  current: Membership | null,
): PolicyConsents {
  const { clock, logger } = base
  const { consents, invitations, executor } = parts
  const historyFile = openStateFile(base, 'fleet-past', historySchema)
  const storedHistory = historyFile.read()
  const givenBefore = current?.given.map(({ consent }) => consent) ?? []
  let history =
    storedHistory === undefined || storedHistory === 'damaged'
      ? { left: null, ended: [], given: givenBefore }
      : storedHistory
  const saveHistory = (next: typeof history): void => {
    history = next
    historyFile.write(next)
  }

  const revokeGranted = async (consent: string, reason: string): Promise<void> => {
    if (!history.given.includes(consent)) return
    const phase = consents.list().find(({ id }) => id === consent)?.phase
    if (phase !== 'granted' && phase !== 'renewed' && phase !== 'suspended') return
    saveHistory({ ...history, ended: [...history.ended, consent].slice(-MAX_HISTORY) })
    await parts.revoke(consent, reason)
  }

  const reinstate = ({ id, manifest }: ConsentEntry): ConsentEntry => {
    parts.assertMayGrant(manifest.requester)
    consents.sweep()
    const entry = consents.reinstate(id)
    saveHistory({ ...history, given: [...history.given, entry.id].slice(-MAX_HISTORY) })
    invitations.inherit(entry.id, id)
    invitations.rememberStun(entry.id, invitations.intermediariesOf(id).stun)
    void invitations.meet()
    return entry
  }

  /**
   * Grants the consent that an invitation asks for, unless the user has already decided about that invitation. A consent that
   * expired, or that a fleet revoked, is granted again.
   */
  const accept = async (link: string, signal: AbortSignal): Promise<ConsentEntry> => {
    const { manifest, peers, secret, stun } = await invitations.open(link, signal)
    const offer = verifyConsentManifest(manifest).manifest
    const invitation = offer.id
    const all = consents.list().filter((one) => one.manifest.id === invitation)
    const isLapsed = (phase: string, claims: ConsentEntry['claims']): boolean =>
      (phase === 'granted' || phase === 'renewed') && claims !== null && claims.expires <= clock.now()
    const known =
      all.find(({ live }) => live) ??
      all.find(
        ({ id, phase, claims }) =>
          phase !== 'expired' && !isLapsed(phase, claims) && !history.ended.includes(id),
      )
    if (known === undefined && offer.until <= clock.now()) {
      // A machine that was off when its consent was due still has its renewals.
      const last = all
        .filter(({ id }) => history.given.includes(id))
        .sort((a, b) => (b.claims?.expires ?? 0) - (a.claims?.expires ?? 0))[0]
      if (last !== undefined && last.terms.maxRenewals > 0 && !history.ended.includes(last.id))
        return reinstate(last)
      const problem = `The invitation ${invitation.slice(0, 8)} ${formatExpiry(offer.until, clock.now())}, and this computer has no consent for it.`
      throw new AskeeError('invitation/expired', `${problem} ${describeReplacement(invitation)}`)
    }
    const entry = known ?? consents.invite(manifest)
    if (entry.phase !== 'invited' && entry.phase !== 'reviewed') return entry
    invitations.remember(entry.id, peers, entry.manifest.until, secret)
    invitations.rememberStun(entry.id, stun)
    await invitations.assertNotWithdrawn(entry.id, manifest, entry.manifest.requester)
    parts.assertMayGrant(entry.manifest.requester)
    const sandbox = executor.describe()
    const processor = enforcesCpuLimit(sandbox) ? 'held' : 'not-held'
    const intermediaries = invitations.intermediariesOf(entry.id)
    const { textDigest } = consents.review(
      entry.id,
      {},
      sandbox.tier,
      processor,
      'unconfirmed',
      intermediaries,
    )
    // Record it before granting, so that after a crash it is not mistaken for the user's own consent.
    saveHistory({ ...history, given: [...history.given, entry.id].slice(-MAX_HISTORY) })
    const granted = consents.grant(entry.id, textDigest)
    void invitations.meet()
    return granted
  }
  const renew = (entry: ConsentEntry): ConsentEntry => {
    const { id, claims } = entry
    if (claims === null || entry.terms.maxRenewals === 0 || !history.given.includes(id)) return entry
    const lead = RENEWAL_LEAD * noticePeriodOf({ since: claims.notBefore, until: claims.expires })
    try {
      return clock.now() < claims.expires - lead ? entry : consents.renew(id)
    } catch (error) {
      logger.debug({ consent: id, error: errorText(error) }, 'a consent of the fleet cannot be renewed')
      return entry
    }
  }

  const reconcile = async (fleet: Membership, signal: AbortSignal): Promise<Membership> => {
    const { number = 0, invitations: links = [] } = fleet.policy ?? {}
    const problems: string[] = []
    const given = new Map<string, string>()
    for (const { link, consent } of fleet.given) {
      if (links.includes(link)) given.set(link, consent)
      else await revokeGranted(consent, `policy ${number} of ${fleet.name}`)
    }
    const suspects = new Set(parts.projectAlarms().map(({ node }) => node))
    for (const link of links) {
      try {
        // The requester may be offline, so it is not contacted while the consent is live.
        const active = consents.list().find(({ id, live }) => live && id === given.get(link))
        const entry = active ?? (await accept(link, signal))
        given.set(link, entry.id)
        if (entry.live) problems.push(...expiringConsentMessages(renew(entry), clock.now()))
        if (suspects.has(entry.manifest.requester)) problems.push(suspectedProjectMessage(entry))
        else problems.push(...(entry.live ? narrowedConsentMessages(entry) : [inactiveConsentMessage(entry)]))
      } catch (error) {
        problems.push(
          error instanceof AskeeError ? error.message : 'An invitation cannot be used: see the log.',
        )
        logger.warn({ error: errorText(error) }, 'an invitation of the fleet cannot be used')
      }
    }
    const listed = new Set(given.values())
    if (consents.list().some(({ id, live }) => live && !listed.has(id)))
      problems.push('It also has a consent that the policy does not name.')
    return {
      ...fleet,
      given: [...given].map(([link, consent]) => ({ link, consent })),
      problems: [...(fleet.policy?.problems ?? []), ...problems],
    }
  }

  return {
    reconcile,
    async leave(fleet, code) {
      for (const { consent } of fleet.given) await revokeGranted(consent, `left ${fleet.name}`)
      saveHistory({ ...history, left: code })
    },
    hasLeftWith: (code) => code === history.left,
    hasUserChanges: ({ given }) =>
      consents
        .list()
        .some((entry) =>
          entry.live
            ? !history.given.includes(entry.id) || narrowedConsentMessages(entry).length > 0
            : entry.phase !== 'expired' && given.some(({ consent }) => consent === entry.id),
        ),
  }
}

/** The text names the day and no consent, so that the operator's list shows it once for machines that joined together. */
function expiringConsentMessages({ claims, manifest }: ConsentEntry, now: Timestamp): string[] {
  if (claims === null || !isNearExpiry({ since: claims.notBefore, until: claims.expires }, now)) return []
  // The policy grants it again.
  if (claims.expires < manifest.until) return []
  const day = new Date(claims.expires).toISOString().slice(0, 10)
  const problem = `Its consent for invitation ${manifest.id.slice(0, 8)} expires on ${day}, and the policy cannot renew it.`
  return [`${problem} ${describeReplacement(manifest.id)}`]
}

function describeReplacement(invitation: string): string {
  return `Get a new invitation, and run: askee fleet policy DIRECTORY --remove-invitation ${invitation.slice(0, 8)} --add-invitation LINK`
}

function narrowedConsentMessages({ id, manifest, terms }: ConsentEntry): string[] {
  // Each renewal lowers the number that are left.
  const changes = diffTerms({ ...manifest.terms, maxRenewals: terms.maxRenewals }, terms).map(
    ({ field, before, after }) => `${field} ${before} → ${after}`,
  )
  return changes.length === 0
    ? []
    : [`The consent ${id.slice(0, 8)} was narrowed here: ${changes.join(', ')}.`]
}

function suspectedProjectMessage({ manifest: { id, requester } }: ConsentEntry): string {
  return `ALARM: another computer may be using the key of project ${requester}, so it does no work for it. If that is real: askee fleet policy DIRECTORY --remove-invitation ${id.slice(0, 8)}. If it is a false alarm: askee fleet dismiss DIRECTORY ${requester}`
}

/** Explains to the fleet's operator why a consent is inactive on this machine. */
function inactiveConsentMessage({ id, phase }: ConsentEntry): string {
  const name = id.slice(0, 8)
  const remedy = phase === 'suspended' ? ` At the computer: askee consent resume ${name}` : ''
  return `The consent ${name} does not hold here: it is ${phase}.${remedy}`
}
