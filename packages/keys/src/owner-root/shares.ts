import { AskeeError, bytesEqual, concat, type NodeId, type Random, sha256 } from '@askee/core'
import { combine, split } from 'shamir-secret-sharing'
import { createIdentity, type Identity, identityFromSeed } from '../identity.ts'
import { publicKeyFromNodeId } from '../node-id.ts'
import { toBase32 } from './base32.ts'
import { findBase32 } from './find-base32.ts'

export type ShareErrorCode =
  | 'keys/share-count'
  | 'keys/share-damaged'
  | 'keys/share-kind'
  | 'keys/shares-mixed'
  | 'keys/shares-too-few'
  | 'keys/shares-wrong'

const VERSION = 1
const SEED_BYTES = 32
/** Length of the checksum appended to a secret before splitting. Without it, wrong shares would silently yield garbage. */
const SECRET_CHECK_BYTES = 8
const SET_BYTES = 4
const TAG_BYTES = 8
/** Length of the checksum on each share, which detects typos before the shares are combined. */
const SHARE_CHECK_BYTES = 4
/** Length of a share's header: one byte each for version, share number, total and threshold. */
const HEAD_BYTES = 4
const DATA_BYTES = SEED_BYTES + SECRET_CHECK_BYTES + 1
const SHARE_BYTES = HEAD_BYTES + SET_BYTES + TAG_BYTES + DATA_BYTES + SHARE_CHECK_BYTES
const MAX_SHARES = 16

interface Share {
  readonly kind: ShareKind
  /** The 1-based position of the text that contains it. */
  readonly position: number
  readonly number: number
  readonly total: number
  readonly threshold: number
  /** A random ID common to the shares of one split. Shares from two splits of the same key cannot be combined. */
  readonly set: Uint8Array
  /** A hash of the root's public key. */
  readonly tag: Uint8Array
  readonly data: Uint8Array
}

/** The kinds of secret that can be split into shares, mapped to the words that error messages use for them. */
const KINDS = { 'owner-root': 'root', personality: 'personality', recovery: 'recovery key' } as const
export type ShareKind = keyof typeof KINDS

export interface OwnerRootWithShares {
  readonly root: Identity
  /** One text of about a hundred characters for each shareholder, suitable for paper. */
  readonly shares: readonly string[]
}

function digest(kind: ShareKind, label: string, ...parts: Uint8Array[]): Buffer {
  return sha256(`askee/${kind}/${label}/1\0`, ...parts)
}

function tagOf(kind: ShareKind, root: NodeId): Uint8Array {
  return digest(kind, 'tag', publicKeyFromNodeId(root)).subarray(0, TAG_BYTES)
}

/**
 * Generates an owner root and splits its seed with Shamir's secret sharing over GF(256). Any `threshold` shares recover the seed,
 * and fewer shares reveal nothing. The root is not stored: the caller uses it and then discards it.
 * @param init.total 2 to 16
 * @param init.threshold 2 to `total`
 * @throws AskeeError `keys/share-count`
 */
export async function createOwnerRoot(
  init: SecretSharingOptions,
  random: Random,
): Promise<OwnerRootWithShares> {
  const root = createIdentity(random)
  return { root, shares: await splitSeedIntoShares('owner-root', root, init, random) }
}

export interface SecretSharingOptions {
  readonly total: number
  readonly threshold: number
}

/**
 * Splits the seed of an existing identity into shares.
 * @throws AskeeError `keys/share-count`
 */
export async function splitSeedIntoShares(
  kind: ShareKind,
  root: Identity,
  { total, threshold }: SecretSharingOptions,
  random: Random,
): Promise<readonly string[]> {
  const areWhole = Number.isInteger(total) && Number.isInteger(threshold)
  if (!areWhole || threshold < 2 || threshold > total || total > MAX_SHARES) {
    throw new AskeeError(
      'keys/share-count',
      `expected 2 to ${MAX_SHARES} shares and a threshold from 2 to that, received ${threshold} of ${total}`,
    )
  }
  const seed = root.exportSeed()
  const secret = concat(seed, digest(kind, 'seed', seed).subarray(0, SECRET_CHECK_BYTES))
  const set = random.bytes(SET_BYTES)
  const tag = tagOf(kind, root.id)
  const parts = await split(secret, total, threshold)
  seed.fill(0)
  secret.fill(0)
  return parts.map((data, i) => {
    const body = concat(Uint8Array.of(VERSION, i + 1, total, threshold), set, tag, data)
    return toBase32(concat(body, digest(kind, 'share', body).subarray(0, SHARE_CHECK_BYTES)))
  })
}

function kindOf(bytes: Uint8Array): ShareKind | undefined {
  const [body, check] = [bytes.subarray(0, -SHARE_CHECK_BYTES), bytes.subarray(-SHARE_CHECK_BYTES)]
  return (Object.keys(KINDS) as ShareKind[]).find(
    (kind) =>
      body[0] === VERSION && bytesEqual(check, digest(kind, 'share', body).subarray(0, SHARE_CHECK_BYTES)),
  )
}

function findShares(text: string): Uint8Array[] {
  return findBase32(text, SHARE_BYTES, (bytes) => kindOf(bytes) !== undefined).slice(0, MAX_SHARES)
}

/** Returns the intact shares of any kind in a text that was typed, pasted or saved, as they were first written. */
export function extractShares(text: string): string[] {
  return findShares(text).map(toBase32)
}

/** Returns the shares of one kind in a text, or none if they are damaged. */
function parseShares(kind: ShareKind, text: string, position: number): Share[] {
  const found = findShares(text)
  const wanted = found.filter((bytes) => kindOf(bytes) === kind)
  const other = wanted.length === 0 ? found.map(kindOf)[0] : undefined
  if (other !== undefined)
    throw badShare('keys/share-kind', position, `belongs to a ${KINDS[other]}, not to a ${KINDS[kind]}`)
  return wanted.map((bytes) => toShare(kind, bytes.subarray(0, -SHARE_CHECK_BYTES), position))
}

function toShare(kind: ShareKind, body: Uint8Array, position: number): Share {
  const [, number = 0, total = 0, threshold = 0] = body
  const dataAt = HEAD_BYTES + SET_BYTES + TAG_BYTES
  const set = body.subarray(HEAD_BYTES, HEAD_BYTES + SET_BYTES)
  const tag = body.subarray(HEAD_BYTES + SET_BYTES, dataAt)
  return { kind, position, number, total, threshold, set, tag, data: body.subarray(dataAt) }
}

/** A key recovered from its shares, with the positions of any forged shares among them. */
export interface RecoveredKey {
  readonly root: Identity
  /** The 1-based positions of the texts with a forged share. */
  readonly wrong: readonly number[]
  /** The 1-based positions of the texts without an intact share, which were not needed. */
  readonly damaged: readonly number[]
}

/**
 * Recovers an identity from its Shamir shares, ignoring duplicates. Given more shares than the threshold, this function also
 * finds forged shares. It tries every subset of `threshold` shares: 10 subsets for 3 of 5 shares, and at most 12,870.
 * @param texts typed, pasted or saved texts, each with one share or more
 * @throws AskeeError `keys/share-damaged` or `keys/share-kind` with the share's position, `keys/shares-mixed` for shares of
 *   different roots or splits, `keys/shares-too-few`, `keys/shares-wrong` if no subset recovers the identity
 */
export async function recoverKeyFromShares(
  texts: readonly string[],
  kind: ShareKind = 'owner-root',
): Promise<RecoveredKey> {
  const parsed = texts.map((text, i) => parseShares(kind, text, i + 1))
  const damaged = parsed.flatMap((found, i) => (found.length === 0 ? i + 1 : []))
  const shares = parsed.flat()
  const [first] = shares
  if (first === undefined) throw tooFew(0, undefined, damaged)
  const odd = shares.find(
    ({ set, tag, threshold }) =>
      !bytesEqual(set, first.set) || !bytesEqual(tag, first.tag) || threshold !== first.threshold,
  )
  if (odd !== undefined) throw mixed(odd.position, first, odd)
  const numbers = new Set(shares.map(({ number }) => number))
  if (numbers.size < first.threshold) throw tooFew(numbers.size, first, damaged)
  const distinct = shares.filter((share, i) => shares.findIndex((one) => isSame(one, share)) === i)
  for (const chosen of choices(distinct, first.threshold)) {
    const root = await rootOf(chosen)
    if (root !== undefined) return { root, wrong: await wrongOf(shares, chosen), damaged }
  }
  const spare = distinct.length - first.threshold
  const why = spare === 0 ? 'one of them was made up' : `more than ${spare} of them were made up`
  throw new AskeeError(
    'keys/shares-wrong',
    `no ${first.threshold} of these shares give the ${KINDS[kind]}: ${why}. Add one more share to find the wrong one.`,
  )
}

function isSame(a: Share, b: Share): boolean {
  return a.number === b.number && bytesEqual(a.data, b.data)
}

/** Every subset of `size` shares with distinct numbers. */
function* choices(shares: readonly Share[], size: number): Generator<readonly Share[]> {
  if (size === 0) {
    yield []
    return
  }
  for (let at = 0; at + size <= shares.length; at += 1) {
    const one = shares[at] as Share
    const others = shares.slice(at + 1).filter(({ number }) => number !== one.number)
    for (const rest of choices(others, size - 1)) yield [one, ...rest]
  }
}

/**
 * Returns the 1-based positions of the forged shares. `right` is a set of shares that is known to recover the key. Any other
 * share is forged if recovery fails when that share replaces one share of `right`.
 */
async function wrongOf(shares: readonly Share[], right: readonly Share[]): Promise<number[]> {
  const wrong: number[] = []
  for (const share of shares) {
    if (right.some((one) => isSame(one, share))) continue
    const others = right.filter(({ number }) => number !== share.number).slice(0, right.length - 1)
    if ((await rootOf([...others, share])) === undefined) wrong.push(share.position)
  }
  return wrong
}

async function rootOf(shares: readonly Share[]): Promise<Identity | undefined> {
  const [{ kind, tag }] = shares as readonly [Share]
  const secret = await combine(shares.map(({ data }) => Uint8Array.from(data))).catch(() => new Uint8Array(0))
  const seed = secret.subarray(0, SEED_BYTES)
  const isRight =
    secret.byteLength === SEED_BYTES + SECRET_CHECK_BYTES &&
    bytesEqual(secret.subarray(SEED_BYTES), digest(kind, 'seed', seed).subarray(0, SECRET_CHECK_BYTES))
  const root = isRight ? identityFromSeed(seed) : undefined
  secret.fill(0)
  return root !== undefined && bytesEqual(tagOf(kind, root.id), tag) ? root : undefined
}

function mixed(position: number, first: Share, odd: Share): AskeeError {
  const what = KINDS[first.kind]
  const why = bytesEqual(odd.tag, first.tag) ? `a different split of the same ${what}` : `a different ${what}`
  return badShare('keys/shares-mixed', position, `comes from ${why} than the first; they cannot be combined`)
}

function badShare(code: ShareErrorCode, position: number, problem: string): AskeeError {
  return new AskeeError(code, `the share given as number ${position} ${problem}`, { position })
}

function tooFew(received: number, share: Share | undefined, [damaged]: readonly number[]): AskeeError {
  if (damaged !== undefined)
    return badShare(
      'keys/share-damaged',
      damaged,
      'is mistyped, cut off or damaged: check it, or use another one',
    )
  const need = share === undefined ? 'some' : `${share.threshold} of ${share.total}`
  return new AskeeError('keys/shares-too-few', `${need} different shares are needed, received ${received}`)
}
