import type { SignedManifest } from '@askee/compute-protocol/manifest'
import type { CampaignId, NodeId } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { EventLog, type LogEntry, ONGOING } from '../src/history/event-log.ts'
import { History } from '../src/history/history.ts'
import { type Observation, observeStep } from '../src/history/observations.ts'
import { buildTimeline } from '../src/history/timeline.ts'
import { CoordinatorDriver } from './support/coordinator-driver.ts'
import { RandomCampaign, VERIFICATION_SETTINGS } from './support/random-campaign.ts'

const PAGE = { offset: 0, limit: 10 }

function follow(driver: CoordinatorDriver, history = new History({ now: () => driver.now }), name = 'c') {
  const job = { id: name as CampaignId, submitted: driver.now }
  const campaign = { signed: { id: job.id } as SignedManifest, inputs: [], state: driver.state }
  driver.watch = (event, _, step) => {
    const observations: Observation[] = []
    observeStep(event, step, observations)
    history.record(Object.assign(campaign, { state: step.state }), observations)
  }
  return { driver, history, job, campaign, story: (task = 0) => history.story(job, task).events }
}

function start(count = 1, history?: History, name?: string) {
  const followed = follow(new CoordinatorDriver({ f: 0, count }), history, name)
  followed.driver.join('a')
  return { ...followed, leases: followed.driver.assign() }
}

function createEntry(node: string, at: number, until: number): LogEntry {
  return {
    campaign: 'c' as CampaignId,
    task: 0,
    node: node as NodeId,
    step: { type: 'computing' },
    at,
    until,
  }
}

describe("a task's story", () => {
  it('CMP-22 has its freeze, its backup, the reason of its loss and its decision', () => {
    const { driver, leases, story } = start()
    const lose = (reason: string) => driver.feed({ type: 'lost', losses: [{ ...leases[0]!, reason }] })
    driver.now += 1000
    lose('frozen')
    driver.join('b')
    const backups = driver.assign()
    driver.now += 2000
    lose('consent/revoked')
    driver.vote(backups, () => 'right')
    expect(story().filter(({ node }) => node !== null)).toMatchObject([
      { node: 'a', type: 'assigned', role: 'replica' },
      { node: 'a', type: 'computing', durationMs: 1000 },
      { node: 'a', type: 'frozen', durationMs: 2000 },
      { node: 'b', type: 'assigned', role: 'backup' },
      { node: 'b', type: 'computing', durationMs: 2000 },
      { node: 'a', type: 'lost', cause: 'consent', reason: 'consent/revoked' },
      { node: 'b', type: 'answered' },
      { node: 'b', type: 'credited' },
    ])
    expect(story().filter(({ node }) => node === null)).toMatchObject([{ type: 'accepted' }])
  })

  it('starts a queued task when another leaves its slot', () => {
    const { driver, leases, story } = start(2)
    const { node, lease } = leases[1]!
    driver.feed({ type: 'queue-changed', node, waiting: [lease], started: [], isPaused: false })
    for (const one of leases) {
      driver.now += 300
      driver.commit(one, 'right')
    }
    expect(story(1).slice(1)).toMatchObject([
      { type: 'queued', durationMs: 300 },
      { type: 'computing', durationMs: 300 },
      { type: 'answered' },
    ])
  })

  it("has the download of the program by the task's machine only, and not as computing time", () => {
    const { driver, history, campaign, story } = start()
    driver.join('b')
    for (let piece = 0; piece < 3; piece++) {
      for (const peer of ['a', 'b'] as NodeId[])
        history.recordTransfer(campaign, { peer, kind: 'program' }, 'program', 10)
      driver.now += 1000
    }
    expect(story().slice(1)).toMatchObject([
      { type: 'transfer', node: 'a', bytes: 30, durationMs: 2000 },
      { type: 'computing', durationMs: 1000, isOngoing: true },
    ])
  })

  it('continues after a restart, and reports the gap', () => {
    const { driver, job } = start()
    driver.now += 1000
    driver.restart()
    const { history } = follow(driver)
    driver.feed({ type: 'resumed' })
    expect(history.story(job, 0)).toMatchObject({
      events: [{ type: 'computing', node: 'a', isOngoing: true }],
      gap: { cause: 'restarted', until: driver.now },
    })
  })

  it.for(Object.entries(VERIFICATION_SETTINGS))(
    'CMP-22 is complete in random campaigns: %s',
    ([, settings]) => {
      for (let seed = 1; seed <= 3; seed++) {
        const random = new RandomCampaign(seed, settings)
        const { driver, story } = follow(random.driver)
        random.run()
        for (const { index, status } of driver.state.tasks) {
          const events = story(index)
          const ofTypes = (...types: string[]) => events.filter(({ type }) => types.includes(type))
          expect(events.filter(({ isOngoing }) => isOngoing)).toEqual([])
          expect(ofTypes('credited', 'rejected', 'cancelled', 'lost').length).toBe(ofTypes('assigned').length)
          expect(ofTypes('accepted', 'undecidable', 'reopened').at(-1)?.type).toBe(status)
        }
      }
    },
  )
})

describe('the memory for events', () => {
  it('CMP-22 has one limit for all jobs, and reports what it dropped', () => {
    const history = new History({ now: () => 1_000_000 }, 50)
    const long = start(1, history, 'long')
    expect(history.story(long.job, 0).gap).toBeNull()
    const jobs = Array.from({ length: 100 }, (_, index) => {
      const one = start(1, history, `c${index}`)
      one.driver.vote(one.leases, () => 'right')
      return one
    })
    expect(jobs.flatMap(({ story }) => story())).toHaveLength(50)
    expect(history.story(jobs[0]!.job, 0)).toMatchObject({ events: [], gap: { cause: 'dropped' } })
    expect(long.story()).toMatchObject([{ type: 'computing', isOngoing: true }])
  })

  it('counts an ongoing entry against the limit again once it ends', () => {
    const log = new EventLog(2)
    const long = log.add(createEntry('long', 0, ONGOING))
    for (const node of 'abc') log.add(createEntry(node, 1, 2))
    log.end(long, 3)
    expect(log.select(() => true).map(({ node }) => node)).toEqual(['c', 'long'])
  })
})

describe('a timeline', () => {
  it('CMP-22 has one lane for 64 CPUs', () => {
    const entries = Array.from({ length: 64 }, () => createEntry('a', 0, 600)).concat(
      createEntry('a', 600, ONGOING),
    )
    const levels = [...Array(60).fill(64), ...Array(60).fill(1)]
    expect(buildTimeline(entries, PAGE, 1200).machines).toEqual([
      { node: 'a', lanes: [{ activity: 'computing', peak: 64, totalMs: 65 * 600, levels }] },
    ])
    expect(buildTimeline(entries, { ...PAGE, lastMs: 300 }, 1200).total).toMatchObject([
      { peak: 1, totalMs: 300 },
    ])
  })

  it('CMP-22 has one page of 1,000 machines, and the sum of all', () => {
    const entries = Array.from({ length: 1000 }, (_, index) => createEntry(`n${index}`, 0, 10))
    expect(buildTimeline(entries, { offset: 500, limit: 2 }, 99)).toMatchObject({
      to: 10,
      machineCount: 1000,
      machines: [{ node: 'n500' }, { node: 'n501' }],
      total: [{ peak: 1000 }],
    })
    expect(buildTimeline(entries, { ...PAGE, matches: (node) => node === 'n7' }, 99).machineCount).toBe(1)
  })
})
