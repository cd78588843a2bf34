import type { CampaignId, Digest, NodeId } from '@askee/core'
import { cases } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { type MeshInit, type MeshReport, simulateMesh } from '../src/index.ts'
import { Watch } from '../src/watch.ts'

const MINUTE = 60_000
/** Three requesters, one of which is killed now and then. */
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

  it('SIM-2 accepts nothing wrong, and decides all when things go right again, whatever the seed', () => {
    for (let seed = 1; seed <= cases(5, 12); seed++) {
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

  it('SIM-2 goes the same way for the same seed, and another way for another', () => {
    expect(simulateMesh({ ...MESH, seed: 1 })).toEqual(of(1))
    expect(of(2).eventLogHash).not.toBe(of(1).eventLogHash)
  })

  it('SIM-2 counts wrong results of more than f nodes that lie together', () => {
    const { wrongAccepted, tasks, accepted } = simulateMesh({
      ...MESH,
      faulty: 30,
      faults: ['colluder'],
      span: MINUTE / 4,
    })
    expect(wrongAccepted).toBeGreaterThan(0)
    expect(accepted).toBe(tasks)
  })
})

describe('the watch over a virtual mesh', () => {
  const campaign = 'c' as CampaignId
  const [right, wrong] = ['7' as Digest, 'no' as Digest]

  it('SIM-2 CMP-3 ends the run when f nodes were enough for a wrong result', () => {
    const watch = new Watch(1, 'strict', 0)
    watch.accepted(campaign, 7, right)
    watch.lied(campaign, wrong, 'n1' as NodeId)
    expect(() => watch.accepted(campaign, 8, wrong)).toThrow('1 nodes were enough')
    watch.lied(campaign, wrong, 'n2' as NodeId)
    watch.accepted(campaign, 8, wrong)
    expect(watch.tally.wrongAccepted).toBe(2)
  })

  it('SIM-2 ends the run when a result changes', () => {
    const watch = new Watch(1, 'strict', 0)
    watch.accepted(campaign, 7, right)
    expect(() => watch.accepted(campaign, 7, '8' as Digest)).toThrow('has the result 8 after 7')
  })
})
