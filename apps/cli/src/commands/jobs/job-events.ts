import { formatCount, formatCpuTime } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import {
  type AwaitedCampaigns,
  type Emit,
  formatNotice,
  type JobContext,
  type JobEvent,
  type JobProgress,
  type NoticeCode,
} from '@askee/jobs'
import { tailorTo } from '../../terminal/details.ts'
import { extractAgentOptions, printHint, withNpxPrefix } from '../../terminal/hints.ts'
import { printNote, redrawStderrLine, supportsAnsi, writeStderr, writeStdout } from '../../terminal/output.ts'
import { ProgressLine } from '../../terminal/progress-line.ts'
import { shortId } from './waiting.ts'

/** The notices that suggest a command for the same agent. */
const WITH_COMMANDS: readonly NoticeCode[] = ['agent-stopped', 'expiry', 'open-alarm', 'reported-volunteer']
/** The notices that can arrive while the job's progress line is shown. */
const DURING_PROGRESS: readonly NoticeCode[] = ['expiry', 'open-alarm', 'reported-volunteer']

/**
 * Returns the context of a job that runs in the current folder and prints its events.
 * @param onWaiting starts reporting on the campaigns that the job waits for, and returns a function that stops it
 * @param onEvent also receives every event
 */
export function createTerminalContext(
  onWaiting?: (awaited: AwaitedCampaigns) => () => void,
  onEvent?: Emit,
): JobContext {
  let line: ProgressLine | undefined
  let stopReporting: (() => void) | undefined
  const emit = (event: JobEvent): void => {
    onEvent?.(event)
    switch (event.type) {
      case 'note':
      case 'warning':
        if (DURING_PROGRESS.includes(event.code) && supportsAnsi(process.stderr)) redrawStderrLine('')
        if (WITH_COMMANDS.includes(event.code)) printHint(formatNotice(event))
        // The Python package sets this variable, and spells the options as keyword arguments.
        else if (event.phrase && process.env.ASKEE_PHRASES) printNote(`\x1e${JSON.stringify(event.phrase)}`)
        else printNote(tailorTo('stderr', formatNotice(event)))
        break
      case 'output':
        if (event.stream === 'stdout') writeStdout(event.bytes)
        else writeStderr(event.bytes)
        break
      case 'progress':
        line ??= new ProgressLine()
        line.update(() => formatProgress(event))
        break
      case 'waiting':
        stopReporting = onWaiting?.(event.awaited)
        break
      case 'step-ended':
        line?.clear()
        stopReporting?.()
        line = stopReporting = undefined
        break
      case 'campaign-replaced':
        printNote(formatReplacedCampaign(event.campaign, event.isAwaited))
        break
      case 'campaign-left':
        printNote(
          `job ${shortId(event.campaign)} still has tasks of an earlier command for this folder. To end it: ${cancelCommand(event.campaign)} --only`,
        )
        break
      case 'other-campaigns':
        printNote(formatOtherCampaigns(event.campaigns))
    }
  }
  return { emit, root: '.', usesStdio: true }
}

function formatProgress({ step, done, total }: JobProgress): string {
  const mebibytes = `${Math.floor(done / MIB)} of ${Math.ceil(total / MIB)} MiB of shared files`
  const inputs = `${done} of ${formatCount(total, 'input')}`
  return {
    'read-inputs': `${inputs} read`,
    'send-inputs': `${inputs} sent`,
    'read-shared': `${mebibytes} read`,
    'store-shared': `${mebibytes} stored`,
    run: `running: ${formatCpuTime(done)} of CPU time`,
  }[step]
}

function formatReplacedCampaign(id: string, isAwaited: boolean): string {
  const rest = isAwaited
    ? 'This command waits for its other tasks.'
    : `To end it: ${cancelCommand(id)} --only`
  return `job ${shortId(id)} still runs tasks that this command replaces: their program, input or options have changed. ${rest}`
}

function formatOtherCampaigns(ids: readonly string[]): string {
  const list = withNpxPrefix(`askee jobs${extractAgentOptions(process.argv)}`)
  return `${formatCount(ids.length, 'older job')} of yours ${ids.length === 1 ? 'is' : 'are'} still under way; volunteers who agreed to that work too share their time (${list}, ${cancelCommand(ids[0] ?? '')})`
}

function cancelCommand(id: string): string {
  return withNpxPrefix(`askee jobs cancel ${shortId(id)}${extractAgentOptions(process.argv)}`)
}
