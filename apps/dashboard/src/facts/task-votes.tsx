import type { TaskStoryView } from '@askee/client'
import type { JSX } from 'preact'
import { factMessages as text } from '../i18n/facts.ts'
import { computerName, messages, shortId } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import { type Ballot, VoteTable } from '../simulation/votes.tsx'
import { describeVerdicts } from './fact.tsx'
import { listVotes } from './measures.ts'

/** A real task's votes in the simulation's table. @param props.isReplaced whether its first result was corrected or withdrawn */
export function TaskVotes(props: {
  story: TaskStoryView
  index: number
  isReplaced: boolean
}): JSX.Element | null {
  const { story, index, isReplaced } = props
  const ballots = [...listVotes(story.events, isReplaced)].map(([node, state]): Ballot => {
    const name = node && story.names[node]
    const label = node === null ? meshMessages.self : computerName(node, name && messages.quoted(name))
    // A volunteer chooses its own name, so its id is always shown too.
    const id = node && name ? shortId(node) : ''
    if (state === 'same' || state === 'other') return { label, verdict: state, text: id }
    return { label, text: `${id} ${state === 'unused' ? text.unused : meshMessages.ballot[state]}` }
  })
  if (ballots.length === 0) return null
  return (
    <div class="named-votes">
      <VoteTable rows={[{ index, ballots }]} legend={describeVerdicts()} />
    </div>
  )
}
