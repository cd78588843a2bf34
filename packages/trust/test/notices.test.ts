import { AskeeError, type NodeId, silentLogger, systemRandom, type TaskId } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { createIdentity, type Identity, signDocument } from '@askee/keys'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import * as fc from 'fast-check'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import {
  createIssuerNames,
  createNoticeExchange,
  createNoticeTopicRules,
  createTrustStore,
  REQUIRED_AUDITS,
  VolunteerWarnings,
} from '../src/index.ts'
import { NOTICES_TOPIC } from '../src/notices/exchange.ts'
import { signNotice, verifyNotice } from '../src/notices/notice.ts'
import { NOTICE_QUOTA, NoticeStore } from '../src/notices/notice-store.ts'
import type { Dismissals } from '../src/notices/warnings.ts'
import { signReport } from '../src/reports/report.ts'

const [LIAR, HONEST] = ['liar', 'honest'] as [NodeId, NodeId]
const LIE = { offence: 'wrong-result', task: 'c/1' as TaskId, judges: [], isRefereed: true } as const

let time: VirtualTime
let network: ReturnType<typeof createMemoryMeshNetwork>
beforeEach(() => {
  time = new VirtualTime()
  network = createMemoryMeshNetwork({ clock: time, timers: time })
})

async function join(
  identity = createIdentity(systemRandom),
  database = openDatabase(':memory:', TRUST_MIGRATIONS),
) {
  const ports = { clock: time, timers: time, logger: silentLogger }
  const trust = createTrustStore({ ...ports, database })
  const mesh = network.node(identity.id, { topics: createNoticeTopicRules(time) })
  const fleet: NodeId[] = []
  const notices = createNoticeExchange({ ...ports, mesh, identity, trust, fleet: () => fleet })
  for (const part of [trust, mesh, notices]) await part.start()
  const allowReports = (node: NodeId): void =>
    trust.reports.agree(node, { consent: 'c', expires: time.now() + DAY, allowsNotices: true })
  return {
    ...{ id: identity.id, identity, database, trust, mesh, notices, fleet, allowReports },
    zoneOf: (node: NodeId) => trust.standing(node).zone,
    observeRight(node: NodeId, count: number) {
      for (let i = 0; i < count; i++) trust.observe(node, 'right')
    },
    async expose(...nodes: NodeId[]) {
      for (const node of nodes) {
        allowReports(node)
        trust.accuse(node, LIE)
      }
      await time.advance(MINUTE)
    },
    async stop() {
      for (const part of [notices, mesh, trust]) await part.stop()
    },
  }
}

async function joinPair() {
  const [issuer, follower] = [await join(), await join()]
  follower.notices.follow(issuer.id)
  await time.advance(MINUTE)
  return { issuer, follower }
}

function noticeAbout(node: NodeId, issuer: Identity, at = time.now()): Uint8Array {
  return signNotice(issuer, at, [{ node, zone: 'isolated', until: at + HOUR, hasProof: false }])
}

describe('a zone notice', () => {
  it('TRU-3 TRU-6 quarantines a node at followers, and only has it watched elsewhere, until it expires', async () => {
    const { issuer, follower } = await joinPair()
    const other = await join()
    await issuer.mesh.publish(NOTICES_TOPIC, noticeAbout(LIAR, issuer.identity))
    await time.advance(MINUTE)
    expect([follower.zoneOf(LIAR), other.zoneOf(LIAR)]).toEqual(['quarantined', 'monitored'])
    expect([...other.trust.watched]).toEqual([LIAR])
    await time.advance(HOUR)
    expect(follower.trust.mayWork(LIAR)).toBe(true)
    expect([...follower.trust.onProbation, ...other.trust.watched, ...follower.trust.notices.all()]).toEqual(
      [],
    )
  })

  it('CON-3 is not published under a consent that allows only reports', async () => {
    const { issuer, follower } = await joinPair()
    issuer.trust.reports.agree(LIAR, { consent: 'c', expires: time.now() + DAY })
    issuer.trust.accuse(LIAR, LIE)
    await time.advance(MINUTE)
    expect(follower.notices.store.list()).toEqual([])
  })

  it('TRU-6 binds although another followed requester has named its issuer, but not after an impostor alarm', async () => {
    const { issuer, follower } = await joinPair()
    const rival = await join()
    follower.notices.follow(rival.id)
    await rival.expose(issuer.id)
    await issuer.expose(LIAR)
    follower.trust.suspect(rival.id)
    await rival.expose(HONEST)
    expect([follower.zoneOf(LIAR), follower.zoneOf(HONEST)]).toEqual(['quarantined', 'monitored'])
  })

  it('TRU-6 reaches a late joiner through others, after its issuer has left', async () => {
    const [issuer] = [await join(), await join()]
    await issuer.expose(...Array.from({ length: 150 }, (_, i) => `${i}`.padStart(52, 'n') as NodeId))
    await issuer.stop()
    const late = await join()
    await time.advance(MINUTE)
    late.notices.follow(issuer.id)
    expect(late.trust.stopped.size).toBe(150)
  })

  it('TRU-6 is fetched from a followed requester if gossip lost it', async () => {
    const { issuer, follower } = await joinPair()
    network.drop((_from, _to, kind) => kind === 'gossip')
    await issuer.expose(LIAR)
    expect(follower.zoneOf(LIAR)).toBe('monitored')
    await time.advance(HOUR)
    expect(follower.zoneOf(LIAR)).toBe('quarantined')
  })

  it('TRU-6 stops binding after audits, which a restart neither loses nor repeats', async () => {
    let { issuer, follower } = await joinPair()
    await issuer.expose(LIAR)
    follower.observeRight(LIAR, 20)
    follower.trust.acquit(LIAR)
    for (let passed = 0; passed < REQUIRED_AUDITS; passed++) {
      expect([...follower.trust.onProbation]).toEqual([LIAR])
      follower.trust.passAudit(LIAR)
      await follower.stop()
      follower = await join(follower.identity, follower.database)
    }
    expect(follower.zoneOf(LIAR)).toBe('monitored')
    expect([...follower.trust.readmitted]).toEqual([LIAR])
    expect(follower.trust.history(LIAR).map(({ cause }) => cause)).toEqual(['notice', 'audits-passed'])
  })

  it('TRU-6 binds only while its issuer is followed or belongs to the fleet', async () => {
    const { issuer, follower } = await joinPair()
    await issuer.expose(LIAR)
    follower.notices.unfollow(issuer.id)
    expect(follower.zoneOf(LIAR)).toBe('monitored')
    follower.fleet.push(issuer.id)
    await time.advance(MINUTE)
    expect(follower.zoneOf(LIAR)).toBe('quarantined')
    expect(() => follower.notices.unfollow(issuer.id)).toThrow(/policy/)
  })

  it('TRU-6 is not published without consent, for a lost vote, for behavior, or for another notice', async () => {
    const { issuer, follower } = await joinPair()
    issuer.trust.accuse('unconsenting' as NodeId, LIE)
    issuer.allowReports(HONEST)
    issuer.trust.accuse(HONEST, { ...LIE, isRefereed: false, judges: [LIAR] })
    issuer.trust.reportBehavior(HONEST, 1, 'behavior')
    await time.advance(MINUTE)
    follower.allowReports(LIAR)
    await issuer.expose(LIAR)
    expect(follower.notices.store.list()).toMatchObject([{ issuer: issuer.id, entries: [{ node: LIAR }] }])
  })

  it('TRU-3 TRU-6 from any number of new identities changes no zone, evicts no followed notice, and merges in any order', async () => {
    const issuer = createIdentity(systemRandom)
    const slander = Array.from({ length: NOTICE_QUOTA + 20 }, (_, i) =>
      noticeAbout(HONEST, createIdentity(systemRandom), time.now() + (i % 7)),
    )
    const all = [noticeAbout(LIAR, issuer, time.now() - 1), ...slander]
    const lists = []
    for (const order of [all, all.toReversed()]) {
      const { trust, id, observeRight, zoneOf } = await join()
      const store = new NoticeStore({
        self: id,
        trust,
        fleet: () => [issuer.id],
        clock: time,
        logger: silentLogger,
      })
      store.load()
      observeRight(HONEST, 11)
      for (const bytes of order) store.add(bytes)
      expect([zoneOf(HONEST), zoneOf(LIAR)]).toEqual(['trusted', 'quarantined'])
      expect(trust.notices.all()).toHaveLength(1)
      lists.push(store.list().map(({ id }) => id))
    }
    expect(lists[0]).toHaveLength(NOTICE_QUOTA + 1)
    expect(lists[0]).toEqual(lists[1])
  })

  it('TRU-6 applies even if the disk refuses writes', async () => {
    const { issuer, follower } = await joinPair()
    follower.database.pragma('query_only = true')
    await issuer.expose(LIAR)
    expect(follower.zoneOf(LIAR)).toBe('quarantined')
  })

  it('TRU-3 is refused if it is altered, lasts too long, or is from the future', async () => {
    const { issuer, follower } = await joinPair()
    const bytes = noticeAbout(HONEST, issuer.identity)
    const refusesFlip = (at: number, bit: number): void =>
      expect(() => verifyNotice(bytes.with(at, (bytes[at] as number) ^ (1 << bit)))).toThrow(AskeeError)
    await fc.assert(
      fc.property(fc.nat(bytes.length - 1), fc.nat(7), (at, bit) => void refusesFlip(at, bit)),
      { seed: 1 },
    )
    const entries = [{ node: HONEST, zone: 'isolated', until: 29 * DAY, hasProof: false }]
    expect(() =>
      verifyNotice(signDocument(issuer.identity, 'askee/zone-notice/1', { v: 1, at: 0, entries })),
    ).toThrow(/too late/)
    await issuer.mesh.publish(NOTICES_TOPIC, noticeAbout(HONEST, issuer.identity, time.now() + HOUR))
    await time.advance(MINUTE)
    expect(follower.notices.store.list()).toEqual([])
  })
})

describe('a warning about a volunteer', () => {
  async function joinProject(...names: NodeId[]) {
    const project = await join()
    const volunteers = new Set(names)
    const warn = vi.fn()
    let stored: Dismissals | undefined
    const open = () =>
      new VolunteerWarnings({
        ...{ store: project.notices.store, trust: project.trust, clock: time, timers: time },
        logger: { ...silentLogger, warn },
        selectVolunteers: (nodes) => [...nodes.intersection(volunteers)],
        dismissals: {
          read: () => stored,
          write: (all) => {
            stored = all
          },
        },
      })
    const warnings = open()
    await warnings.start()
    return { ...project, volunteers, warn, warnings, open }
  }

  it('TRU-6 lasts while the notice is valid and names a volunteer', async () => {
    const [{ warnings, volunteers, warn }, issuer] = [await joinProject(), await join()]
    for (const node of [LIAR, HONEST])
      await issuer.mesh.publish(NOTICES_TOPIC, noticeAbout(node, issuer.identity))
    await time.advance(MINUTE)
    expect(warnings.list()).toEqual([])
    volunteers.add(LIAR)
    warnings.recordOffer(LIAR)
    await time.advance(MINUTE)
    expect(warnings.list()).toMatchObject([{ issuer: issuer.id, source: 'other', volunteers: [LIAR] }])
    expect(warn.mock.calls).toEqual([
      [expect.anything(), expect.stringContaining(`trust follow ${issuer.id}`)],
    ])
    await time.advance(HOUR)
    expect(warnings.list()).toEqual([])
  })

  it('TRU-3 TRU-6 from new identities is logged once, and stays dismissed after a restart, unlike a followed one', async () => {
    const [project, colleague] = [await joinProject(HONEST), await join()]
    const slander = async () => (await join()).expose(HONEST)
    for (let i = 0; i < 3; i++) await slander()
    expect([project.warnings.list().length, project.warn.mock.calls.length]).toEqual([3, 1])
    project.warnings.dismiss()
    await slander()
    expect([...project.open().list(), ...project.trust.watched]).toEqual([HONEST])
    project.notices.follow(colleague.id)
    await colleague.expose(HONEST)
    expect(project.warnings.list()).toMatchObject([{ issuer: colleague.id, source: 'followed' }])
    for (let passed = 0; passed < REQUIRED_AUDITS; passed++) project.trust.passAudit(HONEST)
    expect(project.warnings.list()).toEqual([])
  })

  it('TRU-3 TRU-6 has the name of its issuer, which only projects request, and at a limited rate', async () => {
    const withNames = async (isProject: boolean) => {
      const node = await join()
      const names = createIssuerNames({
        ...{ mesh: node.mesh, store: node.notices.store, clock: time, timers: time, logger: silentLogger },
        ownName: () => 'Tides',
        isProject: () => isProject,
      })
      await names.start()
      return { ...node, names }
    }
    const [project, volunteer] = [await withNames(true), await withNames(false)]
    const issuers = await Array.fromAsync({ length: 12 }, () => withNames(false))
    for (const { allowReports, trust } of issuers) {
      allowReports(LIAR)
      trust.accuse(LIAR, LIE)
    }
    const known = ({ names }: typeof project) => issuers.flatMap(({ id }) => names.get(id) ?? [])
    await time.advance(MINUTE / 2)
    expect(known(project)).toEqual(Array(8).fill('Tides'))
    await time.advance(10 * MINUTE)
    expect([known(project).length, known(volunteer).length]).toEqual([12, 0])
  })
})

describe('the trust store', () => {
  it('TRU-4 takes the median of followed observers, which no number of other observers can outvote', async () => {
    const [{ trust, notices, observeRight }, source] = [await join(), await join()]
    const report = (observer: Identity, good: number): void => {
      const evidence = { ...source.trust.standing(HONEST).evidence, accuracy: { good, bad: 5 - good } }
      trust.reports.take(signReport(observer, time.now(), [{ node: HONEST, evidence }]))
    }
    for (const good of [0, 4, 5]) {
      const observer = createIdentity(systemRandom)
      notices.follow(observer.id)
      report(observer, good)
    }
    for (let i = 0; i < 20; i++) {
      const slanderer = createIdentity(systemRandom)
      observeRight(slanderer.id, 11)
      report(slanderer, 0)
    }
    expect(trust.reports.snapshot().observers).toBe(23)
    expect(trust.reports.snapshot().of(HONEST).accuracy).toEqual({ good: 4, bad: 1 })
  })

  it.each([
    [0.8, 'trusted'],
    [0.9, 'monitored'],
    [0.96, 'quarantined'],
  ])('TRU-2 keeps a trusted node with the behavior score %f %s for an hour', async (score, zone) => {
    const { trust, observeRight, zoneOf } = await join()
    observeRight(HONEST, 20)
    trust.reportBehavior(HONEST, score, 'behavior')
    observeRight(HONEST, 1)
    expect([zoneOf(HONEST), trust.trusted.has(HONEST)]).toEqual([zone, zone === 'trusted'])
    await time.advance(HOUR)
    expect(zoneOf(HONEST)).toBe('trusted')
  })
})
