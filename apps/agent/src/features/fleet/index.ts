import { serveFleet as serve } from '@askee/fleet'
import { sendProblemResponse } from '../../http/errors.ts'

export * from '@askee/fleet'
export { toInvitationError } from '../invitations/routes.ts'

/** Starts a fleet's server, which reports errors in the format of the control API. */
export function serveFleet(init: Parameters<typeof serve>[0], logger: Parameters<typeof serve>[1]) {
  return serve(init, logger, sendProblemResponse)
}
