/** Diagrams that explain a step's mechanism, beside the picture of the mesh. Some also show a real computer's facts. */
import type { DesignStepView } from '@askee/client'
import type { JSX } from 'preact'
import { formatReputation } from '../components/mesh-picture.tsx'
import { meshMessages } from '../i18n/mesh.ts'
import type { Frame } from './story.ts'

interface DiagramProps {
  readonly frame: Frame
  /** Undefined while the step runs. */
  readonly facts: DesignStepView['facts'] | undefined
}

const NEWCOMER_REPUTATION = 0.05
const SHEET = 'M10 4h20l8 8v32H10zM30 4v8h8'
const COMPUTER = 'M7 9h34v25H7zM2 40h44'
/** Outlines in a box of 48 × 48. */
const GLYPHS = {
  code: 'M5 5h15v15H5zM28 5h15v15H28zM5 28h15v15H5zM11 11h3v3h-3zM34 11h3v3h-3zM11 34h3v3h-3zM28 35v-7h7v8h8v7h-7M42 28h1v2M28 41v2h2',
  terms: `${SHEET}M16 20h16M16 27h16M16 34h10`,
  signed: `${SHEET}M17 28l5 5 10-12`,
  altered: `${SHEET}M18 21l12 12M30 21L18 33`,
  notice: 'M4 10h40v28H4zM4 10l20 16 20-16',
  quarantine: 'M24 6l21 36H3zM24 20v11M24 36v1',
  computer: COMPUTER,
  lost: `${COMPUTER}M18 15l12 13M30 15L18 28`,
  holder: `${COMPUTER}M24 14l7 7.5-7 7.5-7-7.5z`,
  task: 'M12 12h24v24H12zM20 20h8v8h-8zM19 5v7M29 5v7M19 36v7M29 36v7M5 19h7M5 29h7M36 19h7M36 29h7',
  files: 'M4 9h15l4 6h21v25H4z',
  network: 'M24 5a19 19 0 1 0 0 38 19 19 0 0 0 0-38c-12 10-12 28 0 38 12-10 12-28 0-38M5 24h38',
  blocked: 'M24 1v20M15 25l18 18M33 25L15 43',
  unblocked: 'M24 1v6M24 13v6M24 25v6M24 37v8M17 38l7 7 7-7',
}
type Tone = 'work' | 'warn' | 'data' | 'off'

export const DIAGRAMS: Partial<Record<string, (props: DiagramProps) => JSX.Element>> = {
  consent: Consent,
  gossip: Gossip,
  reputation: Reputation,
  sandbox: () => <Sandbox files network />,
  idle: Idle,
  revocation: Revocation,
  fragments: Fragments,
  audit: Audit,
}

export function Glyph(props: { name: keyof typeof GLYPHS; label?: string; tone?: Tone }): JSX.Element {
  return (
    <div class="glyph" data-tone={props.tone}>
      <svg viewBox="0 0 48 48" aria-hidden="true">
        <path d={GLYPHS[props.name]} />
      </svg>
      {props.label}
    </div>
  )
}

function Consent(): JSX.Element {
  const text = meshMessages.diagram
  return (
    <div class="sequence">
      <Glyph name="code" label={text.scan} />
      <Glyph name="terms" label={text.read} />
      <Glyph name="signed" label={text.agree} tone="work" />
    </div>
  )
}

function Gossip(): JSX.Element {
  const text = meshMessages.diagram
  return (
    <div class="sequence">
      <Glyph name="altered" label={text.proven} />
      <Glyph name="notice" label={text.notice} />
      <Glyph name="quarantine" label={text.followed} tone="warn" />
    </div>
  )
}

/** A reputation as a bar. Zero stands for a computer that gets no tasks. */
export function Gauge({ label, value }: { label: string; value: number }): JSX.Element {
  return (
    <p class="gauge">
      {label} <b>{value === 0 ? meshMessages.diagram.noTasks : formatReputation(value)}</b>
      <span style={{ backgroundSize: `${100 * value}%` }} />
    </p>
  )
}

export function NewcomerGauge(): JSX.Element {
  return <Gauge label={meshMessages.diagram.newcomer} value={NEWCOMER_REPUTATION} />
}

function Reputation({ facts }: DiagramProps): JSX.Element {
  return (
    <>
      {facts && (
        <Gauge
          label={meshMessages.name({ role: 'volunteer', label: `${facts.volunteer}` })}
          value={Number(facts.reputation)}
        />
      )}
      <NewcomerGauge />
      <Gauge label={meshMessages.diagram.liar} value={0} />
    </>
  )
}

/** @param props whether the operating system denies each of them to a task */
export function Sandbox({ files, network }: { files: boolean; network: boolean }): JSX.Element {
  const text = meshMessages.diagram
  const barrier = (isDenied: boolean) => (
    <Glyph name={isDenied ? 'blocked' : 'unblocked'} tone={isDenied ? 'warn' : 'off'} />
  )
  return (
    <>
      <div class={files && network ? 'enclosure' : 'enclosure weak'}>
        <Glyph name="task" label={text.confined} tone="work" />
        <div class="abreast">
          {barrier(files)}
          {barrier(network)}
        </div>
      </div>
      <div class="abreast">
        <Glyph name="files" label={text.files} />
        <Glyph name="network" label={text.network} />
      </div>
    </>
  )
}

type Phases = [label: string, tone?: Tone][]

/** A row of a timeline. */
function Lane({ name, phases }: { name: string; phases: Phases }): JSX.Element {
  return (
    <div class="phases">
      <b>{name}</b>
      <ol>
        {phases.map(([label, tone], at) => (
          <li key={at} data-tone={tone}>
            {label}
          </li>
        ))}
      </ol>
    </div>
  )
}

/** What the user does over time, and below it what a task does. */
export function PresenceLanes({ user, task }: { user: Phases; task: Phases }): JSX.Element {
  const text = meshMessages.diagram
  return (
    <>
      <Lane name={text.user} phases={user} />
      <Lane name={text.task} phases={task} />
      <p class="time-axis">{text.time}</p>
    </>
  )
}

function Idle(): JSX.Element {
  const text = meshMessages.diagram
  return (
    <PresenceLanes
      user={[[text.typing], [text.away, 'off'], [text.typing]]}
      task={[
        [text.none, 'off'],
        [meshMessages.ballot.assigned, 'work'],
        [meshMessages.state('frozen'), 'off'],
      ]}
    />
  )
}

function Revocation({ facts }: DiagramProps): JSX.Element {
  const text = meshMessages.diagram
  return (
    <>
      <Lane name={text.consent} phases={[[text.given], [text.revoked, 'warn']]} />
      <Lane
        name={text.task}
        phases={[
          [meshMessages.ballot.assigned, 'work'],
          [facts ? text.gone(Number(facts.ms)) : '…', 'off'],
        ]}
      />
      <p class="time-axis">{text.time}</p>
    </>
  )
}

interface BackupComputer {
  readonly label: string
  readonly isLost?: boolean
}

/** A computer, the holders of its backup, and the computer that can restore it. */
export function Backup(props: {
  owner: BackupComputer
  holders: readonly BackupComputer[]
  replacement: { label: string; hasBackup: boolean }
}): JSX.Element {
  const { owner, holders, replacement } = props
  return (
    <div class="sequence">
      <Glyph name={owner.isLost ? 'lost' : 'computer'} label={owner.label} />
      <div class="abreast">
        {holders.map(({ label, isLost }, at) => (
          <Glyph key={at} label={label} name={isLost ? 'lost' : 'holder'} tone={isLost ? 'off' : 'data'} />
        ))}
      </div>
      <Glyph
        name={replacement.hasBackup ? 'holder' : 'computer'}
        tone={replacement.hasBackup ? 'data' : 'off'}
        label={replacement.label}
      />
    </div>
  )
}

function Fragments({ frame: { nodes, fragment, caption } }: DiagramProps): JSX.Element {
  const owner = nodes.find(({ node }) => node === fragment?.owner)
  const label = owner?.label ?? ''
  const hasBackup = caption?.type === 'step' || (caption?.type === 'messages' && caption.kind === 'found')
  return (
    <Backup
      owner={{ label: meshMessages.name({ role: 'volunteer', label }), isLost: owner?.state === 'dead' }}
      holders={nodes
        .filter(({ holdsFragment }) => holdsFragment)
        .sort((a, b) => Number(a.label) - Number(b.label))
        .map((one) => ({ label: one.label, isLost: one.state === 'dead' }))}
      replacement={{ label: meshMessages.name({ role: 'replacement', label }), hasBackup }}
    />
  )
}

function Audit(): JSX.Element {
  const text = meshMessages.diagram
  return (
    <div class="sequence">
      <Glyph name="signed" label={text.intact} />
      <Glyph name="altered" label={text.altered} tone="warn" />
      <Glyph name="signed" label={text.intact} />
    </div>
  )
}
