import { realpath } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import type { JobSettings, JobTrialRunView, Transport } from '@askee/client'
import { AskeeError, errorText, systemTimers } from '@askee/core'
import { releaseLocksOfThread } from '@askee/toolchain/cache'
import type { JobFolder } from './folder.ts'
import { StopGate } from './stop-gate.ts'
import { serveThread } from './thread-transport.ts'

/** How long a cancelled run may take to kill its task or finish its submission before its thread is terminated. */
const STOP_TIMEOUT_MS = 10_000

export interface JobRunRequest {
  /** The arguments of the job's program. */
  readonly args: readonly string[]
  /** The job's settings. Without them, the first input runs locally as a trial. */
  readonly mesh?: { readonly name?: string; readonly retryFailed?: boolean } & Omit<JobSettings, 'args'>
}

/** The input of a job's thread. All paths are absolute. */
export interface JobThreadInput extends JobRunRequest {
  readonly folder: string
  readonly program: string
  readonly inputFolders: readonly string[]
  /** The top-level files and folders that all tasks share. */
  readonly shared: readonly string[]
  /** The memory of the thread's {@link StopGate}. */
  readonly gate: SharedArrayBuffer
  /** Takes the thread's requests to the agent. */
  readonly agent: MessagePort
}

/** `isAborted` is set if the run itself threw, as opposed to a task that failed. */
export type JobRunOutcome = Omit<JobTrialRunView, 'files'> & { readonly isAborted?: boolean }

/**
 * Runs a job in a worker thread, because reading its inputs and instrumenting its program would block the event loop.
 * Resolves only when the thread has ended, so that nothing writes to the folder afterwards.
 * @param signal aborting it ends the run, but not its campaigns
 * @throws AskeeError `job/no-program`
 */
export async function runJob(
  folder: JobFolder,
  request: JobRunRequest,
  transport: Transport,
  signal: AbortSignal,
): Promise<JobRunOutcome> {
  const gate = new StopGate()
  const files = await listFiles(folder)
  let outcome: JobRunOutcome = { succeeded: false, output: '', log: '' }
  if (signal.aborted) return outcome
  const { port1: requests, port2: agent } = new MessageChannel()
  serveThread(requests, transport)
  const workerData: JobThreadInput = { ...request, ...files, gate: gate.memory, agent }
  const options = { workerData, transferList: [agent], execArgv: [] }
  const thread = new Worker(new URL('./run-thread.ts', import.meta.url), options)
  const { threadId } = thread
  const terminate = (): void => void thread.terminate()
  let cancelTimer: (() => void) | undefined
  const stop = (): void => {
    const isSubmitting = gate.close()
    if (!isSubmitting) thread.postMessage('stop')
    cancelTimer = systemTimers.after(
      isSubmitting || request.mesh === undefined ? STOP_TIMEOUT_MS : 0,
      terminate,
    )
  }
  signal.addEventListener('abort', stop)
  thread.once('message', (result: JobRunOutcome) => {
    outcome = result
    terminate()
  })
  thread.once('error', (error) => {
    outcome = { ...outcome, log: errorText(error), isAborted: true }
  })
  await new Promise((resolve) => thread.once('exit', resolve))
  signal.removeEventListener('abort', stop)
  cancelTimer?.()
  await releaseLocksOfThread(threadId)
  return outcome
}

async function listFiles(
  folder: JobFolder,
): Promise<Omit<JobThreadInput, keyof JobRunRequest | 'gate' | 'agent'>> {
  const [program] = await folder.list('program')
  if (program === undefined) throw new AskeeError('job/no-program', 'the job has no program')
  // The run record has the path from the real output folder to each input, which must not depend on links above the job.
  const path = await realpath(folder.path)
  const inputFolders = new Set((await folder.list('inputs')).map((file) => posix.dirname(file)))
  const shared = new Set((await folder.list('shared')).map((file) => file.split('/')[0] ?? ''))
  return {
    folder: path,
    program: join(path, 'program', program),
    inputFolders: [...inputFolders].map((name) => join(path, 'inputs', name)),
    shared: [...shared].map((name) => join(path, 'shared', name)),
  }
}
