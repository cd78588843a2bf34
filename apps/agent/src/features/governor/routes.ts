import type { PauseRequest, RulesRequest, rulesRoutes, workRoutes } from '@askee/client'
import type { Timestamp } from '@askee/core'
import { parseRulesFile, type Rules } from '@askee/governor/rules'
import type { Components } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

/** The local hour at which a pause until "tomorrow" ends. */
const MORNING_HOUR = 6

export function createGovernorHandlers({
  governorService,
  activity,
  clock,
}: Components): RouteHandlers<typeof workRoutes & typeof rulesRoutes> {
  const { governor, rulesService, state } = governorService
  return {
    state,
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
    runAnyway: ({ body }) => {
      governor.runAnyway(clock.now() + body.forMs)
      return state()
    },
    rules: () => rulesService.view(),
    setRules: ({ body }) => {
      if ('stayAwake' in body) rulesService.setStayAwake(body.stayAwake)
      else rulesService.set(rulesOf(body))
      return rulesService.view()
    },
    testRules: ({ body }) =>
      rulesService.test('stayAwake' in body ? { ...rulesService.rules(), ...body } : rulesOf(body)),
    forecast: () => rulesService.forecast(),
    signals: () => {
      const { programs: _, ...signals } = rulesService.signals()
      return { ...signals, sources: [...rulesService.adapters()] }
    },
  }
}

function rulesOf(request: Exclude<RulesRequest, { stayAwake: boolean }>): Rules {
  return 'rules' in request ? request.rules : parseRulesFile(request.text)
}

function endOf(request: PauseRequest, now: Timestamp): Timestamp | null {
  if ('forMs' in request) return now + request.forMs
  if (request.until === 'resumed') return null
  const morning = new Date(now)
  morning.setDate(morning.getDate() + 1)
  return morning.setHours(MORNING_HOUR, 0, 0, 0)
}
