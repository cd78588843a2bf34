/** The worker thread of `runJob`. It runs one job, and posts the outcome. Any message to it stops a trial. */
import { join, sep } from 'node:path'
import { parentPort, workerData } from 'node:worker_threads'
import { createClient } from '@askee/client'
import { errorText, toFileError } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import {
  DEFAULT_RUN_OPTIONS,
  formatNotice,
  type JobEvent,
  type NoticeCode,
  planJob,
  type RunOptions,
  runJobLocally,
  runJobOnMesh,
} from '@askee/jobs'
import type { JobRunOutcome, JobThreadInput } from './run.ts'
import { StopGate } from './stop-gate.ts'
import { createThreadTransport } from './thread-transport.ts'

const MAX_OUTPUT_LENGTH = 16 * 1024
const MAX_LOG_LENGTH = 8 * 1024
/** The maximum number of UTF-8 bytes for each unit of a string's length. */
const BYTES_PER_CHARACTER = 3
/**
 * Notices that are left out of the log. `missing-file` would reveal which files exist on this machine. `skipped-folders` is
 * irrelevant, because a job names every input folder. The window shows written files, alarms and reported volunteers itself.
 */
const HIDDEN_NOTICES: readonly NoticeCode[] = [
  'missing-file',
  'open-alarm',
  'reported-volunteer',
  'skipped-folders',
  'written-files',
]

const {
  folder,
  program,
  inputFolders,
  shared,
  args,
  mesh,
  gate: memory,
  agent,
} = workerData as JobThreadInput
const gate = new StopGate(memory)
const stop = new AbortController()
/** Whether a task's process may exist. It must be killed before the thread ends. */
let mayHaveTask = false
let output = ''
let log = ''

/** Appends text to the log, with the paths of the job's files as the user uploaded them. */
function append(text: string): void {
  log += text
  for (const role of ['program', 'inputs', 'shared'])
    log = log.replaceAll(join(folder, role, sep), '').replaceAll(join('..', role, sep), '')
  log = log.replaceAll(folder, '..').slice(-MAX_LOG_LENGTH)
}

function emit(event: JobEvent): void {
  if ((event.type === 'submitting' && !gate.enter()) || (event.type === 'submitted' && !gate.leave()))
    process.exit()
  if ('code' in event && !HIDDEN_NOTICES.includes(event.code)) append(`${formatNotice(event)}\n`)
  if (event.type !== 'output') return
  const decode = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
  if (event.stream === 'stderr') append(decode(event.bytes.subarray(-MAX_LOG_LENGTH * BYTES_PER_CHARACTER)))
  else output += decode(event.bytes.subarray(0, MAX_OUTPUT_LENGTH * BYTES_PER_CHARACTER))
}

async function run(): Promise<boolean> {
  const options: RunOptions = {
    ...DEFAULT_RUN_OPTIONS,
    // An uploaded program must never run outside the sandbox.
    compare: false,
    isStaging: true,
    isAssuranceFixed: true,
    ...mesh,
    ...(inputFolders.length > 0 && { inputDir: inputFolders }),
    ...(shared.length > 0 && { files: shared }),
    outputDir: join(folder, mesh === undefined ? 'trial' : 'results'),
  }
  // Tasks see each shared file at the relative path under which it was uploaded.
  const job = await planJob(program, args, options, {
    emit,
    root: join(folder, 'shared'),
    inputRoot: join(folder, 'inputs'),
    usesStdio: false,
  })
  if (mesh !== undefined) return runJobOnMesh(job, createClient(createThreadTransport(agent)))
  mayHaveTask = true
  return (await runJobLocally(job, stop.signal)) === 0
}

// In a worker, `process.exit` ends only the thread.
parentPort?.on('message', () => (mayHaveTask ? stop.abort() : process.exit()))
const succeeded = await run().catch((error: unknown) => {
  const lines = errorText(toFileError(error) ?? error).split('\n')
  append(`askee: ${lines.map(escapeTerminalText).join('\n  ')}\n`)
  return undefined
})
parentPort?.postMessage({
  succeeded: succeeded === true,
  ...(succeeded === undefined && { isAborted: true }),
  output: output.slice(0, MAX_OUTPUT_LENGTH),
  log,
} satisfies JobRunOutcome)
