import {
  CORE_STEP_COUNT,
  DESIGN_STEPS,
  type DesignStepView,
  type SimulatedNodeView,
  type SimulationEventView,
  type TrustZoneView,
} from '@askee/client'
import { describe, expect, it } from 'vitest'
import { estimateReadingTime, findAdjacentFrame } from '../src/simulation/pacing.ts'
import { Story } from '../src/simulation/story.ts'

const about = { campaign: 'c', task: 'c/0' }

function buildStory(events: readonly SimulationEventView[]): Story {
  const story = new Story()
  for (const event of events) story.add(event)
  story.flush()
  return story
}

/** Two projects and the volunteer `l`, which has these zones at them. */
function mesh(...zones: TrustZoneView[]): SimulationEventView {
  const common = {
    state: 'idle',
    peers: [],
    zones: [],
    isLying: false,
    holdsFragment: false,
  } satisfies Partial<SimulatedNodeView>
  const records = zones.map((zone, i) => ({ project: 'AB'.charAt(i), zone, reputation: 0 }))
  const nodes: SimulatedNodeView[] = [
    { ...common, role: 'project', label: 'A', node: 'A' },
    { ...common, role: 'project', label: 'B', node: 'B' },
    { ...common, role: 'volunteer', label: '2', node: 'l', zones: records },
  ]
  return { type: 'mesh', nodes }
}

function step(name: DesignStepView['name'], passed = true): SimulationEventView {
  return { type: 'step', step: { name, passed, observed: '', facts: {}, seconds: 0 } }
}

describe('a simulation in the window', () => {
  it('SIM-1 tracks answers, accusations and decisions', () => {
    const { now } = buildStory([
      { type: 'assigned', ...about, node: 'a' },
      { type: 'assigned', ...about, node: 'l' },
      { type: 'assigned', ...about, node: 'b' },
      // A volunteer's event may overtake the project's.
      { type: 'revealed', ...about, node: 'a', answer: '7' },
      { type: 'committed', ...about, node: 'a' },
      { type: 'committed', ...about, node: 'l' },
      { type: 'lease-lost', ...about, node: 'b' },
      { type: 'accepted', ...about },
      { type: 'accused', ...about, node: 'l' },
    ])
    expect(now.tasks.get('c/0')).toEqual({
      campaign: 'c',
      state: 'accepted',
      votes: { a: { state: 'revealed', answer: '7' }, l: { state: 'accused' } },
    })
  })

  it('SIM-5 skips the optional steps, unless the viewer is in them or one has failed', () => {
    const { frames } = buildStory(DESIGN_STEPS.map((name) => step(name, name !== 'impostor')))
    expect(findAdjacentFrame(frames.slice(0, -1), CORE_STEP_COUNT - 1, 1)).toBeUndefined()
    expect(findAdjacentFrame(frames, CORE_STEP_COUNT - 1, 1)).toBe(frames.length - 1)
    expect(findAdjacentFrame(frames, CORE_STEP_COUNT, 1)).toBe(CORE_STEP_COUNT + 1)
  })

  it('SIM-5 gives a minute for 200 words, or for 360 Chinese characters', () => {
    for (const text of ['tasks '.repeat(200), '字'.repeat(360)])
      expect(estimateReadingTime(text)).toBeGreaterThan(60_000)
  })

  it('SIM-5 has a caption for the end of a quarantine', () => {
    const { frames } = buildStory([
      mesh('quarantined'),
      step('consent'),
      { type: 'excluded', project: 'A', node: 'l', cause: 'telemetry' },
      mesh('trusted'),
    ])
    expect(frames.at(-1)?.caption).toEqual({ type: 'state', node: 'l', state: 'released' })
  })

  it('SIM-5 keeps the votes of rounds that overlap in a mesh that stays', () => {
    const { now } = buildStory([
      { type: 'ready' },
      { type: 'revealed', ...about, node: 'a', answer: '7' },
      { type: 'revealed', campaign: 'd', task: 'd/0', node: 'a', answer: '8' },
      { type: 'accepted', ...about },
    ])
    expect([...now.tasks.values()].map(({ votes }) => votes.a?.answer)).toEqual(['7', '8'])
  })

  it('SIM-5 shows a zone only from the frame that explains it, and a notice in its own step', () => {
    const { frames } = buildStory([
      mesh('monitored'),
      step('consent'),
      { type: 'assigned', ...about, node: 'l' },
      // Task events may arrive before the event that names their campaign.
      { type: 'campaign', campaign: 'c', workload: 'primes', tasks: 1 },
      { type: 'committed', ...about, node: 'l' },
      { type: 'revealed', ...about, node: 'l', answer: '8' },
      { type: 'accused', ...about, node: 'l', refereed: true },
      mesh('quarantined'),
      { type: 'excluded', project: 'A', node: 'l', cause: 'wrong-result' },
      { type: 'message', kind: 'notice', from: 'A', to: 'B' },
      mesh('quarantined', 'quarantined'),
      { type: 'excluded', project: 'B', node: 'l', cause: 'notice' },
      step('voting'),
      step('gossip'),
    ])
    const summaries = frames.map(({ chapter, caption, nodes }) =>
      [
        chapter,
        caption?.type === 'messages' ? caption.kind : caption?.type,
        nodes[2]?.zones.map(({ zone }) => zone),
      ].join(' '),
    )
    expect(summaries).toEqual([
      '0 step monitored',
      '1 task monitored',
      '1 commitment monitored',
      '1 vote monitored',
      '1 accused monitored',
      '1 excluded quarantined',
      '1 step quarantined',
      '2 notice quarantined',
      '2 excluded quarantined,quarantined',
      '2 step quarantined,quarantined',
    ])
  })
})
