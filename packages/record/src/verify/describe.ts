import { formatCount as count, escapeTerminalText } from '@askee/core/text'
import type { Verification } from './verify.ts'

const MAX_LISTED = 20

/** Says what a verification found, and what that proves and does not prove. Each paragraph is one line, and safe to print. */
export function describeVerification(found: Verification): string {
  const heading = [
    `Record:    ${found.title} (job ${found.job.slice(0, 12)})`,
    `Signed by: ${found.signer ?? 'nobody'}`,
    '',
  ]
  const body = found.verdict === 'different' ? listDifferences(found) : describeSuccess(found)
  return [...heading, ...body].map(escapeTerminalText).join('\n')
}

function listDifferences({ differences, differenceCount }: Verification): string[] {
  const listed = differences.slice(0, MAX_LISTED)
  return [
    `NOT VERIFIED: ${count(differenceCount, 'difference')}. Do not rely on this record.`,
    ...listed.map(({ task, problem }) => `- ${task === undefined ? '' : `task ${task}: `}${problem}`),
    ...(differenceCount > listed.length ? [`- and ${differenceCount - listed.length} more`] : []),
  ]
}

function describeSuccess(found: Verification): string[] {
  const { verdict, tasks, results, incomplete, replaced, receipts, replays, sandbox } = found
  const bullets = (items: readonly (string | false)[]): string[] =>
    items.flatMap((item) => (item ? `- ${item}` : []))
  const others = results - replays.equal
  return [
    verdict === 'verified'
      ? 'Verified: nothing differs.'
      : 'INCOMPLETE: nothing differs, but not every chosen task was replayed.',
    ...bullets([
      replays.missingData > 0 &&
        `Missing data: ${count(replays.missingData, 'task')}. If files were left out, name their folder with --inputs.`,
      replays.outOfTime > 0 && `Out of time: ${count(replays.outOfTime, 'task')}. Allow more with --time.`,
      replays.notRunnable > 0 &&
        `This computer could not run ${count(replays.notRunnable, 'task')}. It may lack memory.`,
    ]),
    '',
    'This proves:',
    ...bullets([
      `The record of ${count(tasks, 'task')} is unchanged since that key signed it, and its page and table show what it holds.`,
      receipts.verified > 0 &&
        `${count(receipts.verified, 'receipt')}, signed by ${count(receipts.keys, 'key')}, ${receipts.verified === 1 ? 'is valid and states its result' : 'are valid and state these results'}.`,
      replays.equal > 0 &&
        `The program gives ${others === 0 ? (results === 1 ? 'the result' : `all ${count(results, 'result')}`) : `${replays.equal} of the ${results} results`} bit for bit, in a replay on this computer.`,
    ]),
    '',
    'It does not prove:',
    ...bullets([
      'Who made the record. Anybody can make one under a new key, so compare the key above with one that the authors have published.',
      others > 0 &&
        `That the ${count(others, 'result')} without a replay ${others === 1 ? 'is' : 'are'} right. ${describeBound(found)}`.trim(),
      incomplete > 0 &&
        `That the data of ${count(incomplete, 'task')} is as stated, since the record has only digests of some of it.`,
      receipts.withheld > 0 &&
        `That ${count(receipts.withheld, 'further receipt')}, withheld for the volunteers' privacy, ever existed.`,
      receipts.verified > 0 &&
        'That the volunteers are independent. Keys are not people, and one person can have many.',
      results < tasks && `Why ${count(tasks - results, 'task')} gave no result.`,
      replaced > 0 && `What became of ${count(replaced, 'earlier task')} that the job replaced.`,
      'That the program and its inputs are sound, or that the authors show every job that they ran.',
    ]),
    ...(sandbox === 'process'
      ? [
          '',
          "This computer lacks the operating system's sandbox, so only the WebAssembly engine isolated the replays.",
        ]
      : []),
  ]
}

function describeBound({ verdict, results, replays }: Verification): string {
  if (verdict === 'incomplete') return ''
  // The sample misses a share p of wrong results with a chance of at most (1 - p) to the power of its size.
  const atMost = Math.floor(results * (1 - 0.05 ** (1 / replays.equal)))
  const bound =
    atMost < results - replays.equal ? `With 95 % confidence, no more than ${atMost} are wrong. ` : ''
  return `${bound}--all replays every task.`
}
