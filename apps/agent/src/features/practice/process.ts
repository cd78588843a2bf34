import { spawn } from 'node:child_process'
import type { PracticeRequest, PracticeView } from '@askee/client'
import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import type { Rules } from '@askee/idle/governor/rules'
import type { ExecutorPolicy } from '@askee/sandbox'

const START_TIMEOUT: Milliseconds = 120_000
const STOP_TIMEOUT: Milliseconds = 10_000

/** The first message to the practice's process. */
export interface PracticeSetup extends PracticeRequest, Pick<PracticeView, 'input'> {
  readonly directory: string
  readonly executor: ExecutorPolicy
  readonly rules: Rules
}

interface Progress {
  readonly view: PracticeView
  /** The control socket of the temporary volunteer. */
  readonly socket: string
  readonly tile?: { readonly index: number; readonly pixels: string } | undefined
}

/** A message from the practice's process. */
export type PracticeReport = Progress | { readonly error: string }

export interface PracticeProcess {
  /** The first report. Rejects with `control/practice` if the process exits without one. */
  readonly started: Promise<Progress>
  /** Resolves at the exit, to the reason in case that was not requested. */
  readonly exited: Promise<string>
  reportInput(): void
  stop(): void
}

export function spawnPractice(
  program: string,
  setup: PracticeSetup,
  timers: Timers,
  onProgress: (progress: Progress) => void,
): PracticeProcess {
  const child = spawn(process.execPath, ['--disable-sigusr1', program], {
    stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    windowsHide: true,
  })
  const started = Promise.withResolvers<Progress>()
  let failure: string | undefined
  const exited = new Promise<string>((resolve) => {
    child.on('error', (error) => resolve(error.message))
    child.once('exit', (code, signal) =>
      resolve(failure ?? `its process ended with ${signal ?? `code ${code}`}`),
    )
  })
  const killAfter = (timeout: Milliseconds): (() => void) =>
    timers.after(timeout, () => child.kill('SIGKILL'))
  const cancelKill = killAfter(START_TIMEOUT)
  started.promise.then(cancelKill, cancelKill)
  void exited.then((why) =>
    started.reject(new AskeeError('control/practice', `the practice project did not start: ${why}`)),
  )
  child.on('message', (report: PracticeReport) => {
    if ('error' in report) failure = report.error
    else {
      onProgress(report)
      started.resolve(report)
    }
  })
  // A failure to send shows as the exit.
  const send = (message: PracticeSetup | 'input'): void =>
    void (child.connected && child.send(message, () => undefined))
  send(setup)
  return {
    started: started.promise,
    exited,
    reportInput: () => send('input'),
    stop() {
      if (child.connected) child.disconnect()
      void exited.then(killAfter(STOP_TIMEOUT))
    },
  }
}
