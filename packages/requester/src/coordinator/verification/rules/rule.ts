/** Rules only read the state. They name their actions, which `actions.ts` carries out. */

import type { StepContext } from '../../state/context.ts'
import type { RefereePurpose } from '../../state/referee-budget.ts'
import type { CoordinatorState } from '../../state/state.ts'
import type { OpenTask } from '../../state/task.ts'
import { groupVotes, type Leases, type LeasesByStage } from '../../state/votes.ts'
import type { TaskWait } from '../../state/waits.ts'

/** An open task with its leases as they were when its evaluation began. */
export interface Evaluation {
  readonly ctx: StepContext
  readonly state: CoordinatorState
  readonly task: OpenTask
  readonly stages: LeasesByStage
  /** The two largest groups of equal votes. */
  readonly leading: Leases
  readonly second: Leases
}

export type ActionName =
  | 'probe-quick-voters'
  | 'probe-voters'
  | 'request-reveals'
  | 'record-failed-audit'
  | 'record-recomputation'
  | 'record-collusion'
  | 'require-auditor'
  | 'draw-audit'
  | 'release-last-replica'
  | 'replace-lost-replicas'
  | 'add-replica'
  | 'add-deciding-replicas'
  | 'start-bisection'
  | 'start-repetition'

export type Action = ActionName | { readonly referee: RefereePurpose }

type Outcome<Facts> =
  | { readonly kind: 'accepted'; winners(facts: Facts): Leases }
  | { readonly kind: 'undecidable'; reason(facts: Facts): string }
  | { readonly kind: 'waiting'; readonly on: TaskWait }
  | { readonly kind: 'no-quorum' }

export interface Rule<Facts = Evaluation> {
  readonly name: string
  /** When the rule applies, for the reference page. */
  readonly description: string
  /** Default: always. */
  when?(facts: Facts): boolean
  readonly actions?: readonly Action[]
  /** Rules to try next. If none of them has an outcome, this rule's own list continues. */
  readonly list?: RuleList<Facts>
  /** Ends the evaluation. */
  readonly outcome?: Outcome<Facts>
}

export interface RuleList<Facts = Evaluation> {
  readonly title: string
  readonly rules: readonly Rule<Facts>[]
}

/** The outcome for one task, with the name of the rule that gave it. */
export type Verdict = { readonly rule?: string } & (
  | { readonly kind: 'accepted'; readonly winners: Leases }
  | { readonly kind: 'undecidable'; readonly reason: string }
  | { readonly kind: 'waiting'; readonly on: TaskWait }
  /** All results so far are equal, but there are fewer than f+1. */
  | { readonly kind: 'no-quorum' }
)

export type ActionRunner = (action: Action, evaluation: Evaluation) => void

export function waitFor(on: TaskWait): Outcome<unknown> {
  return { kind: 'waiting', on }
}

export function createEvaluation(ctx: StepContext, task: OpenTask, stages: LeasesByStage): Evaluation {
  const [leading = [], second = []] = groupVotes(stages.revealed)
  return { ctx, state: ctx.state, task, stages, leading, second }
}

/**
 * Tries the rules in order, until one has an outcome.
 * @param act carries out a rule's action before the next rule is tried. Without it, nothing changes.
 */
export function applyRules<Facts extends Evaluation>(
  { rules }: RuleList<Facts>,
  facts: Facts,
  act?: ActionRunner,
): Verdict | undefined {
  for (const rule of rules) {
    if (rule.when && !rule.when(facts)) continue
    for (const action of rule.actions ?? []) act?.(action, facts)
    const verdict = (rule.list && applyRules(rule.list, facts, act)) ?? verdictOf(rule, facts)
    if (verdict !== undefined) return verdict
  }
  return undefined
}

function verdictOf<Facts>({ name: rule, outcome }: Rule<Facts>, facts: Facts): Verdict | undefined {
  if (outcome?.kind === 'accepted') return { rule, kind: 'accepted', winners: outcome.winners(facts) }
  if (outcome?.kind === 'undecidable') return { rule, kind: 'undecidable', reason: outcome.reason(facts) }
  return outcome && { rule, ...outcome }
}
