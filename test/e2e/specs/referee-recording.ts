import type { NodeId } from '@askee/core'
import type { CoordinatorConfig } from '../../../packages/requester/src/coordinator/state/state.ts'
import { disputingLeasesOf } from '../../../packages/requester/src/coordinator/state/task.ts'
import { outputDigestOf } from '../../../packages/requester/test/support/coordinator-driver.ts'
import {
  commitAndReveal,
  createRefereedCampaign,
  finishRefereeRun,
  runCampaignToEnd,
} from '../../../packages/requester/test/support/refereed.ts'
import { createRefereeRecording, RefereeRecorder } from './referee-recorder.ts'
import type { TraceRecording } from './replay.ts'

/** Records campaigns in which the referee must expose colluding nodes. In some campaigns these outnumber the honest nodes. */
export function recordRefereeTraces(): TraceRecording {
  const recorders: RefereeRecorder[] = []
  const recorded = (nodes: string, config: Partial<CoordinatorConfig>, share?: number) => {
    const driver = createRefereedCampaign(nodes, { count: 3, ...config }, share)
    const recorder = new RefereeRecorder()
    recorders.push(recorder)
    driver.watch = (event, effects) => recorder.record(event, effects)
    return driver
  }
  runCampaignToEnd(recorded('ABcd', {}))

  const delivered = recorded('AB', { audited: true }, 1 / 6)
  commitAndReveal(delivered, delivered.assign())
  delivered.feed({ type: 'departed', node: 'B' as NodeId, reason: 'left' })
  delivered.join('c')
  commitAndReveal(delivered, delivered.assign())
  finishRefereeRun(delivered, 100)
  delivered.join('d')
  runCampaignToEnd(delivered)

  const bisected = recorded('', { audited: true, disputes: true })
  for (const node of 'Ac') bisected.join(node, undefined, 'c0', ['disputes'])
  const leases = bisected.assign().filter(({ task }) => task === 0)
  bisected.now += 60_000
  commitAndReveal(bisected, leases)
  const guilty = leases
    .filter(({ node }) => node === 'A')
    .map(({ lease }) => ({ lease, proof: outputDigestOf('proof') }))
  const dispute = disputingLeasesOf(bisected.task())
  if (dispute !== null) bisected.feed({ type: 'disputed', task: 0, leases: dispute, guilty, silent: [] })
  bisected.feed({ type: 'cancelled', reason: 'a test' })

  const traces = recorders.map(({ trace }) => trace)
  return createRefereeRecording(traces, ['A', 'B'], (output) => output === outputDigestOf('right'))
}
