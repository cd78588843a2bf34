import type { PauseRequest, RulesRequest, rulesRoutes, workRoutes } from '@askee/client'
import type { Timestamp } from '@askee/core'
import { parseRulesFile, type Rules } from '@askee/idle/governor/rules'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

/** The local hour at which a pause until "tomorrow" ends. */
const MORNING_HOUR = 6

export function createGovernorHandlers({
  governorService,
  activity,
  workProblems,
  clock,
}: Uses<'activity' | 'governorService' | 'workProblems'>): RouteHandlers<
  typeof workRoutes & typeof rulesRoutes
> {
  const { governor, rulesService, state } = governorService
  const rulesOf = (request: RulesRequest): Rules => {
    if ('rules' in request) return request.rules
    if ('text' in request) return parseRulesFile(request.text)
    return 'stayAwake' in request
      ? { ...rulesService.rules(), ...request }
      : rulesService.withSwitches(request)
  }
  return {
    state,
    checkSandbox: async () => ({ problem: await workProblems.checkSandbox() }),
    activity: () => activity.view(),
    pause: ({ body }) => {
      governor.pause(endOf(body, clock.now()))
      return state()
    },
    resumeWork: () => {
      governor.resume()
      return state()
    },
    finish: () => {
      governor.finish()
      return state()
    },
    runAnyway: ({ body: { forMs, ...options } }) => {
      governor.runAnyway(clock.now() + forMs, options)
      return state()
    },
    rules: () => rulesService.view(),
    setRules: ({ body }) => {
      if ('stayAwake' in body) rulesService.setStayAwake(body.stayAwake)
      else if ('rules' in body || 'text' in body) rulesService.set(rulesOf(body))
      else rulesService.setSwitches(body)
      return rulesService.view()
    },
    testRules: ({ body }) => rulesService.test(rulesOf(body)),
    forecast: () =>
      rulesService.forecast(
        state().reasons.filter(({ source, action }) => source === 'person' && action !== 'work'),
      ),
    signals: () => {
      const { programs: _, ...signals } = rulesService.signals()
      return { ...signals, sources: [...rulesService.adapters()] }
    },
  }
}

function endOf(request: PauseRequest, now: Timestamp): Timestamp | null {
  if ('forMs' in request) return now + request.forMs
  if (request.until === 'resumed') return null
  const morning = new Date(now)
  morning.setDate(morning.getDate() + 1)
  return morning.setHours(MORNING_HOUR, 0, 0, 0)
}
