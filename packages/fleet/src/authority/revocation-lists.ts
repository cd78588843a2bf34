import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { AskeeError, decode, digestOf, encode, errorText, shellQuote, type Timestamp } from '@askee/core'
import type { KeyStore } from '@askee/keys'
import {
  type Certificate,
  type CertificateAuthorityState,
  fromPem,
  type RevocationList,
  readRevocationList,
  revocationListToPem,
} from '@askee/keys/authority'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { type IssuerName, revocationListPath } from './files.ts'

const MAX_STATE_BYTES = 65_536

/** Identifies the published list, which holds the revocations. */
const stateSchema = z.strictObject({
  v: z.literal(2),
  listNumber: z.int().min(0),
  digest: z.string().length(64),
})
type StoredState = z.output<typeof stateSchema>

export interface RevocationListLocation {
  readonly directory: string
  readonly which: IssuerName
  readonly store: KeyStore
  readonly issuer: Certificate
}

type PublishedList = Omit<RevocationListLocation, 'store'>

function stateName(which: IssuerName): string {
  return `authority-${which}-state`
}

async function readState({ store, which }: RevocationListLocation): Promise<StoredState | undefined> {
  const stored = await store.read(stateName(which))
  return stored === undefined ? undefined : decode(stored, stateSchema, MAX_STATE_BYTES)
}

/** Reads and verifies the published revocation list. If that fails, returns an empty, expired list with the reason in `why`. */
async function readPublished(
  location: PublishedList,
): Promise<RevocationList & { readonly digest?: string; readonly why?: string }> {
  const path = revocationListPath(location.directory, location.which)
  try {
    const bytes = fromPem(await readFile(path, 'latin1'), 'X509 CRL')
    return { ...(await readRevocationList(bytes, location.issuer)), digest: digestOf(bytes) }
  } catch (error) {
    return { number: 0, from: 0, until: 0, revoked: [], why: errorText(error) }
  }
}

/** The expiry time of the published revocation list, or 0 if the list is missing, is from another issuer or is not valid yet. */
export async function readCrlExpiry(location: PublishedList, now: Timestamp): Promise<Timestamp> {
  const { from, until } = await readPublished(location)
  return from > now ? 0 : until
}

/** The serial numbers on an issuer's published revocation list. Empty if it has no valid list. */
export async function readRevokedSerials(location: PublishedList): Promise<ReadonlySet<string>> {
  return new Set((await readPublished(location)).revoked.map(({ serial }) => serial))
}

/**
 * Loads an issuer's state: its CRL number and the certificates that it has revoked. If the published revocation list is validly
 * signed and newer than the stored state, the list wins. So neither a crash nor a restored backup loses a revocation.
 * @throws AskeeError `agent/authority-state-missing`, `agent/authority-list-older`
 */
export async function loadIssuerState(location: RevocationListLocation): Promise<CertificateAuthorityState> {
  const state = await readState(location)
  if (state === undefined) throw stateMissing(location)
  return reconcile(location, state)
}

/**
 * Rebuilds an issuer's lost state from its published revocation list. The new state's CRL number exceeds all earlier ones.
 * @param loss `accept` continues even if the list is outdated or missing. Revocations that are not on the list are then lost
 * @throws AskeeError `agent/authority-list-older`
 */
export async function recoverIssuerState(
  location: RevocationListLocation,
  now: Timestamp,
  loss: 'refuse' | 'accept',
): Promise<CertificateAuthorityState> {
  const state = await readState(location)
  const { number, revoked, why } = await readPublished(location)
  if (loss === 'refuse' && why !== undefined) throw listOlder(location, why)
  const known =
    state !== undefined && loss === 'refuse'
      ? await reconcile(location, state)
      : { listNumber: state?.listNumber ?? 0, revoked }
  return { ...known, listNumber: Math.max(known.listNumber, number, freshNumber(now)) }
}

/**
 * Returns the initial state of an issuer that reuses an existing key. The state is rebuilt from the issuer's published revocation
 * list. If the issuer never published a list, the state has no revocations.
 * @throws AskeeError `agent/authority-list-older`
 */
export async function loadReusedKeyState(
  location: RevocationListLocation,
  now: Timestamp,
): Promise<CertificateAuthorityState> {
  const isKnown =
    (await readState(location)) !== undefined ||
    existsSync(revocationListPath(location.directory, location.which))
  return isKnown ? recoverIssuerState(location, now, 'refuse') : { listNumber: freshNumber(now), revoked: [] }
}

/** The Unix time in seconds. It exceeds every earlier CRL number, because an issuer publishes fewer than one list per second. */
function freshNumber(now: Timestamp): number {
  return Math.floor(now / 1000)
}

async function reconcile(
  location: RevocationListLocation,
  state: StoredState,
): Promise<CertificateAuthorityState> {
  const { number, digest, revoked, why } = await readPublished(location)
  const { listNumber } = state
  if (why !== undefined) throw listOlder(location, why)
  if (number < listNumber || (number === listNumber && digest !== state.digest)) {
    throw listOlder(location, `expected list ${listNumber} as it was published, received list ${number}`)
  }
  return { listNumber: number, revoked }
}

/** Writes a revocation list, and then the issuer's state. After a crash in between, the state can be rebuilt from the list. */
export async function publishRevocationList(
  location: RevocationListLocation,
  { listNumber }: CertificateAuthorityState,
  list: Uint8Array,
): Promise<void> {
  const { directory, which, store } = location
  writeDurably(revocationListPath(directory, which), Buffer.from(revocationListToPem(list)))
  await store.replace(stateName(which), encode({ v: 2, listNumber, digest: digestOf(list) }))
}

function stateMissing({ directory, which }: RevocationListLocation): AskeeError {
  return new AskeeError(
    'agent/authority-state-missing',
    `the keys of ${directory} do not record which revocation list of its ${which} was published last. An old list would make revoked certificates valid again. Put the newest published lists into ${directory}, then run: askee authority recover ${shellQuote(directory)}`,
    { directory, which },
  )
}

function listOlder({ directory, which }: RevocationListLocation, why: string): AskeeError {
  return new AskeeError(
    'agent/authority-list-older',
    `${revocationListPath(directory, which)} is not the list that was published last (${why}). Using it would make revoked certificates valid again. Put the newest list back. If it is lost: askee authority recover ${shellQuote(directory)} --accept-loss`,
    { directory, which },
  )
}
