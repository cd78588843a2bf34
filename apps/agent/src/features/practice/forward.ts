import { dirname } from 'node:path'
import { controlAddress, createSocketTransport, ROUTES } from '@askee/client'
import { fromUtf8, utf8 } from '@askee/core'
import type { FastifyRequest } from 'fastify'
import type { PracticeService } from './service.ts'

/**
 * Passes requests about the practice's code or consent to its volunteer, so that the tray and the window treat them like any
 * other. Returns the response, or undefined if this agent must answer.
 */
export async function forwardToPractice(
  practice: PracticeService,
  request: FastifyRequest,
): Promise<object | undefined> {
  const view = practice.view()
  if (view === null) return undefined
  const route = request.routeOptions.url ?? ''
  if (route === ROUTES.revokeAll.path) void practice.stop()
  const isForPractice =
    route === ROUTES.join.path
      ? ROUTES.join.body?.safeParse(request.body).data?.link.trim() === view.code
      : route.startsWith(ROUTES.consent.path) && (request.params as { id: string }).id === view.consent
  if (!isForPractice) return undefined
  return practice.withVolunteer(async (socket) => {
    const send = createSocketTransport(controlAddress(socket), dirname(socket))
    const response = await send({
      method: request.method === 'POST' ? 'POST' : 'GET',
      path: request.url,
      ...(request.body !== undefined && { body: utf8(JSON.stringify(request.body)) }),
    })
    const body = JSON.parse(fromUtf8(await response.bytes()) || '{}')
    if (route === ROUTES.join.path) practice.setConsent(body.id)
    // Its rules have a share for `here` only so that work resumes soon. Any input freezes the task.
    if (route === ROUTES.review.path && body.processors) body.processors.here = 0
    return { ...body, isPractice: true }
  })
}
