import { join } from 'node:path'
import { type Agent, type AgentInit, DEFAULT_AGENT_INIT, startAgent, systemEnvironment } from '@askee/agent'
import { type ControlClient, createControlClient, type VolunteerChoices } from '@askee/client'
import { type Milliseconds, systemClock } from '@askee/core'
import { DAY } from '@askee/core/units'
import { DEFAULT_RULES, type Rules } from '@askee/governor/rules'
import { check, type Testbed } from './testbed.ts'

export const LOST_RULES: Rules = { ...DEFAULT_RULES, away: 25, awayAfter: 42 }
export const LOST_PROJECTS = ['Reef Atlas', 'Star Census'] as const
const HOLDERS = ['1', '2', '3', '4', '5']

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

  /** Starts a new computer, or one that was stopped. It has no bootstrap peer. */
  async start(name: string, options: Partial<AgentInit> = {}): Promise<Computer> {
    const init: AgentInit = {
      ...DEFAULT_AGENT_INIT,
      dataDirectory: join(this.#directory, name),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      network: 'local',
      localDiscovery: 'off',
      executor: 'portable',
      logLevel: 'silent',
      ...options,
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
 * A volunteer prints its code, and then sets its rules and joins a second project. Its computer is lost for three weeks, in which
 * all five holders restart and three of them leave. The projects hold no copy.
 * @returns the code, and the two holders that remain
 */
export async function loseComputer(
  computers: Neighborhood,
  waitFor: Testbed['waitFor'],
): Promise<{ code: string; holders: Computer[] }> {
  const [first, second] = LOST_PROJECTS
  const project = await computers.start(first)
  for (const { client } of [project, await computers.start(second)])
    await client.exchangeFragments({ setting: 'off' })
  const waitForTable = (nodes: readonly Computer[]) =>
    waitFor('the holders to enter the DHT', async () => {
      const known = project.mesh.closestKnown(new Uint8Array(32), 20)
      return nodes.every(({ node }) => project.mesh.isConnected(node) && known.includes(node))
    })
  const startAll = async (names: readonly string[]): Promise<Computer[]> => {
    const started: Computer[] = []
    for (const name of names) started.push(await computers.start(name))
    return started
  }
  const lost = await computers.start('lost')
  const volunteers = [lost, ...(await startAll(HOLDERS))]
  for (const volunteer of volunteers) await computers.join(volunteer, first)
  await waitForTable(volunteers)
  const { code } = await lost.client.recoveryCode()
  await lost.client.setRules({ rules: LOST_RULES })
  await computers.join(lost, second, { ramMbMax: 256 })
  const stored = await waitFor('the lasting fragment to be updated', async () => {
    const fragment = await lost.client.lastingFragment()
    return fragment.upToDate && fragment.holders
  })
  check(stored.length === HOLDERS.length, `the lasting fragment has ${stored.length} holders`)
  await computers.stop(['lost', ...HOLDERS])
  computers.skip(21 * DAY)
  const holders = (await startAll(HOLDERS)).slice(0, 2)
  await computers.stop(HOLDERS.slice(2))
  await waitForTable(holders)
  return { code, holders }
}
