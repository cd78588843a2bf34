import { constants } from 'node:fs'
import { access, chmod, lstat, rm, unlink } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import type { Routes } from '@askee/client'
import type { Requester } from '@askee/compute'
import { AskeeError, errorText, type Logger, type Random, type Startable } from '@askee/core'
import fastify from 'fastify'
import { type ComplianceRouteParts, complianceHandlers } from '../features/audit/compliance-routes.ts'
import { type AuditRouteParts, auditHandlers } from '../features/audit/routes.ts'
import { type BehaviorRouteParts, behaviorHandlers } from '../features/behavior/routes.ts'
import { campaignHandlers } from '../features/campaigns/routes.ts'
import { type ConsentRouteParts, consentHandlers } from '../features/consents/routes.ts'
import { type DomainRouteParts, domainHandlers } from '../features/domains/routes.ts'
import { type FleetRouteParts, fleetHandlers } from '../features/fleet/routes.ts'
import { type WorkRouteParts, workHandlers } from '../features/governor/routes.ts'
import { type InvitationRouteParts, invitationHandlers } from '../features/invitations/routes.ts'
import { type JobRouteParts, jobHandlers } from '../features/jobs/routes.ts'
import { type KeyRouteParts, keyHandlers } from '../features/keys/routes.ts'
import { reportKeyUsage } from '../features/keys/usage-hook.ts'
import { metricsHandler } from '../features/metrics/routes.ts'
import { type NodeRouteParts, nodeHandlers } from '../features/node/routes.ts'
import { type PersonalityRouteParts, personalityHandlers } from '../features/personality/routes.ts'
import { type ProgressRouteParts, progressHandlers } from '../features/progress/routes.ts'
import { type RecoveryRouteParts, recoveryHandlers } from '../features/recovery/routes.ts'
import { simulationHandlers } from '../features/simulation/routes.ts'
import { type TrustRouteParts, trustHandlers } from '../features/trust/routes.ts'
import { type UpdateRouteParts, updateHandlers } from '../features/updates/routes.ts'
import { createBrowserServer } from './browser-server.ts'
import { problemCode, sendProblem } from './errors.ts'
import { type EventRouteParts, eventsHandler } from './events.ts'
import { openApiDocument } from './openapi.ts'
import { type Handlers, registerRoutes } from './register-routes.ts'

/** The default size limit of a JSON request body. */
const MAX_JSON_BYTES = 8 * 1024 * 1024

/** Whether a client asked the agent to stop or to restart. */
export type StopRequest = 'stop' | 'restart'

export interface ControlServerParts
  extends NodeRouteParts,
    ConsentRouteParts,
    AuditRouteParts,
    ComplianceRouteParts,
    DomainRouteParts,
    EventRouteParts,
    FleetRouteParts,
    InvitationRouteParts,
    JobRouteParts,
    KeyRouteParts,
    PersonalityRouteParts,
    ProgressRouteParts,
    RecoveryRouteParts,
    BehaviorRouteParts,
    TrustRouteParts,
    UpdateRouteParts,
    WorkRouteParts {
  readonly requester: Requester
  readonly random: Random
  readonly logger: Logger
  /** The path of the file that stores browser sessions. */
  readonly runtime: string
  readonly simulator?: readonly string[] | undefined
}

/**
 * Serves the control API on a unix socket of mode 0600. Only this user can open it, so there is no login.
 * @param stop called when a client asks the agent to stop or restart
 */
export function createControlServer(
  parts: ControlServerParts,
  socket: string,
  stop: (request: StopRequest) => void,
): Startable {
  const server = fastify({ logger: false, bodyLimit: MAX_JSON_BYTES, forceCloseConnections: true })
  server.setErrorHandler((error, request, reply) => {
    const code = problemCode(error)
    // Messages can quote the request, including purposes and names. Only an unexpected error's message is logged, because
    // the client does not receive it.
    const unexpected = code === 'control/internal' ? { error: errorText(error) } : {}
    parts.logger.warn({ path: request.routeOptions.url, code, ...unexpected }, 'control request failed')
    return sendProblem(reply, error)
  })
  server.setNotFoundHandler((request, reply) =>
    sendProblem(
      reply,
      new AskeeError('control/not-found', `${request.method} ${request.url} does not exist`),
    ),
  )
  const browserServer = createBrowserServer(
    { ...parts, handle: (request, response) => server.routing(request, response) },
    parts,
  )
  let openApi: Record<string, unknown> | undefined
  // The type makes a route without a handler a compile error.
  const handlers: Handlers<Routes> = {
    ...auditHandlers(parts),
    ...complianceHandlers(parts),
    ...behaviorHandlers(parts),
    ...campaignHandlers(parts),
    ...consentHandlers(parts),
    ...domainHandlers(parts),
    ...fleetHandlers(parts),
    ...invitationHandlers(parts),
    ...jobHandlers(parts),
    ...keyHandlers(parts),
    ...personalityHandlers(parts),
    ...progressHandlers(parts),
    ...recoveryHandlers(parts),
    ...simulationHandlers(parts),
    ...trustHandlers(parts),
    ...updateHandlers(parts),
    ...workHandlers(parts),
    ...nodeHandlers(parts, stop),
    events: eventsHandler(parts),
    metrics: metricsHandler(parts),
    openApi: () => (openApi ??= openApiDocument(parts.version)),
    openWindow: async ({ body }) => ({ url: await browserServer.invite(body.isSeen) }),
  }
  reportKeyUsage(server, parts)
  registerRoutes(server, handlers)

  return {
    async start(signal) {
      if (process.platform !== 'win32') await removeStaleSocket(socket)
      await server.listen({ path: socket })
      // Until now, the umask and the private folder have kept other users out.
      if (process.platform !== 'win32') await chmod(socket, 0o600)
      await browserServer.start(signal)
    },
    async stop() {
      await browserServer.stop()
      // Removed first, because a disconnected client checks for the socket to distinguish a clean stop from a crash.
      if (process.platform !== 'win32' && server.server.listening) await rm(socket, { force: true })
      await server.close()
    },
  }
}

/**
 * Removes a socket file that a killed agent left behind. Only a refused connection proves that the socket is stale: an
 * overloaded agent can fail a connection in other ways.
 */
async function removeStaleSocket(path: string): Promise<void> {
  // Checked here because `listen` reports a missing folder as a permission error.
  await access(dirname(path), constants.W_OK)
  const found = await lstat(path).catch(() => undefined)
  if (found === undefined) return
  if (!found.isSocket()) {
    throw new AskeeError(
      'agent/socket-taken',
      `${path} exists and is not a socket. It was left unchanged. Choose another path with --control.`,
      { path },
    )
  }
  const refusal = await new Promise<string | undefined>((resolve) => {
    const probe = connect(path)
    probe.once('connect', () => {
      probe.destroy()
      resolve(undefined)
    })
    probe.once('error', (error: NodeJS.ErrnoException) => resolve(error.code))
  })
  if (refusal === 'ECONNREFUSED') await unlink(path)
  else if (refusal !== 'ENOENT') {
    throw new AskeeError(
      'agent/already-running',
      `an agent already answers at ${path}. Stop it or use another data directory.`,
    )
  }
}
