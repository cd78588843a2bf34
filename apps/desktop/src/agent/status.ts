import type {
  AlarmView,
  ConsentView,
  DamageView,
  ExpiringConsentView,
  PracticeView,
  RulesView,
  WorkStateView,
} from '@askee/client'

/** The agent's status as the desktop app sees it. */
export type AgentStatus =
  | { readonly agent: 'starting' }
  | {
      readonly agent: 'answers'
      readonly state: WorkStateView
      readonly consents: readonly ConsentView[]
      readonly expiring: readonly ExpiringConsentView[]
      /** Omitted while no alarm is open. */
      readonly alarms?: readonly AlarmView[]
      /** The practice project, while its consent is live. */
      readonly practice?: Pick<PracticeView, 'name' | 'consent' | 'work'>
      readonly switches: Pick<RulesView, 'quiet' | 'pluggedInOnly'>
    }
  /** The agent crashed or does not answer. `why` is the last line of its log, if any. */
  | {
      readonly agent: 'gone'
      readonly since: number
      readonly why: string | null
      readonly willRestart: boolean
      /** Set if damaged data keeps the agent from starting. */
      readonly needsRepair?: true
    }
  /** The user stopped the agent. */
  | { readonly agent: 'stopped' }

export function needsRepair(status: AgentStatus): boolean {
  if (status.agent === 'gone') return status.needsRepair === true
  return listDamage(status).some(({ outcome }) => outcome === 'work-stopped')
}

export function listDamage(status: AgentStatus): readonly DamageView[] {
  return (status.agent === 'answers' && status.state.damage) || []
}

export function listAlarms(status: AgentStatus): readonly AlarmView[] {
  return (status.agent === 'answers' && status.alarms) || []
}
