import { constants } from 'node:fs'
import { access, chmod, lstat, rm, unlink } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname } from 'node:path'
import { windowSchema } from '@askee/client'
import type { Requester } from '@askee/compute'
import { AskeeError, errorText, type Logger, parse, type Random, type Startable } from '@askee/core'
import fastify from 'fastify'
import { type ComplianceRouteParts, complianceRoutes } from '../features/audit/compliance-routes.ts'
import { type AuditRouteParts, auditRoutes } from '../features/audit/routes.ts'
import { programRoutes } from '../features/campaigns/program-routes.ts'
import { campaignRoutes } from '../features/campaigns/routes.ts'
import { type ConsentRouteParts, consentRoutes } from '../features/consents/routes.ts'
import { type DomainRouteParts, domainRoutes } from '../features/domains/routes.ts'
import { type FleetRouteParts, fleetRoutes } from '../features/fleet/routes.ts'
import { type WorkRouteParts, workRoutes } from '../features/governor/routes.ts'
import { type InvitationRouteParts, invitationRoutes } from '../features/invitations/routes.ts'
import { type KeyRouteParts, keyRoutes } from '../features/keys/routes.ts'
import { watchKeys } from '../features/keys/usage-hook.ts'
import { metricsRoutes } from '../features/metrics/routes.ts'
import { type NodeRouteParts, nodeRoutes } from '../features/node/routes.ts'
import { type PersonalityRouteParts, personalityRoutes } from '../features/personality/routes.ts'
import { type RecoveryRouteParts, recoveryRoutes } from '../features/recovery/routes.ts'
import { simulationRoutes } from '../features/simulation/routes.ts'
import { type TrustRouteParts, trustRoutes } from '../features/trust/routes.ts'
import { createBrowserDoor } from './browser-server.ts'
import { problemCode, sendProblem } from './errors.ts'
import { type EventRouteParts, eventRoutes } from './events.ts'
import { openApiRoutes } from './openapi/document.ts'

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
    TrustRouteParts,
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
  watchKeys(server, parts)
  auditRoutes(server, parts)
  complianceRoutes(server, parts)
  campaignRoutes(server, parts)
  programRoutes(server, parts)
  consentRoutes(server, parts)
  keyRoutes(server, parts)
  domainRoutes(server, parts)
  eventRoutes(server, parts)
  fleetRoutes(server, parts)
  invitationRoutes(server, parts)
  metricsRoutes(server, parts)
  nodeRoutes(server, parts, stop)
  openApiRoutes(server)
  personalityRoutes(server, parts)
  recoveryRoutes(server, parts)
  trustRoutes(server, parts)
  workRoutes(server, parts)
  simulationRoutes(server, parts)
  const door = createBrowserDoor(
    { ...parts, handle: (request, response) => server.routing(request, response) },
    parts,
  )
  server.post('/v1/windows', async ({ body }) => ({
    url: await door.invite(parse(body ?? {}, windowSchema).isSeen),
  }))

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
