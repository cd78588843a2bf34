import type { ForecastView, RulesView } from '@askee/client'
import { errorText, type Milliseconds, type Startable, type Timestamp } from '@askee/core'
import { evaluateRules, type ObservedSignals, observe, type RuleEvaluation } from '@askee/governor'
import {
  DEFAULT_RULES,
  isWithinHours,
  nextTransition,
  type Rules,
  rulesSchema,
  UNATTENDED_RULES,
} from '@askee/governor/rules'
import {
  createSignalWatch,
  refreshTimeZone,
  type Signals,
  type SignalWatch,
  unattendedSignals,
} from '@askee/profile'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'
import { lastInput } from './last-input.ts'
import { forecastOf, rulesView } from './rules-view.ts'
import { createSignalHistory } from './signal-history.ts'

/** Between two looks at the person and the machine. */
const PERIOD: Milliseconds = 10_000
const FIRST_LOOK: Milliseconds = 5000

export interface RulesServiceParts {
  /** Takes what the rules say now, whenever that is looked at. */
  readonly onJudgement: (judgement: RuleEvaluation) => void
  /** Bytes that this node's connections other than TCP carried, both directions. */
  readonly datagrams: () => number
}

/** The person's rules, and what this machine does besides our work. */
export interface RulesService extends Startable {
  view(): RulesView
  /** What `view` would say if these were the rules. */
  test(rules: Rules): RulesView
  /** @throws AskeeError `agent/not-written` when a restart would forget them; they hold until then */
  set(rules: Rules): void
  forecast(): ForecastView
  /** That time, or when the hours open after it; null when they never do. */
  opening(at: Timestamp): Timestamp | null
  /** The person has just used the machine. */
  touched(at: Timestamp): void
  /** What was seen last. */
  signals(): Signals
  adapters(): ReturnType<SignalWatch['adapters']>
}

/** Where nobody uses the machine (`signals: 'none'`) nothing is looked at, and only the hours of rules count. */
export function createRulesService(
  base: AgentContext,
  { onJudgement, datagrams }: RulesServiceParts,
): RulesService {
  const { clock, timers, init, logger } = base
  const file = stateFile(base, 'rules', rulesSchema)
  const history = createSignalHistory(base)
  const watch = init.signals === 'watch' ? createSignalWatch({ clock, timers, datagrams }) : null
  const seesPrograms = watch !== null && process.platform === 'linux'
  let own: Rules | undefined
  let signals = unattendedSignals(clock.now())
  let observed: ObservedSignals | undefined
  let isLooking = false
  /** When whoever watches the keyboard heard of a touch last. */
  let heard: Timestamp | undefined
  let shown:
    | { readonly rules: Rules; readonly past: readonly Signals[]; readonly view: RulesView }
    | undefined

  const rules = (): Rules => own ?? (signals.input === 'nobody' ? UNATTENDED_RULES : DEFAULT_RULES)
  const judge = (next: Signals): void => {
    signals = next
    observed = observe(observed, signals, rules())
    onJudgement(evaluateRules(observed, rules(), clock.now()))
  }
  const look = async (): Promise<void> => {
    // An adapter may take long to answer.
    if (isLooking) return
    isLooking = true
    try {
      refreshTimeZone()
      if (watch === null) return judge(unattendedSignals(clock.now()))
      const seen = await watch.read(rules().programs)
      const next = { ...seen, input: lastInput(heard, seen) }
      history.add(next)
      judge(next)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'what this machine does could not be seen')
    } finally {
      isLooking = false
    }
  }

  let end = (): void => {}
  return {
    view() {
      const [now, past] = [rules(), history.past()]
      // A window asks at every event, and a week takes a while to go through.
      if (shown?.rules !== now || shown.past !== past) {
        shown = {
          rules: now,
          past,
          view: rulesView(now, own === undefined ? 'default' : 'person', past, seesPrograms),
        }
      }
      return shown.view
    },
    test: (others) => rulesView(others, 'person', history.past(), seesPrograms),
    set(next) {
      own = next
      observed = undefined
      judge(signals)
      file.write(next)
    },
    forecast: () => forecastOf(rules(), history.past(), clock.now()),
    opening: (at) => (isWithinHours(rules().hours, at) ? at : nextTransition(rules().hours, at)),
    touched(at) {
      heard = at
      judge({ ...signals, at: clock.now(), input: at })
    },
    signals: () => signals,
    adapters: () => watch?.adapters() ?? [],
    async start() {
      const kept = file.read()
      if (kept === 'damaged') {
        // Somebody set rules, and nobody knows which: those that spare the person most hold until they are set again.
        own = DEFAULT_RULES
        logger.warn(
          { code: 'rules/damaged' },
          'the rules cannot be read: set them again with askee rules set',
        )
      } else own = kept
      history.start()
      if (watch !== null) onJudgement(looking(clock.now()))
      void look()
      end = timers.every(PERIOD, () => void look())
    },
    async stop() {
      end()
      history.stop()
      watch?.close()
    },
  }
}

/** Until the first look nothing begins; an adapter that does not answer keeps nobody waiting for long. */
function looking(now: Timestamp): RuleEvaluation {
  const none = { measured: null, threshold: null } as const
  const report = { ...none, code: 'rules/looking', until: now + FIRST_LOOK, action: 'finish' } as const
  return { safety: [], rules: [report], processor: 0 }
}
