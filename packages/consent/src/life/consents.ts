import { errorText, type Logger, type NodeId, type Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import type { ConsentClaims } from '../token/claims.ts'
import { verifyTokenChain } from '../token/verify.ts'
import type { ConsentHistory } from './history.ts'
import { allowsWork } from './machine.ts'
import { type ConsentManifest, verifyConsentManifest } from './manifest.ts'
import type { ConsentTables } from './records.ts'
import type { ConsentEntry } from './registry.ts'
import type { ConsentState } from './state.ts'

/** A verified token with its claims and its revocation certificate. */
export interface StoredToken {
  readonly token: string
  readonly claims: ConsentClaims
  readonly certificate: string
}

/** The in-memory state of one consent. */
export interface Consent {
  readonly id: string
  /** The signed manifest. */
  readonly text: string
  readonly manifest: ConsentManifest
  readonly digest: string
  state: ConsentState
  statusIndex: number | null
  changed: Timestamp
  /**
   * The consent's newest token. It is null before the grant, and if the stored token fails verification. A consent without a
   * token allows no work.
   */
  held: StoredToken | null
}

/** Minimum length of an id prefix. A shorter one is probably a typo. */
const MIN_PREFIX_LENGTH = 4

/** Index of consents by id, token id and requester. */
export class ConsentIndex {
  readonly #byId = new Map<string, Consent>()
  readonly #byToken = new Map<string, Consent>()
  readonly #byRequester = new Map<NodeId, Set<Consent>>()

  /** Loads and verifies the stored consents. A consent that the history records as revoked is loaded as revoked. */
  static load(
    records: ConsentTables,
    history: ConsentHistory,
    parties: { readonly issuer: NodeId; readonly subject: NodeId },
    logger: Logger,
  ): ConsentIndex {
    const consents = new ConsentIndex()
    const revoked = new Set(
      history
        .entries()
        .filter(({ act }) => act === 'revoked')
        .map(({ consent }) => consent),
    )
    const tokens = new Map(records.tokens().map((row) => [row.id, row]))
    for (const { id, state, manifest: text, statusIndex, changed } of records.consents()) {
      try {
        const { manifest, digest } = verifyConsentManifest(text)
        const consent: Consent = { id, text, manifest, digest, state, statusIndex, changed, held: null }
        consents.add(consent)
        const newest = tokens.get(getTokenIds(state)[0] ?? '')
        if (newest !== undefined) consent.held = verifyStoredToken(newest, parties)
        if (revoked.has(id) && state.phase !== 'revoked' && 'given' in state && state.given !== null) {
          consent.state = { phase: 'revoked', given: state.given, at: changed }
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

  add(consent: Consent): void {
    this.#byId.set(consent.id, consent)
    for (const token of getTokenIds(consent.state)) this.#byToken.set(token, consent)
    const { requester } = consent.manifest
    this.#byRequester.set(requester, (this.#byRequester.get(requester) ?? new Set<Consent>()).add(consent))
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
    const matches =
      id.length < MIN_PREFIX_LENGTH ? [] : this.all().filter((consent) => consent.id.startsWith(id))
    const [only] = matches
    if (only === undefined) {
      const hint =
        id.length < MIN_PREFIX_LENGTH
          ? `; give its id, or at least the first ${MIN_PREFIX_LENGTH} characters of it`
          : ''
      throw consentError(
        'consent/unknown',
        `no consent ${id} is held here${hint} (list them: askee consent list --all)`,
      )
    }
    if (matches.length > 1) {
      const named = matches.slice(0, 5).map((consent) => consent.id.slice(0, id.length + 8))
      const rest = matches.length > named.length ? ` and ${matches.length - named.length} more` : ''
      throw consentError(
        'consent/ambiguous',
        `${matches.length} consents begin with ${id}, give more of it: ${named.join(', ')}${rest}`,
      )
    }
    return only
  }
}

/** Returns the ids of a consent's tokens, newest first. */
export function getTokenIds(state: ConsentState): readonly string[] {
  return 'given' in state && state.given !== null ? state.given.tokens : []
}

/** Whether the consent allows work now. */
export function isLive({ held, state }: Consent, now: Timestamp): boolean {
  return held !== null && allowsWork(state, now)
}

/** Returns the public, read-only view of a consent. */
export function toConsentEntry(consent: Consent, now: Timestamp): ConsentEntry {
  const { state, held, manifest, text, id, changed } = consent
  const given = 'given' in state ? state.given : null
  const shown = state.phase === 'reviewed' ? state.shown : null
  return {
    id,
    phase: state.phase,
    live: isLive(consent, now),
    manifest,
    signed: text,
    terms: given?.terms ?? shown?.terms ?? manifest.terms,
    claims: held?.claims ?? null,
    token: held?.token ?? null,
    tokens: getTokenIds(state),
    certificate: held?.certificate ?? null,
    changed,
  }
}

function verifyStoredToken(
  { token, certificate }: { token: string; certificate: string },
  parties: { readonly issuer: NodeId; readonly subject: NodeId },
): StoredToken {
  const [claims, ...more] = verifyTokenChain(token)
  if (claims === undefined || more.length > 0 || claims.issuer !== parties.issuer) {
    throw consentError('consent/issuer', `expected a grant of ${parties.issuer}`)
  }
  if (claims.subject !== parties.subject) {
    throw consentError('consent/subject', `expected a grant for ${parties.subject}`)
  }
  return { token, claims, certificate }
}
