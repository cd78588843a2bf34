import type { TLSSocket } from 'node:tls'
import {
  AskeeError,
  errorText,
  fileErrorReason,
  type Logger,
  type NodeId,
  parse,
  systemClock,
  systemTimers,
} from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { type Identity, readDocumentSigner } from '@askee/keys'
import { createCertificateRequest, identityToPem, toPem } from '@askee/keys/authority'
import fastify, { type FastifyReply } from 'fastify'
import {
  type AuthorityInit,
  openAuthority,
  readAuthorityValidity,
  renewIntermediate,
  type UnlockedAuthority,
  verifyIssuedCertificate,
} from './authority/index.ts'
import {
  certificateRequestSchema,
  codeCheckSchema,
  MAX_POLICY_BYTES,
  machineReportSchema,
} from './documents.ts'
import { listFleetExpiries } from './expiries.ts'
import { openFleetFolder, retryWhileLocked, withServerIdentity } from './folder.ts'
import { findRunningCopy, hasApplied } from './machine-status.ts'

/** How often the server renews its revocation lists (valid for one day) and its certificate (valid for three days). */
const RENEWAL_INTERVAL = 8 * HOUR
const CERTIFICATE_HOURS = 72
/** How long before its expiry the intermediate, which is valid for a year, is replaced. */
const INTERMEDIATE_RENEWAL_LEAD = 30 * DAY

export interface RunningFleetServer {
  readonly port: number
  close(): Promise<void>
}

/**
 * Serves certificates and the policy to a fleet's machines over mutual TLS 1.3. A machine without a valid certificate
 * can do nothing but request a certificate, for which it needs a join code or an earlier registration.
 * @throws AskeeError `fleet/none`, `fleet/owner`, `fleet/cannot-listen`
 */
export async function serveFleet(
  init: AuthorityInit & { readonly host: string; readonly port: number },
  logger: Logger,
  sendProblem: (reply: FastifyReply, error: unknown) => FastifyReply,
): Promise<RunningFleetServer> {
  const { directory } = init
  const fleet = openFleetFolder(directory)
  const identity = await withServerIdentity(init, async (service) => service)
  const withAuthority = sharedAuthority(init)
  const tlsOptions = async () => ({
    key: identityToPem(identity),
    cert: await renewExpiring(init, logger).then(() => issueServerCertificate(init, identity)),
    // Each request checks the client against the root, the revocation lists and the registered machines.
    requestCert: true,
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3' as const,
  })
  const server = fastify({
    https: await tlsOptions(),
    logger: false,
    bodyLimit: MAX_POLICY_BYTES,
    forceCloseConnections: true,
    connectionTimeout: 30_000,
    requestTimeout: 30_000,
    // The bundle omits Fastify's JSON Schema compilers, which Fastify would otherwise load.
    schemaController: { compilersFactory: { buildValidator: refuseSchemas, buildSerializer: refuseSchemas } },
  })
  server.setErrorHandler((error, request, reply) => {
    logger.info({ path: request.routeOptions.url, error: errorText(error) }, 'a computer was refused')
    return sendProblem(reply, error)
  })

  server.post('/v1/certificate', async ({ body }) => {
    const { request, secret } = parse(body, certificateRequestSchema)
    const admit = (node: NodeId, use: 'look' | 'join'): void => {
      const machine = fleet.machine(node)
      if (machine !== undefined && !machine.removed) return
      if (secret === undefined) throw machine === undefined ? unknownMachine() : removedMachine()
      fleet.useCode(Buffer.from(secret, 'hex'), use)
      if (use === 'look') return
      fleet.letIn(node)
      logger.info({ machine: node }, 'a computer has joined')
    }
    // Check before unlocking the keys, or anyone could trigger that expensive step with a signed request.
    admit(readDocumentSigner(request), 'look')
    const { pem } = await withAuthority((authority) =>
      authority.issue(request, (node) => {
        admit(node, 'join')
        return ['compute']
      }),
    )
    return { certificate: pem }
  })

  server.post('/v1/check-in', async ({ body, raw }) => {
    const report = parse(body, machineReportSchema)
    const certificate = (raw.socket as TLSSocket).getPeerCertificate().raw
    if (certificate === undefined) throw unknownMachine()
    const { node } = await verifyIssuedCertificate(directory, toPem(certificate), 'compute')
    const machine = fleet.machine(node)
    if (machine === undefined) throw unknownMachine()
    if (machine.removed) throw removedMachine()
    const copyOn = findRunningCopy(machine, report, systemClock.now())
    const copy = copyOn === undefined ? machine.copy : { hosts: [report.host, copyOn], at: systemClock.now() }
    fleet.keepReport(node, report, copy)
    const policy = fleet.policy()
    const isNewPolicy = policy !== undefined && !hasApplied(report, policy.policy)
    const alert = fleet.alert()
    const isNewAlert = alert !== undefined && alert.alert.at > (report.alertAt ?? 0)
    const dismissed = report.hasAlarm ? fleet.dismissals() : undefined
    return {
      dismissals: dismissed && Buffer.from(dismissed.bytes).toString('base64'),
      policy: isNewPolicy ? Buffer.from(policy.bytes).toString('base64') : null,
      alert: isNewAlert ? Buffer.from(alert.bytes).toString('base64') : undefined,
      at: fleet.movedTo(),
      copyOn,
    }
  })

  server.post('/v1/code', async ({ body }) => {
    fleet.useCode(Buffer.from(parse(body, codeCheckSchema).secret, 'hex'), 'look')
    return {}
  })

  const { host, port } = init
  await server.listen({ host, port }).catch((cause: unknown) => {
    const message = `The service cannot listen at ${host}:${port} (${fileErrorReason(cause)}): another program uses this port, or you cannot bind this address. Choose another with --listen.`
    throw new AskeeError('fleet/cannot-listen', message, {}, { cause })
  })
  server.server.on('error', (error) => logger.warn({ error: errorText(error) }, 'accept failed'))
  const stopRenewing = systemTimers.every(RENEWAL_INTERVAL, () => {
    tlsOptions().then(
      (context) => server.server.setSecureContext(context),
      (error: unknown) => logger.error({ error: errorText(error) }, 'certificates could not be renewed'),
    )
  })
  const address = server.server.address()
  return {
    port: typeof address === 'object' && address !== null ? address.port : init.port,
    async close() {
      stopRenewing()
      await server.close()
    },
  }
}

function refuseSchemas(): never {
  throw new TypeError('routes parse their input with zod')
}

/** Replaces the intermediate when it is due, and logs the expiries that need the operator. Never rejects. */
async function renewExpiring(init: AuthorityInit, logger: Logger): Promise<void> {
  const now = systemClock.now()
  try {
    const { intermediate } = await readAuthorityValidity(init.directory)
    if (intermediate.until - now < INTERMEDIATE_RENEWAL_LEAD) {
      const { name } = await retryWhileLocked(() => renewIntermediate(init))
      logger.info({ name }, 'the intermediate certificate was renewed')
    }
  } catch (error) {
    logger.error({ error: errorText(error) }, 'the intermediate certificate could not be renewed')
  }
  try {
    for (const text of await listFleetExpiries(init.directory, now)) logger.warn({}, text)
  } catch (error) {
    logger.warn({ error: errorText(error) }, 'the upcoming expiries could not be listed')
  }
}

/** Issues the server's TLS certificate, and publishes the fresh revocation lists that verification requires. */
async function issueServerCertificate(init: AuthorityInit, identity: Identity): Promise<string> {
  const { pem } = await retryWhileLocked(() =>
    openAuthority(init, async (authority) => {
      await authority.publishLists()
      const now = systemClock.now()
      const request = createCertificateRequest(identity, {
        capabilities: ['operate'],
        hours: CERTIFICATE_HOURS,
        now,
      })
      return authority.issue(request, ['operate'])
    }),
  )
  return pem
}

/**
 * Returns a function that unlocks the certificate authority and passes it to a callback. Concurrent calls share one unlocked
 * authority, because unlocking may take a second and, after a power failure, all machines request certificates at once.
 */
function sharedAuthority(
  init: AuthorityInit,
): <T>(work: (authority: UnlockedAuthority) => Promise<T>) => Promise<T> {
  const waiting: { work(authority: UnlockedAuthority): Promise<void>; fail(error: unknown): void }[] = []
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

function unknownMachine(): AskeeError {
  return new AskeeError('fleet/unknown-machine', 'This computer is not in the fleet. Join with a code.')
}

function removedMachine(): AskeeError {
  return new AskeeError('fleet/removed', 'The operator took this computer out of the fleet.')
}
