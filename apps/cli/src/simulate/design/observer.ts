import type { SimulatedNodeView } from '@askee/client'
import { findCoreFragment } from './steps/personality.ts'
import type { Machine, Participants, Testbed } from './testbed.ts'

const ROLES: readonly Machine['role'][] = ['project', 'volunteer', 'replacement', 'impostor']

/** Returns a function that asks all agents for what the window's picture of the mesh shows. */
export function createMeshObserver(
  bed: Testbed,
  { project, follower, victim }: Participants,
): () => Promise<SimulatedNodeView[]> {
  /** The last known holders, because a dead owner cannot be asked. */
  let holders: readonly string[] = []
  return async () => {
    holders = (await findCoreFragment(victim).catch(() => undefined))?.holders ?? holders
    const tables = await Promise.all(
      [project, follower].map(async ({ label, client }) => ({ label, records: await client.trust() })),
    )
    return Promise.all(
      bed.machines
        .toSorted((a, b) => ROLES.indexOf(a.role) - ROLES.indexOf(b.role) || a.label.localeCompare(b.label))
        .map(async (machine) => {
          const { role, label, node } = machine
          const zones = tables.flatMap(({ label, records }) =>
            records.filter((record) => record.node === node).map(({ zone }) => ({ project: label, zone })),
          )
          const activity = await readActivity(machine).catch(() => ({ state: 'dead' as const, peers: [] }))
          return { role, label, node, zones, ...activity, holdsFragment: holders.includes(node) }
        }),
    )
  }
}

async function readActivity({ client }: Machine): Promise<Pick<SimulatedNodeView, 'state' | 'peers'>> {
  const [{ peers }, { state, reasons, running }] = await Promise.all([client.status(), client.state()])
  if (reasons[0]?.code === 'rules/user-active')
    return { peers, state: running.length > 0 ? 'frozen' : 'in-use' }
  return { peers, state: state === 'working' || state === 'unused' ? state : 'idle' }
}
