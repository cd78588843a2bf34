import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { Icon, ScreenHeadline, Section, saveFile } from '../components/basics.tsx'
import { Dropdown } from '../components/dropdown.tsx'
import { count } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'
import {
  applySimulationEvent,
  EMPTY_SIMULATION,
  type SimulatedTask,
  type SimulationState,
} from '../simulation.ts'

const FAULTS = ['liar', 'copier', 'colluder', 'crasher', 'silent', 'slow'] as const
const WORKLOADS = [
  'primes',
  'twin-primes',
  'n-queens',
  'collatz',
  'lennard-jones',
  'smith-waterman',
  'word-histogram',
] as const
/** Number of recent tasks shown. The counts include all tasks. */
const MAX_ROWS = 40

/** Runs real agents on this machine, some of them faulty, and shows their answers and accusations live. */
export function SimulationScreen(): JSX.Element {
  const text = messages.simulation
  const [nodes, setNodes] = useState(5)
  const [faulty, setFaulty] = useState(1)
  const [fault, setFault] = useState<string>('liar')
  const [workload, setWorkload] = useState<string>('primes')
  const [simulation, setSimulation] = useState<SimulationState>()
  const running = useRef<AbortController | undefined>(undefined)
  const act = useActionRunner()
  useEffect(() => () => running.current?.abort(), [])

  const run = async (): Promise<void> => {
    const controller = new AbortController()
    running.current = controller
    let state = EMPTY_SIMULATION
    setSimulation(state)
    const request = {
      nodes,
      faulty,
      faults: fault === '' ? [] : [fault],
      workloads: workload === '' ? [] : [workload],
    }
    try {
      for await (const event of getControlClient().simulate(request, controller.signal)) {
        state = applySimulationEvent(state, event)
        setSimulation(state)
      }
    } catch (error) {
      if (!controller.signal.aborted) throw error
      setSimulation(undefined)
    }
  }
  const { say, because } = sentence(simulation)
  const failure = simulation?.failure ?? (act.error as Error | undefined)?.message
  return (
    <>
      <ScreenHeadline say={say} because={because} />
      <div class="acts choices">
        <Field id="nodes" name={text.nodes}>
          <Dropdown
            id="nodes"
            value={nodes}
            options={[3, 5, 7, 9].map((value) => [value, count(value)] as const)}
            onChange={setNodes}
          />
        </Field>
        <Field id="faulty" name={text.faulty}>
          <Dropdown
            id="faulty"
            value={Math.min(faulty, (nodes - 1) / 2)}
            options={[0, 1, 2]
              .filter((value) => value <= (nodes - 1) / 2)
              .map((value) => [value, count(value)] as const)}
            onChange={setFaulty}
          />
        </Field>
        <Field id="fault" name={text.fault}>
          <Dropdown
            id="fault"
            value={fault}
            options={[...FAULTS.map((name) => [name, text.faults[name]] as const), ['', text.everything]]}
            onChange={setFault}
          />
        </Field>
        <Field id="workload" name={text.workload}>
          <Dropdown
            id="workload"
            value={workload}
            options={[...WORKLOADS.map((name) => [name, name] as const), ['', text.everything]]}
            onChange={setWorkload}
          />
        </Field>
        {act.busy ? (
          <button type="button" class="button" onClick={() => running.current?.abort()}>
            {text.stop}
          </button>
        ) : (
          <button type="button" class="button" onClick={() => act.run(run)}>
            {text.run}
          </button>
        )}
      </div>
      {failure !== undefined && (
        <p class="error" role="alert">
          <code>{failure}</code>
        </p>
      )}
      {simulation !== undefined && simulation.nodes.length > 0 && <Votes simulation={simulation} />}
      {simulation?.report !== undefined && (
        <button
          type="button"
          class="plain"
          onClick={() =>
            saveFile('askee-simulation.json', JSON.stringify(simulation.report, null, 2), 'application/json')
          }
        >
          {text.export}
        </button>
      )}
    </>
  )
}

function Field({ id, name, children }: { id: string; name: string; children: JSX.Element }): JSX.Element {
  return (
    <span class="pick">
      <label for={id}>{name}</label>
      {children}
    </span>
  )
}

function sentence(simulation: SimulationState | undefined): { say: string; because: string } {
  const text = messages.simulation
  if (simulation === undefined) return { say: text.say, because: text.because }
  const { report, tasks, planned } = simulation
  if (simulation.failure !== undefined) return { say: text.failed, because: text.because }
  if (report === undefined) {
    const accepted = [...tasks.values()].filter(({ state }) => state === 'accepted').length
    return { say: text.running(accepted, planned), because: text.because }
  }
  const wrong = report.workloads.some(({ wrongAccepted }) => wrongAccepted > 0)
  return { say: text.found(report.accused.length), because: wrong ? text.wrong : text.right }
}

function Votes({ simulation }: { simulation: SimulationState }): JSX.Element {
  const text = messages.simulation
  const { nodes, tasks, workloads } = simulation
  const accused = new Set(
    [...tasks.values()].flatMap(({ votes }) => nodes.filter((node) => votes[node] === 'accused')),
  )
  return (
    <Section title={text.votes}>
      <table class="votes">
        <thead>
          <tr>
            <th scope="col">{text.task}</th>
            {nodes.map((node, at) => (
              <th scope="col" key={node}>
                {count(at + 1)}
                {accused.has(node) && (
                  <>
                    <Icon name="problem" />
                    <span class="unseen">{text.accused}</span>
                  </>
                )}
              </th>
            ))}
            <th scope="col" class="number">
              {text.answer}
            </th>
          </tr>
        </thead>
        <tbody>
          {[...tasks.values()]
            .slice(-MAX_ROWS)
            .reverse()
            .map((task) => (
              <tr key={task.id}>
                <th scope="row">
                  {workloads[task.workload]} {count(Number(task.id.split('/')[1]) + 1)}
                </th>
                {nodes.map((node) => (
                  <td key={node}>
                    <Cell vote={task.votes[node]} />
                  </td>
                ))}
                <td class="number">{text.states[task.state]}</td>
              </tr>
            ))}
        </tbody>
      </table>
      <ul class="legend">
        <li>
          <Icon name="same" />
          {text.same}
        </li>
        <li>
          <Icon name="other" />
          {text.other}
        </li>
        <li>
          <Icon name="problem" />
          {text.accused}
        </li>
      </ul>
    </Section>
  )
}

function Cell({ vote }: { vote: SimulatedTask['votes'][string] | undefined }): JSX.Element | null {
  const text = messages.simulation
  if (vote === undefined) return null
  if (vote === 'assigned') return <span title={text.computing}>·</span>
  return (
    <>
      <Icon name={vote === 'committed' ? 'same' : 'other'} />
      <span class="unseen">{vote === 'committed' ? text.same : text.other}</span>
    </>
  )
}
