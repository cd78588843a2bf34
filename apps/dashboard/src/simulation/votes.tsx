import type { JSX } from 'preact'
import { Icon } from '../components/basics.tsx'
import { count, messages } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import type { SimulatedTask, Vote } from './story.ts'

interface VotesProps {
  readonly tasks: ReadonlyMap<string, SimulatedTask>
  /** The campaigns to show. */
  readonly campaigns: ReadonlyMap<string, unknown>
  readonly maxRows: number
  readonly labelOf: (node: string) => string
}

/** Each task's votes. Tasks with a refuted vote come first. */
export function Votes({ tasks, campaigns, maxRows, labelOf }: VotesProps): JSX.Element {
  const text = meshMessages
  const all = [...tasks].filter(([, { campaign }]) => campaigns.has(campaign))
  const rank = ({ votes }: SimulatedTask): number => {
    const answers = new Set(Object.values(votes).flatMap(({ answer }) => answer ?? []))
    return Object.values(votes).some(({ state }) => state === 'accused') ? 0 : answers.size > 1 ? 1 : 2
  }
  const rows = all.sort(([, a], [, b]) => rank(a) - rank(b)).slice(0, maxRows)
  const accused = new Set(
    all.flatMap(([, { votes }]) => Object.keys(votes).filter((node) => votes[node]?.state === 'accused')),
  )
  return (
    <>
      <table class="ballots">
        <caption>
          {text.votes({
            accepted: all.filter(([, { state }]) => state === 'accepted').length,
            tasks: all.length,
          })}
        </caption>
        <tbody>
          {rows.map(([id, { state, votes, isRefereed }]) => (
            <tr key={id} data-state={state}>
              <th scope="row">
                {text.ballot.task(Number(id.split('/')[1]) + 1)}
                <span class="quiet">
                  {isRefereed ? text.ballot.refereed : messages.simulation.states[state]}
                </span>
              </th>
              <td>
                <ul>
                  {Object.entries(votes).map(([node, vote]) => (
                    <Ballot
                      key={node}
                      label={labelOf(node)}
                      vote={vote}
                      isDecided={state === 'accepted'}
                      accepted={findAgreedAnswer(votes, accused)}
                      isLiar={accused.has(node)}
                    />
                  ))}
                </ul>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <ul class="legend">
        {rows.length > 0 &&
          (['same', 'other'] as const).map((verdict) => (
            <li key={verdict} class="ballot" data-verdict={verdict}>
              <Icon name={verdict} />
              {text.ballot[verdict]}
            </li>
          ))}
      </ul>
    </>
  )
}

/** Returns the answer that all votes but those of proven liars share, if there is one. */
function findAgreedAnswer(votes: SimulatedTask['votes'], accused: ReadonlySet<string>): string | undefined {
  const answers = Object.entries(votes).flatMap(([node, { answer }]) =>
    accused.has(node) ? [] : (answer ?? []),
  )
  return new Set(answers).size === 1 ? answers[0] : undefined
}

function Ballot(props: {
  label: string
  vote: Vote
  isDecided: boolean
  accepted: string | undefined
  isLiar: boolean
}): JSX.Element {
  const text = meshMessages.ballot
  const { label, vote, isDecided, accepted, isLiar } = props
  const { state, answer } = vote
  const hasAnswered = state !== 'assigned'
  const verdict =
    isLiar && hasAnswered ? 'other' : isDecided && answer && answer === accepted ? 'same' : undefined
  const waiting = state === 'assigned' ? text.assigned : !isDecided && !isLiar && text.committed
  return (
    <li class="ballot" data-verdict={verdict}>
      <b>{label}</b>
      {verdict && <Icon name={verdict} />}
      <span>{answer ? count(Number(answer)) : waiting}</span>
      {verdict && <span class="unseen">{text[verdict]}</span>}
    </li>
  )
}
