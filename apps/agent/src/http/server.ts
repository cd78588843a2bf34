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
import { type KeyRouteParts, keyHandlers } from '../features/keys/routes.ts'
import { watchKeys } from '../features/keys/usage-hook.ts'
import { metricsHandler } from '../features/metrics/routes.ts'
import { type NodeRouteParts, nodeHandlers } from '../features/node/routes.ts'
import { type PersonalityRouteParts, personalityHandlers } from '../features/personality/routes.ts'
import { type RecoveryRouteParts, recoveryHandlers } from '../features/recovery/routes.ts'
import { simulationHandlers } from '../features/simulation/routes.ts'
import { type TrustRouteParts, trustHandlers } from '../features/trust/routes.ts'
import { type UpdateRouteParts, updateHandlers } from '../features/updates/routes.ts'
import { createBrowserDoor } from './browser-server.ts'
import { problemCode, sendProblem } from './errors.ts'
import { type EventRouteParts, eventsHandler } from './events.ts'
import { openApiDocument } from './openapi.ts'
import { type Handlers, registerRoutes } from './register-routes.ts'

/** Largest JSON body: a campaign of 100,000 inputs names 64 characters for each. */
const MAX_JSON_BYTES = 8 * 1024 * 1024

/** What a client asked for: the end, or another start. */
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
    KeyRouteParts,
    PersonalityRouteParts,
    RecoveryRouteParts,
    BehaviorRouteParts,
    TrustRouteParts,
    UpdateRouteParts,
    WorkRouteParts {
  readonly requester: Requester
  readonly random: Random
  readonly logger: Logger
  /** Who is logged in with a browser, and where. */
  readonly runtime: string
  readonly simulator?: readonly string[] | undefined
}

/**
 * The control API on a unix socket of mode 0600: who may open it is this user, so no further login is asked.
 * @param stop called when a client asks the agent to stop
 */
export function createControlServer(
  parts: ControlServerParts,
  socket: string,
  stop: (request: StopRequest) => void,
): Startable {
  const server = fastify({ logger: false, bodyLimit: MAX_JSON_BYTES, forceCloseConnections: true })
  server.setErrorHandler((error, request, reply) => {
    const code = problemCode(error)
    // Texts name what was sent, purposes and people among it. An unforeseen one is told to nobody else.
    const unforeseen = code === 'control/internal' ? { error: errorText(error) } : {}
    parts.logger.warn({ path: request.routeOptions.url, code, ...unforeseen }, 'control request failed')
    return sendProblem(reply, error)
  })
  server.setNotFoundHandler((request, reply) =>
    sendProblem(
      reply,
      new AskeeError('control/not-found', `${request.method} ${request.url} does not exist`),
    ),
  )
  const door = createBrowserDoor(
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
    ...keyHandlers(parts),
    ...personalityHandlers(parts),
    ...recoveryHandlers(parts),
    ...simulationHandlers(parts),
    ...trustHandlers(parts),
    ...updateHandlers(parts),
    ...workHandlers(parts),
    ...nodeHandlers(parts, stop),
    events: eventsHandler(parts),
    metrics: metricsHandler(parts),
    openApi: () => (openApi ??= openApiDocument(parts.version)),
    openWindow: async ({ body }) => ({ url: await door.invite(body.isSeen) }),
  }
  watchKeys(server, parts)
  registerRoutes(server, handlers)

  return {
    async start(signal) {
      if (process.platform !== 'win32') await clearPlace(socket)
      await server.listen({ path: socket })
      // Until then the mask of the process keeps others out, and the folder, which is this user's alone.
      if (process.platform !== 'win32') await chmod(socket, 0o600)
      await door.start(signal)
    },
    async stop() {
      await door.stop()
      // First: who loses the connection looks there whether the agent ended in order.
      if (process.platform !== 'win32' && server.server.listening) await rm(socket, { force: true })
      await server.close()
    },
  }
}

/**
 * A socket file outlives kill -9 of its agent: it is removed when nobody listens at it. Nothing else is, and not where it only seems
 * so: an agent with too much to do takes no connection for a moment either.
 */
async function clearPlace(path: string): Promise<void> {
  // Node calls a folder that is not there a missing permission when it is to listen in it.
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
