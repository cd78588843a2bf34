import { existsSync, readFileSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import type { Agent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { AskeeError, createLogger, systemClock, systemTimers } from '@askee/core'
import {
  checkReachability,
  describeExpiry,
  fetchRenewalTime,
  orderCertificate,
  readCertificate,
  reloadCertificate,
  renewCertificate,
  type ServerCheck,
  WebServer,
} from '@askee/server'
import { escapeTerminalText, printNote } from '../../terminal/output.ts'
import { type ServeOptions, serverPath, usesAcme } from './settings.ts'
import { createSite } from './site.ts'

/** Holds the latest certificate error, which `askee serve --check` reads from another process. */
export const CERTIFICATE_ERROR_FILE = 'certificate-error.txt'

/** Each certificate authority has its own file, so that a certificate from a staging service is not used in production. */
function certificateFile(options: ServeOptions): string {
  return serverPath(options, `${options.domain}@${new URL(options.acmeDirectory).hostname}.pem`)
}

/** Whether the first order of a certificate has neither succeeded nor failed yet. */
export function isAwaitingCertificate(options: ServeOptions): boolean {
  return (
    usesAcme(options) &&
    ![certificateFile(options), serverPath(options, CERTIFICATE_ERROR_FILE)].some(existsSync)
  )
}

/**
 * Opens the public port in front of a running agent. Returns a function that closes it.
 * @param onProblem receives what is wrong with the certificate, or undefined once nothing is
 */
export async function startWebsite(
  agent: Agent,
  options: ServeOptions,
  onProblem: (problem?: string) => void,
): Promise<() => void> {
  const { behindProxy } = options
  const [agentPort] = portsOf(agent.mesh.addresses(), /^\/ip4\/127\.0\.0\.1\/tcp\/(\d+)\/ws\//)
  if (agentPort === undefined) throw new AskeeError('server/listen', 'the agent cannot listen on 127.0.0.1')
  const site = createSite(createControlClient(agent.socket), options)
  const logger = createLogger(options.logLevel ?? 'warn')
  const server = new WebServer({ isBehindProxy: behindProxy !== undefined, agentPort, site, logger })
  const [, host, port = 443] = /^\[?(.+?)\]?:(\d+)$/.exec(behindProxy ?? '') ?? []
  await server.listen(Number(port), host)
  const stopping = new AbortController()
  void maintainCertificate(server, options, stopping.signal, onProblem).then(async () => {
    const checks = await checkServer(options, agent.node, agent.mesh.addresses())
    if (!stopping.signal.aborted) printNote(formatChecks(checks))
  })
  return () => {
    stopping.abort()
    server.close()
  }
}

/** Resolves after the first attempt to get a certificate, and continues in the background. */
async function maintainCertificate(
  server: WebServer,
  options: ServeOptions,
  signal: AbortSignal,
  onProblem: (problem?: string) => void,
): Promise<void> {
  const { domain, email, acmeDirectory: directoryUrl, tlsCert, tlsKey } = options
  const attempted = Promise.withResolvers<void>()
  const errorFile = serverPath(options, CERTIFICATE_ERROR_FILE)
  let current: ReturnType<typeof readCertificate> | undefined
  let logged: string | undefined
  const record = (failure?: string): void => {
    const problem =
      [current && describeExpiry(current, systemClock.now()), failure].filter(Boolean).join('; ') || undefined
    if (problem !== undefined && problem !== logged) printNote(`warning: ${escapeTerminalText(problem)}`)
    logged = problem
    onProblem(problem)
    const written = problem === undefined ? rm(errorFile, { force: true }) : writeFile(errorFile, problem)
    // The problem is in the log even if the disk is full.
    attempted.resolve(written.catch(() => undefined))
  }
  const components: Parameters<typeof renewCertificate>[0] = {
    clock: systemClock,
    timers: systemTimers,
    signal,
    onCertificate(certificate) {
      server.setCertificate(certificate)
      current = certificate
      record()
    },
    onError(error) {
      const reason = error.message || String((error as NodeJS.ErrnoException).code)
      const problem =
        error instanceof AskeeError
          ? reason
          : `${reason}. This computer must reach ${new URL(directoryUrl).host}, which must reach port 443 of ${domain}.`
      record(`the certificate was not updated; this is retried: ${problem}`)
    },
  }
  const order = (): ReturnType<typeof orderCertificate> => {
    printNote(`Ordering a certificate for ${domain} from ${new URL(directoryUrl).host}`)
    return orderCertificate({
      domain,
      email,
      directoryUrl,
      accountKeyFile: serverPath(options, 'acme-account.key'),
      setChallenge(challenge) {
        server.challenge = challenge
      },
    })
  }
  // The loops reject only when the server stops.
  if (usesAcme(options))
    renewCertificate(components, domain, certificateFile(options), order, (certificate) =>
      fetchRenewalTime(directoryUrl, certificate),
    ).catch(() => undefined)
  else if (tlsCert !== undefined && tlsKey !== undefined)
    reloadCertificate(components, () => readCertificate(domain, tlsCert, tlsKey)).catch(() => undefined)
  else record()
  return attempted.promise
}

export async function checkServer(
  options: ServeOptions,
  node: string,
  addresses: readonly string[],
): Promise<ServerCheck[]> {
  const checks = await checkReachability(
    options.domain,
    node,
    portsOf(addresses, /^\/\w+\/[^/]+\/tcp\/(\d+)\/p2p\/\w+$/),
  )
  const errorFile = serverPath(options, CERTIFICATE_ERROR_FILE)
  if (!existsSync(errorFile)) return checks
  return [{ name: 'certificate', state: 'failed', text: readFileSync(errorFile, 'utf8') }, ...checks]
}

export function formatChecks(checks: readonly ServerCheck[]): string {
  const lines = checks.map(
    ({ name, state, text }) => `${state.padEnd(8)} ${name}: ${escapeTerminalText(text)}`,
  )
  return [...lines, 'These checks ran on the server, so they may miss a firewall in front of it.'].join('\n')
}

function portsOf(addresses: readonly string[], pattern: RegExp): number[] {
  return [...new Set(addresses.flatMap((address) => pattern.exec(address)?.[1] ?? []))].map(Number)
}
