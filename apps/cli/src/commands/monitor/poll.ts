import { createHash } from 'node:crypto'
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  behaviorMonitorStateSchema,
  createBehaviorMonitor,
  createSourceReport,
  type FolderReadResult,
  readFolder,
  type ScoreWeights,
  type TelemetryFileState,
  type TelemetrySourceReport,
  telemetryFileStateSchema,
} from '@askee/behavior/monitor'
import {
  AskeeError,
  errorCode,
  errorText,
  shellQuote,
  systemClock,
  systemTimers,
  toFileError,
} from '@askee/core'
import { writeDurably } from '@askee/store'
import envPaths from 'env-paths'
import { z } from 'zod'
import { normalizePath } from '../../paths.ts'
import { formatCount } from '../../terminal/count.ts'
import {
  escapeTerminalText,
  type JsonOption,
  printJson,
  printNote,
  printToStdout,
  stdoutFailureSignal,
} from '../../terminal/output.ts'
import { formatParseErrors, formatSkippedFiles, formatSourceReport } from './report.ts'

export interface TelemetryWatchOptions extends JsonOption {
  once?: boolean
  state?: string
  weights?: ScoreWeights
}

/** The result of reading the folder once. */
interface Poll extends Omit<FolderReadResult, 'files'> {
  /** The number of new telemetry events, including the `tooLate` ones, which arrived after their time period was evaluated. */
  readonly events: number
  readonly tooLate: number
  readonly sources: readonly TelemetrySourceReport[]
}

const POLL_INTERVAL_MS = 5_000
/** The state is saved after this many polls. After a crash, reading resumes from the saved positions. */
const POLLS_PER_SAVE = 12

/** Polls a folder of telemetry and prints changes until a signal arrives or standard output closes. */
export async function watchTelemetryFolder(folder: string, options: TelemetryWatchOptions): Promise<void> {
  const path = options.state ?? defaultWatchStatePath(folder)
  const saved = readWatchState(path)
  const monitor = createBehaviorMonitor(options.weights && { weights: options.weights }, saved?.monitor)
  let files: readonly TelemetryFileState[] = saved?.files ?? []
  const save = (): void => writeWatchState(path, { version: 1, files: [...files], monitor: monitor.state() })
  const poll = async (): Promise<Poll> => {
    const now = systemClock.now()
    let [events, tooLate] = [0, 0]
    const { files: positions, ...problems } = await readFolder(folder, files, now, (event) => {
      events++
      if (!monitor.record(event)) tooLate++
    })
    files = positions
    monitor.judge(now)
    const sources = monitor.profiles().map((profile) => createSourceReport(profile, now))
    return { events, tooLate, sources, ...problems }
  }
  const print = options.json === true ? printJson : (result: Poll) => printPoll(folder, result)

  const stopped = new AbortController()
  const stop = (): void => stopped.abort()
  const first = await poll()
  save()
  print(first)
  if (first.sources.length === 0 && options.json !== true) {
    printToStdout('no events')
    printNote('Nothing was checked. The formats that can be read: askee help operators/web-logs')
  }
  if (options.once === true) return
  process.once('SIGINT', stop).once('SIGTERM', stop)
  if (options.json !== true) printNote('watching; Ctrl+C ends it')
  const states = new Map<string, string>()
  changed(first, states)
  let lastError = ''
  for (let polls = 1; await hasSlept(AbortSignal.any([stopped.signal, stdoutFailureSignal])); polls++) {
    try {
      const next = changed(await poll(), states)
      if (next.sources.length + next.damages.length + next.skipped.length > 0) print(next)
      lastError = ''
    } catch (error) {
      // The folder may return, for example when its disk is mounted again.
      if (errorCode(error)?.startsWith('file/') !== true) throw error
      if (lastError !== errorText(error)) printNote(escapeTerminalText(errorText(error)))
      lastError = errorText(error)
    }
    if (polls % POLLS_PER_SAVE === 0) save()
  }
  save()
}

/** Filters a poll down to the sources and skipped files that changed since the previous poll, and updates `states`. */
function changed(poll: Poll, states: Map<string, string>): Poll {
  const update = (key: string, state: string): boolean => {
    const isNew = states.get(key) !== state
    states.set(key, state)
    return isNew
  }
  const sources = poll.sources.filter(({ source, state, tier, guessing = [] }) => {
    const attacks = guessing.map(({ since, isOver, logins }) => [since, isOver, logins.length])
    return update(`source ${source}`, `${state} ${tier} ${attacks}`)
  })
  const skipped = poll.skipped.filter(({ file, why }) => update(`file ${file}`, why))
  return { ...poll, sources, skipped, earlierDamages: [] }
}

async function hasSlept(signal: AbortSignal): Promise<boolean> {
  try {
    await systemTimers.sleep(POLL_INTERVAL_MS, signal)
    return true
  } catch {
    return false
  }
}

function printPoll(folder: string, poll: Poll): void {
  const { tooLate, sources, damages, earlierDamages, skipped } = poll
  for (const line of formatSkippedFiles(folder, skipped)) printNote(line)
  for (const { file, count } of earlierDamages)
    printNote(
      `${escapeTerminalText(file)}: an earlier run skipped ${formatCount(count, 'invalid part')} of it`,
    )
  for (const damage of damages) for (const line of formatParseErrors(damage)) printNote(line)
  if (tooLate > 0)
    printNote(`${formatCount(tooLate, 'event')} arrived too late: that period was already judged`)
  for (const source of sources) for (const line of formatSourceReport(source)) printToStdout(line)
}

/** What persists between runs: how far each telemetry file was read, and each source's learned normal behavior. */
const stateSchema = z.object({
  version: z.literal(1),
  files: z.array(telemetryFileStateSchema),
  monitor: behaviorMonitorStateSchema,
})
export type TelemetryWatchState = z.output<typeof stateSchema>

/** The state file that is used without `--state`; each folder has its own. */
function defaultWatchStatePath(folder: string): string {
  const logs = normalizePath(envPaths('askee', { suffix: '' }).log)
  const pathFor = (absolute: string): string =>
    join(logs, 'monitor', `${createHash('sha256').update(absolute).digest('hex').slice(0, 16)}.json`)
  // A state file may exist under the path whose symbolic links are not resolved.
  const unresolved = pathFor(resolve(folder))
  return existsSync(unresolved) || !existsSync(folder) ? unresolved : pathFor(realpathSync(folder))
}

/**
 * @returns undefined if the file does not exist yet
 * @throws AskeeError `monitor/state` if it is not a valid state file, `file/*` if it cannot be read
 */
function readWatchState(path: string): TelemetryWatchState | undefined {
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw toFileError(error, path) ?? error
  }
  try {
    return stateSchema.parse(JSON.parse(text))
  } catch (cause) {
    const message = `${path} is damaged, or was not written by this command. Delete it to start again: rm ${shellQuote(path)}`
    throw new AskeeError('monitor/state', message, {}, { cause })
  }
}

/** @throws AskeeError `file/*` */
function writeWatchState(path: string, state: TelemetryWatchState): void {
  writeDurably(path, new TextEncoder().encode(JSON.stringify(state)))
}
