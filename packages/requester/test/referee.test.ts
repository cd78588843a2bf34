import type { NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { computeVerificationStats } from '../src/coordinator/confidence.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './support/coordinator-driver.ts'
import {
  CORRECT_VOTE,
  commitAndReveal,
  createRefereedCampaign,
  finishRefereeRun,
  revealAll,
  runCampaignToEnd,
  TASK_DURATION_MS,
} from './support/refereed.ts'

function accused({ state }: CoordinatorDriver): string {
  return [...new Set(state.accusations.map(({ node }) => node))].sort().join('')
}

function wrongResults({ state }: CoordinatorDriver): number {
  return state.tasks.filter(
    ({ outcome }) => outcome?.kind !== 'accepted' || outcome.vote.output !== CORRECT_VOTE.output,
  ).length
}

describe('a disagreement between replicas', () => {
  it('CMP-12 is settled by the referee, even against the majority', () => {
    const driver = createRefereedCampaign('ABc')
    commitAndReveal(driver, driver.assign())
    expect([driver.task().outcome, accused(driver)]).toEqual([null, ''])
    finishRefereeRun(driver)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'AB'])
  })

  it('CMP-12 is decided by the majority in a campaign without a referee, even if the majority is wrong', () => {
    const driver = new CoordinatorDriver()
    for (const node of 'ABc') driver.join(node)
    commitAndReveal(driver, driver.assign())
    expect([wrongResults(driver), accused(driver)]).toEqual([1, 'c'])
  })

  it('CMP-12 corrects an accepted result when the honest replica answers late', () => {
    const driver = createRefereedCampaign('ABc', { count: 2 })
    const leases = driver.assign().filter(({ task }) => task === 0)
    commitAndReveal(
      driver,
      leases.filter(({ node }) => node !== 'c'),
    )
    // The referee has already seen how long a task takes.
    Object.assign(driver.state.referee, { cpuTime: TASK_DURATION_MS })
    driver.sweep(4 * TASK_DURATION_MS)
    revealAll(driver)
    expect(driver.task().outcome).toMatchObject({ vote: { output: outputDigestOf('wrong') } })
    commitAndReveal(
      driver,
      leases.filter(({ node }) => node === 'c'),
    )
    finishRefereeRun(driver)
    expect(driver.task()).toMatchObject({ outcome: { vote: CORRECT_VOTE }, review: { isCorrected: true } })
    expect(accused(driver)).toBe('AB')
  })

  it('CMP-12 is detected in a single-task campaign even if the colluders answer before the honest node', () => {
    const driver = createRefereedCampaign('ABc')
    commitAndReveal(
      driver,
      driver.assign().filter(({ node }) => node !== 'c'),
    )
    driver.sweep(4 * TASK_DURATION_MS)
    revealAll(driver)
    finishRefereeRun(driver)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'AB'])
  })

  it('CMP-12 is settled even if an audit has used up the referee budget of a small campaign', () => {
    const driver = createRefereedCampaign('Abc', { count: 10 })
    Object.assign(driver.state.referee, { computed: 1, audits: 1, cpuTime: 60_000 })
    runCampaignToEnd(driver, undefined, 60_000)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'A'])
  })

  it('CMP-12 is given to the referee again after a restart', () => {
    const driver = createRefereedCampaign('ABc')
    commitAndReveal(driver, driver.assign())
    driver.restart()
    expect(driver.feed({ type: 'resumed' })).toContainEqual({ type: 'referee', task: 0 })
  })

  it('CMP-12 leads to no accusation of a node that resumed from a checkpoint made by other nodes', () => {
    const driver = createRefereedCampaign('ABc')
    const leases = driver.assign()
    const checkpoint = { index: CORRECT_VOTE.output, fuel: '1', cpuTime: 1, bytes: 1, authors: null }
    driver.feed({ type: 'checkpoint-stored', task: 0, checkpoint })
    for (const lease of driver.state.leases.values())
      if (lease.node === 'B') Object.assign(lease, { isResumed: true })
    commitAndReveal(driver, leases)
    finishRefereeRun(driver)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'A'])
  })

  it('CMP-12 is settled by more replicas, without accusations, when the referee has no budget', () => {
    const driver = createRefereedCampaign('Abc', {}, 0)
    commitAndReveal(driver, driver.assign())
    for (const node of 'def') driver.join(node)
    runCampaignToEnd(driver)
    expect([wrongResults(driver), accused(driver), driver.task().replicas]).toEqual([0, '', 5])
    expect(computeVerificationStats(driver.state)).toMatchObject({ refereed: 0, wrongAtMost: 1 })
  })

  it('CMP-12 leaves the task undecidable when there is neither referee budget nor another volunteer', () => {
    const driver = createRefereedCampaign('ABc', {}, 0)
    runCampaignToEnd(driver)
    expect(driver.task().outcome).toMatchObject({ reason: expect.stringContaining('budget is used up') })
    expect(accused(driver)).toBe('')
  })
})

describe('colluding nodes', () => {
  const levels = {
    strict: {},
    audited: { audited: true },
    adaptive: { adaptive: { secret: 'secret', provisional: 1000 } },
  } as const

  it.each(Object.entries(levels))(
    'CMP-12 TRU-5 are all accused when five of seven nodes lie, with assurance %s',
    (_, config) => {
      const driver = createRefereedCampaign('ABCDEfg', { ...config, count: 40 })
      runCampaignToEnd(driver)
      expect([wrongResults(driver), accused(driver)]).toEqual([0, 'ABCDE'])
    },
  )

  it('CMP-5 cannot get a suspiciously fast result accepted until the referee has run a task itself', () => {
    const driver = createRefereedCampaign('AB', { audited: true, count: 2 })
    for (const lease of driver.assign()) driver.commit(lease, 'wrong')
    revealAll(driver)
    expect(driver.state.open).toBe(2)
    finishRefereeRun(driver)
    expect(accused(driver)).toBe('AB')
  })

  it('CMP-5 cannot know in advance which node will get the last replica of their task', () => {
    const driver = createRefereedCampaign('ABcd', { audited: true, count: 16 })
    const first = driver.assign()
    expect(new Set(first.map(({ task }) => task)).size).toBe(first.length)
    commitAndReveal(driver, first)
    expect(driver.assign().map(({ task }) => task)).toContain(0)
  })

  it('CMP-5 are audited when one of them replaces the other on a task and both return the same result', () => {
    const driver = createRefereedCampaign('ABcd', { audited: true, count: 16 })
    const [first] = driver.assign() as [Lease]
    driver.feed({ type: 'lost', losses: [{ ...first, reason: 'frozen' }] })
    commitAndReveal(
      driver,
      [...driver.state.leases.values()]
        .filter(({ task }) => task > 0)
        .map(({ id, node, task }) => ({ lease: id, node, task })),
      () => 'right',
    )
    const replacement = driver.assign().filter(({ task }) => task === 0)
    commitAndReveal(driver, [first, ...replacement], () => 'wrong')
    expect(driver.task()).toMatchObject({ replicas: 2, outcome: null, needsAuditor: true })
  })

  it('CMP-5 are audited by the referee if the only other node keeps handing the task back', () => {
    const driver = createRefereedCampaign('AB', { audited: true })
    const leases = driver.assign()
    driver.join('c')
    Object.assign(driver.task(), {
      needsAuditor: true,
      review: { ...driver.task().review, audit: 'volunteer' },
    })
    commitAndReveal(driver, leases)
    for (let attempt = 0; attempt < 4; attempt++) {
      expect(driver.state.referee.running).toBeUndefined()
      driver.sweep(30_000)
      const [lease] = driver.assign() as [Lease]
      driver.feed({ type: 'lost', losses: [{ ...lease, reason: 'compute/queued' }] })
    }
    expect(driver.state.referee.running).toMatchObject({ task: 0 })
    finishRefereeRun(driver, 100)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'AB'])
  })

  /** Sets up a campaign in which colluders A and B get two wrong results accepted, and A is then caught on a third task. */
  function exposed(): CoordinatorDriver {
    const driver = createRefereedCampaign('AB', { audited: true, count: 3 }, 1 / 6)
    commitAndReveal(driver, driver.assign())
    expect(driver.state.open).toBe(1)
    driver.feed({ type: 'departed', node: 'B' as NodeId, reason: 'left' })
    driver.join('c')
    commitAndReveal(driver, driver.assign())
    finishRefereeRun(driver, 100)
    return driver
  }

  it('CMP-5 have their accepted results recomputed after one of them is caught', () => {
    const driver = exposed()
    driver.join('d')
    runCampaignToEnd(driver)
    expect([wrongResults(driver), accused(driver)]).toEqual([0, 'AB'])
    expect(computeVerificationStats(driver.state)).toMatchObject({
      results: 3,
      recomputed: 2,
      corrected: [0, 1],
    })
  })

  it('CMP-5 lose their accepted results if the campaign ends before those tasks are recomputed', () => {
    const driver = exposed()
    driver.assign()
    driver.feed({ type: 'cancelled', reason: 'enough' })
    expect(driver.state.tasks.map(({ outcome }) => outcome?.kind)).toEqual([
      'undecidable',
      'undecidable',
      'accepted',
    ])
    expect(computeVerificationStats(driver.state)).toMatchObject({ results: 1, corrected: [0, 1] })
  })
})

describe('an audited campaign among honest nodes', () => {
  it('CMP-5 needs at most 2.2 computations per result, with at most 3 % of them run by the requester', () => {
    const driver = createRefereedCampaign('abcdefgh', { audited: true, count: 200 })
    runCampaignToEnd(driver)
    const { audited = 0, refereed = 0, wrongAtMost } = computeVerificationStats(driver.state) ?? {}
    const replicas = driver.state.tasks.reduce((sum, task) => sum + task.replicas, 0)
    expect(audited).toBeGreaterThan(5)
    expect(replicas + refereed).toBe(400 + audited)
    expect(replicas + refereed).toBeLessThanOrEqual(440)
    expect(refereed).toBeLessThanOrEqual(12)
    expect(wrongAtMost).toBeLessThan(200 - refereed)
  })
})

describe('an audit', () => {
  it('CMP-5 does not wait for a volunteer that was excluded for misbehavior in another campaign', () => {
    const driver = createRefereedCampaign('abc', { audited: true, count: 100 })
    driver.feed({ type: 'assign', entropy: 'first', stopped: new Set(['c' as NodeId]) })
    commitAndReveal(
      driver,
      [...driver.state.leases.values()].map(({ id, node, task }) => ({ lease: id, node, task })),
    )
    runCampaignToEnd(driver)
    expect(driver.state.referee.volunteerAudits).toBeGreaterThan(0)
    expect(driver.state.credit).not.toHaveProperty('c')
  })
})
