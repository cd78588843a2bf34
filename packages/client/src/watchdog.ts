/**
 * Detects an agent that accepts connections but does not answer. Requests have no deadline, because a backup or a stream may
 * rightly be silent for hours. Instead, a second request probes the agent while the first one waits.
 */
import { AskeeError, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { type AgentProcess, explainSilence } from './agent-process.ts'

/** Seconds of silence before a probe. */
const PROBE_AFTER = 3
/** Seconds of silence before a notice, unless the agent is known to be suspended. */
const NOTIFY_AFTER = 15
/** Seconds of silence before a client's first request fails. */
const FAIL_AFTER = 55

/** Receives messages about the agent's state while requests continue. */
export type NoticeListener = (text: string) => void

interface WatchdogComponents {
  /** Sends a request that any agent answers at once. Returns a function that cancels it. */
  probe(onEnd: (isAnswered: boolean) => void): () => void
  findProcess(): AgentProcess | undefined
  readonly onNotice: NoticeListener | undefined
}

/** Settles like `answer`, or throws `client/no-answer`. */
export type Watchdog = <T>(answer: Promise<T>) => Promise<T>

/**
 * Only a client that the agent has never answered gives up. Any other has work in progress, which continues when the agent
 * does, so it gets a notice and keeps waiting.
 */
export function createWatchdog({ probe, findProcess, onNotice }: WatchdogComponents): Watchdog {
  let hasAnswered = false
  let isReported = false
  const onAnswer = (): void => {
    hasAnswered = true
    if (isReported) onNotice?.('The agent answers again.')
    isReported = false
  }
  return <T>(answer: Promise<T>): Promise<T> => {
    if (hasAnswered && onNotice === undefined) return answer
    // Ticks are counted instead of time, so that a sleeping computer or a blocked client does not count as silence.
    let silence = 0
    let cancelProbe: (() => void) | undefined
    let stop: () => void
    return new Promise<T>((resolve, reject) => {
      stop = systemTimers.every(SECOND, () => {
        if (++silence < PROBE_AFTER) return
        cancelProbe ??= probe((isAnswered) => {
          cancelProbe = undefined
          if (!isAnswered) return
          silence = 0
          onAnswer()
        })
        const agent = findProcess()
        const isSuspended = agent?.state === 'suspended'
        if (!hasAnswered && (isSuspended || silence >= FAIL_AFTER))
          return reject(new AskeeError('client/no-answer', explainSilence(agent)))
        if (isReported || !(isSuspended || silence >= NOTIFY_AFTER)) return
        isReported = true
        onNotice?.(`${explainSilence(agent)}\nStill waiting for it.`)
      })
      answer.then((value) => {
        onAnswer()
        resolve(value)
      }, reject)
    }).finally(() => {
      stop()
      cancelProbe?.()
    })
  }
}
