import type { CampaignId, Digest, NodeId } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { type MeshInit, type MeshReport, simulateMesh } from '../src/index.ts'
import { InvariantChecker } from '../src/shared/invariant-checker.ts'

const MINUTE = 60_000
/** A mesh with three requesters, one of which is killed at random. */
const MESH: MeshInit = {
  nodes: 60,
  faulty: 12,
  faults: ['liar', 'copier', 'crasher', 'silent', 'slow', 'turncoat'],
  f: 1,
  assurance: 'strict',
  seed: 1,
  span: 5 * MINUTE,
}

describe('a virtual mesh', () => {
  const reports = new Map<number, MeshReport>()
  const of = (seed: number): MeshReport => {
    const report = reports.get(seed) ?? simulateMesh({ ...MESH, seed })
    reports.set(seed, report)
    return report
  }

  it('SIM-2 decides every task correctly once fault injection stops', () => {
    for (let seed = 1; seed <= chooseCaseCount(5, 12); seed++) {
      const { tasks, accepted, wrongAccepted, honestAccused, liars, liarsFound } = of(seed)
      expect({ seed, accepted, wrongAccepted, honestAccused }).toEqual({
        seed,
        accepted: tasks,
        wrongAccepted: 0,
        honestAccused: 0,
      })
      expect(tasks).toBeGreaterThan(50)
      expect(liarsFound).toBe(liars)
    }
  })

  it('SIM-2 repeats exactly the same run for the same seed', () => {
    expect(simulateMesh({ ...MESH, seed: 1 })).toEqual(of(1))
    expect(of(2).eventLogHash).not.toBe(of(1).eventLogHash)
  })

  it('SIM-2 counts the wrong results accepted when more than f nodes collude and there is no referee', () => {
    const { wrongAccepted, tasks, accepted } = simulateMesh({
      ...MESH,
      faulty: 30,
      faults: ['colluder'],
      referee: false,
      span: MINUTE / 4,
    })
    expect(wrongAccepted).toBeGreaterThan(0)
    expect(accepted).toBe(tasks)
  })

  it('SIM-2 does not report a slow campaign as stalled while its few honest volunteers make progress', () => {
    const report = simulateMesh({ ...MESH, nodes: 20, faulty: 15, faults: ['silent'], span: 200 * MINUTE })
    expect(report).toMatchObject({ accepted: report.tasks, tasks: 200 })
  })

  it('CMP-12 TRU-5 tolerates collusion by half of the nodes without wrong results or false accusations', () => {
    const report = simulateMesh({
      ...MESH,
      nodes: 20,
      faulty: 10,
      faults: ['colluder'],
      assurance: 'audited',
      // The default share of 20 tasks would not cover the disputes with ten liars.
      refereeBudget: 50,
    })
    expect(report).toMatchObject({
      accepted: report.tasks,
      wrongAccepted: 0,
      honestAccused: 0,
      liarsFound: report.liars,
    })
    expect(report.liars).toBeGreaterThan(1)
  })
})

describe('one requester with a crowd', () => {
  const CROWD: MeshInit = {
    ...MESH,
    nodes: 300,
    requesters: 1,
    faulty: 0,
    assurance: 'audited',
    span: MINUTE,
  }

  it('SIM-2 NET-7 makes volunteers beyond the connection limit wait', () => {
    const report = simulateMesh({ ...CROWD, nodes: 100, maxConnections: 20 })
    expect(report).toMatchObject({ volunteersPerRequester: 100, peakConnections: 20, accepted: 100 })
    expect(report.refusedVolunteers).toBeGreaterThan(10)
    const unlimited = simulateMesh({ ...CROWD, nodes: 100 })
    expect(unlimited.refusedVolunteers).toBe(0)
    expect(unlimited.campaigns.longestMinutes).toBeLessThan(report.campaigns.longestMinutes)
  })

  it('SIM-2 CMP-12 exposes more colluders than the referee runs tasks', () => {
    const report = simulateMesh({ ...CROWD, faulty: 90, faults: ['colluder'] })
    expect(report).toMatchObject({ accepted: 300, wrongAccepted: 0, honestAccused: 0 })
    expect(report.liarsFound).toBeGreaterThan(3 * report.confidence.refereed)
  })
})

describe('the invariant checker', () => {
  const campaign = 'c' as CampaignId
  const [right, wrong] = ['7' as Digest, 'no' as Digest]

  it('SIM-2 CMP-3 ends the run if a wrong result is accepted although at most f nodes lied', () => {
    const checker = new InvariantChecker(1, 'strict', 0)
    checker.accepted(campaign, 7, right)
    checker.lied(campaign, wrong, 'n1' as NodeId)
    expect(() => checker.accepted(campaign, 8, wrong)).toThrow('1 computers were enough')
    checker.lied(campaign, wrong, 'n2' as NodeId)
    expect(() => checker.accepted(campaign, 8, wrong)).not.toThrow()
  })

  it('SIM-2 ends the run if an accepted result changes', () => {
    const checker = new InvariantChecker(1, 'strict', 0)
    checker.accepted(campaign, 7, right)
    expect(() => checker.accepted(campaign, 7, '8' as Digest)).toThrow('has the result 8 after 7')
  })
})
