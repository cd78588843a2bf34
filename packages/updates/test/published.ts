import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { Metadata, Signature, Targets } from '@tufjs/models'
import { proposeRelease, proposeRoot, signAndPublish } from '../src/maintain/index.ts'
import { type RoleKey, toTufKey } from '../src/maintain/role-key.ts'
import { parseMetadata } from '../src/metadata.ts'
import { openReleaseClient, type ReleaseClient } from '../src/releases.ts'

export const DAY_MS = 86_400_000
const ROLES = ['root', 'root', 'root', 'targets', 'targets', 'targets', 'snapshot', 'timestamp'] as const

export function generateRoleKeys(): RoleKey[] {
  return ROLES.map((role) => ({ role, identity: createIdentity(systemRandom) }))
}

export const toRolePublicKeys = (keys: readonly RoleKey[]) =>
  keys.map(({ role, identity }) => ({ role, publicKey: identity.publicKey }))

/** A signed release repository with a client that reads it. */
export class TestRepository {
  readonly home = mkdtempSync(join(tmpdir(), 'askee-updates-'))
  readonly folder = join(this.home, 'repository')
  keys = generateRoleKeys()
  now = Date.parse('2030-01-01T00:00:00Z')
  root: string

  constructor() {
    proposeRoot(this, toRolePublicKeys(this.keys))
    signAndPublish(this)
    this.root = this.read('1.root.json')
  }

  release(version: string, content = `askee ${version}`): void {
    const file = join(this.home, `askee-${version}.tgz`)
    writeFileSync(file, content)
    proposeRelease(this, [file], `brings ${version}`)
    signAndPublish(this)
  }

  /** Opens an update client. @param place a mirror to use instead of the repository */
  look(place = this.folder): ReleaseClient {
    const timers = { every: () => () => undefined }
    return openReleaseClient(
      { root: this.root, place, memory: join(this.home, 'trusted.json') },
      { clock: { now: () => this.now }, timers },
    )
  }

  read(name: string): string {
    return readFileSync(join(this.folder, 'metadata', name), 'utf8')
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.folder, 'metadata', name), text)
  }

  /** Copies the current repository, as an attacker might for a replay. */
  copy(): string {
    const copy = mkdtempSync(join(this.home, 'copy-'))
    cpSync(this.folder, copy, { recursive: true })
    return copy
  }

  /** Path of the newest release's file. */
  file(): string {
    const targets = join(this.folder, 'targets')
    return join(targets, readdirSync(targets).sort().at(-1) as string)
  }

  remove(): void {
    rmSync(this.home, { recursive: true, force: true })
  }
}

/**
 * Publishes newer targets metadata, with a matching snapshot and timestamp. The targets metadata is signed by `signers`, even if
 * those keys belong to other roles.
 */
export function publishForgedTargets(published: TestRepository, signers: readonly RoleKey[]): void {
  const [newest = ''] = readdirSync(join(published.folder, 'metadata'))
    .filter((name) => name.endsWith('.targets.json'))
    .sort((a, b) => Number.parseInt(b, 10) - Number.parseInt(a, 10))
  const { signed } = parseMetadata('targets', published.read(newest))
  const forged = new Metadata(Targets.fromJSON({ ...signed.toJSON(), version: signed.version + 1 }))
  for (const { identity } of signers) {
    const { keyID } = toTufKey(identity.publicKey)
    forged.sign((bytes) => new Signature({ keyID, sig: Buffer.from(identity.sign(bytes)).toString('hex') }))
  }
  published.write(`${forged.signed.version}.targets.json`, JSON.stringify(forged.toJSON()))
  signAndPublish(published)
}
