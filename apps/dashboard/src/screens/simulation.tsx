import { DESIGN_STEPS } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { Headline, Icon, ListSection, RawError, Section, saveJson } from '../components/basics.tsx'
import { Button, Choice } from '../components/controls.tsx'
import { MeshPicture } from '../components/mesh-picture.tsx'
import { count, messages } from '../i18n/index.ts'
import {
  applySimulationEvent,
  EMPTY_SIMULATION,
  type SimulationState,
  type VoteState,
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
  const [chosenFaulty, setFaulty] = useState(1)
  const maxFaulty = (nodes - 1) / 2
  const faulty = Math.min(chosenFaulty, maxFaulty)
  const [fault, setFault] = useState<string>('liar')
  const [workload, setWorkload] = useState<string>('primes')
  const [simulation, setSimulation] = useState<SimulationState>()
  const [isDesign, setIsDesign] = useState(false)
  const running = useRef<AbortController | undefined>(undefined)
  const act = useActionRunner()
  useEffect(() => () => running.current?.abort(), [])

  const run = async (design: boolean): Promise<void> => {
    setIsDesign(design)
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
    const client = getControlClient()
    const events = design
      ? client.simulateDesign(controller.signal)
      : client.simulate(request, controller.signal)
    try {
      for await (const event of events) {
        state = applySimulationEvent(state, event)
        setSimulation(state)
      }
    } catch (error) {
      if (!controller.signal.aborted) throw error
      setSimulation(undefined)
    }
  }
  const failure = simulation?.failure ?? (act.error as Error | undefined)?.message
  const report = simulation?.report
  const numbers = (...values: number[]) => values.map((value) => [value, count(value)] as const)
  return (
    <>
      <Headline {...headlineOf(simulation, isDesign)} />
      <div class="acts">
        {act.busy ? (
          <Button class="button" text={text.stop} onClick={() => running.current?.abort()} />
        ) : (
          <Button class="button" text={messages.design.run} onClick={() => act.run(() => run(true))} />
        )}
      </div>
      {failure !== undefined && <RawError role="alert" text={failure} />}
      {simulation !== undefined && simulation.mesh.length > 0 && <MeshPicture simulation={simulation} />}
      {simulation !== undefined && isDesign && <Steps simulation={simulation} />}
      {simulation !== undefined && simulation.nodes.length > 0 && <Votes simulation={simulation} />}
      {report !== undefined && (
        <div class="acts">
          <Button text={text.export} onClick={() => saveJson('askee-simulation.json', report)} />
        </div>
      )}
      <Section title={messages.design.custom}>
        <div class="acts choices">
          <Choice
            inline
            id="nodes"
            label={text.nodes}
            value={nodes}
            options={numbers(3, 5, 7, 9)}
            onChange={setNodes}
          />
          <Choice
            inline
            id="faulty"
            label={text.faulty}
            value={faulty}
            options={numbers(0, 1, 2).filter(([value]) => value <= maxFaulty)}
            onChange={setFaulty}
          />
          <Choice
            inline
            id="fault"
            label={text.fault}
            value={fault}
            options={[...FAULTS.map((name) => [name, text.faults[name]] as const), ['', text.everything]]}
            onChange={setFault}
          />
          <Choice
            inline
            id="workload"
            label={text.workload}
            value={workload}
            options={[...WORKLOADS.map((name) => [name, name] as const), ['', text.everything]]}
            onChange={setWorkload}
          />
          {!act.busy && <Button text={text.run} onClick={() => act.run(() => run(false))} />}
        </div>
      </Section>
    </>
  )
}

function headlineOf(
  simulation: SimulationState | undefined,
  isDesign: boolean,
): { say: string; because: string } {
  const text = messages.simulation
  if (simulation === undefined) return { say: text.say, because: text.because }
  const { report, tasks, planned } = simulation
  if (simulation.failure !== undefined) return { say: text.failed, because: text.because }
  if (isDesign) return { say: describeDesignProgress(simulation), because: messages.design.because }
  if (report === undefined) {
    const accepted = [...tasks.values()].filter(({ state }) => state === 'accepted').length
    return { say: text.running({ accepted, planned }), because: text.because }
  }
  const wrong = report.workloads.some(({ wrongAccepted }) => wrongAccepted > 0)
  return { say: text.found(report.accused.length), because: wrong ? text.wrong : text.right }
}

function describeDesignProgress({ steps, mesh }: SimulationState): string {
  const text = messages.design
  const failed = steps.find(({ passed }) => !passed)
  if (failed !== undefined) return text.failed(text.steps[failed.name])
  if (mesh.length === 0) return messages.simulation.running({ accepted: 0, planned: 0 })
  const next = DESIGN_STEPS[steps.length]
  return next === undefined
    ? text.passed(steps.length)
    : text.running({ step: steps.length + 1, steps: DESIGN_STEPS.length, title: text.steps[next] })
}

function Steps({ simulation }: { simulation: SimulationState }): JSX.Element {
  const text = messages.design
  return (
    <ListSection title={text.checks}>
      {DESIGN_STEPS.map((name, index) => {
        const step = simulation.steps[index]
        return (
          <li key={name}>
            <div class="lines only">
              <p>{text.steps[name]}</p>
              {step && (
                <p class="quiet small notes" lang="en">
                  {step.observed}
                </p>
              )}
            </div>
            <span class="number">
              {step === undefined ? text.outcomes.open : text.outcomes[step.passed ? 'passed' : 'failed']}
            </span>
          </li>
        )
      })}
    </ListSection>
  )
}

function Votes({ simulation }: { simulation: SimulationState }): JSX.Element {
  const text = messages.simulation
  const { nodes, tasks, workloads } = simulation
  const recent = [...tasks.values()]
    .filter(({ workload }) => workload in workloads)
    .slice(-MAX_ROWS)
    .reverse()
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
          {recent.map((task) => (
            <tr key={task.id}>
              <th scope="row">
                {workloads[task.workload]} {count(Number(task.id.split('/')[1]) + 1)}
              </th>
              {nodes.map((node) => (
                <td key={node}>
                  <Cell
                    vote={
                      task.votes[node] === 'committed' && accused.has(node) ? 'accused' : task.votes[node]
                    }
                  />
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

function Cell({ vote }: { vote: VoteState | undefined }): JSX.Element | null {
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
