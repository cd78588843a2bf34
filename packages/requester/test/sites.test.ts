import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { CheckpointVotes } from '../src/coordinator/checkpoint-votes.ts'
import type { CoordinatorConfig, LeaseRecord } from '../src/coordinator/state/state.ts'
import { type CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'
import { commitAndReveal, createRefereedCampaign, runCampaignToEnd } from './support/refereed.ts'

const SITE = ['site/1', 'site/2', 'site/3']

function createCampaign(
  nodes: readonly string[],
  config: Partial<CoordinatorConfig> = {},
): CoordinatorDriver {
  const driver = createRefereedCampaign('', { assurance: 'audited', ...config })
  for (const node of nodes) driver.join(node)
  driver.sweep(3000)
  return driver
}

describe("a site's nodes", () => {
  it.each(['audited', 'strict'])('OPS-5 decide no task among themselves (%s)', (assurance) => {
    const driver = createCampaign(SITE, { assurance, count: 30 })
    const tasks: number[] = []
    for (let round = 0; round < 20; round++) {
      const leases = driver.assign()
      tasks.push(...leases.map(({ task }) => task))
      commitAndReveal(driver, leases)
      driver.restart()
      driver.sweep(5000)
    }
    expect(tasks.length).toBeGreaterThan(0)
    expect(new Set(tasks).size).toBe(tasks.length)
    expect(driver.state.open).toBe(30)
    driver.join('desktop')
    runCampaignToEnd(driver)
  })

  it('OPS-5 replace an unreachable node, whose answer then no longer counts', () => {
    const driver = createCampaign([...SITE, 'desktop'])
    const first = driver.assign().find(({ node }) => node !== 'desktop') as Lease
    driver.feed({ type: 'departed', node: first.node, reason: 'disconnected' })
    const [second] = driver.assign() as [Lease]
    expect(SITE.filter((node) => node !== first.node)).toContain(second.node)
    driver.feed({ type: 'returned', node: first.node, leases: [first.lease] })
    commitAndReveal(driver, [first, second])
    expect(driver.task().status).toBe('open')
    expect(driver.state.leases.has(first.lease)).toBe(false)
  })

  it('OPS-5 do not establish among themselves that a task fails', () => {
    const nodes = Array.from({ length: 40 }, (_, index) => `site/${index}`)
    const driver = createCampaign(nodes, { referee: { secret: 'secret', share: 0 }, wallTime: 10_000 })
    for (let round = 0; round < 20; round++) {
      const losses = driver.assign().map((lease) => ({ ...lease, reason: 'fault/wall-time' }))
      driver.now += 10_000
      driver.feed({ type: 'lost', losses })
      driver.sweep(1000)
    }
    expect(driver.task().attempts.failedDraws).toBeGreaterThan(12)
    expect(driver.task().status).toBe('open')
  })

  it('OPS-5 do not agree on a checkpoint among themselves', () => {
    const driver = createCampaign([...SITE, 'desktop'])
    const votes = new CheckpointVotes()
    const report = { index: outputDigestOf('checkpoint'), fuel: 1n, cpuTime: 1 }
    const add = (node: string, site?: string) =>
      votes.add(driver.state, { task: 0, node, site, engine: null } as LeaseRecord, report, 0)
    expect(SITE.map((node) => add(node, 'site'))).toEqual([undefined, undefined, undefined])
    expect(add('desktop')).toMatchObject(report)
  })

  it('OPS-5 audit each other while they are own nodes, and lose those results when they are disowned', () => {
    const driver = createCampaign(SITE, { count: 48 })
    const nodes = new Set(SITE as NodeId[])
    const assign = (marks: object): Lease[] =>
      driver
        .feed({ type: 'assign', entropy: `${driver.now}`, ...marks })
        .filter(({ type }) => type === 'assign') as Lease[]
    while (driver.state.open > 24) commitAndReveal(driver, assign({ own: nodes }))
    expect(driver.state.referee.running).toBeUndefined()
    expect(driver.state.tasks.some((task) => task.status === 'accepted' && task.witnesses.length === 2)).toBe(
      true,
    )
    assign({ disowned: nodes })
    expect(driver.state.open).toBe(48)
  })
})
