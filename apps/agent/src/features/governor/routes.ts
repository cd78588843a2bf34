import type { PauseRequest, RulesRequest, rulesRoutes, workRoutes } from '@askee/client'
import type { Clock, Timestamp } from '@askee/core'
import { parseRulesFile, type Rules } from '@askee/governor/rules'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { ActivityRecorder } from './activity.ts'
import type { GovernorService } from './service.ts'

export interface GovernorRouteComponents {
  readonly governorService: GovernorService
  readonly activity: Pick<ActivityRecorder, 'view'>
  readonly clock: Clock
}

/** The local hour at which a pause until "tomorrow" ends. */
const MORNING_HOUR = 6

export function createGovernorHandlers({
  governorService,
  activity,
  clock,
}: GovernorRouteComponents): RouteHandlers<typeof workRoutes & typeof rulesRoutes> {
  return {
    state: () => governorService.state(),
    activity: () => activity.view(),
    pause: ({ body }) => {
      governorService.governor.pause(endOf(body, clock.now()))
      return governorService.state()
    },
    resumeWork: () => {
      governorService.governor.resume()
      return governorService.state()
    },
    finish: () => {
      governorService.governor.finish()
      return governorService.state()
    },
    runAnyway: ({ body }) => {
      governorService.governor.runAnyway(clock.now() + body.forMs)
      return governorService.state()
    },
    rules: () => governorService.rulesService.view(),
    setRules: ({ body }) => {
      governorService.rulesService.set(rulesOf(body))
      return governorService.rulesService.view()
    },
    testRules: ({ body }) => governorService.rulesService.test(rulesOf(body)),
    forecast: () => governorService.rulesService.forecast(),
    signals: () => {
      const { programs: _, ...signals } = governorService.rulesService.signals()
      return { ...signals, sources: [...governorService.rulesService.adapters()] }
    },
  }
}

function rulesOf(request: RulesRequest): Rules {
  return 'rules' in request ? request.rules : parseRulesFile(request.text)
}

function endOf(request: PauseRequest, now: Timestamp): Timestamp | null {
  if ('forMs' in request) return now + request.forMs
  if (request.until === 'resumed') return null
  const morning = new Date(now)
  morning.setDate(morning.getDate() + 1)
  return morning.setHours(MORNING_HOUR, 0, 0, 0)
}
