import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { VirtualTime } from '@askee/core/testing'
import { Metadata, Timestamp } from '@tufjs/models'
import { Updater } from 'tuf-js'
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { listReleaseExpiries, proposeRelease, proposeRoot, signAndPublish } from '../src/maintain/index.ts'
import { signMetadata } from '../src/maintain/role-key.ts'
import { parseMetadata } from '../src/metadata.ts'
import { openReleaseClient } from '../src/releases.ts'
import { openRepository } from '../src/repository.ts'
import {
  DAY_MS,
  generateRoleKeys,
  publishForgedTargets,
  TestRepository,
  toRolePublicKeys,
} from './published.ts'

let published: TestRepository
beforeEach(() => {
  published = new TestRepository()
})
afterEach(() => published.remove())

const newest = (place?: string) => published.look(place).newest()

describe('releases', () => {
  it('UPD-1 returns the newest version with its release notes and file', async () => {
    published.release('0.2.0')
    published.release('0.10.0')
    const look = published.look()
    const release = await look.newest()
    expect(release).toEqual({
      version: '0.10.0',
      notes: 'brings 0.10.0',
      steps: [],
      files: [{ name: 'askee-0.10.0.tgz', bytes: 12 }],
    })
    expect((await look.read(release!.files[0]!)).toString()).toBe('askee 0.10.0')
  })

  it('UPD-1 publishes a repository that the tuf-js client can read', async () => {
    published.release('0.2.0')
    const metadataDir = join(published.home, 'tuf')
    mkdirSync(metadataDir)
    writeFileSync(join(metadataDir, 'root.json'), published.root)
    const server = createServer((request, response) => {
      try {
        response.end(readFileSync(join(published.folder, request.url ?? '')))
      } catch {
        response.writeHead(404).end()
      }
    })
    const address = await listen(server)
    const updater = new Updater({
      metadataDir,
      targetDir: metadataDir,
      metadataBaseUrl: `${address}/metadata`,
      targetBaseUrl: `${address}/targets`,
    })
    const target = await updater.getTargetInfo('askee-0.2.0.tgz')
    expect(readFileSync(await updater.downloadTarget(target!), 'utf8')).toBe('askee 0.2.0')
    server.close()
  })

  it('UPD-1 trusts only the new keys after a key rotation', async () => {
    published.release('0.2.0')
    const before = published.copy()
    const old = published.keys
    const keys = generateRoleKeys()
    // Two of the three old holders agree; the third is lost.
    published.keys = [...keys, ...old.filter(({ role }) => role === 'root').slice(0, 2)]
    proposeRoot(published, toRolePublicKeys(keys))
    expect(signAndPublish(published)).toEqual([])
    expect(await newest()).toMatchObject({ version: '0.2.0' })
    // An attacker with all the old keys publishes with them.
    cpSync(join(published.folder, 'metadata/2.root.json'), join(before, 'metadata/2.root.json'))
    signAndPublish({ folder: before, keys: old, now: published.now })
    await expect(newest(before)).rejects.toMatchObject({ code: 'update/signatures' })
  })

  it('UPD-1 uses the repository location from the newest root metadata', async () => {
    const place = () => openReleaseClient({ root: published.root, memory }, system).place
    const memory = join(published.home, 'trusted.json')
    const system = { clock: { now: () => published.now }, timers: new VirtualTime() }
    published.release('0.2.0')
    proposeRoot(published, toRolePublicKeys(published.keys), 'https://example.org/moved')
    signAndPublish(published)
    expect(place).toThrow('No source of releases')
    await newest()
    expect(place()).toBe('https://example.org/moved')
    // A renewed root keeps the location.
    proposeRoot(published, toRolePublicKeys(published.keys))
    signAndPublish(published)
    await newest()
    expect(place()).toBe('https://example.org/moved')
  })

  it('UPD-1 publishes nothing until the signature threshold is met', async () => {
    published.release('0.2.0')
    const all = published.keys
    const people = all.filter(({ role }) => role === 'targets')
    const others = all.filter(({ role }) => role !== 'targets')
    const file = join(published.home, 'askee-0.3.0.tgz')
    writeFileSync(file, 'new')
    proposeRelease(published, [file], '')
    expect(signAndPublish({ ...published, keys: [...others, people[0]!] })).toEqual(['targets'])
    expect(await newest()).toMatchObject({ version: '0.2.0' })
    expect(signAndPublish({ ...published, keys: [...others, people[2]!] })).toEqual([])
    expect(await newest()).toMatchObject({ version: '0.3.0' })
  })
})

describe('attacks from the TUF specification', () => {
  /** A copy of the repository from before the newest release. */
  let older: string
  const put = (from: string, to: string): void =>
    cpSync(join(older, 'metadata', from), join(published.folder, 'metadata', to))
  const holders = (...roles: string[]) => published.keys.filter(({ role }) => roles.includes(role))

  beforeEach(async () => {
    published.release('0.2.0')
    older = published.copy()
    published.release('0.3.0')
    await newest()
  })

  it.each<[attack: string, code: string, how: () => unknown]>([
    [
      'a release that only one of two required keys signed',
      'update/signatures',
      () => publishForgedTargets(published, holders('targets').slice(0, 1)),
    ],
    [
      'metadata that was changed after signing',
      'update/signatures',
      () =>
        published.write(
          'timestamp.json',
          published.read('timestamp.json').replace('"version": 2', '"version": 9'),
        ),
    ],
    [
      'releases signed by the keys of other roles',
      'update/wrong-role',
      () => publishForgedTargets(published, holders('snapshot', 'timestamp')),
    ],
    ['a rollback of the whole repository', 'update/rollback', () => older],
    [
      'a rollback by an attacker with the online keys',
      'update/rollback',
      () => {
        rmSync(join(published.folder, 'metadata/2.targets.json'))
        signAndPublish(published)
      },
    ],
    ['a rollback of the root', 'update/rollback', () => put('1.root.json', '2.root.json')],
    [
      'expired metadata',
      'update/freeze',
      () => {
        published.now += 31 * DAY_MS
      },
    ],
    [
      'an older snapshot among current metadata',
      'update/mix-and-match',
      () => put('1.snapshot.json', '2.snapshot.json'),
    ],
    [
      'older targets among current metadata',
      'update/mix-and-match',
      () => put('1.targets.json', '2.targets.json'),
    ],
    [
      'endless data',
      'update/endless-data',
      () => published.write('timestamp.json', published.read('timestamp.json') + ' '.repeat(16_384)),
    ],
    [
      'a file that is not TUF metadata',
      'update/damaged',
      () => published.write('timestamp.json', '{"signed":{}}'),
    ],
    ['a location without a repository', 'update/unreachable', () => join(published.home, 'nowhere')],
  ])('UPD-1 refuses %s: %s', async (_attack, code, how) => {
    const place = how()
    await expect(newest(typeof place === 'string' ? place : undefined)).rejects.toMatchObject({ code })
  })

  it.each([
    ['another file of the same length', 'update/wrong-file', 'ASKEE 0.3.0'],
    ['a file longer than its signed length', 'update/endless-data', 'askee 0.3.0 and more'],
  ])('UPD-1 refuses %s: %s', async (_attack, code, content) => {
    const look = published.look()
    const release = await look.newest()
    const { hashes } = parseMetadata('targets', published.read('2.targets.json')).signed.targets[
      'askee-0.3.0.tgz'
    ]!
    writeFileSync(join(published.folder, `targets/${hashes.sha256}.askee-0.3.0.tgz`), content)
    await expect(look.read(release!.files[0]!)).rejects.toMatchObject({ code })
  })

  it('UPD-1 refuses slow retrieval: update/slow-retrieval', async () => {
    const server = createServer((_request, response) => {
      response.write('{')
    })
    const time = new VirtualTime()
    const read = openRepository(await listen(server), time).read('metadata/timestamp.json', 100)
    const refused = expect(read).rejects.toMatchObject({ code: 'update/slow-retrieval' })
    await time.advance(10_000)
    await refused
    server.closeAllConnections()
    server.close()
  })

  it('UPD-1 recovers from a fast-forward attack after the timestamp key is rotated', async () => {
    const thief = published.read('timestamp.json')
    const { signed } = parseMetadata('timestamp', thief)
    const timestamp = new Metadata(
      Timestamp.fromJSON({ ...signed.toJSON(), version: Number.MAX_SAFE_INTEGER }),
    )
    signMetadata(published.keys, parseMetadata('root', published.root), 'timestamp', timestamp)
    published.write('timestamp.json', JSON.stringify(timestamp.toJSON()))
    await newest()
    published.write('timestamp.json', thief)
    await expect(newest()).rejects.toMatchObject({ code: 'update/rollback' })

    const keys = [
      ...holders('root', 'targets', 'snapshot'),
      ...generateRoleKeys().filter(({ role }) => role === 'timestamp'),
    ]
    published.keys = keys
    proposeRoot(published, toRolePublicKeys(keys))
    signAndPublish(published)
    expect(await newest()).toMatchObject({ version: '0.3.0' })
  })

  it.each([
    ['timestamp', 'the repository'],
    ['snapshot', 'the repository'],
    ['timestamp', 'a new release'],
    ['snapshot', 'a new release'],
  ])(
    'UPD-1 discards the stored timestamp and snapshot when it learns of a new %s key from %s',
    async (rotated, source) => {
      // A mirror that is far ahead raises the version numbers in both stored files.
      const mirror = { folder: published.copy(), keys: published.keys, now: published.now }
      for (let i = 0; i < 4; i++) {
        const file = join(published.home, `askee-1.0.${i}.tgz`)
        writeFileSync(file, 'ahead')
        proposeRelease(mirror, [file], '')
        signAndPublish(mirror)
      }
      await newest(mirror.folder)
      await expect(newest()).rejects.toMatchObject({ code: 'update/rollback' })

      published.keys = [
        ...published.keys.filter(({ role }) => role !== rotated),
        ...generateRoleKeys().filter(({ role }) => role === rotated),
      ]
      proposeRoot(published, toRolePublicKeys(published.keys))
      signAndPublish(published)
      if (source === 'a new release') published.root = published.read('2.root.json')
      expect(await newest()).toMatchObject({ version: '0.3.0' })
    },
  )
})

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('UPD-1 warns the maintainers of each role that expires before the next timestamp, until they renew it', () => {
  const repository = new TestRepository()
  onTestFinished(() => rmSync(repository.home, { recursive: true }))
  repository.release('1.0.0')
  repository.now += 330 * DAY_MS
  expect(listReleaseExpiries(repository)).toEqual([])
  repository.now += 10 * DAY_MS
  expect(listReleaseExpiries(repository)).toEqual([
    expect.stringContaining('-- root'),
    expect.stringContaining('-- publish'),
  ])
  proposeRelease(repository, [], '')
  signAndPublish(repository)
  expect(listReleaseExpiries(repository)).toEqual([expect.stringContaining('-- root')])
  proposeRoot(repository, toRolePublicKeys(repository.keys))
  signAndPublish(repository)
  expect(listReleaseExpiries(repository)).toEqual([])
})
