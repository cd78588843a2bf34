import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type ControlClient,
  REPAIR_NEEDED_FILE,
  REPAIR_REQUESTED_FILE,
  type WorkStateView,
} from '@askee/client'
import { errorCode, errorText, systemClock, systemTimers } from '@askee/core'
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
/** The delays before each restart of a crashed agent. The first gives a service manager time to restart its own agent. */
const RESTART_DELAYS_MS: readonly number[] = [15_000, 60_000, 600_000]
/** A crash this long after the previous one gets the first delay again. */
const STABLE_MS = 3_600_000

export interface AgentMonitor {
  status(): AgentStatus
  /** Calls the listener with the current status and with every change. */
  onChange(listener: (status: AgentStatus) => void): void
  /** Calls the listener on each reconnection, even if the agent restarted too quickly for its status to change. */
  onReconnect(listener: () => void): void
  /** Starts the agent if it is not running. */
  start(): void
  /** Starts or restarts the agent, which first repairs its data. */
  repair(): Promise<void>
  /** Stops the agent if it is running. */
  stop(): Promise<void>
  /** Polls at once, to show the outcome of an action. */
  poll(): Promise<void>
  /** Stops monitoring. The agent keeps running. */
  close(): void
}

/** Monitors the agent, and restarts it after a crash. With `shouldStart`, it also starts an agent that is not running at first. */
export function monitorAgent(
  client: ControlClient,
  program: AgentLaunchSettings,
  { restartDelays = RESTART_DELAYS_MS, shouldStart = true } = {},
): AgentMonitor {
  let status: AgentStatus = { agent: 'starting' }
  let notify: (status: AgentStatus) => void = () => undefined
  let reconnected = (): void => undefined
  /** Whether this app started the agent as its child process, and can therefore tell why the agent exits. */
  let isChild = false
  let killChild = (): void => undefined
  let isStopRequested = false
  let isClosed = false
  /** If a repair fails, the user needs the agent's own error. */
  let isRepairing = false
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
  let crashes = { count: 0, last: 0 }
  let cancelRestart = (): void => undefined
  /** Schedules a restart, unless the agent has crashed too often. */
  const scheduleRestart = (): boolean => {
    const now = systemClock.monotonic()
    const count = now - crashes.last > STABLE_MS ? 0 : crashes.count
    crashes = { count: count + 1, last: now }
    const delay = restartDelays[count]
    if (delay === undefined || isClosed) return false
    cancelRestart = systemTimers.after(delay, () => {
      if (status.agent === 'gone') start()
    })
    return true
  }
  /** @param isCrash false if the agent may only hang, or may have been stopped by the user */
  const handleExit = (why: string | null, isCrash: boolean): void => {
    minSequence = ++pollCount
    cancelRestart()
    if (isStopRequested) setStatus({ agent: 'stopped' })
    else if (existsSync(join(program.dataDirectory, REPAIR_NEEDED_FILE)))
      setStatus({
        agent: 'gone',
        since: systemClock.now(),
        why: isRepairing ? why : null,
        willRestart: false,
        needsRepair: true,
      })
    else
      setStatus({ agent: 'gone', since: systemClock.now(), why, willRestart: isCrash && scheduleRestart() })
    isStopRequested = false
  }
  let workedAt = Number.NEGATIVE_INFINITY
  const poll = async (): Promise<void> => {
    const sequence = ++pollCount
    const [state, consents, expiring, { quiet, pluggedInOnly }, practice, alarms] = await Promise.all([
      client.state(),
      client.consents('all'),
      client.expiringConsents(),
      client.rules(),
      client.practice(),
      client.alarms(),
    ])
    // This response is stale: the agent may have exited or been replaced since.
    if (sequence < minSequence) return poll()
    minSequence = sequence
    const now = systemClock.monotonic()
    lastSeenAt = now
    isRepairing = false
    if (state.state === 'working') workedAt = now
    const next = {
      agent: 'answers',
      state,
      consents,
      expiring,
      switches: { quiet, pluggedInOnly },
      ...(alarms.length > 0 && { alarms }),
      ...(practice !== null &&
        practice.work !== 'none' && {
          practice: { name: practice.name, consent: practice.consent, work: practice.work },
        }),
    } as const
    // Keep showing "working" between two short tasks, unless something else has changed.
    const isSame = JSON.stringify({ ...status, state }) === JSON.stringify(next)
    if (isSame && isIdle(state) && now - workedAt < PAUSE_BETWEEN_TASKS_MS) return
    setStatus(next)
  }
  const start = (): void => {
    lastSeenAt = systemClock.monotonic()
    isChild = true
    setStatus({ agent: 'starting' })
    killChild = startAgentProcess(program, (why) => {
      isChild = false
      // A clean exit means that the user stopped it, from the tray, the window or the command line.
      if (why === null) isStopRequested = true
      handleExit(why, true)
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
      } catch (error) {
        // Any other error means that the agent is unreachable, or that its response was cut off.
        if (errorCode(error) === 'client/older-agent') {
          if (status.agent !== 'gone')
            setStatus({ agent: 'gone', since: systemClock.now(), why: errorText(error), willRestart: false })
          await systemTimers.sleep(RETRY_PERIOD_MS)
          continue
        }
      }
      if (isFirst && shouldStart) start()
      isFirst = false
      const mayStillAnswer = isChild && systemClock.monotonic() - lastSeenAt < TIMEOUT_MS
      if (!mayStillAnswer && (status.agent === 'answers' || status.agent === 'starting')) {
        // For an agent that is not our child, a removed socket file indicates a clean exit.
        isStopRequested ||= !existsSync(join(program.dataDirectory, 'control.sock'))
        handleExit(null, !isChild)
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
    async repair() {
      if (status.agent === 'starting') return
      isRepairing = true
      if (status.agent === 'answers') return client.repair()
      writeFileSync(join(program.dataDirectory, REPAIR_REQUESTED_FILE), '')
      start()
    },
    poll,
    async stop() {
      cancelRestart()
      // An agent that is starting cannot be asked yet.
      while (status.agent === 'starting') await systemTimers.sleep(START_PERIOD_MS)
      // An agent that does not answer may still run tasks, which end with it.
      if (status.agent === 'gone' && isChild) killChild()
      if (status.agent !== 'answers') return
      isStopRequested = true
      await client.stop()
    },
    close() {
      isClosed = true
      stopPolling()
      cancelRestart()
    },
  }
}

function isIdle({ state, reasons }: WorkStateView): boolean {
  return (
    state === 'waiting' && reasons.every(({ source, code }) => source === 'work' && !code.startsWith('task/'))
  )
}
