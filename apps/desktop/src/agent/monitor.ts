import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ControlClient, WorkStateView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { type AgentLaunchSettings, startAgentProcess } from './process.ts'
import type { AgentStatus } from './status.ts'

/** Polling interval while the agent starts and the user is waiting. */
const START_PERIOD_MS = 50
/** Polling interval while the agent is unreachable. */
const RETRY_PERIOD_MS = 1000
/** How often a reachable agent is polled for changes that emit no event, such as the expiry of a consent. */
const REFRESH_PERIOD_MS = 10_000
/** The app shows the agent as idle only after this long without work, so that the tray icon does not flicker between tasks. */
const PAUSE_BETWEEN_TASKS_MS = 5_000
/** An agent that has not answered for this long is reported as gone. */
const TIMEOUT_MS = 60_000

export interface AgentMonitor {
  status(): AgentStatus
  /** Calls the listener with the current status and with every change. */
  onChange(listener: (status: AgentStatus) => void): void
  /** Calls the listener on each reconnection, even if the agent restarted too quickly for its status to change. */
  onReconnect(listener: () => void): void
  /** Starts the agent if it is not running. */
  start(): void
  stop(): Promise<void>
  /** Polls at once, to show the outcome of an action. */
  poll(): Promise<void>
  /** Stops monitoring. The agent keeps running. */
  close(): void
}

/** Monitors the agent, and starts it if it is not running. */
export function monitorAgent(client: ControlClient, program: AgentLaunchSettings): AgentMonitor {
  let status: AgentStatus = { agent: 'starting' }
  let notify: (status: AgentStatus) => void = () => undefined
  let reconnected = (): void => undefined
  /** Whether this app started the agent as its child process, and can therefore tell why the agent exits. */
  let isChild = false
  let isStopRequested = false
  let isClosed = false
  /** When the agent was started or last answered. */
  let lastSeenAt = Number.NEGATIVE_INFINITY

  const setStatus = (next: AgentStatus): void => {
    if (isClosed || JSON.stringify(next) === JSON.stringify(status)) return
    status = next
    notify(status)
  }
  let pollCount = 0
  /** Polls are numbered. A response to a poll below this number is stale: a later poll has answered, or the agent has exited. */
  let minSequence = 0
  const handleExit = (why: string | null): void => {
    minSequence = ++pollCount
    setStatus(isStopRequested ? { agent: 'stopped' } : { agent: 'gone', since: systemClock.now(), why })
    isStopRequested = false
  }
  let workedAt = Number.NEGATIVE_INFINITY
  const poll = async (): Promise<void> => {
    const sequence = ++pollCount
    const [state, consents] = await Promise.all([client.state(), client.consents('all')])
    // This response is stale: the agent may have exited or been replaced since.
    if (sequence < minSequence) return poll()
    minSequence = sequence
    const now = systemClock.monotonic()
    lastSeenAt = now
    if (state.state === 'working') workedAt = now
    // Keep showing "working" between two short tasks, unless the consents changed.
    const isSame = status.agent === 'answers' && JSON.stringify(status.consents) === JSON.stringify(consents)
    if (isSame && isIdle(state) && now - workedAt < PAUSE_BETWEEN_TASKS_MS) return
    setStatus({ agent: 'answers', state, consents })
  }
  const start = (): void => {
    lastSeenAt = systemClock.monotonic()
    isChild = true
    setStatus({ agent: 'starting' })
    startAgentProcess(program, (why) => {
      isChild = false
      // A clean exit means that the user stopped it, from the tray, the window or the command line.
      if (why === null) isStopRequested = true
      handleExit(why)
    })
  }
  const follow = async (): Promise<void> => {
    let isFirst = true
    while (!isClosed) {
      try {
        await poll()
        if (!isFirst) reconnected()
        isFirst = false
        for await (const { type } of client.events(undefined, undefined, 'sampled')) {
          if (isClosed) return
          if (type === 'state') await poll()
        }
      } catch {
        // The agent is unreachable, or its response was cut off.
      }
      if (isFirst) start()
      isFirst = false
      const mayStillAnswer = isChild && systemClock.monotonic() - lastSeenAt < TIMEOUT_MS
      if (!mayStillAnswer && (status.agent === 'answers' || status.agent === 'starting')) {
        // For an agent that is not our child, a removed socket indicates a clean exit.
        isStopRequested ||=
          process.platform !== 'win32' && !existsSync(join(program.dataDirectory, 'control.sock'))
        handleExit(null)
      }
      await systemTimers.sleep(status.agent === 'starting' ? START_PERIOD_MS : RETRY_PERIOD_MS)
    }
  }
  void follow()
  // Expiry emits no event, and events from before the subscription are missed.
  const stopPolling = systemTimers.every(REFRESH_PERIOD_MS, () => {
    if (status.agent === 'answers') void poll().catch(() => undefined)
  })

  return {
    status: () => status,
    onChange(listener) {
      notify = listener
      notify(status)
    },
    onReconnect(listener) {
      reconnected = listener
    },
    start,
    poll,
    async stop() {
      isStopRequested = true
      await client.stop()
    },
    close() {
      isClosed = true
      stopPolling()
    },
  }
}

function isIdle({ state, reasons }: WorkStateView): boolean {
  return state === 'waiting' && reasons.every(({ source }) => source === 'work')
}
