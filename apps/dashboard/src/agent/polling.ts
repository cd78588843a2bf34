import type { ControlClient, NodeStatusView } from '@askee/client'
import { useEffect, useState } from 'preact/hooks'
import { type AgentQuery, getControlClient, PAUSE_FACTOR, sleep, useConnection } from './connection.ts'

const MIN_PAUSE_MS = 1000
const STATUS_PAUSE_MS = 30_000

/** Polls the agent while the window is visible, one request at a time. It is for data that changes without an event. */
export function usePolledQuery<T>(
  load: (agent: ControlClient) => Promise<T>,
  key = '',
  mayChange: (value: T) => boolean = () => true,
  minPauseMs = MIN_PAUSE_MS,
): AgentQuery<T> {
  const isUp = useConnection().kind === 'up'
  const [loaded, setLoaded] = useState<{ value?: T; error?: unknown }>({})
  const [reloads, setReloads] = useState(0)
  useEffect(() => {
    let isWanted = isUp
    const poll = async (): Promise<void> => {
      while (isWanted) {
        const started = performance.now()
        if (!document.hidden) {
          const next = await load(getControlClient()).then(
            (value) => ({ value }),
            (error: unknown) => ({ error }),
          )
          if (isWanted) setLoaded(next)
          if ('value' in next && !mayChange(next.value)) return
        }
        await sleep(Math.max(minPauseMs, PAUSE_FACTOR * (performance.now() - started)))
      }
    }
    void poll()
    return () => {
      isWanted = false
    }
  }, [key, isUp, reloads])
  return { value: loaded.value, error: loaded.error, reload: () => setReloads((count) => count + 1) }
}

/** The agent's status without the list of peers. Its alarms begin and end without an event. */
export function usePolledStatus(): AgentQuery<NodeStatusView> {
  return usePolledQuery((agent) => agent.status(undefined, 0), '', undefined, STATUS_PAUSE_MS)
}
