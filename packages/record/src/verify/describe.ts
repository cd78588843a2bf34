import { formatCount as count, escapeTerminalText } from '@askee/core/text'
import { TABLE_PATH, VALUES_PATH } from '../format/paths.ts'
import type { FileList } from './findings.ts'
import type { Verification } from './verify.ts'

const MAX_LISTED = 20
const MAX_IGNORED = 10

/** Says what a verification found, and what that proves and does not prove. Each paragraph is one line, and safe to print. */
export function describeVerification(found: Verification): string {
  const heading = [
    `Record:    ${found.title} (job ${found.job.slice(0, 12)})`,
    ...(found.folder === '' ? [] : [`In folder: ${found.folder.slice(0, 300)}`]),
    `Signed by: ${found.signer ?? 'nobody'}`,
    '',
  ]
  const body = found.verdict === 'different' ? describeFailure(found) : describeSuccess(found)
  const { ignored } = found.unlisted
  const ending =
    ignored.count === 0
      ? []
      : [
          '',
          `Ignored ${count(ignored.count, 'file')} that the record does not list. Nothing above applies to ${ignored.count === 1 ? 'it' : 'them'}:`,
          ...listFiles(ignored, MAX_IGNORED),
        ]
  return [...heading, ...body, ...ending].map(escapeTerminalText).join('\n')
}

/** The verdict `different` in words, one line for each paragraph. The lines are not escaped. */
export function describeFailure(found: Verification): string[] {
  const { misleading } = found.unlisted
  if (found.differenceCount > misleading.count) return listDifferences(found)
  const pronoun = misleading.count === 1 ? 'it' : 'them'
  return [
    `UNSIGNED FILES: the record's own files are unchanged, but ${count(misleading.count, 'added file')} could be taken for its results. Do not rely on ${pronoun}.`,
    ...listFiles(misleading, MAX_LISTED),
    `Move ${pronoun} elsewhere and try again, or use the record as it was published.`,
  ]
}

function listFiles({ count: total, paths }: FileList, limit: number): string[] {
  const listed = paths.slice(0, limit).map((path) => `- ${path}`)
  return total > limit ? [...listed, `- and ${total - limit} more`] : listed
}

function describeVerdict({ verdict, replays }: Verification): string {
  if (replays.equal > 0)
    return verdict === 'verified'
      ? 'Verified: nothing differs.'
      : 'INCOMPLETE: nothing differs, but not every chosen task was replayed.'
  return verdict === 'verified'
    ? 'NOT REPLAYED: the record is unchanged, but none of its results was computed again.'
    : 'INCOMPLETE: the record is unchanged, but none of its results could be computed again.'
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
  const { tasks, results, incomplete, replaced, excerpts, receipts, replays, sandbox } = found
  const shown = [found.isPageCompared && 'page', 'table', found.hasValues && VALUES_PATH].filter(Boolean)
  const bullets = (items: readonly (string | false)[]): string[] =>
    items.flatMap((item) => (item ? `- ${item}` : []))
  const others = results - replays.equal
  return [
    describeVerdict(found),
    ...bullets([
      !found.isPageCompared &&
        `Not checked: whether the page and the metadata agree with the results. They are signed, but the record states a wording that this release does not have. Rely on ${TABLE_PATH} and askee results instead.`,
      excerpts > 0 &&
        `Not checked: the values of ${count(excerpts, 'task')}, marked "unverified" in ${VALUES_PATH}. The authors have withheld the data that would show that they were ever computed.`,
      replays.missingData > 0 &&
        `Missing data: ${count(replays.missingData, 'task')}. ${incomplete === excerpts ? 'The authors have withheld it, so only a new record from them can be replayed in full.' : 'If files were left out, name their folder with --inputs.'}`,
      replays.outOfTime > 0 && `Out of time: ${count(replays.outOfTime, 'task')}. Allow more with --time.`,
      replays.notRunnable > 0 &&
        `This computer could not run ${count(replays.notRunnable, 'task')}. It may lack memory.`,
    ]),
    '',
    'This proves:',
    ...bullets([
      `The record of ${count(tasks, 'task')} is unchanged since that key signed it, and its ${shown.join(', ').replace(/, (?!.*,)/, ' and ')} ${shown.length === 1 ? 'shows' : 'show'} what it holds.`,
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
