import type { ProjectView } from '@askee/client'
import { useEffect } from 'preact/hooks'
import { type AgentQuery, useAgentQuery } from '../agent/connection.ts'

const POLL_MS = 1000

/** The projects that this computer helps, with their live jobs, ratings and votes. It polls only while one of them is changing. */
export function useProjects(): AgentQuery<ProjectView[]> {
  const query = useAgentQuery((agent) => agent.watchProjects())
  useEffect(() => {
    if (!query.value?.some(({ isChanging }) => isChanging)) return
    const timer = setTimeout(query.reload, POLL_MS)
    return () => clearTimeout(timer)
  }, [query.value])
  return query
}
