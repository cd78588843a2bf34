import { errorCode, systemRandom } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  computePartnerFamiliarity,
  computePartnerTrust,
  createGenesis,
  deriveSigningIdentity,
  type PersonalityGenesis,
  signAnnouncement,
  verifyAnnouncement,
} from '../src/index.ts'
import { createTestRelationshipStore, toNodeId } from './support.ts'

const DAY = 86_400_000

function code(act: () => unknown): string | undefined {
  try {
    act()
    return undefined
  } catch (error) {
    return errorCode(error)
  }
}

describe('relationships', () => {
  it('PER-5 derive familiarity from the number of contacts, and trust from right and wrong results', () => {
    const { time, relationships } = createTestRelationshipStore()
    const anna = toNodeId('anna')
    const now = () => relationships.get(anna) as NonNullable<ReturnType<typeof relationships.get>>
    relationships.observe(anna, 'finished')
    expect(computePartnerTrust(now(), time.now())).toBe(0.5)
    for (let i = 1; i < 20; i += 1) relationships.observe(anna, 'finished')
    expect(computePartnerFamiliarity(now(), time.now())).toBe(0.5)
    for (let i = 0; i < 8; i += 1) relationships.observe(anna, 'right')
    expect(computePartnerTrust(now(), time.now())).toBeCloseTo(0.9)
    // Evidence has a half-life of 30 days.
    expect(computePartnerTrust(now(), time.now() + 30 * DAY)).toBeCloseTo(5 / 6)
    expect(computePartnerFamiliarity(now(), time.now() + 30 * DAY)).toBeCloseTo(1 / 3)
    relationships.observe(anna, 'wrong')
    expect(computePartnerTrust(now(), time.now())).toBeCloseTo(0.3)
    expect(now().counts).toEqual({ finished: 20, right: 8, wrong: 1 })
  })

  it('PER-1 PER-5 scale penalties by the paranoia and patience traits', () => {
    const trustAfter = (what: 'late' | 'wrong', paranoia: number, patience: number): number => {
      const { time, relationships } = createTestRelationshipStore(undefined, { paranoia, patience })
      const anna = toNodeId('anna')
      for (let i = 0; i < 40; i += 1) relationships.observe(anna, 'right')
      relationships.observe(anna, what)
      return computePartnerTrust(
        relationships.get(anna) as NonNullable<ReturnType<typeof relationships.get>>,
        time.now(),
      )
    }
    expect(trustAfter('wrong', 0, 0.5)).toBeCloseTo(41 / 62)
    expect(trustAfter('wrong', 1, 0.5)).toBeCloseTo(41 / 82)
    expect(trustAfter('late', 0.5, 0)).toBeCloseTo(41 / 43)
    expect(trustAfter('late', 0.5, 1)).toBeCloseTo(41 / 42)
  })

  it("PER-5 do not pass a deleted record's history to a new partner", async () => {
    const { time, relationships, open } = createTestRelationshipStore()
    await relationships.start()
    const genesis = createGenesis(systemRandom, time.now())
    const announced = (node: string) =>
      verifyAnnouncement(signAnnouncement(genesis, toNodeId(node), toNodeId('self')))
    relationships.observe(toNodeId('old'), 'right')
    relationships.recognise(announced('old'))
    await time.advance(5000)
    relationships.observe(toNodeId('new'), 'wrong')
    await time.advance(5000)
    relationships.recognise(announced('new'))
    relationships.observe(toNodeId('stranger'), 'asked')
    await relationships.stop()
    expect(open().history(toNodeId('stranger'))).toMatchObject([{ interaction: 'asked' }])
  })

  it('PER-5 keep their bounded history across a restart', async () => {
    const { time, relationships, open } = createTestRelationshipStore()
    await relationships.start()
    for (let i = 0; i < 1100; i += 1) {
      relationships.observe(toNodeId('anna'), 'asked')
      relationships.observe(toNodeId('bert'), i === 0 ? 'declined' : 'late')
      await time.advance(5000)
    }
    await relationships.stop()
    const again = open()
    expect(again.get(toNodeId('anna'))?.counts).toEqual({ asked: 1100 })
    const history = again.history(toNodeId('anna'))
    expect(history.length).toBeGreaterThan(500)
    expect(history.length).toBeLessThanOrEqual(1000)
    expect(history.every(({ at }, i) => i === 0 || at > (history[i - 1]?.at ?? 0))).toBe(true)
    expect(
      again
        .recent(5)
        .map(({ partner }) => partner)
        .toSorted(),
    ).toEqual(['anna', 'bert'])
    expect(again.find('ann').partner).toBe('anna')
    expect(code(() => again.find('carl'))).toBe('personality/unknown-partner')
    expect(code(() => again.find(''))).toBe('personality/ambiguous-partner')
  })

  it('PER-5 are deleted after 90 days without contact', async () => {
    const { time, relationships } = createTestRelationshipStore()
    await relationships.start()
    relationships.observe(toNodeId('anna'), 'asked')
    await time.advance(89 * DAY)
    relationships.observe(toNodeId('bert'), 'asked')
    await time.advance(3 * DAY)
    expect(relationships.recent(9).map(({ partner }) => partner)).toEqual(['bert'])
    expect(relationships.history(toNodeId('anna'))).toEqual([])
    await relationships.stop()
  })

  it('PER-6 follow a personality to a new node only if the personality signed an announcement of the move', () => {
    const { time, relationships } = createTestRelationshipStore()
    const genesis = createGenesis(systemRandom, time.now())
    const [old, next] = [toNodeId('old'), toNodeId('next')]
    const announcementOf = (who: PersonalityGenesis, node: typeof old) =>
      verifyAnnouncement(signAnnouncement(who, node, toNodeId('here')))
    for (let i = 0; i < 6; i += 1) relationships.observe(old, 'right')
    relationships.recognise(announcementOf(genesis, old))
    const moved = { ...genesis, since: time.now() + 1000 }
    relationships.observe(next, 'asked')
    relationships.recognise(announcementOf(moved, next))
    expect(relationships.get(old)).toBeUndefined()
    expect(relationships.get(next)).toMatchObject({
      personality: deriveSigningIdentity(genesis.seed).id,
      counts: { right: 6, asked: 1, returned: 1 },
    })
    expect(relationships.history(next).map(({ interaction }) => interaction)).toEqual(['right', 'returned'])
    // A thief of the old machine replays the earlier announcement.
    relationships.recognise(announcementOf(genesis, old))
    expect(relationships.get(next)?.counts.right).toBe(6)
    relationships.recognise(announcementOf(createGenesis(systemRandom, time.now() + 5000), toNodeId('thief')))
    expect(relationships.get(toNodeId('thief'))).toBeUndefined()
  })

  it('PER-4 have a cache hit rate above 90 % under a Zipf distribution', () => {
    const { relationships } = createTestRelationshipStore()
    const random = seededRandom(3)
    // Zipf's law: the hundredth partner is met a hundred times less often than the first.
    let all = 0
    const sums = Array.from({ length: 3000 }, (_, i) => {
      all += 1 / (i + 1)
      return all
    })
    for (let i = 0; i < 20_000; i += 1) {
      const drawn = (random.below(2 ** 32) / 2 ** 32) * all
      const partner = sums.findIndex((sum) => sum >= drawn)
      relationships.observe(toNodeId(`partner-${partner}`), 'asked')
    }
    const { hot, warm, cold } = relationships.use()
    expect((hot + warm) / (hot + warm + cold)).toBeGreaterThan(0.9)
    expect(hot).toBeGreaterThan(warm)
  })
})
