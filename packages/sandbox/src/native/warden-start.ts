import { AskeeError, type Milliseconds, type Timers } from '@askee/core'
import type { ContainmentTier } from '../executor.ts'
import { awaitHelloFrame } from '../hello.ts'
import type { StartingProcess } from '../spare-pool.ts'
import type { StartProgramFunction } from './program-starter.ts'
import type { WardenContainmentReport } from './warden-frames.ts'
import { WardenProcess } from './warden-process.ts'

export interface WardenStartInit {
  readonly start: StartProgramFunction
  /** Path of the warden binary. */
  readonly warden: string
  readonly policy: string
  /** The required tier. A warden that reports a weaker one is not given a task. */
  readonly tier: ContainmentTier
  readonly startTimeout: Milliseconds | undefined
  /** Throws AskeeError when the runner's configuration is not the expected one. */
  acceptHello(configuration: string): void
}

/** Starts a warden and its runner. They are ready once the warden reports the required tier and the runner sends HELLO. */
export function startWarden(timers: Timers, init: WardenStartInit): StartingProcess<WardenProcess> {
  const process = new WardenProcess(timers, init.start, init.warden, init.policy)
  const hello = awaitHelloFrame(timers, process, init.acceptHello, init.startTimeout)
  const report = process.report.then((reported) => assertContainmentTier(reported, init.tier))
  const ready = Promise.all([report, hello]).then(
    () => undefined,
    (error: unknown) => {
      void process.kill()
      throw error
    },
  )
  return { process, ready }
}

/** Throws AskeeError `sandbox/tier`, naming the missing layers, if the report does not reach `tier`. */
export function assertContainmentTier(report: WardenContainmentReport, tier: ContainmentTier): void {
  if (tier === 'process' || report.tier === 'contained') return
  const missing = report.layers.filter((layer) => layer.state === 'missing')
  const names = missing.map(({ name, detail }) => (detail === '' ? name : `${name} (${detail})`)).join(', ')
  throw new AskeeError('sandbox/tier', `expected the tier contained, found ${report.tier}; missing: ${names}`)
}
