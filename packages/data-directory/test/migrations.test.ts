import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom as random, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY } from '@askee/core/units'
import { createIdentity, createKeyRing, type KeyRing, ROTATION_POLICIES } from '@askee/keys'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import {
  type AgentPaths,
  agentPaths,
  openSecrets,
  openStateFile,
  type StateFileName,
  upgradeDataDirectory,
  upgradeFleetFolder,
} from '../src/index.ts'

function createPaths(): AgentPaths {
  const paths = agentPaths(mkdtempSync(join(tmpdir(), 'askee-migrations-')))
  onTestFinished(() => rmSync(paths.directory, { recursive: true }))
  return paths
}

async function open(paths: AgentPaths) {
  const secrets = await openSecrets({ provider: 'software' }, paths, random)
  return { paths, secrets, random, logger: silentLogger }
}

/** A data directory with one state file. `restart` upgrades it, and returns the file's value and the reported damage. */
async function createDirectory(name: StateFileName, value: unknown) {
  const paths = createPaths()
  openStateFile(await open(paths), name, z.unknown()).write(value)
  const restart = async (): Promise<unknown[]> => {
    const context = await open(paths)
    await upgradeDataDirectory(context)
    context.secrets.sealing.generations.persist()
    const stored = openStateFile(context, name, z.unknown()).read()
    return [stored, ...context.secrets.damage.list().map(({ outcome }) => outcome)]
  }
  return { paths, path: join(paths.remembered, `${name}.sealed`), restart }
}

describe('the partners’ file', () => {
  const partner = (cause: string, since: number | null) => {
    return { peer: 'alice', secret: new Uint8Array(32), since, right: 1, tokens: [], alarm: { at: 2, cause } }
  }

  it('BEH-7 gets a seed once, and loses the alarms that a restore may have caused or whose suspect was accepted', async () => {
    const obsolete = [partner('copy', 1), partner('impostor', 3), partner('impostor', null)]
    const partners = [partner('impostor', 1), ...obsolete]
    const { restart } = await createDirectory('partners', { v: 1, partners })
    const upgraded = await restart()
    expect(upgraded).toEqual([
      {
        v: 1,
        seed: expect.objectContaining({ byteLength: 32 }),
        partners: [partners[0], ...obsolete.map((one) => ({ ...one, alarm: null }))],
      },
    ])
    expect(await restart()).toEqual(upgraded)
  })

  it('BEH-7 keeps its alarms if it has a seed', async () => {
    const today = { v: 1, seed: random.bytes(32), partners: [partner('copy', 1)] }
    expect(await (await createDirectory('partners', today)).restart()).toEqual([today])
  })

  it('STO-2 stays whole if it cannot be written, and the next start converts it', async () => {
    const partners = [partner('impostor', 1)]
    const { path, restart } = await createDirectory('partners', { v: 1, partners })
    mkdirSync(`${path}.tmp`)
    await expect(restart()).rejects.toThrow(`${path}.tmp`)
    rmSync(`${path}.tmp`, { recursive: true })
    expect(await restart()).toEqual([{ v: 1, seed: expect.any(Uint8Array), partners }])
  })
})

describe('the state of a recovery code', () => {
  const old = { enabled: true, holders: ['bob'], at: 1000, fingerprint: 'f' }
  const upgraded = {
    ...old,
    seenRules: null,
    unseenUntil: 1000 + 35 * DAY,
    withdrawnAt: 0,
    formerHolders: [],
    codeAddresses: null,
  }

  it('STO-2 counts a publication without stored content as unseen, and is converted once', async () => {
    const { path, restart } = await createDirectory('lasting-fragment', old)
    expect(await restart()).toEqual([upgraded])
    const bytes = readFileSync(path)
    await restart()
    expect(readFileSync(path)).toEqual(bytes)
  })

  it.for([{ at: null }, { backup: { projects: [] } }])('STO-2 has nothing unseen with %j', async (fields) => {
    const { restart } = await createDirectory('lasting-fragment', { ...old, ...fields })
    expect(await restart()).toEqual([{ ...upgraded, ...fields, unseenUntil: 0 }])
  })

  it.for(['before', 'after'])('STO-2 survives a crash %s its new digest is recorded', async (when) => {
    const { paths, restart } = await createDirectory('lasting-fragment', old)
    const context = await open(paths)
    const { generations } = context.secrets.sealing
    const { recordStateDigest } = generations
    vi.spyOn(generations, 'recordStateDigest').mockImplementation((name, digest) => {
      if (when === 'after') recordStateDigest(name, digest)
      throw new Error('the write ends here')
    })
    await expect(upgradeDataDirectory(context)).rejects.toThrow(/^the write ends here$/)
    expect(await restart()).toEqual([upgraded])
  })

  it('STO-3 is not converted again if it was rolled back to its old shape', async () => {
    const { path, restart } = await createDirectory('lasting-fragment', old)
    const older = readFileSync(path)
    await restart()
    for (const file of [path, `${path}.copy`]) writeFileSync(file, older)
    expect(await restart()).toEqual(['damaged', 'rebuilt'])
  })
})

const member = { name: 'Lab', given: [{ link: 'l', consent: 'c' }] }
const currentMember = { ...member, host: 'pc', policy: { at: 1, rules: null } }

it.for([
  ['fragments', { setting: 'on' }, { setting: 'on', forDisk: 'with-consent' }],
  ['fragments', { setting: 'on', coversDisk: true }, { setting: 'on', forDisk: 'on' }],
  ['fragments', { setting: 'off' }, { setting: 'off', forDisk: 'off' }],
  ['replaced-codes', [{ at: 1 }, { revokedIn: ['a'] }], [{ at: 1, revokedIn: [] }, { revokedIn: ['a'] }]],
  ['fleet', { ...member, policy: { at: 1 } }, { ...member, host: null, policy: { at: 1, rules: false } }],
  ['fleet', currentMember, currentMember],
  ['fleet', null, null],
] as const)(
  'STO-2 CON-3 converts the file %s with %j once, and allows nothing more',
  async ([name, old, today]) => {
    const { restart } = await createDirectory(name, old)
    expect([await restart(), await restart()]).toEqual([[today], [today]])
  },
)

it('STO-2 a fleet’s history gains only the consents that its policy granted', async () => {
  const { paths, restart } = await createDirectory('fleet-past', { left: null, ended: [] })
  openStateFile(await open(paths), 'fleet', z.unknown()).write(currentMember)
  expect(await restart()).toEqual([{ left: null, ended: [], given: ['c'] }])
})

it('STO-2 a fleet’s folder keeps the report in a registration, unless it has a newer one', () => {
  const { directory } = createPaths()
  const [machines, report] = [join(directory, 'fleet/machines'), join(directory, 'fleet/reports/a.json')]
  const last = { seen: 2, report: { host: 'pc' } }
  mkdirSync(machines, { recursive: true })
  writeFileSync(join(machines, 'a.json'), JSON.stringify({ node: 'a', joined: 1, ...last }))
  upgradeFleetFolder(directory)
  expect(JSON.parse(readFileSync(report, 'utf8'))).toEqual(last)
  writeFileSync(report, 'newer')
  upgradeFleetFolder(directory)
  expect(readFileSync(report, 'utf8')).toBe('newer')
})

it('KEY-1 an audit key that was created for 90 days lasts one day, and signs its successor’s ID', async () => {
  const paths = createPaths()
  const time = new VirtualTime()
  const sealLog = vi.fn()
  const startRing = async (policies = ROTATION_POLICIES): Promise<KeyRing> => {
    const { node: identity, keyStore: store } = (await open(paths)).secrets
    const announcer = { announce: async () => {} }
    const ports = { clock: time, timers: time, random, logger: silentLogger }
    const ring = createKeyRing({ ...ports, identity, store, announcer, sealLog }, { policies })
    await ring.start()
    await ring.stop()
    return ring
  }
  const activeKey = (ring: KeyRing) =>
    ring.keys().find(({ use, state }) => use === 'audit' && state === 'active')
  const audit = { activeFor: 90 * DAY, lead: DAY, grace: DAY }
  const old = activeKey(await startRing({ ...ROTATION_POLICIES, audit }))
  await time.advance(5 * DAY)
  await upgradeDataDirectory(await open(paths))
  const next = activeKey(await startRing())
  expect(next?.kid).not.toBe(old?.kid)
  expect(sealLog.mock.calls).toEqual([[expect.anything(), next?.kid]])
})

describe('a plaintext seed', () => {
  const identity = createIdentity(random)
  const openWithSeed = async (paths: AgentPaths, seed: Uint8Array) => {
    mkdirSync(paths.keys, { recursive: true })
    writeFileSync(paths.rawNodeKey, seed)
    return (await open(paths)).secrets.node.id
  }

  it('STO-1 is encrypted, and its file is erased', async () => {
    const paths = createPaths()
    expect(await openWithSeed(paths, identity.exportSeed())).toBe(identity.id)
    expect(existsSync(paths.rawNodeKey)).toBe(false)
    const stored = readFileSync(join(paths.secrets, 'node.secret'))
    expect(stored.includes(Buffer.from(identity.exportSeed()))).toBe(false)
    expect((await open(paths)).secrets.node.id).toBe(identity.id)
  })

  it.for([
    ['before', identity.exportSeed()],
    ['during', new Uint8Array(32)],
  ] as const)('STO-2 is erased after a crash %s its erasure', async ([, left]) => {
    const paths = createPaths()
    await openWithSeed(paths, identity.exportSeed())
    expect(await openWithSeed(paths, left)).toBe(identity.id)
    expect(existsSync(paths.rawNodeKey)).toBe(false)
  })

  it.for([
    ['keys/migration-conflict', createIdentity(random).exportSeed()],
    ['keys/identity-file', new Uint8Array(31)],
  ] as const)('STO-2 replaces no identity, and fails with %s', async ([code, seed]) => {
    const paths = createPaths()
    await openWithSeed(paths, identity.exportSeed())
    await expect(openWithSeed(paths, seed)).rejects.toMatchObject({ code })
    rmSync(paths.rawNodeKey)
    expect((await open(paths)).secrets.node.id).toBe(identity.id)
  })
})

describe('the rules', () => {
  const night = { from: 0, to: 360 }

  it.each([
    ['GOV-3 apply again if an empty span made them look damaged', [night, { from: 10_080, to: 10_080 }], []],
    ['GOV-2 still stop work if they were written after a real loss', [night], ['work-stopped']],
  ])('%s', async (_, hours, damage) => {
    const { paths, path, restart } = await createDirectory('rules', { hours, traffic: 20 })
    ;(await open(paths)).secrets.damage.add(path, 'work-stopped')
    expect(await restart()).toEqual([{ hours: [night], traffic: 20 }, ...damage])
  })
})
