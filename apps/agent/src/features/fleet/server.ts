import type { TLSSocket } from 'node:tls'
import {
  AskeeError,
  errorText,
  hindranceText,
  type Logger,
  type NodeId,
  parse,
  systemClock,
  systemTimers,
} from '@askee/core'
import { type Identity, signerOf } from '@askee/keys'
import { identityToPem, requestCertificate, toPem } from '@askee/keys/authority'
import fastify from 'fastify'
import { sendProblem } from '../../http/errors.ts'
import { type AuthorityInit, type OpenAuthority, openAuthority, verifyIssued } from '../authority/index.ts'
import { certificateRequestSchema, MAX_POLICY_BYTES, reportSchema } from './documents.ts'
import { openFleet, retryWhileLocked, withIdentity } from './folder.ts'

const HOUR = 3_600_000
/** Lists are valid for a day, and the service's own certificate for three. */
const RENEWAL = 8 * HOUR
const OWN_HOURS = 72

export interface FleetService {
  readonly port: number
  close(): Promise<void>
}

/**
 * Gives machines of a fleet their certificates and its policy, over TLS 1.3 on which both sides show a certificate. A machine without a
 * valid one can only ask for one: with a code, or as one that is known.
 * @throws AskeeError `fleet/none`, `fleet/owner`, `fleet/cannot-listen`
 */
export async function serveFleet(
  init: AuthorityInit & { readonly host: string; readonly port: number },
  logger: Logger,
): Promise<FleetService> {
  const { directory } = init
  const fleet = openFleet(directory)
  const identity = await withIdentity(init, async (service) => service)
  const withAuthority = sharedAuthority(init)
  const own = async () => ({
    key: identityToPem(identity),
    cert: await ownCertificate(init, identity),
    // Who asks is looked at in each request: by root, lists and the folder.
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3' as const,
  })
  const server = fastify({
    https: await own(),
    logger: false,
    bodyLimit: MAX_POLICY_BYTES,
    forceCloseConnections: true,
    connectionTimeout: 30_000,
    requestTimeout: 30_000,
  })
  server.setErrorHandler((error, request, reply) => {
    logger.info({ path: request.routeOptions.url, error: errorText(error) }, 'a machine was refused')
    return sendProblem(reply, error)
  })

  server.post('/v1/certificate', async ({ body }) => {
    const { request, secret } = parse(body, certificateRequestSchema)
    const letIn = (node: NodeId, use: 'look' | 'join'): void => {
      const machine = fleet.machine(node)
      if (machine !== undefined && !machine.removed) return
      if (secret === undefined) throw machine === undefined ? strange() : removed()
      fleet.useCode(Buffer.from(secret, 'hex'), use)
      if (use === 'look') return
      fleet.letIn(node)
      logger.info({ machine: node }, 'a machine has joined')
    }
    // Before the keys are opened, for which a stranger would need nothing but a signature.
    letIn(signerOf(request), 'look')
    const { pem } = await withAuthority((authority) =>
      authority.issue(request, (node) => {
        letIn(node, 'join')
        return ['compute']
      }),
    )
    return { certificate: pem }
  })

  server.post('/v1/check-in', async ({ body, raw }) => {
    const report = parse(body, reportSchema)
    const certificate = (raw.socket as TLSSocket).getPeerCertificate().raw
    if (certificate === undefined) throw strange()
    const { node } = await verifyIssued(directory, toPem(certificate), 'compute')
    const machine = fleet.machine(node)
    if (machine === undefined) throw strange()
    if (machine.removed) throw removed()
    fleet.keepReport(node, report)
    const policy = fleet.policy()
    const isNews = policy !== undefined && policy.policy.number !== report.policy
    return { policy: isNews ? Buffer.from(policy.bytes).toString('base64') : null, at: fleet.movedTo() }
  })

  const { host, port } = init
  await server.listen({ host, port }).catch((cause: unknown) => {
    throw new AskeeError(
      'fleet/cannot-listen',
      `The service cannot listen at ${host}:${port} (${hindranceText(cause)}): another program uses this port, or you cannot bind this address. Choose another with --listen.`,
      {},
      { cause },
    )
  })
  const renewal = systemTimers.every(RENEWAL, () => {
    own().then(
      (context) => server.server.setSecureContext(context),
      (error: unknown) => logger.error({ error: errorText(error) }, 'certificates could not be renewed'),
    )
  })
  const address = server.server.address()
  return {
    port: typeof address === 'object' && address !== null ? address.port : init.port,
    async close() {
      renewal()
      await server.close()
    },
  }
}

/** With lists of today, without which no certificate counts. */
async function ownCertificate(init: AuthorityInit, identity: Identity): Promise<string> {
  const { pem } = await retryWhileLocked(() =>
    openAuthority(init, async (authority) => {
      await authority.publishLists()
      const now = systemClock.now()
      const request = requestCertificate(identity, { capabilities: ['operate'], hours: OWN_HOURS, now })
      return authority.issue(request, ['operate'])
    }),
  )
  return pem
}

/** To open the keys may take a second: whoever asks meanwhile shares that, as after a power cut, when all machines ask at once. */
function sharedAuthority(
  init: AuthorityInit,
): <T>(work: (authority: OpenAuthority) => Promise<T>) => Promise<T> {
  interface Waiting {
    work(authority: OpenAuthority): Promise<void>
    fail(error: unknown): void
  }
  const waiting: Waiting[] = []
  let isOpen = false
  const serve = async (): Promise<void> => {
    if (isOpen) return
    isOpen = true
    try {
      await retryWhileLocked(() =>
        openAuthority(init, async (authority) => {
          for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
            await next.work(authority)
        }),
      )
    } catch (error) {
      for (const one of waiting.splice(0)) one.fail(error)
    } finally {
      isOpen = false
    }
    if (waiting.length > 0) await serve()
  }
  return (work) =>
    new Promise((resolve, fail) => {
      waiting.push({ fail, work: (authority) => work(authority).then(resolve, fail) })
      void serve()
    })
}

function strange(): AskeeError {
  return new AskeeError('fleet/unknown-machine', 'This machine is not in the fleet. Join with a code.')
}

function removed(): AskeeError {
  return new AskeeError('fleet/removed', 'The operator took this machine out of the fleet.')
}
