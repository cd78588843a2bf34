import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ControlClient, StateView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { type AgentProgram, startAgentProcess } from './process.ts'
import type { AgentStatus } from './status.ts'

/** Polling interval while the agent starts and the user is waiting. */
const START_PERIOD_MS = 50
/** Polling interval while the agent is unreachable. */
const RETRY_PERIOD_MS = 1000
/** Polling interval while the agent is reachable but sends no events. */
const REFRESH_PERIOD_MS = 10_000
/** An idle state is shown only after this delay, so that the icon does not flicker between tasks. */
const PAUSE_BETWEEN_TASKS_MS = 5_000
/** An agent that has not answered for this long is reported as gone. */
const TIMEOUT_MS = 60_000

export interface AgentMonitor {
  status(): AgentStatus
  /** Calls the listener with the current status and with every change. */
  onChange(listener: (status: AgentStatus) => void): void
  /** Calls the listener whenever the agent answers again. A quick restart does not change the status. */
  onReconnect(listener: () => void): void
  /** Starts the agent if it is not running. */
  start(): void
  /** Stops the agent. */
  stop(): Promise<void>
  /** Polls at once, to show the outcome of an action. */
  poll(): Promise<void>
  /** Stops monitoring. The agent keeps running. */
  close(): void
}

/** Monitors the agent, and starts it if it is not running. */
export function monitorAgent(client: ControlClient, program: AgentProgram): AgentMonitor {
  let status: AgentStatus = { agent: 'starting' }
  let tell: (status: AgentStatus) => void = () => undefined
  let reconnected = (): void => undefined
  /** Whether the agent is our child process, whose exit reports the cause. */
  let isOwn = false
  let isToStop = false
  let isLeft = false
  /** When the agent was started or last answered. */
  let lastSeenAt = Number.NEGATIVE_INFINITY

  const see = (next: AgentStatus): void => {
    if (isLeft || JSON.stringify(next) === JSON.stringify(status)) return
    status = next
    tell(status)
  }
  let looks = 0
  /** Sequence number of the last poll that was applied, or after which the agent exited. */
  let newest = 0
  const over = (why: string | null): void => {
    newest = ++looks
    see(isToStop ? { agent: 'stopped' } : { agent: 'gone', since: systemClock.now(), why })
    isToStop = false
  }
  let workedAt = Number.NEGATIVE_INFINITY
  const poll = async (): Promise<void> => {
    const turn = ++looks
    const [state, consents] = await Promise.all([client.state(), client.consents()])
    // This response is stale: the agent may have exited or been replaced since.
    if (turn < newest) return poll()
    newest = turn
    const now = systemClock.monotonic()
    lastSeenAt = now
    if (state.state === 'working') workedAt = now
    // Keep showing "working" between two short tasks, unless the consents changed.
    const isSame = status.agent === 'answers' && JSON.stringify(status.consents) === JSON.stringify(consents)
    if (isSame && isIdle(state) && now - workedAt < PAUSE_BETWEEN_TASKS_MS) return
    see({ agent: 'answers', state, consents })
  }
  const start = (): void => {
    lastSeenAt = systemClock.monotonic()
    isOwn = true
    see({ agent: 'starting' })
    startAgentProcess(program, (why) => {
      isOwn = false
      // A clean exit means that the user stopped it, from the tray, the window or the command line.
      if (why === null) isToStop = true
      over(why)
    })
  }
  const follow = async (): Promise<void> => {
    let isFirst = true
    while (!isLeft) {
      try {
        await poll()
        if (!isFirst) reconnected()
        isFirst = false
        for await (const { type } of client.events()) {
          if (isLeft) return
          if (type === 'state') await poll()
        }
      } catch {
        // The agent is unreachable, or its response was cut off.
      }
      if (isFirst) start()
      isFirst = false
      const shouldShow = isOwn && systemClock.monotonic() - lastSeenAt < TIMEOUT_MS
      if (!shouldShow && (status.agent === 'answers' || status.agent === 'starting')) {
        // For an agent that is not our child, a removed socket indicates a clean exit.
        isToStop ||= process.platform !== 'win32' && !existsSync(join(program.dataDirectory, 'control.sock'))
        over(null)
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
      tell = listener
      tell(status)
    },
    onReconnect(listener) {
      reconnected = listener
    },
    start,
    poll,
    async stop() {
      isToStop = true
      await client.stop()
    },
    close() {
      isLeft = true
      stopPolling()
    },
  }
}

function isIdle({ state, reasons }: StateView): boolean {
  return state === 'waiting' && reasons.every(({ source }) => source === 'work')
}
