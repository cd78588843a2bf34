import type { JSX } from 'preact'
import { Icon } from '../components/basics.tsx'
import { count, messages } from '../i18n/index.ts'
import { meshMessages } from '../i18n/mesh.ts'
import type { SimulatedTask, Vote } from './story.ts'

type Verdict = 'same' | 'other'

/** One computer's part in a task. `text` is its answer, or what it does. */
export interface Ballot {
  readonly label: string
  readonly verdict?: Verdict | undefined
  readonly text?: string | undefined
}

interface VoteRow {
  /** The task's index, from 0. */
  readonly index: number
  readonly state?: string
  readonly note?: string
  readonly ballots: readonly Ballot[]
}

/** Tasks and their votes, in the simulation or in a real job. @param props.legend what each verdict means */
export function VoteTable(props: {
  caption?: string
  rows: readonly VoteRow[]
  legend: Record<Verdict, string>
}): JSX.Element {
  const { caption, rows, legend } = props
  return (
    <>
      <table class="ballots">
        {caption && <caption>{caption}</caption>}
        <tbody>
          {rows.map(({ index, state, note, ballots }, row) => (
            <tr key={row} data-state={state}>
              <th scope="row">
                {meshMessages.ballot.task(index + 1)}
                <span class="quiet">{note}</span>
              </th>
              <td>
                <ul>
                  {ballots.map(({ label, verdict, text }, at) => (
                    <li key={at} class="ballot" data-verdict={verdict}>
                      <b>{label}</b>
                      {verdict && <Icon name={verdict} />}
                      <span>{text}</span>
                      {verdict && <span class="unseen">{legend[verdict]}</span>}
                    </li>
                  ))}
                </ul>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      <ul class="legend">
        {(['same', 'other'] as const)
          .filter((verdict) => rows.some(({ ballots }) => ballots.some((one) => one.verdict === verdict)))
          .map((verdict) => (
            <li key={verdict} class="ballot" data-verdict={verdict}>
              <Icon name={verdict} />
              {legend[verdict]}
            </li>
          ))}
      </ul>
    </>
  )
}

interface VotesProps {
  readonly tasks: ReadonlyMap<string, SimulatedTask>
  /** The campaigns to show. */
  readonly campaigns: ReadonlyMap<string, unknown>
  readonly maxRows: number
  readonly labelOf: (node: string) => string
}

/** The votes of each simulated task. Tasks with a refuted vote come first. */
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
    <VoteTable
      caption={text.votes({
        accepted: all.filter(([, { state }]) => state === 'accepted').length,
        tasks: all.length,
      })}
      legend={text.ballot}
      rows={rows.map(([id, { state, votes, isRefereed }]) => ({
        index: Number(id.split('/')[1]),
        state,
        note: isRefereed ? text.ballot.refereed : messages.simulation.states[state],
        ballots: Object.entries(votes).map(([node, vote]) => ({
          label: labelOf(node),
          ...judge(vote, state === 'accepted', findAgreedAnswer(votes, accused), accused.has(node)),
        })),
      }))}
    />
  )
}

/** Returns the answer that all votes but those of proven liars share, if there is one. */
function findAgreedAnswer(votes: SimulatedTask['votes'], accused: ReadonlySet<string>): string | undefined {
  const answers = Object.entries(votes).flatMap(([node, { answer }]) =>
    accused.has(node) ? [] : (answer ?? []),
  )
  return new Set(answers).size === 1 ? answers[0] : undefined
}

function judge(
  { state, answer }: Vote,
  isDecided: boolean,
  accepted: string | undefined,
  isLiar: boolean,
): Omit<Ballot, 'label'> {
  const { assigned, committed } = meshMessages.ballot
  const hasAnswered = state !== 'assigned'
  const verdict =
    isLiar && hasAnswered ? 'other' : isDecided && answer && answer === accepted ? 'same' : undefined
  const waiting = !hasAnswered ? assigned : !isDecided && !isLiar ? committed : undefined
  return { verdict, text: answer ? count(Number(answer)) : waiting }
}
