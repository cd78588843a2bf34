import { createHash } from 'node:crypto'
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  behaviorMonitorStateSchema,
  createBehaviorMonitor,
  createSourceReport,
  type FileErrors,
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
import { formatParseErrors, formatSourceReport } from './report.ts'

export interface TelemetryWatchOptions extends JsonOption {
  once?: boolean
  state?: string
  weights?: ScoreWeights
}

/** The result of reading the folder once. */
interface Poll {
  /** The number of new telemetry events, including the `tooLate` ones, which arrived after their time period was evaluated. */
  readonly events: number
  readonly tooLate: number
  readonly sources: readonly TelemetrySourceReport[]
  readonly damages: readonly FileErrors[]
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
    const read = await readFolder(folder, files, now, (event) => {
      events++
      if (!monitor.record(event)) tooLate++
    })
    files = read.files
    monitor.judge(now)
    const sources = monitor.profiles().map((profile) => createSourceReport(profile, now))
    return { events, tooLate, sources, damages: read.damages }
  }
  const print = options.json === true ? printJson : printPoll

  const stopped = new AbortController()
  const stop = (): void => stopped.abort()
  const first = await poll()
  save()
  print(first)
  if (options.once === true) return
  process.once('SIGINT', stop).once('SIGTERM', stop)
  if (options.json !== true) printNote('watching; Ctrl+C ends it')
  const states = new Map<string, string>()
  changed(first, states)
  let lastError = ''
  for (let polls = 1; await hasSlept(AbortSignal.any([stopped.signal, stdoutFailureSignal])); polls++) {
    try {
      const next = changed(await poll(), states)
      if (next.sources.length + next.damages.length > 0) print(next)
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

/** Filters a poll down to the telemetry sources whose state changed since the previous poll, and updates `states`. */
function changed(poll: Poll, states: Map<string, string>): Poll {
  const sources = poll.sources.filter(({ source, state, tier }) => {
    const now = `${state} ${tier}`
    const isNew = states.get(source) !== now
    states.set(source, now)
    return isNew
  })
  return { ...poll, sources }
}

async function hasSlept(signal: AbortSignal): Promise<boolean> {
  try {
    await systemTimers.sleep(POLL_INTERVAL_MS, signal)
    return true
  } catch {
    return false
  }
}

function printPoll({ events, tooLate, sources, damages }: Poll): void {
  for (const damage of damages) for (const line of formatParseErrors(damage)) printNote(line)
  if (tooLate > 0)
    printNote(`${formatCount(tooLate, 'event')} arrived too late: that period was already judged`)
  if (sources.length === 0) printToStdout(events === 0 ? 'no events' : 'no change')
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
  // Earlier versions did not resolve symbolic links.
  const legacy = pathFor(resolve(folder))
  return existsSync(legacy) || !existsSync(folder) ? legacy : pathFor(realpathSync(folder))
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
