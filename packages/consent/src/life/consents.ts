import { errorText, getOrInsert, type Logger, type NodeId, type Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import { intersectTerms } from '../intersect.ts'
import type { SignedConsent } from '../token/grant.ts'
import { verifyTokenChain } from '../token/verify.ts'
import type { ConsentHistory } from './history.ts'
import { inferDecision } from './last-choice.ts'
import type { ConsentClause } from './lines.ts'
import { allowsWork } from './machine.ts'
import { type ConsentManifest, verifyConsentManifest } from './manifest.ts'
import type { ConsentRow, ConsentTables, TokenRow } from './records.ts'
import type { ConsentEntry } from './registry.ts'
import type { ConsentState, GrantedTerms } from './state.ts'

/** The in-memory state of one consent. */
export interface Consent extends ConsentRow {
  readonly manifest: ConsentManifest
  readonly digest: string
  /** The newest token. It is null before the grant and if the stored token fails verification; then no work is allowed. */
  newest: SignedConsent | null
}

type Parties = { readonly issuer: NodeId; readonly subject: NodeId }

/** Minimum length of an id prefix. A shorter one is probably a typo. */
const MIN_PREFIX_LENGTH = 4

/** Index of consents by id, token id and requester. */
export class ConsentIndex {
  readonly #byId = new Map<string, Consent>()
  readonly #byToken = new Map<string, Consent>()
  readonly #byRequester = new Map<NodeId, Set<Consent>>()

  add(consent: Consent): void {
    this.#byId.set(consent.id, consent)
    for (const token of getTokenIds(consent.state)) this.#byToken.set(token, consent)
    const { requester } = consent.manifest
    getOrInsert(this.#byRequester, requester, () => new Set()).add(consent)
  }

  all(): Consent[] {
    return [...this.#byId.values()]
  }

  /** The requester's consents, in any phase. */
  ofRequester(requester: NodeId): Consent[] {
    return [...(this.#byRequester.get(requester) ?? [])]
  }

  /** Finds a consent by the id of any of its tokens. */
  ofToken(token: string): Consent | undefined {
    return this.#byToken.get(token)
  }

  /**
   * Finds a consent by its id or a unique prefix of it.
   * @throws AskeeError `consent/unknown`, or `consent/ambiguous` with the candidates
   */
  find(id: string): Consent {
    const exact = this.#byId.get(id)
    if (exact !== undefined) return exact
    const isTooShort = id.length < MIN_PREFIX_LENGTH
    const matches = isTooShort ? [] : this.all().filter((consent) => consent.id.startsWith(id))
    const [only] = matches
    if (only === undefined) {
      const hint = isTooShort
        ? `; give its id, or at least the first ${MIN_PREFIX_LENGTH} characters of it`
        : ''
      const text = `no consent ${id} is held here${hint} (list them: askee consent list --all)`
      throw consentError('consent/unknown', text)
    }
    if (matches.length === 1) return only
    const named = matches.slice(0, 5).map((consent) => consent.id.slice(0, id.length + 8))
    const rest = matches.length > named.length ? ` and ${matches.length - named.length} more` : ''
    const text = `${matches.length} consents begin with ${id}, give more of it: ${named.join(', ')}${rest}`
    throw consentError('consent/ambiguous', text)
  }
}

/** Loads and verifies the stored consents. A consent that the history records as revoked is loaded as revoked. */
export function loadConsents(
  records: ConsentTables,
  history: ConsentHistory,
  parties: Parties,
  logger: Logger,
): ConsentIndex {
  const consents = new ConsentIndex()
  const events = history.entries()
  const continues = new Map(
    events.flatMap(({ consent, content }) =>
      content.continues ? [[consent, String(content.continues)]] : [],
    ),
  )
  const revoked = new Set(events.flatMap(({ act, consent }) => (act === 'revoked' ? consent : [])))
  const tokens = new Map(records.tokens().map((row) => [row.id, row]))
  for (const row of records.consents()) {
    const { id, state, text, changed } = row
    try {
      const consent: Consent = { ...row, ...verifyConsentManifest(text), newest: null }
      consents.add(consent)
      const newest = tokens.get(getTokenIds(state)[0] ?? '')
      if (newest !== undefined) consent.newest = verifyStoredToken(newest, parties)
      consent.decision ??= inferDecision(
        state,
        consent.manifest.terms,
        consent.newest?.claims.notBefore ?? changed,
        consents.ofToken(continues.get(id) ?? '')?.decision,
      )
      // Such terms may have been stored lowered, which the decision now does.
      if ('asked' in state && state.asked.isRestored)
        consent.state = { ...state, asked: { ...state.asked, terms: consent.manifest.terms } }
      const given = getGrantedTerms(state)
      if (revoked.has(id) && state.phase !== 'revoked' && given !== null) {
        consent.state = { phase: 'revoked', given, at: changed }
      }
    } catch (error) {
      logger.error(
        { consent: id, error: errorText(error) },
        'a consent on disk is damaged and allows no work',
      )
    }
  }
  return consents
}

/** Returns what the user granted, or null for a consent that was never granted. */
export function getGrantedTerms(state: ConsentState): GrantedTerms | null {
  return 'given' in state ? state.given : null
}

/** Returns the ids of a consent's tokens, newest first. */
export function getTokenIds(state: ConsentState): readonly string[] {
  return getGrantedTerms(state)?.tokens ?? []
}

/** Returns what the accepted text allows. Nothing is allowed before the grant. */
export function getClauses({ state }: Consent): readonly ConsentClause[] {
  return getGrantedTerms(state)?.clauses ?? []
}

/** Whether the consent allows work now. */
export function isLive({ newest, state }: Consent, now: Timestamp): boolean {
  return newest !== null && allowsWork(state, now)
}

/** Returns the public, read-only view of a consent. */
export function toConsentEntry(consent: Consent, now: Timestamp): ConsentEntry {
  const { state, newest, manifest, text, id, changed, decision } = consent
  const given = getGrantedTerms(state)
  const clauses = getClauses(consent)
  const restored =
    'asked' in state && decision !== undefined
      ? { terms: intersectTerms(manifest.terms, decision.choices), until: state.asked.until }
      : undefined
  const chosen = state.phase === 'reviewed' ? state.shown : (given ?? restored)
  return {
    id,
    phase: state.phase,
    live: isLive(consent, now),
    manifest,
    signed: text,
    terms: chosen?.terms ?? manifest.terms,
    claims: newest?.claims ?? null,
    token: newest?.token ?? null,
    tokens: getTokenIds(state),
    certificate: newest?.certificate ?? null,
    changed,
    ...(restored && { restored }),
    clauses,
    decision,
  }
}

function verifyStoredToken({ token, certificate }: TokenRow, { issuer, subject }: Parties): SignedConsent {
  const [claims, ...ancestors] = verifyTokenChain(token)
  if (claims === undefined || ancestors.length > 0 || claims.issuer !== issuer) {
    throw consentError('consent/issuer', `expected a grant of ${issuer}`)
  }
  if (claims.subject !== subject) throw consentError('consent/subject', `expected a grant for ${subject}`)
  return { token, claims, certificate }
}
