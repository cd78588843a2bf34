import type { SimulatedNodeView } from '@askee/client'
import type { JSX } from 'preact'
import { count, messages } from '../i18n/index.ts'
import { countVotes, type SimulationState } from '../simulation.ts'
import { Icon, type IconName, Section } from './basics.tsx'

const ICONS: Readonly<Record<SimulatedNodeView['state'], IconName>> = {
  unused: 'unasked',
  idle: 'waiting',
  working: 'working',
  'in-use': 'paused',
  frozen: 'paused',
  dead: 'stopped',
}
/** Places on the ring around the projects: seven volunteers, a successor and an impostor. */
const RING_SIZE = 9

/** A machine's center, in percent of the picture. It does not move when others arrive. */
function locate({ role, label }: SimulatedNodeView): { x: number; y: number } {
  if (role === 'project') return { x: label === 'A' ? 59 : 39, y: 50 }
  const place = { volunteer: Number(label) - 1, replacement: RING_SIZE - 2, impostor: RING_SIZE - 1 }[role]
  const angle = (2 * Math.PI * place) / RING_SIZE
  return { x: 50 + 41 * Math.sin(angle), y: 50 - 40 * Math.cos(angle) }
}

const isExcluded = ({ zone }: SimulatedNodeView['zones'][number]): boolean =>
  zone === 'quarantined' || zone === 'isolated'

/** The machines of the design scenario with their connections, zones, votes and fragments. Screen readers get a list. */
export function MeshPicture({ simulation }: { simulation: SimulationState }): JSX.Element {
  const text = messages.design
  const { mesh } = simulation
  const links = mesh
    .filter(({ role }) => role === 'project')
    .flatMap((project) =>
      mesh.filter(({ peers }) => peers.includes(project.node)).map((machine) => ({ project, machine })),
    )
  return (
    <Section title={text.mesh}>
      <div class="mesh">
        <svg aria-hidden="true">
          {links.map(({ project, machine }) => {
            const [from, to] = [locate(project), locate(machine)]
            const isCut = machine.zones.some((one) => one.project === project.label && isExcluded(one))
            return (
              <line
                key={`${project.label}${machine.role}${machine.label}`}
                class={isCut ? 'excluded' : undefined}
                x1={`${from.x}%`}
                y1={`${from.y}%`}
                x2={`${to.x}%`}
                y2={`${to.y}%`}
              />
            )
          })}
        </svg>
        <ul>
          {mesh.map((machine) => (
            <Machine key={`${machine.role}${machine.label}`} machine={machine} simulation={simulation} />
          ))}
        </ul>
      </div>
      <ul class="legend mesh-legend">
        <li>
          <Icon name="same" />
          {messages.simulation.same}
        </li>
        <li>
          <Icon name="other" />
          {messages.simulation.other}
        </li>
        <li>
          <span class="fragment" />
          {text.fragment}
        </li>
        <li>{text.lines}</li>
      </ul>
    </Section>
  )
}

function Machine({
  machine,
  simulation,
}: {
  machine: SimulatedNodeView
  simulation: SimulationState
}): JSX.Element {
  const text = messages.design
  const { role, label, node, state, zones, holdsFragment } = machine
  const { x, y } = locate(machine)
  const votes = role === 'volunteer' ? countVotes(simulation, node) : { same: 0, other: 0 }
  return (
    <li data-role={role} data-state={state} style={{ left: `${x}%`, top: `${y}%` }}>
      <b>
        {role !== 'project' && (
          <Icon name={state !== 'dead' && zones.some(isExcluded) ? 'problem' : ICONS[state]} />
        )}
        {text.roles[role]} {label}
      </b>
      {role !== 'project' && (
        <p>
          {text.states[state]}
          {(['same', 'other'] as const)
            .filter((kind) => votes[kind] > 0)
            .map((kind) => (
              <span key={kind}>
                <Icon name={kind} />
                <span class="unseen">{messages.simulation[kind]}</span>
                {count(votes[kind])}
              </span>
            ))}
          {holdsFragment && state !== 'dead' && (
            <span class="fragment" role="img" aria-label={text.fragment} />
          )}
        </p>
      )}
      {state !== 'dead' &&
        zones.map((one) => (
          <p key={one.project} class={isExcluded(one) ? 'excluded' : undefined}>
            {one.project}: {text.zones[one.zone]}
          </p>
        ))}
    </li>
  )
}
