import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { AskeeError, errorCode, parse } from '@askee/core'
import { writeDurably } from '@askee/store'
import { Metadata, Root, Snapshot, Targets, Timestamp } from '@tufjs/models'
import { assertSigned, openMetadata, type RoleName, type SignedOf } from '../metadata.ts'
import { compareVersions, isFileName, PLACE_FIELD, releaseSchema } from '../releases.ts'
import { type RoleKey, signWith, tufKey } from './role-key.ts'

const DAY_MS = 86_400_000
/** How long each file stands. Whoever is kept from newer ones notices after the shortest. */
const DAYS: Readonly<Record<RoleName, number>> = { root: 365, targets: 365, snapshot: 30, timestamp: 30 }
/** Signatures needed: the first two roles are held by several people. */
const THRESHOLDS: Readonly<Record<RoleName, number>> = { root: 2, targets: 2, snapshot: 1, timestamp: 1 }

/** A folder of releases, and who works on it. */
export interface Workshop {
  readonly folder: string
  readonly keys: readonly RoleKey[]
  /** The wall clock, in milliseconds since 1970. */
  readonly now: number
}

/**
 * Proposes which keys count from now on, and where releases are published: the first root, or the next.
 * @param publicKeys of each role, also of people who are not here
 * @param place where the next root is not to keep that of the one before
 */
export function proposeRoot(
  { folder, now }: Workshop,
  publicKeys: readonly { readonly role: RoleName; readonly publicKey: Uint8Array }[],
  place?: string,
): void {
  const before = latest(folder, 'root')?.signed
  const version = (before?.version ?? 0) + 1
  const published = place ?? before?.unrecognizedFields[PLACE_FIELD]
  const named = publicKeys.map(({ role, publicKey }) => ({ role, key: tufKey(publicKey) }))
  const roles = Object.entries(THRESHOLDS).map(([role, threshold]) => {
    const keyids = named.filter((one) => one.role === role).map(({ key }) => key.keyID)
    if (keyids.length >= threshold) return [role, { keyids, threshold }]
    throw new AskeeError('update/keys', `The role ${role} needs ${threshold} keys and has ${keyids.length}.`)
  })
  const root = Root.fromJSON({
    ...common('root', version, now),
    consistent_snapshot: true,
    keys: Object.fromEntries(named.map(({ key }) => [key.keyID, key.toJSON()])),
    roles: Object.fromEntries(roles),
    ...(published === undefined ? {} : { [PLACE_FIELD]: published }),
  })
  propose(folder, 'root', new Metadata(root))
}

/**
 * Proposes a version in the place of the one before. Without files, the same one again for another year.
 * @param files paths of packages, whose names say the version
 * @param notes what the version brings, in plain text
 */
export function proposeRelease({ folder, now }: Workshop, files: readonly string[], notes: string): void {
  const before = latest(folder, 'targets')?.signed
  const versions = new Set(files.map((path) => /[-_](\d+\.\d+\.\d+)/.exec(basename(path))?.[1]))
  const [version] = versions
  if (files.length > 0 && (version === undefined || versions.size > 1)) {
    throw new AskeeError(
      'update/version',
      'The package names must all have the same version, like askee-1.2.3.tgz.',
    )
  }
  const published = Object.values(before?.targets ?? {}).map(
    ({ custom }) => releaseSchema.parse(custom).version,
  )
  const taken = published.find((one) => version !== undefined && compareVersions(one, version) >= 0)
  if (taken !== undefined) {
    throw new AskeeError(
      'update/version',
      `Version ${taken} is published already: ${version} has to be newer.`,
    )
  }
  const custom = version === undefined ? undefined : parse({ version, notes }, releaseSchema)
  const targets = files.map((path) => {
    const name = basename(path)
    if (!isFileName(name))
      throw new AskeeError('update/name', `${name}: only letters, digits and . _ + - are allowed`)
    const bytes = readFileSync(path)
    const sha256 = createHash('sha256').update(bytes).digest('hex')
    writeDurably(join(folder, 'targets', `${sha256}.${name}`), bytes)
    return [name, { length: bytes.length, hashes: { sha256 }, custom }]
  })
  const signed = Targets.fromJSON({
    ...common('targets', (before?.version ?? 0) + 1, now),
    targets: files.length === 0 ? (before?.toJSON().targets ?? {}) : Object.fromEntries(targets),
  })
  propose(folder, 'targets', new Metadata(signed))
}

/**
 * Signs with the keys at hand what is proposed, and publishes what has enough signatures then.
 * @returns what still waits for somebody's signature
 */
export function sign({ folder, keys, now }: Workshop): RoleName[] {
  const waiting = (['root', 'targets'] as const).filter((role) => !signProposal({ folder, keys, now }, role))
  const root = latest(folder, 'root')
  if (root === undefined) return waiting
  const targets = latest(folder, 'targets')
  if (targets === undefined) return waiting
  const version = (latest(folder, 'snapshot')?.signed.version ?? 0) + 1
  const snapshot = new Metadata(
    Snapshot.fromJSON({
      ...common('snapshot', version, now),
      meta: { 'targets.json': metaOf(folder, 'targets', targets.signed.version) },
    }),
  )
  signWith(keys, root, 'snapshot', snapshot)
  const stamped = readMetadata(folder, 'timestamp', 'timestamp.json')?.signed.version ?? 0
  if (!isSigned(root, 'snapshot', snapshot)) return [...waiting, 'snapshot']
  write(folder, `${version}.snapshot.json`, snapshot)
  const timestamp = new Metadata(
    Timestamp.fromJSON({
      ...common('timestamp', stamped + 1, now),
      meta: { 'snapshot.json': metaOf(folder, 'snapshot', version) },
    }),
  )
  signWith(keys, root, 'timestamp', timestamp)
  if (!isSigned(root, 'timestamp', timestamp)) return [...waiting, 'timestamp']
  // Last: until then everybody sees the release before, whole.
  write(folder, 'timestamp.json', timestamp)
  return waiting
}

/** @returns whether nothing is left that waits */
function signProposal({ folder, keys, now }: Workshop, role: 'root' | 'targets'): boolean {
  const proposal = readMetadata(folder, role, `../proposed/${role}.json`)
  if (proposal === undefined) return true
  const before = latest(folder, 'root')
  // A root has to be signed by its own keys and by those of the one before.
  const roots = [before, role === 'root' ? (proposal as Metadata<Root>) : undefined].filter(
    (one) => one !== undefined,
  )
  for (const root of roots) signWith(keys, root, role, proposal)
  if (roots.length === 0 || !roots.every((root) => isSigned(root, role, proposal))) {
    propose(folder, role, proposal)
    return false
  }
  write(folder, `${proposal.signed.version}.${role}.json`, proposal)
  rmSync(join(folder, 'proposed', `${role}.json`))
  const isListWaiting = existsSync(join(folder, 'proposed/targets.json'))
  // Nobody takes a list any more that only the keys of before signed.
  if (role === 'root' && latest(folder, 'targets') !== undefined && !isListWaiting)
    proposeRelease({ folder, keys, now }, [], '')
  return true
}

function isSigned(root: Metadata<Root>, role: RoleName, metadata: Metadata<SignedOf[RoleName]>): boolean {
  try {
    assertSigned(root, role, metadata)
    return true
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return false
  }
}

function common(role: RoleName, version: number, now: number) {
  const expires = new Date(now + DAYS[role] * DAY_MS).toISOString().replace(/\.\d+/, '')
  return { _type: role, spec_version: '1.0.31', version, expires }
}

function metaOf(folder: string, role: RoleName, version: number) {
  const bytes = readFileSync(join(folder, 'metadata', `${version}.${role}.json`))
  const sha256 = createHash('sha256').update(bytes).digest('hex')
  return { version, length: bytes.length, hashes: { sha256 } }
}

/** The newest published file of a role whose files are numbered. */
function latest<R extends 'root' | 'targets' | 'snapshot'>(folder: string, role: R) {
  const metadata = join(folder, 'metadata')
  const versions = (existsSync(metadata) ? readdirSync(metadata) : []).flatMap((name) => {
    const [number, of] = name.split('.')
    return of === role ? [Number(number)] : []
  })
  return readMetadata(folder, role, `${Math.max(0, ...versions)}.${role}.json`)
}

function readMetadata<R extends RoleName>(folder: string, role: R, name: string) {
  const path = join(folder, 'metadata', name)
  return existsSync(path) ? openMetadata(role, readFileSync(path, 'utf8')) : undefined
}

function propose(folder: string, role: RoleName, metadata: Metadata<SignedOf[RoleName]>): void {
  write(folder, `../proposed/${role}.json`, metadata)
}

function write(folder: string, name: string, metadata: Metadata<SignedOf[RoleName]>): void {
  writeDurably(join(folder, 'metadata', name), Buffer.from(JSON.stringify(metadata.toJSON(), null, 1)))
}
