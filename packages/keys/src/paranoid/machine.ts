import type { NodeId, Timestamp } from '@askee/core'
import { z } from 'zod'
import type { ParanoidAlert } from './alert.ts'

/** Who may switch paranoid mode on (`enterBy`) and off (`leaveBy`), and which conversations continue while the mode is on. */
export interface ParanoidModeRules {
  readonly self: NodeId
  readonly enterBy: readonly NodeId[]
  readonly leaveBy: readonly NodeId[]
  /** The conversations that continue in paranoid mode. A name that ends with a slash matches all names with that prefix. */
  readonly critical: readonly string[]
}

export const stateSchema = z.strictObject({
  mode: z.enum(['normal', 'paranoid']),
  /** When the current mode, normal or paranoid, began. 0 if no alert has ever been received. */
  since: z.number().int(),
  /** The sequence number of the last accepted alert. */
  sequence: z.number().int(),
  /** Whether the emergency key rotation of paranoid mode has completed. After a crash, a `due` rotation is repeated. */
  rotation: z.enum(['due', 'done']),
})
export type ParanoidState = Readonly<z.output<typeof stateSchema>>

export type ParanoidEvent =
  | { readonly type: 'loaded' }
  | {
      readonly type: 'alert'
      readonly signer: NodeId
      readonly alert: ParanoidAlert
      readonly now: Timestamp
    }
  | { readonly type: 'rotated' }

export type ParanoidEffect =
  | { readonly type: 'rotate-emergency' }
  /** Suspends the conversations that are not critical, until `thaw` resumes them. */
  | { readonly type: 'freeze' }
  | { readonly type: 'thaw' }
  | { readonly type: 'refused'; readonly code: AlertErrorCode }

export type AlertErrorCode =
  'paranoid/alert-for-another' | 'paranoid/alert-signer' | 'paranoid/alert-replayed' | 'paranoid/alert-stale'

export const INITIAL_PARANOID_STATE: ParanoidState = {
  mode: 'normal',
  since: 0,
  sequence: 0,
  rotation: 'done',
}

/** Maximum age of an alert. An order to enter paranoid mode may reach a sleeping machine a day late. */
const MAX_AGE = { enter: 24 * 3_600_000, leave: 5 * 60_000 } as const
const CLOCK_SKEW = 5 * 60_000

interface Step {
  readonly state: ParanoidState
  readonly effects: readonly ParanoidEffect[]
}

/** The pure state machine of paranoid mode. It accepts each alert (a signed order to switch the mode) only once and in order. */
export function stepParanoidMode(state: ParanoidState, event: ParanoidEvent, rules: ParanoidModeRules): Step {
  switch (event.type) {
    case 'loaded':
      return { state, effects: pendingEffects(state) }
    case 'rotated':
      return { state: { ...state, rotation: 'done' }, effects: [] }
    case 'alert': {
      const { alert, now } = event
      const code = refusal(state, event, rules)
      if (code !== undefined) return { state, effects: [{ type: 'refused', code }] }
      const { sequence } = alert
      const mode = alert.action === 'enter' ? 'paranoid' : 'normal'
      if (mode === state.mode) return { state: { ...state, sequence }, effects: [] }
      if (mode === 'normal')
        return { state: { ...state, mode, since: now, sequence }, effects: [{ type: 'thaw' }] }
      const entered: ParanoidState = { mode, since: now, sequence, rotation: 'due' }
      return { state: entered, effects: pendingEffects(entered) }
    }
  }
}

function pendingEffects(state: ParanoidState): ParanoidEffect[] {
  const effects: ParanoidEffect[] = state.mode === 'paranoid' ? [{ type: 'freeze' }] : []
  return state.rotation === 'due' ? [...effects, { type: 'rotate-emergency' }] : effects
}

function refusal(
  state: ParanoidState,
  { signer, alert, now }: Extract<ParanoidEvent, { type: 'alert' }>,
  rules: ParanoidModeRules,
): AlertErrorCode | undefined {
  if (alert.node !== rules.self) return 'paranoid/alert-for-another'
  const allowed = alert.action === 'enter' ? rules.enterBy : rules.leaveBy
  if (!allowed.includes(signer)) return 'paranoid/alert-signer'
  if (alert.sequence <= state.sequence) return 'paranoid/alert-replayed'
  const age = now - alert.at
  return age > MAX_AGE[alert.action] || age < -CLOCK_SKEW ? 'paranoid/alert-stale' : undefined
}

/** Whether a conversation continues in paranoid mode. */
export function isCriticalConversation(conv: string, { critical }: ParanoidModeRules): boolean {
  return critical.some((name) => (name.endsWith('/') ? conv.startsWith(name) : conv === name))
}
