import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { AskeeError, compareVersions, digestOf, errorCode, parse } from '@askee/core'
import { DAY } from '@askee/core/units'
import { writeDurably } from '@askee/store'
import { Metadata, Root, Snapshot, Targets, Timestamp } from '@tufjs/models'
import { assertSigned, parseMetadata, type RoleMetadata, type RoleName } from '../metadata.ts'
import { isFileName, REPOSITORY_LOCATION_FIELD, releaseSchema } from '../releases.ts'
import { UPGRADE_FIELD, type UpgradeSteps, upgradeSchema, withChangelogPointer } from '../upgrade-steps.ts'
import { type RoleKey, signMetadata, toTufKey } from './role-key.ts'

/**
 * How many days each role's metadata stays valid. A mirror that withholds new releases (TUF's freeze attack) is detected when the
 * shortest of these periods ends.
 */
const DAYS: Readonly<Record<RoleName, number>> = { root: 365, targets: 365, snapshot: 30, timestamp: 30 }
/** How many signatures each role's metadata needs. The root and targets keys are held by several people. */
const THRESHOLDS: Readonly<Record<RoleName, number>> = { root: 2, targets: 2, snapshot: 1, timestamp: 1 }

/** A release repository with the keys that are available to sign it. */
export interface PublishingContext {
  readonly folder: string
  readonly keys: readonly RoleKey[]
  /** The wall clock, in milliseconds since 1970. */
  readonly now: number
}

/**
 * Proposes the first or next root metadata, which lists the authorized keys and the repository's location.
 * @param publicKeys the keys of all roles, including the keys of maintainers who are not signing now
 * @param place the repository's new location; by default the location in the previous root metadata
 */
export function proposeRoot(
  { folder, now }: PublishingContext,
  publicKeys: readonly { readonly role: RoleName; readonly publicKey: Uint8Array }[],
  place?: string,
): void {
  const before = latest(folder, 'root')?.signed
  const version = (before?.version ?? 0) + 1
  const published = place ?? before?.unrecognizedFields[REPOSITORY_LOCATION_FIELD]
  const named = publicKeys.map(({ role, publicKey }) => ({ role, key: toTufKey(publicKey) }))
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
    ...(published === undefined ? {} : { [REPOSITORY_LOCATION_FIELD]: published }),
  })
  propose(folder, 'root', new Metadata(root))
}

/**
 * Proposes a release that replaces the previous one. If `files` is empty, proposes to renew the current release for another year.
 * @param files paths of packages, with the version in their names
 * @param notes release notes in plain text
 * @param changelog the upgrade steps of all releases
 */
export function proposeRelease(
  { folder, now }: PublishingContext,
  files: readonly string[],
  notes: string,
  changelog: readonly UpgradeSteps[] = [],
): void {
  const before = latest(folder, 'targets')?.signed
  const versions = new Set(files.map((path) => /[-_](\d+\.\d+\.\d+)/.exec(basename(path))?.[1]))
  const [version] = versions
  if (files.length > 0 && (version === undefined || versions.size > 1)) {
    const text = 'The package names must all have the same version, like askee-1.2.3.tgz.'
    throw new AskeeError('update/version', text)
  }
  const published = Object.values(before?.targets ?? {}).map(({ custom }) => releaseSchema.parse(custom))
  const taken = published.find((one) => version !== undefined && compareVersions(one.version, version) >= 0)
  if (taken !== undefined) {
    const text = `Version ${taken.version} is published already: ${version} has to be newer.`
    throw new AskeeError('update/version', text)
  }
  const steps = changelog.filter((one) => version !== undefined && compareVersions(one.version, version) <= 0)
  const upgrade = parse({ notes, steps }, upgradeSchema)
  const custom =
    version &&
    parse({ version, notes: steps.length > 0 ? withChangelogPointer(notes) : notes }, releaseSchema)
  const targets = files.map((path) => {
    const name = basename(path)
    if (!isFileName(name))
      throw new AskeeError('update/name', `${name}: only letters, digits and . _ + - are allowed`)
    const bytes = readFileSync(path)
    const sha256 = digestOf(bytes)
    writeDurably(join(folder, 'targets', `${sha256}.${name}`), bytes)
    return [name, { length: bytes.length, hashes: { sha256 }, custom }]
  })
  const release = { targets: Object.fromEntries(targets), [UPGRADE_FIELD]: upgrade }
  const signed = Targets.fromJSON({
    ...(files.length === 0 ? (before?.toJSON() ?? { targets: {} }) : release),
    ...common('targets', (before?.version ?? 0) + 1, now),
  })
  propose(folder, 'targets', new Metadata(signed))
}

/**
 * Signs the proposals with the available keys, and publishes those that reach their threshold.
 * @returns the roles that still need signatures
 */
export function signAndPublish(context: PublishingContext): RoleName[] {
  const { folder, keys, now } = context
  const waiting = (['root', 'targets'] as const).filter((role) => !signProposal(context, role))
  const root = latest(folder, 'root')
  const targets = root && latest(folder, 'targets')
  if (root === undefined || targets === undefined) return waiting
  const version = (latest(folder, 'snapshot')?.signed.version ?? 0) + 1
  const ofTargets = metaOf(folder, 'targets', targets.signed.version)
  const snapshot = new Metadata(Snapshot.fromJSON({ ...common('snapshot', version, now), meta: ofTargets }))
  signMetadata(keys, root, 'snapshot', snapshot)
  const stamped = readMetadata(folder, 'timestamp', 'timestamp.json')?.signed.version ?? 0
  if (!isSigned(root, 'snapshot', snapshot)) return [...waiting, 'snapshot']
  write(folder, `${version}.snapshot.json`, snapshot)
  const meta = metaOf(folder, 'snapshot', version)
  const timestamp = new Metadata(Timestamp.fromJSON({ ...common('timestamp', stamped + 1, now), meta }))
  signMetadata(keys, root, 'timestamp', timestamp)
  if (!isSigned(root, 'timestamp', timestamp)) return [...waiting, 'timestamp']
  // Write the timestamp last, so that clients see the complete previous release until then.
  write(folder, 'timestamp.json', timestamp)
  return waiting
}

/**
 * Describes the roles that expire before a newly signed timestamp does, so that `sign` alone no longer keeps the repository
 * valid. Each text names the command that renews the role.
 */
export function listReleaseExpiries({ folder, now }: Pick<PublishingContext, 'folder' | 'now'>): string[] {
  const commands = { root: 'root', targets: 'publish' } as const
  return (['root', 'targets'] as const).flatMap((role) => {
    const expires = latest(folder, role)?.signed.expires
    if (expires === undefined || Date.parse(expires) > now + DAYS.timestamp * DAY) return []
    const tense = Date.parse(expires) <= now ? 'expired' : 'expires'
    return `The ${role} metadata ${tense} at ${expires}, and from then on askee update refuses the repository. Renew it with the ${role} keys: npm run release -- ${commands[role]} REPOSITORY`
  })
}

/** Signs a role's proposal and publishes it if possible. Returns false if it still needs signatures. */
function signProposal({ folder, keys, now }: PublishingContext, role: 'root' | 'targets'): boolean {
  const proposal = readMetadata(folder, role, `../proposed/${role}.json`)
  if (proposal === undefined) return true
  const before = latest(folder, 'root')
  const roots = before === undefined ? [] : [before]
  // A new root must be signed by its own keys and by those of the previous root.
  if (role === 'root') roots.push(proposal as Metadata<Root>)
  for (const root of roots) signMetadata(keys, root, role, proposal)
  if (roots.length === 0 || !roots.every((root) => isSigned(root, role, proposal))) {
    propose(folder, role, proposal)
    return false
  }
  write(folder, `${proposal.signed.version}.${role}.json`, proposal)
  rmSync(join(folder, 'proposed', `${role}.json`))
  const isListWaiting = existsSync(join(folder, 'proposed/targets.json'))
  // Clients would reject targets metadata that only the previous keys signed, so propose it again.
  if (role === 'root' && latest(folder, 'targets') !== undefined && !isListWaiting)
    proposeRelease({ folder, keys, now }, [], '')
  return true
}

function isSigned(root: Metadata<Root>, role: RoleName, metadata: RoleMetadata): boolean {
  try {
    assertSigned(root, role, metadata)
    return true
  } catch (error) {
    if (errorCode(error) === undefined) throw error
    return false
  }
}

function common(role: RoleName, version: number, now: number) {
  const expires = new Date(now + DAYS[role] * DAY).toISOString().replace(/\.\d+/, '')
  return { _type: role, spec_version: '1.0.31', version, expires }
}

/** Returns the `meta` field that lists a published metadata file. */
function metaOf(folder: string, role: RoleName, version: number) {
  const bytes = readFileSync(join(folder, 'metadata', `${version}.${role}.json`))
  return { [`${role}.json`]: { version, length: bytes.length, hashes: { sha256: digestOf(bytes) } } }
}

/** Returns the highest-numbered published metadata of a role. */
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
  return existsSync(path) ? parseMetadata(role, readFileSync(path, 'utf8')) : undefined
}

function propose(folder: string, role: RoleName, metadata: RoleMetadata): void {
  write(folder, `../proposed/${role}.json`, metadata)
}

function write(folder: string, name: string, metadata: RoleMetadata): void {
  writeDurably(join(folder, 'metadata', name), Buffer.from(JSON.stringify(metadata.toJSON(), null, 1)))
}
