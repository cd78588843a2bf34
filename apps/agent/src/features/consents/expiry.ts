import { type ExpiringConsentView, isDueForRenewal, isWaitingInvitation } from '@askee/client'
import {
  type ConsentChoices,
  type ConsentEntry,
  type ConsentRegistry,
  type ConsentTerms,
  digestOfConsentText,
  findLastChoice,
  intersectTerms,
  listLoweredTerms,
  verifyConsentManifest,
} from '@askee/consent'
import { isTrial, TRIAL_TERMS } from '@askee/consent/terms'
import { AskeeError, type Clock, errorCode, type Milliseconds } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { NodeContext } from '@askee/data-directory'
import { type DomainDiscovery, type InvitationService, refuseInvitation } from '@askee/discovery'
import { INVITATION_WITHDRAWN } from '@askee/personality/lasting'
import { z } from 'zod'
import { toConsentView } from '../../http/views.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** How long an expired consent without renewals is listed. One with renewals is listed until the user decides. */
const LISTED_AFTER_EXPIRY: Milliseconds = 30 * DAY

/** The newest token of each consent that the user has chosen to let expire. */
export interface DismissedExpiries {
  has(token: string | undefined): boolean
  /** @param current the tokens that are still the newest of their consents. All others are dropped */
  add(token: string, current: ReadonlySet<string | undefined>): void
}

export function openDismissedExpiries(context: NodeContext): DismissedExpiries {
  const file = openDisposableStateFile(context, 'dismissed-expiries', z.array(z.string()))
  let tokens = file.read() ?? []
  return {
    has: (token) => token !== undefined && tokens.includes(token),
    add(token, current) {
      tokens = [...new Set([...tokens, token])].filter((one) => current.has(one))
      file.write(tokens)
    },
  }
}

export interface ExpiryComponents {
  readonly clock: Clock
  readonly consents: Pick<ConsentRegistry, 'list' | 'show' | 'invite' | 'reoffer' | 'refuse' | 'history'>
  readonly invitations: Pick<
    InvitationService,
    'open' | 'remember' | 'rememberStun' | 'intermediariesOf' | 'peersOf' | 'inherit'
  >
  readonly domains: Pick<DomainDiscovery, 'invitation'>
  readonly dismissedExpiries: DismissedExpiries
  /** @param wasConfirmed whether the text calls the project's domain confirmed; default: as of the last lookup */
  review(id: string, choices: ConsentChoices, wasConfirmed?: boolean): { readonly text: string }
  agree(id: string, textDigest: string): Promise<ConsentEntry>
  /** Uses a renewal of a live or an expired consent. */
  renew(id: string): ConsentEntry
}

/** Lists the consents that are about to lapse or have lapsed, and continues them. */
export interface ExpiryService {
  list(): ExpiringConsentView[]
  /** Returns the consent that continues this one, or an invitation to review if the project's terms have changed. */
  continue(id: string, signal?: AbortSignal): Promise<ConsentEntry>
  /** Returns an invitation of the consent's project for the user to review. */
  reopenInvitation(id: string, signal?: AbortSignal): Promise<ConsentEntry>
  dismiss(id: string): void
}

export function createExpiryService(components: ExpiryComponents): ExpiryService {
  const { clock, consents, invitations, domains, dismissedExpiries, review, agree, renew } = components

  const isWaiting = (entry: ConsentEntry): boolean => isWaitingInvitation(toConsentView(entry), clock.now())

  const list = (): ExpiringConsentView[] => {
    const now = clock.now()
    const entries = consents.list()
    const invited = new Set(entries.filter(isWaiting).map(projectOf))
    return listCurrentConsents(entries).flatMap((entry) => {
      const view = toConsentView(entry)
      const isListed = entry.live
        ? isEndingSoon(entry, now)
        : (view.expires <= now || entry.phase === 'expired') &&
          (isRenewable(entry) || now < view.expires + LISTED_AFTER_EXPIRY)
      if (!isListed || dismissedExpiries.has(entry.tokens[0])) return []
      const mayContinue =
        isRenewable(entry) ||
        isStillOffered(entry, consents, now) ||
        invited.has(projectOf(entry)) ||
        view.domain !== null
      const own = isTrialConsent(entry) ? getChosenTerms(entry) : entry.terms
      const lifetime = Math.min(
        own.lifetime,
        findLastChoice(entries, entry.manifest).choices.lifetime ?? own.lifetime,
      )
      return [{ ...view, isTrial: isTrialConsent(entry), continuesForMs: mayContinue ? lifetime : null }]
    })
  }

  const reopen = (
    entry: ConsentEntry,
    manifest: string,
    peers: readonly string[],
    stun?: string,
  ): ConsentEntry => {
    // A restored invitation that the user has declined outlasts its manifest again.
    const opened = wasRestored(entry)
      ? consents.reoffer(manifest, findLastChoice(consents.list(), entry.manifest).choices)
      : consents.invite(manifest)
    invitations.remember(
      opened.id,
      [...peers, ...invitations.peersOf(entry.id)],
      (opened.restored ?? opened.manifest).until,
    )
    invitations.rememberStun(opened.id, stun)
    return opened
  }

  /** Finds the project's invitation: a waiting one, the one that the user accepted before, or the one on its domain. */
  const findInvitation = async (entry: ConsentEntry, signal?: AbortSignal): Promise<ConsentEntry> => {
    const waiting = consents.list().findLast((one) => isWaiting(one) && projectOf(one) === projectOf(entry))
    if (waiting !== undefined) return waiting
    if (wasRestored(entry) || isStillOffered(entry, consents, clock.now()))
      return reopen(entry, entry.signed, [], invitations.intermediariesOf(entry.id).stun)
    const { domain, requester } = entry.manifest
    if (domain !== null) {
      const published = await domains.invitation(domain, signal)
      const { manifest, peers, stun } = await invitations.open(published.link, signal)
      if (verifyConsentManifest(manifest).manifest.requester === requester)
        return reopen(entry, manifest, [...peers, ...published.peers], stun)
    }
    throw refuseInvitation(
      'invitation/expired',
      'This invitation has expired. Ask the project for a new one.',
    )
  }

  /** Returns the digest to grant if the invitation yields the text that the user agreed to before. */
  const matchAgreedText = (entry: ConsentEntry, invitation: ConsentEntry): string | undefined => {
    // The button shows no terms, so it accepts nothing that the project has added.
    const { manifest } = invitation
    const offered = intersectTerms(manifest.terms, findLastChoice(consents.list(), manifest).choices)
    const choices = listLoweredTerms(offered, getChosenTerms(entry))
    const digestOf = (picked: ConsentChoices, wasConfirmed: boolean): string =>
      digestOfConsentText(review(invitation.id, picked, wasConfirmed).text)
    const agreed = isTrialConsent(entry) ? { ...choices, ...TRIAL_TERMS } : choices
    const wasConfirmed = [true, false].find((one) => digestOf(agreed, one) === entry.claims?.textDigest)
    return wasConfirmed === undefined ? undefined : digestOf(choices, wasConfirmed)
  }

  return {
    list,
    async continue(id, signal) {
      const given = consents.show(id)
      if (!isGranted(given) || given.phase === 'revoked' || given.phase === 'suspended')
        throw new AskeeError('consent/phase', `continue is not possible: the consent is ${given.phase}`)
      const entry = findCurrent(consents.list().filter((one) => isGranted(one) && isSameProject(one, given)))
      if (entry.id !== given.id) {
        // A second click, or a click on an old notification.
        if (entry.live) return entry
        throw new AskeeError('consent/phase', `continue is not possible: consent ${entry.id} has replaced it`)
      }
      if (isRenewable(entry)) return renew(entry.id)
      const invitation = await findInvitation(entry, signal)
      try {
        const textDigest = matchAgreedText(entry, invitation)
        if (textDigest !== undefined) return await agree(invitation.id, textDigest)
      } catch (error) {
        // A withdrawn invitation must not wait for the user's answer.
        if (errorCode(error) === 'invitation/unknown') consents.refuse(invitation.id, INVITATION_WITHDRAWN)
        // The new invitation shares no purpose or kind of work with the consent.
        if (errorCode(error) !== 'consent/limits') throw error
      }
      return consents.show(invitation.id)
    },
    async reopenInvitation(id, signal) {
      const entry = consents.show(id)
      const invitation = await findInvitation(entry, signal)
      // A private invitation needs its secret.
      if (invitation.signed === entry.signed) invitations.inherit(invitation.id, entry.id)
      return invitation
    },
    dismiss(id) {
      const [token] = consents.show(id).tokens
      if (token !== undefined)
        dismissedExpiries.add(token, new Set(consents.list().map(({ tokens }) => tokens[0])))
    },
  }
}

/** The consent that counts for each project, unless the user has ended it or has left the project since its expiry. */
export function listCurrentConsents(entries: readonly ConsentEntry[]): ConsentEntry[] {
  const revokedAt = new Map<string, number>()
  for (const { phase, manifest, changed } of entries)
    if (phase === 'revoked')
      revokedAt.set(manifest.requester, Math.max(changed, revokedAt.get(manifest.requester) ?? 0))
  return [...Map.groupBy(entries.filter(isGranted), projectOf).values()]
    .map(findCurrent)
    .filter(
      ({ live, phase, manifest, claims }) =>
        live || (phase !== 'revoked' && (revokedAt.get(manifest.requester) ?? 0) < (claims?.expires ?? 0)),
    )
}

/** Whether the invitation that led to a consent can be accepted again, unless the project has withdrawn it. */
export function isStillOffered(
  { manifest, signed }: ConsentEntry,
  consents: Pick<ConsentRegistry, 'list' | 'history'>,
  now: number,
): boolean {
  const isWithdrawn = (one: ConsentEntry): boolean =>
    one.phase === 'refused' &&
    one.signed === signed &&
    consents.history.entries(one.id).some(({ content }) => content.reason === INVITATION_WITHDRAWN)
  return manifest.author === manifest.requester && now < manifest.until && !consents.list().some(isWithdrawn)
}

function wasRestored({ phase, decision }: ConsentEntry): boolean {
  return phase === 'refused' && decision !== undefined
}

function isGranted({ claims }: ConsentEntry): boolean {
  return claims !== null
}

function isRenewable({ phase, terms }: ConsentEntry): boolean {
  return phase !== 'revoked' && phase !== 'suspended' && terms.maxRenewals > 0
}

export function isEndingSoon(entry: ConsentEntry, now: number): boolean {
  // Suspending and resuming a consent does not shorten its notice.
  const changed = entry.claims?.notBefore ?? entry.changed
  return isTrialConsent(entry) || isDueForRenewal({ ...toConsentView(entry), changed, renewalsLeft: 1 }, now)
}

export function isTrialConsent({ terms, manifest }: ConsentEntry): boolean {
  return isTrial(terms, manifest.terms)
}

/** Identifies a project. One requester can run several, each with its own purpose. */
function projectOf({ manifest }: ConsentEntry): string {
  return JSON.stringify([manifest.requester, manifest.terms.purposes])
}

export function isSameProject(a: ConsentEntry, b: ConsentEntry): boolean {
  return projectOf(a) === projectOf(b)
}

/** Among a project's granted consents, the live one that lasts longest, or else the one that ended last. */
function findCurrent(entries: readonly ConsentEntry[]): ConsentEntry {
  const rank = ({ phase, claims, changed }: ConsentEntry): number =>
    phase === 'revoked' || phase === 'suspended' ? changed : (claims?.expires ?? 0)
  return entries.reduce((a, b) => ((a.live === b.live ? rank(b) >= rank(a) : b.live) ? b : a))
}

/** A consent's terms with all their renewals, and for a trial with the duration that follows it. */
function getChosenTerms({ manifest, decision }: ConsentEntry): ConsentTerms {
  return intersectTerms(manifest.terms, decision?.choices ?? {})
}
