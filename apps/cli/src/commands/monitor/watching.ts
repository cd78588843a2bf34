import { createMonitor, type FileDamage, type FileState, readFolder } from '@askee/behavior/monitor'
import { errorCode, errorText, systemClock, systemTimers } from '@askee/core'
import { count } from '../../terminal/count.ts'
import { printable, printData, printJson, printNote, stdoutFailed } from '../../terminal/output.ts'
import { damageLines, type SourceReport, sourceLines, sourceReport } from './report.ts'
import { defaultStatePath, readState, writeState } from './state.ts'
import type { WatchOptions } from './watch.ts'

/** What one look at the folder found. */
interface Look {
  /** New ones, and those that came when their time was judged already. */
  readonly events: number
  readonly tooLate: number
  readonly sources: readonly SourceReport[]
  readonly damages: readonly FileDamage[]
}

const PERIOD = 5_000
/** Looks after which is written down what was learned. After a crash the files are read again from there. */
const LOOKS_A_SAVE = 12

/** Reads a folder of telemetry, and prints what changes until it is told to stop. */
export async function watch(folder: string, options: WatchOptions): Promise<void> {
  const path = options.state ?? defaultStatePath(folder)
  const kept = readState(path)
  const monitor = createMonitor(options.weights && { weights: options.weights }, kept?.monitor)
  let files: readonly FileState[] = kept?.files ?? []
  const save = (): void => writeState(path, { version: 1, files: [...files], monitor: monitor.state() })
  const look = async (): Promise<Look> => {
    const now = systemClock.now()
    let [events, tooLate] = [0, 0]
    const read = await readFolder(folder, files, now, (event) => {
      events++
      if (!monitor.record(event)) tooLate++
    })
    files = read.files
    monitor.judge(now)
    const sources = monitor.profiles().map((profile) => sourceReport(profile, now))
    return { events, tooLate, sources, damages: read.damages }
  }
  const print = options.json === true ? printJson : printLook

  const stopped = new AbortController()
  const stop = (): void => stopped.abort()
  const first = await look()
  save()
  print(first)
  if (options.once === true) return
  process.once('SIGINT', stop).once('SIGTERM', stop)
  if (options.json !== true) printNote('watching; Ctrl+C ends it')
  const states = new Map<string, string>()
  changed(first, states)
  let trouble = ''
  for (let looks = 1; await hasSlept(AbortSignal.any([stopped.signal, stdoutFailed])); looks++) {
    try {
      const next = changed(await look(), states)
      if (next.sources.length + next.damages.length > 0) print(next)
      trouble = ''
    } catch (error) {
      // The folder may come back, as a disk that is mounted again.
      if (errorCode(error)?.startsWith('file/') !== true) throw error
      if (trouble !== errorText(error)) printNote(printable(errorText(error)))
      trouble = errorText(error)
    }
    if (looks % LOOKS_A_SAVE === 0) save()
  }
  save()
}

/** Only the sources that are in another state than last time. */
function changed(look: Look, states: Map<string, string>): Look {
  const sources = look.sources.filter(({ source, state, tier }) => {
    const now = `${state} ${tier}`
    const isNew = states.get(source) !== now
    states.set(source, now)
    return isNew
  })
  return { ...look, sources }
}

async function hasSlept(signal: AbortSignal): Promise<boolean> {
  try {
    await systemTimers.sleep(PERIOD, signal)
    return true
  } catch {
    return false
  }
}

function printLook({ events, tooLate, sources, damages }: Look): void {
  for (const damage of damages) for (const line of damageLines(damage)) printNote(line)
  if (tooLate > 0) printNote(`${count(tooLate, 'event')} arrived too late: that period was already judged`)
  if (sources.length === 0) printData(events === 0 ? 'no events' : 'no change')
  for (const source of sources) for (const line of sourceLines(source)) printData(line)
}
