import { join } from 'node:path'
import { type Agent, type AgentInit, DEFAULT_AGENT_INIT, startAgent, systemEnvironment } from '@askee/agent'
import { type ControlClient, createControlClient, type VolunteerChoices } from '@askee/client'
import { type Milliseconds, systemClock } from '@askee/core'
import { DAY } from '@askee/core/units'
import { DEFAULT_RULES, type Rules } from '@askee/idle/governor/rules'
import { LOOPBACK_OPTIONS } from '../loopback.ts'
import type { Testbed } from './testbed.ts'

export const LOST_RULES: Rules = { ...DEFAULT_RULES, away: 25, awayAfter: 42 }
export const LOST_PROJECTS = ['Reef Atlas', 'Star Census'] as const
const [STAYING, ...LEAVING] = ['1', '2', '3'] as const

interface Computer extends Agent {
  readonly client: ControlClient
}

/** Whole agents in this process, on loopback, with a scripted clock of their own. */
export class Neighborhood {
  readonly #directory: string
  readonly #running = new Map<string, Computer>()
  #offset: Milliseconds

  /** @param offset how far the clock is ahead at first */
  constructor(directory: string, offset: Milliseconds = 0) {
    this.#directory = directory
    this.#offset = offset
  }

  /** Starts a new computer, or one that was stopped. */
  async start(name: string): Promise<Computer> {
    const init: AgentInit = {
      ...DEFAULT_AGENT_INIT,
      ...LOOPBACK_OPTIONS,
      dataDirectory: join(this.#directory, name),
      executor: 'portable',
      logLevel: 'silent',
    }
    const clock = { ...systemClock, now: () => systemClock.now() + this.#offset }
    const agent = await startAgent(init, {}, undefined, { ...systemEnvironment, clock })
    const computer = { ...agent, client: createControlClient(agent.socket) }
    this.#running.set(name, computer)
    return computer
  }

  /** Stops the named computers, by default all. */
  async stop(names: readonly string[] = [...this.#running.keys()]): Promise<void> {
    await Promise.all(names.map((name) => this.#running.get(name)?.stop()))
    for (const name of names) this.#running.delete(name)
  }

  skip(span: Milliseconds): void {
    this.#offset += span
  }

  /** Lets a computer agree to an invitation of the named project. The invitation is valid for a week. */
  async join({ client }: Computer, name: string, choices: VolunteerChoices = {}): Promise<void> {
    const project = this.#running.get(name) as Computer
    const { link } = await project.client.createInvitation({
      name,
      purpose: 'A survey',
      kinds: ['scientific-compute'],
      validForMs: 7 * DAY,
    })
    const { id } = await client.join(link)
    await client.agree(id, (await client.review(id, choices)).textDigest)
  }
}

/**
 * A volunteer saves its code, and then sets its rules and joins a second project. Its computer is lost for three weeks. Both projects
 * and three volunteers hold its fragment: two of these volunteers leave, and the other holders restart.
 * @returns the code, and the holders that remain
 */
export async function loseComputer(
  computers: Neighborhood,
  waitFor: Testbed['waitFor'],
): Promise<{ code: string; holders: Computer[] }> {
  const [first, second] = LOST_PROJECTS
  const startAll = (names: readonly string[]): Promise<Computer[]> =>
    Array.fromAsync(names, (name) => computers.start(name))
  await startAll(LOST_PROJECTS)
  const neighbors = await startAll([STAYING, ...LEAVING])
  for (const neighbor of neighbors) await computers.join(neighbor, first)
  const lost = await computers.start('lost')
  await computers.join(lost, first)
  const { code } = await lost.client.recoveryCode()
  await lost.client.setRules({ rules: LOST_RULES })
  await computers.join(lost, second, { ramMbMax: 256 })
  await waitFor('the lasting fragment to be updated', async () => {
    const { upToDate, holders, wanted } = await lost.client.lastingFragment()
    return upToDate && holders.length >= wanted
  })
  await computers.stop()
  computers.skip(21 * DAY)
  return { code, holders: await startAll([...LOST_PROJECTS, STAYING]) }
}
