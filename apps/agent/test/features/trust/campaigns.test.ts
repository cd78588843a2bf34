import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ZoneMesh } from '../../../../../test/bench/zone-mesh.ts'
import { measureSecondProject, measureSpread } from '../../../../../test/bench/zones.ts'

async function createProject(size: number) {
  const mesh = new ZoneMesh(1)
  onTestFinished(() => mesh.close())
  const volunteers = Array.from({ length: size }, () => mesh.createParticipant())
  return {
    mesh,
    volunteers,
    ids: volunteers.map(({ identity }) => identity.id),
    requester: await mesh.addAgent(),
    other: await mesh.addAgent(),
  }
}

describe('campaigns on virtual time', () => {
  it('TRU-6 TRU-3 tell all agents of a liar, and quarantine nobody for slander', async () => {
    const figures = await measureSpread(10, 0.3)
    expect(figures).toMatchObject({ found: 1, honestWatched: 9, honestQuarantined: 0, wrong: 0 })
    expect(figures.spread[0]).toBeLessThan(2000)
  })

  it('TRU-6 accept no wrong result from liars that a followed project has exposed, unlike without gossip', async () => {
    const [campaigns, firstTasks] = chooseCaseCount([3, 48], [10, 200])
    expect(await measureSecondProject(1, true, campaigns, firstTasks)).toMatchObject({
      exposed: 6,
      wrong: 0,
      corrected: 0,
    })
    const { wrong, corrected } = await measureSecondProject(1, false, campaigns, firstTasks)
    expect(wrong + corrected).toBeGreaterThan(0)
  })

  it('TRU-6 readmit an honest node that a followed requester has named, and catch a liar by its probe', async () => {
    const { mesh, volunteers, requester, other } = await createProject(3)
    const [honest, liar] = [mesh.createParticipant(), mesh.createParticipant('liar')]
    requester.notices.follow(other.identity.id)
    await other.accuse([honest.identity.id, liar.identity.id])
    const { answers } = await mesh.runCampaign(requester, [...volunteers, honest, liar], 150, {
      refereeBudget: 20,
    })
    expect(requester.trust.history(honest.identity.id).map(({ cause }) => cause)).toEqual([
      'notice',
      'audits-passed',
    ])
    expect(answers.get(honest.identity.id)?.length).toBeGreaterThan(3)
    expect(answers.get(liar.identity.id)).toHaveLength(1)
    expect(requester.trust.history(liar.identity.id).at(-1)?.cause).toBe('wrong-result')
  })

  it('TRU-3 audit at most one more task in twenty, even if slander names every volunteer', async () => {
    const { mesh, volunteers, ids, requester, other } = await createProject(6)
    await other.accuse(ids)
    const { report, answers } = await mesh.runCampaign(requester, volunteers, 200)
    const { audited = 0, refereed = 0 } = report.confidence ?? {}
    const extra = report.tasks.filter(({ replicas }) => replicas > 2).length - (audited - refereed)
    expect(extra).toBeGreaterThan(5)
    // Each volunteer may also compute a backup of one of the last tasks.
    expect(extra).toBeLessThanOrEqual(200 / 20 + volunteers.length)
    expect(answers.size).toBe(6)
  })

  it('M-2 let a trusted node work alone only above the reputation floor, and then need fewer than 1.2 replicas', async () => {
    const { mesh, volunteers, requester } = await createProject(4)
    const replicasOf = async (count: number): Promise<number> =>
      (await mesh.runCampaign(requester, volunteers, count, { assurance: 'adaptive' })).replicas
    expect(await replicasOf(46)).toBeGreaterThanOrEqual(2)
    expect(requester.trust.trusted.size).toBe(4)
    expect(await replicasOf(400)).toBeLessThan(1.2)
  })
})
