/** Words how a run relates to the jobs of earlier runs. A client shows the notice with a given key once for each run. */
import type { Phrase, RunContinuation, RunNotice } from '@askee/client'
import { errorText } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { option, phrase } from '../phrase.ts'

const FRESH = option('resume', 'False')
const CAUSES = { failure: 'a failure', draws: 'unseeded random numbers', date: 'reading the clock' }

const short = (id: string): string => id.slice(0, 12)
const notice = (key: string, text: Phrase): RunNotice => ({ key, phrase: text })
const newJob = (reason: string): RunNotice => notice('new-job', [`Starting a new job, because ${reason}`])

export const notices = {
  continuing(job: string, sent: number, total: number, isComplete: boolean): RunNotice {
    const calls = isComplete ? formatCount(total, 'item') : `these ${formatCount(total, 'call')}`
    const count = `${sent} of ${total === 1 && !isComplete ? '1 call' : calls} ${sent === 1 ? 'was' : 'were'}`
    return notice(
      `continuing/${job}`,
      phrase`Continuing job ${short(job)}: ${count} sent before. For a new job, pass ${FRESH}`,
    )
  },
  hasOtherItems: (job: string) =>
    newJob(`job ${short(job)} also has items that this run lacks, and stays as it is`),
  isStale: () => newJob("the function reads the clock, and the script's last run has received its results"),
  hasOtherRuntime: () =>
    newJob('Askee or its Python runtime has changed. `askee jobs` shows whether the earlier job still runs'),
  hasOtherScript: (path: string) =>
    newJob(`the earlier job with these items belongs to ${escapeTerminalText(path)}, which still exists`),
  left: (job: string) =>
    notice(`left/${job}`, [
      `This run's calls differ from those of job ${short(job)}, which keeps its results. They go to another job`,
    ]),
  reusing(count: number, jobs: ReadonlySet<string>): RunNotice {
    const names = [...jobs].map((job) => `job ${short(job)}`).join(' and ')
    return notice(
      'reusing',
      phrase`Reusing ${formatCount(count, 'result')} of ${names}. To compute all items, pass ${FRESH}`,
    )
  },
  declined: (count: number) =>
    notice(
      'declined',
      phrase`Computing ${formatCount(count, 'finished item')} again, because a batch is reused only if this run has all of its items. A smaller ${option('batch-size')} lets later runs reuse more`,
    ),
  copyFailed: (job: string, error: unknown) =>
    notice(`copy/${job}`, [
      `The results of job ${short(job)} cannot be reused, and are computed again: ${escapeTerminalText(errorText(error))}`,
    ]),
  lacks: (count: number) =>
    notice(
      'lacks',
      phrase`This run's job lacks ${count} of the results so far, which the earlier job has or still computes. For a job with all results, pass ${FRESH}`,
    ),
  hasForeignCalls: () =>
    notice(
      'foreign-calls',
      phrase`A reused task also has calls of the earlier job that this run has not made. For a job and a record without them, pass ${FRESH}`,
    ),
  resending(count: number, causes: RunContinuation['causes']): RunNotice {
    const text = causes.map((cause) => CAUSES[cause]).join(' or of ')
    return notice(`resending/${causes}`, [`Sending ${count} of those again, because of ${text}`])
  },
}
