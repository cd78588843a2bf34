import type { ControlClient, ProjectView } from '@askee/client'
import { useEffect } from 'preact/hooks'
import { type AgentQuery, useAgentQuery } from '../agent/connection.ts'

/**
 * Like `useAgentQuery`, for data that can also change without an event.
 * @param staleIn the time after which a value is fetched again, or infinity if only an event can change it
 */
export function useExpiringQuery<T>(
  load: (agent: ControlClient) => Promise<T>,
  staleIn: (value: T) => number,
): AgentQuery<T> {
  const query = useAgentQuery(load)
  useEffect(() => {
    const delay = query.value === undefined ? Number.POSITIVE_INFINITY : staleIn(query.value)
    if (!Number.isFinite(delay)) return
    // A window that becomes visible again fetches everything.
    const timer = setTimeout(() => document.hidden || query.reload(), delay)
    return () => clearTimeout(timer)
  }, [query.value])
  return query
}

/** The projects that this computer helps, with their live jobs, ratings and votes. */
export function useProjects(): AgentQuery<ProjectView[]> {
  return useExpiringQuery(
    (agent) => agent.watchProjects(),
    (projects) => Math.min(...projects.flatMap(({ staleInMs }) => staleInMs ?? [])),
  )
}
