import type { ProjectView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { factMessages as text } from '../i18n/facts.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { VoteTable } from '../simulation/votes.tsx'

/** More computers with the same answer are only counted. */
const MAX_BALLOTS = 8

/** One line, which opens its drawing and a note if it has any. */
export function Fact(props: {
  name: keyof typeof text.names
  line: string
  note?: ComponentChildren
  onOpen?(isOpen: boolean): void
  children?: ComponentChildren
}): JSX.Element {
  const { name, line, note, onOpen, children } = props
  const [isOpen, setOpen] = useState(false)
  const content = (
    <>
      <span class="quiet">{text.names[name]}</span> <span>{line}</span>
    </>
  )
  if (!children && !note)
    return (
      <p class="fact" data-fact={name}>
        {content}
      </p>
    )
  const toggle = ({ currentTarget: { open } }: { currentTarget: HTMLDetailsElement }): void => {
    setOpen(open)
    onOpen?.(open)
  }
  return (
    <details data-fact={name} onToggle={toggle}>
      <summary class="fact">{content}</summary>
      {isOpen && (
        <div class="explained">
          {children && <div class={name === 'vote' ? 'named-votes' : 'diagram'}>{children}</div>}
          {note && <p class="quiet small">{note}</p>}
        </div>
      )}
    </details>
  )
}

/** A computer's last vote. The others have no names, because a volunteer must not learn them. */
export function VoteFact(props: {
  vote: Omit<NonNullable<ProjectView['lastVote']>, 'at'>
  voter: string
  note: ComponentChildren
}): JSX.Element {
  const { index, verdict, others } = props.vote
  const agreed = { label: text.another, verdict: 'same' } as const
  const ballots = [
    { label: props.voter, verdict: verdict === 'accepted' ? 'same' : 'other' } as const,
    ...Array.from({ length: Math.min(MAX_BALLOTS, others ?? 0) }, () => agreed),
  ]
  return (
    <Fact name="vote" line={others ? text.agreed(others) : text.verdicts[verdict]} note={props.note}>
      <VoteTable rows={[{ index, ballots }]} legend={describeVerdicts()} />
    </Fact>
  )
}

/** In a real job, an answer can be rejected without a proof. */
export function describeVerdicts(): Record<'same' | 'other', string> {
  return { same: meshMessages.ballot.same, other: text.rejected }
}
