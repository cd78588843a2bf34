import {
  CORE_STEP_COUNT,
  DESIGN_STEPS,
  type DesignStepView,
  type SimulatedNodeView,
  type SimulationAction,
} from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Icon, RawError } from '../components/basics.tsx'
import { Button, Choice } from '../components/controls.tsx'
import {
  formatReputation,
  formatStanding,
  MeshPicture,
  type PicturedNode,
} from '../components/mesh-picture.tsx'
import { messages } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { DIAGRAMS } from './diagrams.tsx'
import { estimateReadingTime, findAdjacentFrame, isOptional } from './pacing.ts'
import { StepList } from './step-list.tsx'
import { type Frame, isExcluded, type Story } from './story.ts'
import { Votes } from './votes.tsx'

/** A caption that returns within this many frames gets no second reading time. */
const REMEMBERED_FRAMES = 12
const STEP_ICONS = { passed: 'confirmed', unchecked: 'caution', failed: 'problem' } as const
const MARKS = { project: '', volunteer: '', replacement: '′', impostor: '?' }

/** Plays the design scenario frame by frame, and offers actions once its mesh stays. */
export function Player({ story, onStop }: { story: Story; onStop: (() => void) | undefined }): JSX.Element {
  const text = meshMessages
  const { controls } = text
  // An object, so that going to the current frame also restarts its time.
  const [cursor, setCursor] = useState({ index: 0 })
  const { index } = cursor
  const [isPlaying, setPlaying] = useState(true)
  const [chosen, choose] = useState('')
  const { frames, steps } = story
  const next = findAdjacentFrame(frames, index, 1)
  const isLast = next === undefined
  const stored = frames[index] ?? story.now
  // A mesh that stays is shown as it is now, once its frames have been played.
  const frame =
    isLast && story.isReady
      ? { ...stored, nodes: story.now.nodes, fragment: story.now.fragment, tasks: story.now.tasks }
      : stored
  const { caption, nodes, fragment, chapter } = frame
  const name = DESIGN_STEPS[chapter] ?? 'yours'
  const headline = introduce(name, steps[chapter])
  const sentence = describe(frame)
  const [elapsed, setElapsed] = useState<typeof cursor>()
  useEffect(() => {
    if (frames.length === 0) return
    const recent = frames
      .slice(Math.max(0, index - REMEMBERED_FRAMES), index)
      .filter((one) => one.chapter === chapter)
    const isRepeated = recent.some((one) => describe(one) === sentence)
    const unread = (recent.length === 0 ? headline.say + headline.because : '') + (isRepeated ? '' : sentence)
    const timer = setTimeout(() => setElapsed(cursor), estimateReadingTime(unread))
    return () => clearTimeout(timer)
  }, [cursor, frames.length === 0])
  useEffect(() => {
    if (isPlaying && elapsed === cursor && !isLast) setCursor({ index: next })
  })
  const go = (to: number, play = false): void => {
    setCursor({ index: Math.max(0, Math.min(frames.length - 1, to)) })
    setPlaying(play)
  }
  const startOf = (wanted: number): number => frames.findIndex((one) => one.chapter === wanted)
  const labelOf = (id: string): string => story.labels.get(id) ?? ''
  const showsFragment = name === 'fragments' || name === 'yours'
  // The key also orders the ring, so it stays when the fragment is not shown.
  const owner = fragment && {
    key: fragment.key,
    name: showsFragment ? text.fragmentOf(labelOf(fragment.owner)) : undefined,
  }
  const holders = sortByLabel(
    nodes.filter(({ holdsFragment, state }) => holdsFragment && state !== 'dead'),
  ).map(({ node }) => labelOf(node))
  const round = [...frame.tasks.values()].reverse().find((one) => story.campaigns.has(one.campaign))?.campaign
  const canAct = name === 'yours' && onStop !== undefined
  const failed = caption?.type === 'step' && !caption.step.passed ? caption.step : undefined
  const Diagram = steps[chapter]?.passed === false ? undefined : DIAGRAMS[name]
  return (
    <div class="player">
      <div class="chapter">
        <Headline
          {...(frames.length === 0 ? { say: text.starting(nodes.length), because: text.real } : headline)}
        />
      </div>
      <div class="acts transport">
        <Button
          class="button"
          text={isPlaying ? controls.pause : controls.play}
          onClick={() => setPlaying(!isPlaying)}
        />
        <Button text={controls.back} onClick={() => go(findAdjacentFrame(frames, index, -1) ?? index)} />
        <Button text={controls.next} onClick={() => go(next ?? index)} />
        <Button text={controls.replay} onClick={() => go(0, true)} />
        {story.isReady && name !== 'yours' && (
          <Button text={controls.yours} onClick={() => go(frames.length, true)} />
        )}
        <span class="quiet small">
          {name !== 'yours' &&
            text.step({
              step: chapter + 1,
              steps: isOptional(chapter) ? DESIGN_STEPS.length : CORE_STEP_COUNT,
            })}
        </span>
        {onStop && <Button class="link small" text={messages.simulation.stop} onClick={onStop} />}
      </div>
      <p
        class="happening"
        role="status"
        data-type={caption?.type}
        data-outcome={caption?.type === 'step' ? outcomeOf(caption.step) : undefined}
      >
        {caption?.type === 'step' && <Icon name={STEP_ICONS[outcomeOf(caption.step)]} />}
        {caption?.type === 'messages' && <span class="packet" data-kind={caption.kind} />}
        <span>
          {sentence} {isLast && onStop && !story.isReady && <span class="quiet">{text.waiting}</span>}
        </span>
      </p>
      {failed && <RawError text={failed.observed} />}
      <div class="stage">
        <MeshPicture
          nodes={nodes.map((one) =>
            toPicturedNode({ ...one, holdsFragment: showsFragment && one.holdsFragment }, frame.liars),
          )}
          fragment={owner}
          focus={caption && 'node' in caption ? caption.node : canAct ? chosen : undefined}
          onSelect={canAct ? ({ node }) => choose(node) : undefined}
          traffic={caption?.type === 'messages' ? { id: index, ...caption } : undefined}
        />
        {Diagram && (
          <div class="diagram">
            <Diagram frame={frame} facts={steps[chapter]?.facts} />
          </div>
        )}
        {(name === 'voting' || name === 'yours') && (
          <div>
            {canAct && (
              <Actions story={story} chosen={chosen} choose={choose} onAct={() => go(frames.length, true)} />
            )}
            {showsFragment && fragment && holders.length > 0 && (
              <p class="holders">
                {text.heldBy({ owner: labelOf(fragment.owner), holders: holders.join(', ') })}
              </p>
            )}
            <Votes
              tasks={frame.tasks}
              campaigns={name === 'yours' && round ? new Map([[round, 0]]) : story.campaigns}
              maxRows={name === 'yours' ? 4 : 6}
              labelOf={labelOf}
            />
          </div>
        )}
      </div>
      <StepList
        current={chapter}
        render={(step, at) => (
          <>
            {startOf(at) < 0 ? (
              <span class="quiet">{text.titles[step]}</span>
            ) : (
              <Button
                class="link"
                text={introduce(step, steps[at]).say}
                onClick={() => go(startOf(at), true)}
              />
            )}
            <span class="quiet small">
              {steps[at] && describe({ ...frame, caption: { type: 'step', step: steps[at] } })}
            </span>
          </>
        )}
      />
    </div>
  )
}

function outcomeOf({ passed, unchecked }: DesignStepView): keyof typeof STEP_ICONS {
  return !passed ? 'failed' : unchecked === undefined ? 'passed' : 'unchecked'
}

/** Returns a chapter's headline. The launcher is the only thing that a step can leave unchecked. */
function introduce(
  name: DesignStepView['name'] | 'yours',
  step: DesignStepView | undefined,
): { say: string; because: string } {
  const { titles, explanations, unchecked } = meshMessages
  return step?.unchecked === undefined
    ? { say: titles[name], because: explanations[name] }
    : { say: unchecked.title, because: unchecked.explanation(String(step.facts.executor)) }
}

function nameOf({ role, label }: SimulatedNodeView): string {
  return meshMessages.name({ role, label })
}

function toPicturedNode(machine: SimulatedNodeView, liars: Frame['liars']): PicturedNode {
  const { role, label, node, state, zones, peers, holdsFragment, isLying } = machine
  const zone = (zones.find((one) => isExcluded(one.zone)) ?? zones[0])?.zone ?? 'unknown'
  const notes = [
    ...(state === 'dead'
      ? []
      : zones.map((one) => ({
          text: `${one.project} ${formatStanding(one.reputation, isExcluded(one.zone) || liars.includes(node))}`,
          zone: one.zone,
        }))),
    ...(isLying && state !== 'dead' ? [{ text: meshMessages.state('lying') }] : []),
    ...(state === 'idle' || state === 'working'
      ? []
      : [{ text: meshMessages.state(state.replace('-', '')) }]),
  ]
  return {
    key: role + label,
    node,
    name: nameOf(machine),
    mark: label + MARKS[role],
    shape: state === 'dead' ? 'dead' : role === 'project' ? role : zone,
    notes: role === 'project' ? [{ text: nameOf(machine) }] : notes,
    peers,
    holdsFragment,
  }
}

/** Returns a frame's caption as a sentence. */
function describe({ caption, nodes }: Frame): string {
  const text = meshMessages
  if (caption === undefined) return ''
  if (caption.type === 'ready') return text.ready
  if (caption.type === 'messages') return text.messages[caption.kind]
  if (caption.type === 'step') {
    const { name, passed, facts } = caption.step
    const finding = text.findings[name] as string | ((values: object) => string)
    const values = { ...facts, reputation: formatReputation(Number(facts.reputation)) }
    return passed ? (typeof finding === 'string' ? finding : finding(values)) : text.failed
  }
  // The last machine with an ID is the one that uses it now.
  const machine = nodes.filter(({ node }) => node === caption.node).pop()
  const name = machine === undefined ? '' : nameOf(machine)
  if (caption.type === 'accused') return text.accused({ name, refereed: caption.refereed === true })
  if (caption.type === 'state' && caption.state === 'released') return text.released(name)
  if (caption.type === 'state') return text.change({ name, state: caption.state.replace('-', '') })
  return text.excluded({ name, project: caption.project, cause: caption.cause.replace('-', '') })
}

function sortByLabel(nodes: SimulatedNodeView[]): SimulatedNodeView[] {
  return nodes.sort((a, b) => Number(a.label) - Number(b.label))
}

/** @param props.chosen the node ID of the volunteer to act on */
function Actions(props: {
  story: Story
  chosen: string
  choose: (node: string) => void
  onAct: () => void
}): JSX.Element {
  const { story, chosen, choose, onAct } = props
  const text = meshMessages.actions
  const runner = useActionRunner()
  const volunteers = sortByLabel(
    story.now.nodes.filter(({ role, state }) => role !== 'project' && state !== 'dead'),
  )
  const machine = volunteers.find(({ node }) => node === chosen) ?? volunteers[volunteers.length - 1]
  const able = volunteers.filter(
    ({ state, zones }) =>
      (state === 'idle' || state === 'working') && !zones.some(({ zone }) => isExcluded(zone)),
  )
  const button = (label: string, request: SimulationAction) => (
    <Button
      text={label}
      onClick={() => {
        story.failure = undefined
        choose(machine?.node ?? '')
        onAct()
        return runner.run((agent) => agent.actOnSimulation(request))
      }}
    />
  )
  const volunteer = machine?.label ?? ''
  const hasConsent = machine?.state !== 'unused'
  return (
    <div class="actions">
      <div class="acts">
        <Choice
          inline
          id="volunteer"
          label={text.choose}
          labelClass="unseen"
          value={machine?.node ?? ''}
          options={volunteers.map((one) => [one.node, nameOf(one)] as const)}
          onChange={choose}
        />
      </div>
      <div class="acts">
        {machine && hasConsent && !machine.isLying && button(text.lie, { action: 'lie', volunteer })}
        {machine &&
          hasConsent &&
          button(text.keyboard(machine.state === 'in-use' || machine.state === 'frozen'), {
            action: 'keyboard',
            volunteer,
          })}
        {machine && hasConsent && button(text.revoke, { action: 'revoke', volunteer })}
        {machine && button(text.kill, { action: 'kill', volunteer })}
        {button(text.add, { action: 'add' })}
      </div>
      {able.length < 2 && <p role="status">{text.tooFew}</p>}
      <ErrorAlert error={runner.error} />
    </div>
  )
}
