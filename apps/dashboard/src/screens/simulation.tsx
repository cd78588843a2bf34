import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { useActionRunner } from '../components/actions.tsx'
import { Fold, Headline, RawError, saveJson } from '../components/basics.tsx'
import { Button, Choice } from '../components/controls.tsx'
import { count, messages } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { Overview } from '../simulation/overview.tsx'
import { Player } from '../simulation/player.tsx'
import { Story } from '../simulation/story.ts'
import { Votes } from '../simulation/votes.tsx'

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
/** Number of tasks shown. The counts include all tasks. */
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
  const [{ story, isDesign }, setShown] = useState<{ story?: Story; isDesign?: boolean }>({})
  const running = useRef<AbortController | undefined>(undefined)
  const act = useActionRunner()
  const stop = (): void => running.current?.abort()
  useEffect(() => stop, [])

  const follow = async (agent: ControlClient, isDesign: boolean): Promise<void> => {
    running.current = new AbortController()
    const { signal } = running.current
    const story = new Story()
    setShown({ story, isDesign })
    const request = {
      nodes,
      faulty,
      faults: fault === '' ? [] : [fault],
      workloads: workload === '' ? [] : [workload],
    }
    try {
      for await (const event of isDesign
        ? agent.simulateDesign(signal, { keep: true })
        : agent.simulate(request, signal)) {
        story.add(event)
        // Only the design scenario has snapshots, and it alone is replayed.
        if (!isDesign) {
          story.flush()
          story.frames.length = 0
        }
        setShown({ story, isDesign })
      }
    } catch (error) {
      if (!signal.aborted) throw error
      if (story.frames.length === 0) setShown({})
    }
  }
  const failure = story?.failure ?? (act.error as Error | undefined)?.message
  const report = story?.report
  const numbers = (...values: number[]) => values.map((value) => [value, count(value)] as const)
  return (
    <>
      {story && isDesign && (act.busy || story.frames.length > 0) ? (
        <Player key={story} story={story} onStop={act.busy ? stop : undefined} />
      ) : (
        <Headline {...headlineOf(story)} />
      )}
      {failure !== undefined && <RawError role="alert" text={failure} />}
      <div class="acts">
        {!act.busy && (
          <Button
            class="button"
            text={meshMessages.run}
            onClick={() => act.run((agent) => follow(agent, true))}
          />
        )}
        {act.busy && !isDesign && <Button class="button" text={text.stop} onClick={stop} />}
        {report && <Button text={text.export} onClick={() => saveJson('askee-simulation.json', report)} />}
      </div>
      {story === undefined && <Overview />}
      {story && !isDesign && (
        <Votes
          tasks={story.now.tasks}
          campaigns={story.campaigns}
          maxRows={MAX_ROWS}
          labelOf={(node) => story.labels.get(node) ?? ''}
        />
      )}
      <div class="part">
        <Fold title={meshMessages.custom}>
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
            {!act.busy && <Button text={text.run} onClick={() => act.run((agent) => follow(agent, false))} />}
          </div>
        </Fold>
      </div>
    </>
  )
}

function headlineOf(story: Story | undefined): { say: string; because: string } {
  const text = messages.simulation
  if (story === undefined) return { say: text.say, because: text.because }
  if (story.failure !== undefined) return { say: text.failed, because: text.because }
  const { report, now, campaigns } = story
  if (report === undefined) {
    const accepted = [...now.tasks.values()].filter(({ state }) => state === 'accepted').length
    const planned = [...campaigns.values()].reduce((sum, tasks) => sum + tasks, 0)
    return { say: text.running({ accepted, planned }), because: text.because }
  }
  const wrong = report.workloads.some(({ wrongAccepted }) => wrongAccepted > 0)
  return { say: text.found(report.accused.length), because: wrong ? text.wrong : text.right }
}
