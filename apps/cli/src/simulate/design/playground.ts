import { readlink, rm, symlink } from 'node:fs/promises'
import { createInterface } from 'node:readline'
import {
  MAX_SIMULATED_NODES,
  type SimulationAction,
  type SimulationEventView,
  simulationActionSchema,
} from '@askee/client'
import { errorText } from '@askee/core'
import { printNote, printToStdout } from '../../terminal/output.ts'
import { evaluateWorkload, type WorkloadRun } from '../verdict.ts'
import { observeMesh } from './observer.ts'
import { invite } from './steps/consent.ts'
import { findCoreFragment } from './steps/personality.ts'
import { listExcluded } from './steps/trust.ts'
import { check, type Machine, type Participants, type Testbed } from './testbed.ts'

/** A link in the working directory to the agents' temporary folder. */
const LINK = 'askee-mesh'
/** A fragment's owner and its five holders. */
const VOLUNTEERS = 6
/** How many rounds follow an action while a liar has not been given a task. */
const MAX_ROUNDS = 5
const ACTIONS = `  lie N       volunteer N invents its results
  keyboard N  its user begins or stops typing
  kill N      its computer dies
  revoke N    it ends its consent
  add         another volunteer joins
  run         only the tasks`

interface PlaygroundOptions {
  /** The folder of the agents' data directories. */
  readonly directory: string
  /** Runs a few replicated tasks. */
  readonly runRound: () => Promise<WorkloadRun>
  /** Without it, the mesh is described for a terminal. */
  readonly emit: ((event: SimulationEventView) => void) | undefined
}

/** Replaces the volunteers that the scenario has used up, then performs the actions on standard input until the signal aborts. */
export async function keepMesh(
  bed: Testbed,
  { project, follower, liar, volunteers }: Participants,
  options: PlaygroundOptions,
): Promise<void> {
  const { directory, runRound, emit } = options
  const print = emit === undefined ? printToStdout : printNote
  const fail = (error: unknown): void => {
    if (bed.signal.aborted) return
    printNote(errorText(error))
    emit?.({ type: 'failed', text: errorText(error) })
  }
  const living = (): Machine[] => bed.machines.filter((one) => one.role !== 'project' && one.isAlive())
  const typing = new Set<Machine>()
  let lastLabel = volunteers.length

  const add = async (): Promise<Machine> => {
    bed.machines = bed.machines.filter((machine) => machine.isAlive())
    check(
      bed.machines.length < MAX_SIMULATED_NODES,
      `the mesh is full at ${MAX_SIMULATED_NODES} computers: kill one first`,
    )
    const machine = await bed.launch('volunteer', `${++lastLabel}`)
    await invite(project, [machine])
    return machine
  }

  let roundsLeft = 0
  let isComputing = false
  /** Runs beside the actions, because tasks wait while fewer than two volunteers can work. */
  const compute = async (): Promise<void> => {
    roundsLeft = MAX_ROUNDS
    if (isComputing) return
    isComputing = true
    try {
      while (roundsLeft-- > 0) {
        const { accepted, tasks, wrongAccepted } = evaluateWorkload(await runRound())
        print(`${accepted} of ${tasks} tasks were decided, ${wrongAccepted} of them wrongly`)
        const excluded = await listExcluded(project)
        const isLiarLeft = living().some(({ isLying, node }) => isLying && !excluded.includes(node))
        if (!isLiarLeft && roundsLeft < MAX_ROUNDS) break
      }
    } finally {
      isComputing = false
    }
  }

  const perform = async (request: SimulationAction): Promise<string> => {
    if (!('volunteer' in request))
      return request.action === 'add' ? `volunteer ${(await add()).label} has joined` : 'sending tasks'
    const machine = living().find(({ label }) => label === request.volunteer)
    check(machine, `there is no volunteer ${request.volunteer}. These are running: ${listLabels()}`)
    const name = `volunteer ${machine.label}`
    if (request.action === 'kill') return machine.kill().then(() => `${name} was killed`)
    if (request.action === 'revoke')
      return machine.client.revokeAll('a simulation').then(() => `${name} has revoked its consent`)
    if (request.action === 'lie') {
      machine.isLying = true
      return machine.send({ type: 'lie' }).then(() => `${name} lies from now on`)
    }
    const isTyping = !typing.has(machine)
    typing[isTyping ? 'add' : 'delete'](machine)
    await machine.send({ type: isTyping ? 'user-stays' : 'user-leaves' })
    await bed.waitFor('the sensors', async () => {
      const { state, reasons } = await machine.client.state()
      return state === 'unused' || reasons.some(({ code }) => code === 'rules/user-active') === isTyping
    })
    return isTyping ? `${name} is in use, and takes no tasks` : `${name} is idle again`
  }
  const listLabels = (): string =>
    living()
      .map(({ label }) => Number(label))
      .sort((a, b) => a - b)
      .join(', ')

  try {
    print('\nReplacing the volunteers that the steps have used up …')
    await Promise.all(
      living()
        .filter(({ role, label }) => role === 'impostor' || label === liar.label)
        .map((one) => one.kill()),
    )
    await invite(
      project,
      living().filter(({ role }) => role === 'replacement'),
    )
    const [owner] = await Promise.all(Array.from({ length: Math.max(1, VOLUNTEERS - living().length) }, add))
    bed.fragmentOwner = owner
    // The liar was the projects' only shared volunteer.
    if (owner) await invite(follower, [owner])
    if (emit === undefined) {
      // Otherwise the first of the printed commands would list no holders yet.
      await bed.waitFor('the fragment', async () => owner && (await findCoreFragment(owner))?.holders.length)
      // On Windows an agent's address depends on the spelling of its path, so a link would not lead to it.
      const path = process.platform === 'win32' ? directory : await linkDirectory(directory)
      await printExclusions(bed)
      print(formatInstructions(path, `${owner?.label}`, listLabels()))
    }
    await bed.observer?.refresh()
    emit?.({ type: 'ready' })
    for await (const line of createInterface({ input: process.stdin, signal: bed.signal })) {
      const [action, volunteer] = line.trim().toLowerCase().split(/\s+/)
      const request = simulationActionSchema.safeParse({ action, ...(volunteer && { volunteer }) }).data
      if (request === undefined) print(`Type one of these:\n${ACTIONS}`)
      else
        await perform(request)
          .then(print)
          .then(bed.observer?.refresh)
          .then(() => void compute().catch(fail), fail)
    }
    // A mesh without input still answers commands from other terminals.
    await bed.waitFor('Ctrl-C', async () => false)
  } catch (error) {
    if (!bed.signal.aborted) throw error
  } finally {
    if ((await readlink(LINK).catch(() => '')).startsWith(directory)) await rm(LINK)
  }
}

/** Replaces the link of an earlier simulation, but nothing else of that name. Returns the shortest path to the folder. */
async function linkDirectory(directory: string): Promise<string> {
  if ((await readlink(LINK).catch(() => '')).includes('askee-sim-')) await rm(LINK)
  return symlink(directory, LINK).then(
    () => LINK,
    () => directory,
  )
}

/** Prints each exclusion from now on. */
async function printExclusions(bed: Testbed): Promise<void> {
  let isNew = false
  observeMesh(bed, (event) => {
    if (event.type !== 'excluded' || !isNew) return
    const label = bed.machines.find(({ node }) => node === event.node)?.label
    const cause = { 'wrong-result': 'its referee refuted a result', notice: 'a gossiped notice' }[event.cause]
    printToStdout(`project ${event.project} quarantined volunteer ${label}: ${cause ?? event.cause}`)
  })
  await bed.observer?.refresh()
  isNew = true
}

function formatInstructions(path: string, owner: string, labels: string): string {
  const askee = process.env.npm_lifecycle_event === undefined ? 'askee' : 'npx askee'
  return `The mesh stays, with projects A and B and volunteers ${labels}.
Volunteer ${owner} helps both. In another terminal, in this folder:
  ${askee} personality --data ${path}/volunteer-${owner}
  ${askee} trust notices --data ${path}/project-B
  ${askee} why --data ${path}/volunteer-${owner}
  ${askee} doctor --data ${path}/volunteer-${owner}
  ${askee} trust --data ${path}/project-A

Or type here. Project A then sends a few tasks.
${ACTIONS}

Ctrl-C stops all agents and deletes their files.`
}
