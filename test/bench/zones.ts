/** Prints how fast liars are quarantined, and what following a project saves. Usage: node test/bench/zones.ts [spread|second-project] */
import type { Milliseconds, NodeId } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { TRUST_ZONES } from '@askee/trust'
import { ZoneMesh } from './zone-mesh.ts'

const TASKS_PER_AGENT = 6
const VICTIMS_PER_SLANDERER = 4

/**
 * Runs one campaign on `size` agents that all follow its requester. One in ten invents results, alone or in collusion.
 * @param slanderShare the share of agents that compute correctly, but together accuse every honest agent
 */
export async function measureSpread(size: number, slanderShare: number) {
  const mesh = new ZoneMesh(size)
  const { world } = mesh
  const requester = await mesh.addAgent()
  const exposedAt = new Map<NodeId, Milliseconds>()
  const knownAt = new Map<NodeId, Milliseconds>()
  requester.trust.onStopped((node) => exposedAt.set(node, world.elapsed))
  const agents = []
  for (let i = 0; i < size; i++) {
    const participant =
      i < size / 10 ? mesh.createParticipant(i % 2 ? 'colluder' : 'liar') : mesh.createParticipant()
    const agent = await mesh.addAgent(participant.identity)
    agent.notices.follow(requester.identity.id)
    agent.trust.onStopped((node) => knownAt.set(node, world.elapsed))
    agents.push({ ...agent, ...participant })
  }
  const ids = agents.map(({ identity }) => identity.id)
  const [cheats, honest] = [ids.slice(0, size / 10), ids.slice(size / 10)]
  await world.advance(SECOND)
  for (const [i, slanderer] of agents.slice(size - slanderShare * size).entries()) {
    const first = i * VICTIMS_PER_SLANDERER
    await slanderer.accuse([...honest, ...honest].slice(first, first + VICTIMS_PER_SLANDERER))
  }
  const { answers, wrong, replicas } = await mesh.runCampaign(requester, agents, TASKS_PER_AGENT * size)
  const found = cheats.filter((node) => exposedAt.has(node))
  const observers = agents.slice(cheats.length)
  const spreadTime = (node: NodeId): Milliseconds =>
    observers.some(({ trust }) => trust.mayWork(node))
      ? Number.POSITIVE_INFINITY
      : Number(knownAt.get(node)) - Number(exposedAt.get(node))
  const figures = {
    cheats: cheats.length,
    found: found.length,
    honestQuarantined: honest.filter((node) => exposedAt.has(node) || knownAt.has(node)).length,
    honestWatched: honest.filter((node) => requester.trust.watched.has(node)).length,
    detection: found.map((node) => Number(exposedAt.get(node)) - Number(answers.get(node)?.[0])),
    spread: found.map(spreadTime),
    zones: TRUST_ZONES.map(
      (zone) => ids.filter((node) => requester.trust.standing(node).zone === zone).length,
    ),
    wrong,
    replicas,
  }
  mesh.close()
  return figures
}

/**
 * A first project exposes six colluders among twelve volunteers. All twelve then join a project that follows the first. There
 * the colluders are careful: they pass probes, and lie only in some of the tasks of which they hold every replica.
 */
export async function measureSecondProject(
  seed: number,
  isGossiping: boolean,
  campaigns: number,
  firstTasks = 200,
) {
  const mesh = new ZoneMesh(seed)
  mesh.isGossiping = isGossiping
  const [first, second] = [await mesh.addAgent(), await mesh.addAgent()]
  second.notices.follow(first.identity.id)
  const honest = Array.from({ length: 6 }, () => mesh.createParticipant())
  const colluders = honest.map(() => mesh.createParticipant('colluder'))
  await mesh.runCampaign(first, [...honest, ...colluders], firstTasks)
  const exposed = colluders.filter(({ identity }) => !first.trust.mayWork(identity.id))
  const careful = exposed.map(({ identity }) => ({ identity, cheats: ['plotter' as const] }))
  const total = { exposed: exposed.length, results: 0, wrong: 0, corrected: 0, readmitted: 0 }
  for (let i = 0; i < campaigns; i++) {
    const { accepted, wrong, report } = await mesh.runCampaign(second, [...honest, ...careful], 40)
    total.results += accepted
    total.wrong += wrong
    total.corrected += report.confidence?.corrected.length ?? 0
  }
  total.readmitted = careful.filter(({ identity }) =>
    second.trust.history(identity.id).some(({ cause }) => cause === 'audits-passed'),
  ).length
  mesh.close()
  return total
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)
const printRow = (...cells: unknown[]): boolean => process.stdout.write(`| ${cells.join(' | ')} |\n`)

function printHeader(...cells: string[]): void {
  process.stdout.write('\n')
  printRow(...cells)
  printRow(...cells.map(() => '---'))
}

async function printSpread(): Promise<void> {
  const seconds = (times: number[]): string =>
    `${(sum(times) / times.length / SECOND).toFixed(1)} (${(Math.max(...times) / SECOND).toFixed(1)})`
  printHeader(
    'agents',
    'slanderers',
    'cheats found',
    'honest quarantined',
    'detection, s',
    'until all know, s',
    TRUST_ZONES.join(', '),
    'wrong results',
    'computations for each result',
  )
  for (const share of [0, 0.3]) {
    for (const size of [10, 50, 100, 500]) {
      const run = await measureSpread(size, share)
      printRow(
        size,
        share * size,
        `${run.found} of ${run.cheats}`,
        run.honestQuarantined,
        seconds(run.detection),
        seconds(run.spread),
        run.zones.join(', '),
        run.wrong,
        run.replicas.toFixed(2),
      )
    }
  }
}

async function printSecondProject(): Promise<void> {
  printHeader(
    'gossip',
    'exposed',
    'readmitted',
    'results',
    'wrong and later corrected',
    'wrong at the end',
    'worst run',
  )
  for (const isGossiping of [true, false]) {
    const runs: Awaited<ReturnType<typeof measureSecondProject>>[] = []
    for (let seed = 1; seed <= 3; seed++) runs.push(await measureSecondProject(seed, isGossiping, 10))
    const totals = (['exposed', 'readmitted', 'results', 'corrected', 'wrong'] as const).map((key) =>
      sum(runs.map((run) => run[key])),
    )
    printRow(isGossiping ? 'on' : 'off', ...totals, Math.max(...runs.map(({ wrong }) => wrong)))
  }
}

if (import.meta.main) {
  if (process.argv[2] !== 'second-project') await printSpread()
  if (process.argv[2] !== 'spread') await printSecondProject()
}
