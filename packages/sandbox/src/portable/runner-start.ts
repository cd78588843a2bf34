import type { Milliseconds, Timers } from '@askee/core'
import { awaitHelloFrame, createConfigurationCheck } from '../hello.ts'
import type { StartingProcess } from '../spare-pool.ts'
import { type RunnerCommand, RunnerProcess } from './runner-process.ts'

export interface RunnerStartInit {
  readonly command: RunnerCommand
  /** The configuration that HELLO must report. */
  readonly configuration: string
  readonly startTimeout: Milliseconds
}

/** Starts a runner. It is ready once it has sent HELLO. */
export function startRunner(timers: Timers, init: RunnerStartInit): StartingProcess<RunnerProcess> {
  const runner = new RunnerProcess(timers, init.command)
  return {
    process: runner,
    ready: awaitHelloFrame(timers, runner, init.startTimeout, createConfigurationCheck(init.configuration)),
  }
}
