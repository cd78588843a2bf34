import { DESIGN_STEPS, type SimulatedNodeView, type SimulationEventView } from '@askee/client'
import type { Page } from 'playwright-core'

const FACTS = {
  volunteers: 7,
  tasks: 16,
  primes: 5_761_455,
  volunteer: 4,
  reputation: 0.43,
  ms: 3,
  minutes: 20,
  killed: 3,
  holders: 5,
  entries: 120,
  entry: 60,
  wall: 'engine',
  executor: 'portable',
}
const STATES = ['in-use', 'idle', 'dead', 'frozen', 'unused', 'paranoid', 'paranoid'] as const

const NODES: SimulatedNodeView[] = [...'1234567AB'].map((label, at) => ({
  role: at < STATES.length ? 'volunteer' : 'project',
  label,
  node: label,
  state: STATES[at] ?? 'idle',
  isLying: label === '2',
  peers: ['A'],
  zones: [...'AB'].map((project) => ({
    project,
    zone: label === '2' ? 'quarantined' : 'monitored',
    reputation: 0.43,
  })),
  holdsFragment: at < 5,
}))

const EVENTS: readonly SimulationEventView[] = [
  { type: 'mesh', nodes: NODES, fragment: { key: '00', owner: '3' } },
  { type: 'campaign', campaign: 'c', workload: 'primes', tasks: 1 },
  ...[...'124'].map(
    (node) => ({ type: 'revealed', campaign: 'c', task: 'c/0', node, answer: '5761455' }) as const,
  ),
  { type: 'excluded', project: 'A', node: '2', cause: 'wrong-result' },
  ...DESIGN_STEPS.map((name): SimulationEventView => {
    const unchecked = name === 'sandbox' ? 'the launcher' : undefined
    return { type: 'step', step: { name, passed: true, unchecked, observed: '', facts: FACTS, seconds: 1 } }
  }),
  { type: 'ready' },
]

/** Starts and pauses the design scenario of a computer without a launcher. Its events are scripted, because a real run takes a minute. */
export async function openScriptedSimulation(page: Page): Promise<void> {
  const body = EVENTS.map((event) => `data: ${JSON.stringify(event)}\n\n`).join('')
  // The stream stays open, as that of a mesh that stays does.
  await page.evaluate(`{
    const original = fetch
    const start = (stream) => stream.enqueue(new TextEncoder().encode(${JSON.stringify(body)}))
    globalThis.fetch = async (url, init) =>
      String(url).endsWith('/simulations/design') ? new Response(new ReadableStream({ start })) : original(url, init)
    location.hash = 'simulation'
  }`)
  await page.click('[data-screen=simulation] > .acts .button')
  await page.waitForSelector('[data-step=impostor] button', { state: 'attached' })
  await page.click('.transport .button')
}

/** Shows the frame with the finding of a step. */
export async function showFinding(page: Page, step: (typeof DESIGN_STEPS)[number]): Promise<void> {
  // In one task of the page, so that the player's timer cannot advance it.
  await page.evaluate(`(async () => {
    const click = (selector) => document.querySelector(selector).click()
    await click('[data-step=${step}] button')
    await click('.transport .button')
    for (let i = 0; i < 100 && !document.querySelector('.happening[data-type=step]'); i++) await click('.transport :nth-child(3)')
  })()`)
  await page.waitForSelector('.happening[data-type=step]')
}
