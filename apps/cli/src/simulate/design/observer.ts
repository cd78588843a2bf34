import { setTimeout as sleep } from 'node:timers/promises'
import type { SimulatedNodeView, SimulationEventView } from '@askee/client'
import { type Milliseconds, SerialQueue } from '@askee/core'
import type { MachineEvent } from './machine/protocol.ts'
import { findCoreFragment } from './steps/personality.ts'
import type { Machine, Testbed } from './testbed.ts'

const REFRESH_INTERVAL: Milliseconds = 1000

/** Emits the agents' events and the state of the mesh, in order, until the testbed's signal aborts. */
export function observeMesh(bed: Testbed, emit: (event: SimulationEventView) => void): void {
  const queue = new SerialQueue()
  const excluded = new Set<string>()
  /** The last known placement, because a dead owner cannot be asked. */
  let core: Awaited<ReturnType<typeof findCoreFragment>>
  /** The accusations and notices that wait in the queue. The quarantines that they cause must not be emitted before them. */
  const queuedCauses = new Set<MachineEvent>()
  const emittedRecords = new Map<Machine, Awaited<ReturnType<Machine['client']['trust']>>>()

  const observe = async (): Promise<void> => {
    const { fragmentOwner } = bed
    const machines = [...bed.machines]
    // The machines are in the order in which they became ready.
    const projects = machines
      .filter(({ role }) => role === 'project')
      .sort((a, b) => a.label.localeCompare(b.label))
    const [latest, activities] = await Promise.all([
      Promise.all(projects.map(async (project) => ({ project, records: await project.client.trust() }))),
      Promise.all(machines.map(readActivity)),
    ])
    if (fragmentOwner?.isAlive()) core = await findCoreFragment(fragmentOwner)
    for (const { project, records } of latest) {
      const isAhead = queuedCauses
        .values()
        .some((cause) => cause.type !== 'message' || cause.to === project.node)
      if (!isAhead) emittedRecords.set(project, records)
    }
    const tables = projects.map((project) => ({ project, records: emittedRecords.get(project) ?? [] }))
    const nodes = machines.map(({ role, label, node, isLying }, i) => {
      const zones = tables.flatMap(({ project, records }) =>
        records
          .filter((one) => one.node === node)
          .map(({ zone, reputation }) => ({ project: project.label, zone, reputation })),
      )
      const holdsFragment = core?.holders.includes(node) === true
      return { role, label, node, zones, isLying, holdsFragment, ...(activities[i] as Activity) }
    })
    const fragment = fragmentOwner && core?.key ? { key: core.key, owner: fragmentOwner.node } : undefined
    emit({ type: 'mesh', nodes, fragment })
    for (const { project, records } of tables) {
      for (const { node, until } of records) {
        if (until === null || excluded.has(project.label + node)) continue
        const cause = (await project.client.trustHistory(node)).changes.at(-1)?.cause ?? ''
        excluded.add(project.label + node)
        emit({ type: 'excluded', project: project.label, node, cause })
      }
    }
  }
  // It only feeds the picture. If an agent stops answering, a step reports it.
  const refresh = (): Promise<void> => queue.run(observe).catch(() => undefined)
  const accused = new Set<string>()
  bed.observer = {
    refresh,
    receive({ key, ...event }) {
      const isFirstAccusation = event.type === 'accused' && !accused.has(event.node)
      if (isFirstAccusation || (event.type === 'message' && event.kind === 'notice')) queuedCauses.add(event)
      void queue.run(() => {
        queuedCauses.delete(event)
        if (key === undefined || key === core?.key) emit(event)
      })
      // The quarantine must be emitted before the notice that follows from it.
      if (!isFirstAccusation) return
      accused.add(event.node)
      void refresh()
    },
  }
  const poll = async (): Promise<void> => {
    for (;;) await refresh().then(() => sleep(REFRESH_INTERVAL, undefined, { signal: bed.signal }))
  }
  poll().catch(() => undefined)
}

type Activity = Pick<SimulatedNodeView, 'state' | 'peers'>

async function readActivity({ client, isAlive }: Machine): Promise<Activity> {
  if (!isAlive()) return { state: 'dead', peers: [] }
  const [{ peers }, { state, reasons, running }] = await Promise.all([client.status(), client.state()])
  if (reasons.some(({ code }) => code === 'stop/paranoid')) return { peers, state: 'paranoid' }
  if (reasons[0]?.code === 'rules/user-active')
    return { peers, state: running.length > 0 ? 'frozen' : 'in-use' }
  return { peers, state: state === 'working' || state === 'unused' ? state : 'idle' }
}
