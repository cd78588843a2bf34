import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import type { CoordinatorConfig } from '../src/coordinator/state/state.ts'
import type { CoordinatorDriver } from './support/coordinator-driver.ts'
import {
  CORRECT_VOTE,
  commitAndReveal,
  createRefereedCampaign,
  finishRefereeRun,
} from './support/refereed.ts'

const TASKS_PER_NODE = 5
const HOSTS = ['faulty', 'a', 'b', 'c']

interface Cluster {
  /** The host of each of the cluster's concurrent jobs. */
  readonly hosts?: readonly string[]
  /** Whether nodes report their host. A named host is then always wrong in the same way. */
  readonly isNamed?: boolean
}

/** Runs a campaign on an own site. Each of the cluster's jobs has a new identity, as with `askee lend`. */
function run(
  { hosts = HOSTS, isNamed }: Cluster,
  config: Partial<CoordinatorConfig> = {},
): CoordinatorDriver {
  const driver = createRefereedCampaign('', { assurance: 'audited', count: 120, deadline: 1e12, ...config })
  const own = new Set<NodeId>()
  let nodes: NodeId[] = []
  for (let round = 0; round < 1500 && driver.state.phase === 'running'; round++) {
    if (round % TASKS_PER_NODE === 0) {
      for (const node of nodes) driver.feed({ type: 'departed', node, reason: 'consent/revoked' })
      nodes = hosts.map((host, index) => `site/${round}-${index}${isNamed ? '@' : '-'}${host}` as NodeId)
      for (const node of nodes) {
        own.add(node)
        driver.join(node)
      }
    }
    if (round === 30) driver.restart()
    driver.feed({ type: 'assign', entropy: `${round}`, own })
    const next = nodes.flatMap(
      (node) => driver.state.leases.ofNode(node).find(({ stage }) => stage === 'live') ?? [],
    )
    const leases = next.map(({ id, node, task }) => ({ lease: id, node, task }))
    commitAndReveal(driver, leases, (node) => (!node.endsWith('faulty') ? 'right' : isNamed ? 'wrong' : node))
    finishRefereeRun(driver, 5000)
    driver.sweep(1000)
  }
  expect(driver.state.phase).toBe('finished')
  return driver
}

function countCorrect({ state }: CoordinatorDriver): number {
  return state.tasks.filter(
    (task) => task.status === 'accepted' && task.outcome.vote.output === CORRECT_VOTE.output,
  ).length
}

describe('a faulty host in an own site', () => {
  it('CMP-22 leaves no wrong result under its other identities', () => {
    expect(countCorrect(run({}, { count: 480 }))).toBe(480)
  })

  it.each([0, 1])('CMP-22 cannot confirm its own wrong results, and is named (f = %i)', (f) => {
    const referee = { secret: 'secret', share: 0.1 }
    const driver = run({ hosts: ['faulty', ...HOSTS], isNamed: true }, { f, referee })
    expect(countCorrect(driver)).toBe(120)
    expect(computeVerificationStats(driver.state)?.faultyHosts).toEqual(['faulty'])
    expect(driver.state.referee.computed).toBeLessThan(60)
  })

  it("CMP-22 puts its site's single results in doubt when another job exposes it, and no others", () => {
    const driver = createRefereedCampaign('', { assurance: 'audited', count: 48 })
    const own = new Set(['site/1', 'site/2', 'other/1'] as NodeId[])
    for (const node of own) driver.join(node)
    const assign = (...stopped: string[]) =>
      driver
        .feed({ type: 'assign', entropy: `${driver.now}`, own, stopped: new Set(stopped as NodeId[]) })
        .filter((effect) => effect.type === 'assign')
    const soleVoters = () =>
      new Set(
        driver.state.tasks.flatMap((task) =>
          task.status === 'accepted' && task.outcome.own ? task.witnesses.map(({ node }) => node) : [],
        ),
      )
    while (driver.state.open > 24) commitAndReveal(driver, assign())
    expect(soleVoters()).toEqual(own)
    assign('site/1')
    expect([...soleVoters()]).toEqual(['other/1'])
  })
})
