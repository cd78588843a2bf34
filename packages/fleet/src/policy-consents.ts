import { type ConsentEntry, type ConsentRegistry, diffTerms, verifyConsentManifest } from '@askee/consent'
import { AskeeError, errorText, type Milliseconds, type NodeId } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import type { InvitationService } from '@askee/discovery'
import { type Executor, enforcesCpuLimit } from '@askee/sandbox'
import { z } from 'zod'
import type { ProjectAlarm } from './dismissals.ts'
import type { Membership } from './membership-state.ts'

/** How long before its expiry a renewable consent that the fleet's policy granted is renewed. */
const RENEW_BEFORE: Milliseconds = 24 * HOUR

/** The state that this machine keeps after it leaves a fleet. */
const historySchema = z.strictObject({
  /** The join code that was in `codeFile` when this machine left its fleet. It does not rejoin with it automatically. */
  left: z.string().nullable(),
  /** The IDs of consents that a fleet, not the user, revoked. A later policy may grant them again. */
  ended: z.array(z.string()),
  /** The IDs of consents that a policy, not the user, granted. A policy can revoke only these. Absent in older files. */
  given: z.array(z.string()).optional(),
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
      : { ...storedHistory, given: storedHistory.given ?? givenBefore }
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

  /**
   * Grants the consent that an invitation asks for, unless the user has already decided about that invitation. A consent that
   * expired, or that a fleet revoked, is granted again.
   */
  const accept = async (link: string, signal: AbortSignal): Promise<ConsentEntry> => {
    const { manifest, peers, secret, stun } = await invitations.open(link, signal)
    const { id: invitation } = verifyConsentManifest(manifest).manifest
    const all = consents.list().filter((one) => one.manifest.id === invitation)
    const isLapsed = (phase: string, claims: ConsentEntry['claims']): boolean =>
      (phase === 'granted' || phase === 'renewed') && claims !== null && claims.expires <= clock.now()
    const known =
      all.find(({ live }) => live) ??
      all.find(
        ({ id, phase, claims }) =>
          phase !== 'expired' && !isLapsed(phase, claims) && !history.ended.includes(id),
      )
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
  const renew = ({ id, claims }: ConsentEntry): void => {
    if (claims === null || claims.expires > clock.now() + RENEW_BEFORE || !history.given.includes(id)) return
    try {
      consents.renew(id)
    } catch (error) {
      logger.debug({ consent: id, error: errorText(error) }, 'a consent of the fleet cannot be renewed')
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
        if (entry.live) renew(entry)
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

function narrowedConsentMessages({ id, manifest, terms }: ConsentEntry): string[] {
  const changes = diffTerms(manifest.terms, terms).map(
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
  const remedy = phase === 'suspended' ? ` At the machine: askee consent resume ${name}` : ''
  return `The consent ${name} does not hold here: it is ${phase}.${remedy}`
}
