import { type NodeId, silentLogger, type TaskId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore } from '@askee/trust'
import * as fc from 'fast-check'
import {
  CORRECT_OUTPUT_DIGEST,
  type CrowdNodeBehavior,
  simulateCrowd,
} from '../../../packages/requester/test/support/crowd.ts'
import { RandomCampaign } from '../../../packages/requester/test/support/random-campaign.ts'
import { AdaptiveCampaignRecorder } from './adaptive-recorder.ts'
import { CampaignRecorder, labelAnswersByCorrectness } from './campaign-recorder.ts'
import { createReplicationRecording } from './models.ts'
import type { TraceEvent, TraceRecording } from './replay.ts'

const DAY = 24 * 3_600_000

/** Records a campaign with a node that crashes intermittently. */
export function recordVotingTraces(): TraceRecording {
  const conducts: readonly CrowdNodeBehavior[] = ['crasher', 'honest', 'honest', 'honest']
  const nodes = conducts.map((_, i) => `node-${i}`)
  const recorder = new CampaignRecorder()
  simulateCrowd({
    ...{ seed: 16, f: 1, nodes: conducts, campaigns: [20] },
    watch: (event, result) => recorder.record(event, result),
  })
  const traces = recorder.traces.map((trace) =>
    labelAnswersByCorrectness(trace, (output) => output === CORRECT_OUTPUT_DIGEST),
  )
  return createReplicationRecording(nodes, [], traces)
}

/** Records campaigns whose honest nodes pause, leave, fail and return, in orders that real agents produce only by chance. */
export function recordRandomCampaigns(f: number, count = 60): TraceRecording {
  const traces: TraceEvent[][] = []
  for (let seed = 1; seed <= count; seed++) {
    const campaign = new RandomCampaign(seed, { f, count: 10, engines: 'any' }, { hasLiars: false })
    const { driver } = campaign
    const recorder = new CampaignRecorder()
    driver.watch = (event, effects) => recorder.record(event, { state: driver.state, effects })
    campaign.run()
    traces.push(...recorder.traces.map((trace) => labelAnswersByCorrectness(trace, () => true)))
  }
  const nodes = new Set(traces.flat().flatMap(({ node }) => (node === '' ? [] : [String(node)])))
  return createReplicationRecording([...nodes], [], traces, f)
}

/** Records adaptive campaigns in which a trusted node starts lying. */
export function recordAdaptiveCampaigns(): TraceRecording {
  const provisional = 6
  const recorders = new Map<string, AdaptiveCampaignRecorder>()
  simulateCrowd({
    ...{
      seed: 16,
      f: 1,
      nodes: ['turncoat', 'honest', 'honest', 'honest'],
      campaigns: [40, 40, 40],
      provisional,
    },
    watch: (event, result) => {
      const { campaign } = result.state.config
      const recorder =
        recorders.get(campaign) ??
        new AdaptiveCampaignRecorder(({ output }) => output === CORRECT_OUTPUT_DIGEST)
      recorders.set(campaign, recorder)
      recorder.record(event, result)
    },
  })
  const traces = [...recorders.values()].flatMap((recorder) => recorder.traces())
  const longest = Math.max(...traces.flat().map(({ task }) => Number(task ?? 0)))
  const tasks = Array.from({ length: longest }, (_, i) => i + 1)
  return {
    specification: 'AdaptiveTrace',
    constants: { Tasks: tasks, Provisional: provisional, LiesIntermittently: false },
    invariants: ['NoWrongResult', 'UnreplicatedBounded', 'ProvisionalNotAccepted'],
    traces,
  }
}

/** Records how a requester's trust in five nodes changes over several months. Two of the nodes collude. */
export async function recordTrustStoreTrace(): Promise<TraceRecording> {
  const liars = ['dora', 'emil']
  const nodes = ['anna', 'bert', 'cleo', ...liars]
  const act = fc.record({
    type: fc.constantFrom('work', 'work', 'work', 'dissent', 'prove', 'wait'),
    node: fc.nat(4),
    judge: fc.nat(3),
    days: fc.nat(10),
  })
  const walks = await fc.sample(fc.array(act, { minLength: 60, maxLength: 60 }), { seed: 16, numRuns: 30 })
  const traces: TraceEvent[][] = []
  for (const walk of walks) {
    const time = new VirtualTime()
    const database = openDatabase(':memory:', TRUST_MIGRATIONS)
    const trustStore = createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
    const trace: TraceEvent[] = []
    const zones = new Map(nodes.map((node) => [node, 'monitored']))
    const write = (event: string, node: string, judges: readonly string[] = []): void => {
      for (const known of trustStore.list()) zones.set(known.node, known.standing.zone)
      const known = trustStore.list().find((one) => one.node === node)
      const zone = known?.standing.zone ?? 'monitored'
      const word = zone === 'quarantined' ? (known?.word ?? 'nobody') : 'nobody'
      trace.push({ event, node, judges, zone, word })
    }
    for (const { type, node: at, judge, days } of walk) {
      const node = nodes[at]!
      const id = node as NodeId
      if (type === 'wait') {
        await time.advance(days * DAY)
        const moved = trustStore.list().filter((known) => known.standing.zone !== zones.get(known.node))
        for (const known of moved) write('passed', known.node)
      } else if (type === 'work' && trustStore.mayWork(id)) {
        for (let i = 0; i < 4; i++) {
          trustStore.observe(id, 'right')
          write('agreed', node)
        }
      } else if (type === 'dissent') {
        const others = liars.includes(node) ? nodes.filter((other) => other !== node) : liars
        const judges = [others[judge % others.length]!, others[(judge + 1) % others.length]!]
        trustStore.accuse(id, {
          offence: 'wrong-result',
          task: 'c0ffee/1' as TaskId,
          judges: judges as NodeId[],
        })
        write('dissented', node, judges)
      } else if (type === 'prove' && liars.includes(node)) {
        trustStore.accuse(id, { offence: 'broken-commitment', task: 'c0ffee/1' as TaskId, judges: [] })
        write('proven', node)
      }
    }
    database.close()
    traces.push(trace)
  }
  return {
    specification: 'ZonesTrace',
    // Ten results suffice for a node that was trusted before and then idle for a long time.
    constants: {
      Nodes: nodes,
      Liars: liars,
      F: 1,
      Needed: 10,
      Faults: 60,
      Issuers: [],
      Followed: [],
      Slanderers: [],
      Audits: 1,
    },
    invariants: ['HonestNotIsolated', 'OneQuarantinePerAccuser', 'ExclusionsBounded'],
    traces,
  }
}
