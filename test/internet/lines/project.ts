import assert from 'node:assert/strict'
import { randomFillSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { digestOf } from '@askee/core'
import {
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../e2e/mesh.ts'
import { compileModules } from '../../e2e/modules.ts'
import { SimulatedInternetAgents } from '../agents.ts'
import { type Direction, Line, type LineBytes, type LineSettings, PROFILES } from './line.ts'

/** How the volunteer reaches the researcher, who has a public address on `tcp`, and otherwise a home with fiber. */
export const PATHS = ['tcp', 'webrtc', 'relay'] as const
export type Path = (typeof PATHS)[number]
export type Role = 'researcher' | 'volunteer'

export const MB = 1_000_000
/** The bandwidth of a default consent. */
export const CONSENT_MBPS = 10
/** The limit of a transfer's bytes on the line, divided by its size. */
export const MAX_BYTES_RATIO = 1.4
/** A job that takes this long is assumed to hang. */
const HANG_SECONDS = 1100

export interface ProjectInit {
  /** The volunteer's line. */
  readonly line: LineSettings
  readonly path: Path
  /** An X display on which the volunteer detects its user, who is away after three seconds. Default: there is no user. */
  readonly display?: string | undefined
  /** The `askee` command of an agent at home. Default: this checkout's. */
  readonly commands?: Partial<Record<Role, string>>
}

const RULES = `away: full
away after: 3 s
processor: off
network: off
memory: off
battery: off
temperature: off
metered: work`

export interface Job {
  /** The bytes on the volunteer's line since the job was submitted. */
  bytes(): LineBytes
  /** Resolves once that many have passed. */
  moved(direction: Direction, bytes: number): Promise<void>
  /** Resolves once the researcher has the result, and rejects if it is wrong. */
  finished(): Promise<void>
}

/** A researcher, and a volunteer behind an emulated line, in an internet of their own. */
export interface Project extends Readonly<Record<Role, () => RunningAgent>> {
  readonly agents: SimulatedInternetAgents
  readonly line: Line
  /** Submits a task with an incompressible input (`down`) and output (`up`). Sizes are multiples of 1,000 bytes. */
  submit(sizes: Partial<Record<Direction, number>>): Promise<Job>
  restart(role: Role, how: 'stop' | 'kill'): Promise<void>
  /** Returns the researcher's observations that lower the volunteer's reputation, such as `2 late`. */
  marks(): Promise<string[]>
}

/** Runs `use` with a project that has finished a first small job and is connected over `init.path`. */
export async function withProject<T>(init: ProjectInit, use: (project: Project) => Promise<T>): Promise<T> {
  const routers = init.path === 'relay' ? 'symmetric' : 'port-preserving'
  const agents = new SimulatedInternetAgents({ routers }, { ASKEE_UNATTENDED: '1' })
  const lines: Line[] = []
  try {
    for (const [i, settings] of [init.line, PROFILES.fiber].entries())
      lines.push(await Line.insert(agents.net, i + 1, settings, agents.dataOf('line')))
    const project = await startProject(agents, lines[0] as Line, init)
    await (await project.submit({})).finished()
    let isOnPath = init.path !== 'webrtc'
    void agents.connectedDirectly().then(() => (isOnPath = true))
    await waitForCondition('a direct connection', async () => isOnPath)
    return await use(project)
  } finally {
    for (const line of lines) line.remove()
    await agents.remove()
  }
}

async function startProject(
  agents: SimulatedInternetAgents,
  line: Line,
  { path, display, commands }: ProjectInit,
): Promise<Project> {
  const relay = await agents.relay()
  const bootstrap = ['--bootstrap', relay.addresses.find((at) => at.startsWith('/ip4/20.')) as string]
  const start: Record<Role, () => Promise<RunningAgent>> = {
    researcher: () =>
      path === 'tcp' ? agents.relay() : agents.start('home2', bootstrap, {}, commands?.researcher),
    volunteer: () =>
      agents.start(
        'home1',
        bootstrap,
        display ? { DISPLAY: display, ASKEE_UNATTENDED: '' } : {},
        commands?.volunteer,
      ),
  }
  const running = {
    researcher: path === 'tcp' ? relay : await start.researcher(),
    volunteer: await start.volunteer(),
  }
  if (display) await running.volunteer.client.setRules({ text: RULES })
  await grantTestConsent(running.volunteer, running.researcher, { bandwidthMbpsMax: CONSENT_MBPS })
  const modules = await compileModules(['noise'])
  const module = readFileSync(modules.path('noise'))
  modules.remove()
  return {
    agents,
    line,
    researcher: () => running.researcher,
    volunteer: () => running.volunteer,
    async restart(role, how) {
      await running[role][how]()
      running[role] = await start[role]()
    },
    async marks() {
      const entry = (await running.researcher.client.trust()).find(
        ({ node }) => node === running.volunteer.node,
      )
      assert(entry, 'the researcher does not know the volunteer')
      const kinds = ['wrong', 'late', 'absent', 'declined'] as const
      return kinds.filter((kind) => entry.seen[kind] > 0).map((kind) => `${entry.seen[kind]} ${kind}`)
    },
    async submit({ down = 1000, up = 1000 }) {
      const { client } = running.researcher
      const input = randomFillSync(new Int32Array(down / 4)).fill(up, 0, 1)
      const expected = digestOf(computeNoise(input))
      const bytes = line.startCounting()
      const { id } = await client.submit({
        purpose: TEST_CONSENT_PURPOSE,
        kind: 'scientific-compute',
        module: await client.putBlock(module),
        inputs: [await client.putBlock(new Uint8Array(input.buffer))],
        resources: { fuel: '10000000000', memoryBytes: 65_536, outputBytes: up, wallTimeMs: 120_000 },
        f: 0,
        deadlineMs: 1_800_000,
        minReputation: 0,
      })
      const isAccepted = async (): Promise<boolean> => {
        await line.nextReport()
        const [task] = (await running.researcher.client.overview(id)).tasks
        assert.notEqual(task?.state, 'failed', JSON.stringify(task))
        if (task?.state !== 'accepted') return false
        assert.equal(task.result?.output, expected)
        return true
      }
      return {
        bytes,
        moved: (direction, count) =>
          waitForCondition(
            `${count} bytes ${direction}`,
            async () => bytes()[direction] >= count,
            HANG_SECONDS,
          ),
        async finished() {
          await waitForCondition('the result', isAccepted, HANG_SECONDS)
          assert.equal(digestOf(await buffer(await running.researcher.client.output(id, expected))), expected)
          await line.nextReport()
        },
      }
    },
  }
}

/** Returns the output of the module `noise`. */
function computeNoise(input: Int32Array): Uint8Array {
  let x = 0
  const step = (word: number): number => {
    x = (x + word) | 0
    x ^= x << 13
    x ^= x >>> 17
    x ^= x << 5
    return x
  }
  input.forEach(step)
  return new Uint8Array(new Int32Array((input[0] as number) / 4).map(step).buffer)
}
