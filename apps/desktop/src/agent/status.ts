import type { ConsentView, ExpiringConsentView, RulesView, WorkStateView } from '@askee/client'

/** The agent's status as the desktop app sees it. */
export type AgentStatus =
  | { readonly agent: 'starting' }
  | {
      readonly agent: 'answers'
      readonly state: WorkStateView
      readonly consents: readonly ConsentView[]
      readonly expiring: readonly ExpiringConsentView[]
      readonly switches: Pick<RulesView, 'quiet' | 'pluggedInOnly'>
    }
  /** The agent crashed or does not answer. `why` is the last line of its log, if any. */
  | {
      readonly agent: 'gone'
      readonly since: number
      readonly why: string | null
      readonly willRestart: boolean
    }
  /** The user stopped the agent. */
  | { readonly agent: 'stopped' }
