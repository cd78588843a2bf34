/** Runs one seed of the story. docs/internals/testing.md describes it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { errorText } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { waitForCondition } from '../../../fixtures/mesh.ts'
import { checkAlarms } from './alarms.ts'
import { checkBackups, checkExplanations, checkRights, listBarredNodes, type Story } from './invariants.ts'
import { Job } from './job.ts'
import { canAdvance, createModel, type Model } from './model.ts'
import { drawSteps, KINDS, type Kind, listOpeningSteps, type Step, updateModel } from './steps.ts'
import { type Programs, World } from './world.ts'

/** This seed has only the main kinds of step. All others have every basic kind. */
export const SHORT_SEED = 0
const SHORT_KINDS: readonly Kind[] = [
  'pair',
  'pause',
  'revoke',
  'fill a disk',
  'repair',
  'restore',
  'upgrade the project',
  'join by link',
  'copy a computer',
  'dismiss the alarms',
  'move',
]
const ALARMS: readonly Kind[] = ['copy a computer', 'dismiss the alarms']
const ADDRESSES: readonly Kind[] = ['move', 'move the project']
const PYTHON: readonly Kind[] = ['join by link', 'interrupt Python', 'continue Python']
/** These kinds are slow, so each seed has one of these sets. */
const SLOW_SETS: readonly (readonly Kind[])[] = [
  [...ALARMS, ...ADDRESSES],
  [...ALARMS, 'join by link'],
  [...PYTHON, ...ADDRESSES],
  [...ADDRESSES, 'join by link'],
  [...ALARMS, ...PYTHON],
]
const BASIC_KINDS = KINDS.filter((kind) => !SLOW_SETS.flat().includes(kind))
/** These kinds occur twice, so that they meet each other more often. */
const REPEATED_KINDS: readonly Kind[] = ['repair', 'free a disk']

/** How long backups and explanations may take to follow a step. */
const PATIENCE_MS = 180_000
const MAX_FIRST_BATCHES = 20

export interface StoryOptions extends Programs {
  /** The compiled `echo.wat`. */
  readonly echo: Uint8Array
  readonly onStep?: (text: string) => void
}

/** Returns the kinds of step that a seed must have. */
export function listKinds(seed: number): readonly Kind[] {
  if (seed === SHORT_SEED) return SHORT_KINDS
  return [...BASIC_KINDS, ...REPEATED_KINDS, ...(SLOW_SETS[seed % SLOW_SETS.length] ?? [])]
}

/** Returns a seed's model, and its steps after the opening ones. */
export function drawStory(seed: number): { model: Model; steps: Iterable<[Kind, Step]> } {
  const random = seededRandom(seed)
  const kinds = listKinds(seed)
  const model = createModel(random.below(2) === 0, seed % 2 === 1, kinds.includes('move the project'))
  const left = kinds.filter((kind) => kind !== 'upgrade the project' || !model.isUpgradedFirst)
  return { model, steps: drawSteps(model, left, random) }
}

async function noticeQuarantine(story: Story): Promise<void> {
  const { world } = story
  const { zone = '' } =
    (await world.client('lab').trust()).find(({ node }) => node === world.node('liar')) ?? {}
  story.isLiarCaught ||= ['quarantined', 'isolated'].includes(zone)
}

function assertNone(invariant: string, violations: readonly string[]): void {
  if (violations.length > 0)
    throw new Error(`${invariant}:\n${violations.map((text) => `  ${text}`).join('\n')}`)
}

async function assertEventually(story: Story, invariant: string, check: typeof checkBackups): Promise<void> {
  const deadline = Date.now() + PATIENCE_MS
  for (let pause = 500; ; pause = Math.min(3000, 1.5 * pause)) {
    await noticeQuarantine(story)
    const violations = await check(story)
    if (violations.length === 0 || Date.now() > deadline) return assertNone(invariant, violations)
    await sleep(pause)
  }
}

async function checkInvariants(story: Story): Promise<void> {
  const assertRights = async (): Promise<void> => assertNone('A right has widened', await checkRights(story))
  const barred = listBarredNodes(story)
  for (const batch of story.job.batches) batch.barred = batch.barred.filter((node) => barred.includes(node))
  await assertRights()
  await assertEventually(story, 'An explanation is untrue', checkExplanations)
  await assertEventually(story, 'A backup has shrunk', checkBackups)
  await assertRights()
  assertNone('An alarm is missing or false', await checkAlarms(story.model, story.world))
  // Nobody can work on these batches any more.
  if (await story.job.isFinished()) for (const batch of story.job.batches) batch.barred = []
}

/** Adds tasks, and returns when volunteers have begun them, if they can. */
async function addWork(story: Story): Promise<void> {
  const { model, world, job } = story
  if (model.lab.isDiskFull) return
  const id = await job.addBatch(listBarredNodes(story))
  if (!canAdvance(model)) return
  await waitForCondition('the start of a task', async () =>
    (await world.client('lab').overview(id)).tasks.some(({ state }) => state !== 'pending'),
  )
}

/** @throws Error with the steps so far and the command that replays them */
export async function runStory(seed: number, { echo, onStep, ...programs }: StoryOptions): Promise<void> {
  const { model, steps } = drawStory(seed)
  const world = new World(model, programs)
  const story: Story = { model, world, job: new Job(world, echo, seededRandom(seed)), isLiarCaught: false }
  const taken: string[] = []
  function note(text: string): void {
    taken.push(text)
    onStep?.(text)
  }
  async function take(step: Step): Promise<void> {
    note(step.text)
    updateModel(model, step)
    await step.perform(world)
  }
  try {
    await world.start()
    const [joins, preparations] = listOpeningSteps(model)
    for (const step of joins) await take(step)
    await assertEventually(story, 'A backup is missing', checkBackups)
    for (const step of preparations) await take(step)
    // A quarantine by the last release must outlast the upgrade. The present version meets the liar among the other steps.
    while (model.lab.isOld && !story.isLiarCaught) {
      if (story.job.batches.length === MAX_FIRST_BATCHES) throw new Error('The liar was not caught.')
      await addWork(story)
      await checkInvariants(story)
      await noticeQuarantine(story)
    }
    for (const [, step] of steps) {
      await addWork(story)
      await take(step)
      await checkInvariants(story)
    }
    note(`the job ends ${story.isLiarCaught ? 'with' : 'without'} a quarantine, and its record is verified`)
    await addWork(story)
    await checkInvariants(story)
    await story.job.verify()
  } catch (cause) {
    const lines = [
      `Seed ${seed} failed. ${errorText(cause)}`,
      'Steps so far:',
      ...taken.map((text, i) => `  ${i + 1}. ${text}`),
      `The agents' logs are in ${world.saveLogs(`story-${seed}`)}`,
      `To replay them: ASKEE_SEEDS=${seed} npm run test:e2e -- design/story`,
    ]
    throw new Error(lines.join('\n'), { cause })
  } finally {
    await world.remove()
  }
}
