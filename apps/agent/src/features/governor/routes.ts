import {
  type PauseRequest,
  pauseSchema,
  type RulesRequest,
  rulesRequestSchema,
  runAnywaySchema,
  type SignalsView,
} from '@askee/client'
import { type Clock, parse, type Timestamp } from '@askee/core'
import { type Rules, readRules } from '@askee/governor/rules'
import type { FastifyInstance } from 'fastify'
import type { Activity } from './activity.ts'
import type { GovernorService } from './service.ts'

export interface WorkRouteParts {
  readonly governorService: GovernorService
  readonly activity: Pick<Activity, 'view'>
  readonly clock: Clock
}

/** When "tomorrow" begins, by the clock on the wall. */
const MORNING_HOUR = 6

/** Whether this machine works now, and the person's word on it. */
export function workRoutes(
  server: FastifyInstance,
  { governorService, activity, clock }: WorkRouteParts,
): void {
  server.get('/v1/state', async () => governorService.state())
  server.get('/v1/activity', async () => activity.view())
  server.post('/v1/pause', async ({ body }) => {
    governorService.governor.pause(endOf(parse(body, pauseSchema), clock.now()))
    return governorService.state()
  })
  server.post('/v1/resume', async () => {
    governorService.governor.resume()
    return governorService.state()
  })
  server.post('/v1/finish', async () => {
    governorService.governor.finish()
    return governorService.state()
  })
  server.post('/v1/run-anyway', async ({ body }) => {
    governorService.governor.runAnyway(clock.now() + parse(body, runAnywaySchema).forMs)
    return governorService.state()
  })
  server.get('/v1/rules', async () => governorService.rulesService.view())
  server.post('/v1/rules', async ({ body }) => {
    governorService.rulesService.set(rulesOf(parse(body, rulesRequestSchema)))
    return governorService.rulesService.view()
  })
  server.post('/v1/rules/test', async ({ body }) =>
    governorService.rulesService.test(rulesOf(parse(body, rulesRequestSchema))),
  )
  server.get('/v1/forecast', async () => governorService.rulesService.forecast())
  server.get('/v1/signals', async (): Promise<SignalsView> => {
    const { programs: _, ...signals } = governorService.rulesService.signals()
    return { ...signals, sources: [...governorService.rulesService.adapters()] }
  })
}

function rulesOf(request: RulesRequest): Rules {
  return 'rules' in request ? request.rules : readRules(request.text)
}

function endOf(request: PauseRequest, now: Timestamp): Timestamp | null {
  if ('forMs' in request) return now + request.forMs
  if (request.until === 'resumed') return null
  const morning = new Date(now)
  morning.setDate(morning.getDate() + 1)
  return morning.setHours(MORNING_HOUR, 0, 0, 0)
}
