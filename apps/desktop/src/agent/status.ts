import type { ConsentView, WorkStateView } from '@askee/client'

/** The agent's status as the desktop app sees it. */
export type AgentStatus =
  | { readonly agent: 'starting' }
  | { readonly agent: 'answers'; readonly state: WorkStateView; readonly consents: readonly ConsentView[] }
  /** The agent crashed or does not answer. `why` is the last line of its log, if any. */
  | { readonly agent: 'gone'; readonly since: number; readonly why: string | null }
  /** The user stopped the agent. */
  | { readonly agent: 'stopped' }
