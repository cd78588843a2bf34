import { constants } from 'node:fs'
import { access, chmod, lstat, rm, unlink, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { AskeeError, errorText, isDiskFull, type Startable } from '@askee/core'
import fastify from 'fastify'
import { KEY_USING_ROUTES } from '../features/keys/usage-monitor.ts'
import { releaseBallast, shrinkBallast } from '../runtime/ballast.ts'
import type { AgentFeature } from '../runtime/feature.ts'
import { AGENT_VERSION } from '../version.ts'
import { createBrowserServer } from './browser-server.ts'
import type { Uses } from './components.ts'
import { sendProblemResponse, toHttpErrorCode } from './errors.ts'
import { registerRoutes } from './register-routes.ts'

/** The default size limit of a JSON request body. */
const MAX_JSON_BYTES = 8 * 1024 * 1024

/**
 * Serves the control API on a unix socket of mode 0600. Only this user can open it, so there is no login.
 * @param features the features whose routes are served. Their handlers receive `components`
 */
export function createControlServer(
  components: Uses<'keyUsage'>,
  socket: string,
  features: readonly AgentFeature[],
): Startable {
  const server = fastify({
    logger: false,
    bodyLimit: MAX_JSON_BYTES,
    forceCloseConnections: true,
    // Fastify would otherwise load its JSON Schema compilers, which take several MiB.
    schemaController: { compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas } },
  })
  server.setErrorHandler((error, request, reply) => {
    const code = toHttpErrorCode(error)
    // Messages can quote the request, including purposes and names. Only an unexpected error's message is logged, because
    // the client does not receive it.
    const unexpected = code === 'control/internal' ? { error: errorText(error) } : {}
    components.logger.warn({ path: request.routeOptions.url, code, ...unexpected }, 'control request failed')
    // The next attempt then has space.
    if (code.endsWith('/not-written') && isDiskFull(error)) shrinkBallast(components.paths.ballast)
    return sendProblemResponse(reply, error)
  })
  server.addHook('preHandler', async ({ method }) => {
    if (method !== 'GET') releaseBallast(components.paths.ballast, 'request')
  })
  server.setNotFoundHandler(({ method, url }, reply) =>
    sendProblemResponse(reply, new AskeeError('control/not-found', `${method} ${url} does not exist`)),
  )
  const browserServer = createBrowserServer(
    { ...components, handle: (request, response) => server.routing(request, response) },
    { runtime: components.paths.runtime },
  )
  let openApi: Record<string, unknown> | undefined
  /** These requests have not used this node's keys. */
  const intercepted = new WeakSet<object>()
  server.addHook('onResponse', async (request, { statusCode }) => {
    const { method, routeOptions } = request
    const use = method === 'POST' && statusCode < 300 ? KEY_USING_ROUTES[routeOptions.url ?? ''] : undefined
    if (use !== undefined && !intercepted.has(request)) components.keyUsage.used(use)
  })
  for (const { intercept } of features) {
    if (intercept === undefined) continue
    server.addHook('preHandler', async (request, reply) => {
      const response = await intercept(components as never, request)
      if (response === undefined) return undefined
      intercepted.add(request)
      return reply.send(response)
    })
  }
  registerRoutes(server, {
    openApi: async () => (openApi ??= (await import('./openapi.ts')).createOpenApiDocument(AGENT_VERSION)),
    openWindow: async ({ body }) => ({ url: await browserServer.invite(body.isSeen) }),
  })
  for (const { routes, handlers: createHandlers } of features) {
    const handlers = createHandlers?.(components as never) ?? {}
    registerRoutes(server, handlers, routes)
    components.directRoutes.add(handlers, routes)
  }

  // A named pipe leaves no trace of a crash, so on Windows an empty file takes the socket's place.
  const marker = process.platform === 'win32' ? join(components.paths.directory, 'control.sock') : socket
  const warn = (error: unknown): void =>
    components.logger.warn({ error: errorText(error) }, 'the crash marker could not be updated')

  return {
    async start(signal) {
      if (process.platform !== 'win32') await removeStaleSocket(socket)
      await server.listen({ path: socket })
      server.server.on('error', (error) =>
        components.logger.warn({ error: errorText(error) }, 'accept failed'),
      )
      // Until now, the umask and the private folder have kept other users out.
      if (process.platform !== 'win32') await chmod(socket, 0o600)
      else await writeFile(marker, '').catch(warn)
      await browserServer.start(signal)
    },
    async stop() {
      await browserServer.stop()
      // Removed first, because a disconnected client checks for the socket to distinguish a clean stop from a crash.
      if (server.server.listening) await rm(marker, { force: true }).catch(warn)
      await server.close()
    },
  }
}

function refuseSchemas(): never {
  throw new Error('routes declare their formats in the route tables of @askee/client')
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
    const text = `${path} exists and is not a socket. It was left unchanged. Choose another path with --control.`
    throw new AskeeError('agent/socket-taken', text, { path })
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
    const text = `an agent already answers at ${path}. Stop it or use another data directory.`
    throw new AskeeError('agent/already-running', text)
  }
}
