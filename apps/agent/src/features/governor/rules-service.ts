import type { ForecastView, RulesView } from '@askee/client'
import { errorText, type Milliseconds, type Startable, type Timestamp } from '@askee/core'
import { openStateFile } from '@askee/data-directory'
import {
  evaluateRules,
  evaluateTrafficCap,
  type ObservedSignals,
  observeSignals,
  type RuleEvaluation,
} from '@askee/idle/governor'
import {
  applyRuleSwitches,
  DEFAULT_RULES,
  isWithinHours,
  nextWorkingHoursBoundary,
  type RuleSwitches,
  type Rules,
  relaxForSwitches,
  rulesSchema,
  UNATTENDED_RULES,
} from '@askee/idle/governor/rules'
import {
  type ActivitySignalSampler,
  createActivitySignalSampler,
  type MachineActivitySignals,
  refreshTimeZone,
  signalsWithoutUser,
} from '@askee/idle/profile'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'
import { lastUserInputTime } from './last-input.ts'
import { forecastWork, toRulesView, type WorkStop } from './rules-view.ts'
import { createSignalHistory } from './signal-history.ts'

/** The interval between two readings of the machine's signals. */
const POLL_INTERVAL: Milliseconds = 10_000
const FIRST_POLL_TIMEOUT: Milliseconds = 5000

/** The user's rules, or only `stayAwake` if the defaults apply otherwise. */
const storedRulesSchema = z.union([rulesSchema, z.strictObject({ stayAwake: z.boolean() })])
const switchesSchema = z.object({ quiet: z.boolean().optional(), pluggedInOnly: z.boolean().optional() })

export interface RulesServiceComponents {
  /** Receives the result of each evaluation of the rules. */
  readonly onEvaluation: (evaluation: RuleEvaluation) => void
  /** Returns the bytes that this node has sent and received over transports other than TCP. */
  readonly datagrams: () => number
  /** Returns this month's traffic in bytes. */
  readonly monthBytes: () => number
}

/** Stores the user's rules and evaluates them against the machine's current use. */
export interface RulesService extends Startable {
  rules(): Rules
  view(): RulesView
  /** Returns what `view` would return for these rules, without applying them. */
  test(rules: Rules): RulesView
  /**
   * Applies and stores new rules.
   * @throws AskeeError `agent/not-written` if they could not be stored; they then apply only until the next restart
   */
  set(rules: Rules): void
  /** Like `set`, for this rule alone. Rules that were defaults still follow whether the machine is attended. */
  setStayAwake(stayAwake: boolean): void
  /** Returns the rules that would apply after `setSwitches`. */
  withSwitches(change: RuleSwitches): Rules
  /** Like `set`, for switches that tighten the rules until they are turned off or the rules are set again. */
  setSwitches(change: RuleSwitches): void
  /** @param stops what else rules out work, such as a pause */
  forecast(stops: readonly WorkStop[]): ForecastView
  /** The first time from `at` on that the schedule allows work, or null if it never does. */
  nextAllowedTime(at: Timestamp): Timestamp | null
  /** Records user input. */
  recordInput(at: Timestamp): void
  /** The most recent signals. */
  signals(): MachineActivitySignals
  /** Reads the time of the last user input now, without waiting for the next poll. Never rejects. */
  readInput(): Promise<MachineActivitySignals['input']>
  adapters(): ReturnType<ActivitySignalSampler['adapters']>
}

/** Creates the service. On an unattended machine (`signals: 'none'`) no signals are read, and only the schedule applies. */
export function createRulesService(
  base: AgentContext,
  { onEvaluation, datagrams, monthBytes }: RulesServiceComponents,
): RulesService {
  const { clock, timers, init, logger } = base
  const { damage } = base.secrets
  const file = openStateFile(base, 'rules', storedRulesSchema)
  const switchesFile = openDisposableStateFile(base, 'rule-switches', switchesSchema)
  const history = createSignalHistory(base)
  const watch =
    init.signals === 'watch'
      ? (base.scriptedActivity ?? createActivitySignalSampler({ clock, timers, datagrams }))
      : null
  const isMeasured = (signal: string): boolean => watch !== null && !watch.unmeasured?.().includes(signal)
  let userRules: z.output<typeof storedRulesSchema> | undefined
  let switches: RuleSwitches = {}
  let signals = signalsWithoutUser(clock.now())
  let observed: ObservedSignals | undefined
  let isPolling = false
  /** When the freezer last detected input. */
  let lastDetectedInput: Timestamp | undefined
  let cached: { key: string; past: readonly MachineActivitySignals[]; view: RulesView } | undefined

  const baseRules = (): Rules => ({
    ...(signals.input === 'nobody' ? UNATTENDED_RULES : DEFAULT_RULES),
    ...userRules,
  })
  const rules = (): Rules => applyRuleSwitches(baseRules(), switches)
  const evaluate = (next: MachineActivitySignals): void => {
    signals = next
    observed = observeSignals(observed, signals, rules())
    const evaluation = evaluateRules(observed, rules(), clock.now())
    const capped = evaluateTrafficCap(rules(), monthBytes(), clock.now())
    onEvaluation({ ...evaluation, rules: [...capped, ...evaluation.rules] })
  }
  const poll = async (): Promise<void> => {
    // An adapter may take long to answer.
    if (isPolling) return
    isPolling = true
    try {
      refreshTimeZone()
      if (watch === null) return evaluate(signalsWithoutUser(clock.now()))
      const seen = await watch.read(rules().programs)
      const next = { ...seen, input: lastUserInputTime(lastDetectedInput, seen) }
      history.add(next)
      evaluate(next)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the activity signals could not be read')
    } finally {
      isPolling = false
    }
  }

  let stopPolling = (): void => {}
  return {
    rules,
    view() {
      const [now, past] = [rules(), history.past()]
      const origin = userRules !== undefined && 'hours' in userRules ? 'person' : 'default'
      const key = JSON.stringify([now, origin, watch?.unmeasured?.()])
      // Cached, because the window asks after every event and replaying a week is slow.
      if (cached?.key !== key || cached.past !== past) {
        cached = { key, past, view: toRulesView(now, origin, past, watch !== null, isMeasured) }
      }
      return cached.view
    },
    test: (others) => toRulesView(others, 'person', history.past(), watch !== null, isMeasured),
    set(next) {
      const hadSwitches = Object.keys(switches).length > 0 || damage.stopsWork()
      // Rules that could not be read back must not replace the stored ones.
      userRules = rulesSchema.parse(next)
      switches = {}
      observed = undefined
      evaluate(signals)
      file.write(userRules)
      if (hadSwitches) switchesFile.write({})
      damage.remove(({ file }) => /^remembered\/(rules|rule-switches)\./.test(file))
      evaluate(signals)
    },
    withSwitches: (change) =>
      applyRuleSwitches(
        { ...baseRules(), ...relaxForSwitches(baseRules(), change) },
        { ...switches, ...change },
      ),
    setSwitches(change) {
      const relaxed = relaxForSwitches(baseRules(), change)
      const isRelaxed = Object.keys(relaxed).length > 0
      if (isRelaxed) userRules = { ...baseRules(), ...relaxed }
      switches = { ...switches, ...change }
      observed = undefined
      evaluate(signals)
      if (isRelaxed) file.write(baseRules())
      switchesFile.write(switches)
    },
    setStayAwake(stayAwake) {
      userRules = { ...userRules, stayAwake }
      file.write(userRules)
    },
    forecast(stops) {
      const capped = evaluateTrafficCap(rules(), monthBytes(), clock.now())
      return forecastWork(rules(), history.past(), clock.now(), [...stops, ...capped])
    },
    nextAllowedTime: (at) =>
      isWithinHours(rules().hours, at) ? at : nextWorkingHoursBoundary(rules().hours, at),
    recordInput(at) {
      lastDetectedInput = at
      evaluate({ ...signals, at: clock.now(), input: at })
    },
    signals: () => signals,
    async readInput() {
      const seen = await watch?.read(rules().programs).catch(() => undefined)
      return seen === undefined ? signals.input : lastUserInputTime(lastDetectedInput, seen)
    },
    adapters: () => watch?.adapters() ?? [],
    async start() {
      const stored = file.read()
      // These defaults are only shown: no task runs until the rules are set again or repaired.
      userRules = stored === 'damaged' ? DEFAULT_RULES : stored
      switches = switchesFile.read() ?? {}
      history.start()
      if (watch !== null) onEvaluation(pendingEvaluation(clock.now()))
      void poll()
      stopPolling = timers.every(POLL_INTERVAL, () => void poll())
    },
    async stop() {
      stopPolling()
      history.stop()
      watch?.close()
    },
  }
}

/**
 * A placeholder for the rules' evaluation, which blocks new tasks until the signals have been read for the first time. The
 * placeholder expires, so that a hanging read does not block work forever.
 */
function pendingEvaluation(now: Timestamp): RuleEvaluation {
  const until = now + FIRST_POLL_TIMEOUT
  const report = { measured: null, threshold: null, code: 'rules/looking', until, action: 'finish' } as const
  return { safety: [], rules: [report], processor: 0 }
}
