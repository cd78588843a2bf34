import { mkdirSync, rmSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { resolve } from 'node:path'
import { hasPublicAddress, isDataDirectoryLocked } from '@askee/agent'
import { findPageAssets } from '@askee/agent/invitation-page'
import { AskeeError, shellQuote, systemClock, systemTimers } from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'
import { parseDomainName } from '@askee/discovery'
import { copyRelease, readCertificate, resolveForwardedHosts } from '@askee/server'
import type { Command } from 'commander'
import { assertNotLockedOut, assertNotRootForOtherUser } from '../../background/owner.ts'
import { optionName, readSavedOptions } from '../../background/saved-options.ts'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { printNote, printResult } from '../../terminal/output.ts'
import { askYes } from '../../terminal/prompt.ts'
import { type AgentCommandOptions, addSavedOptions, runAgent } from '../agent/agent.ts'
import { TAB_ASSETS } from '../agent/tab-assets.ts'
import { createClient } from '../client.ts'
import { assertValidInstallerSource, collectInstallers } from '../invitation-page/installers.ts'
import { defaultDataDirectory } from '../options.ts'
import {
  assertCanInstallService,
  installService,
  isServiceActive,
  SERVICE_NAME,
  startService,
} from './service.ts'
import { loadSettings, type ServeOptions, saveSettings, serverPath, usesAcme } from './settings.ts'
import {
  CERTIFICATE_ERROR_FILE,
  checkServer,
  formatChecks,
  isAwaitingCertificate,
  startWebsite,
} from './website.ts'

/** A server has its own values of these, and does not take them from `askee start`. */
const NETWORK_OPTIONS = ['listen', 'announce', 'network', 'tls-cert', 'tls-key']
const SYSTEM_NAMES = { windows: 'Windows', mac: 'macOS', linux: 'Linux' }
const RELAY_PORT = 4001
const SERVICE_START_TIMEOUT_MS = 5 * MINUTE

export async function runServe(command: Command): Promise<void> {
  loadSettings(command)
  const options = command.opts<ServeOptions>()
  options.domain = parseDomainName(options.domain)
  if (options.check === true) return void (await printChecks(options))
  assertNotRootForOtherUser(options.data, 'A server needs rights that root would lose as that user.')
  await assertNotLockedOut(options.data)
  const saved = readSavedOptions(options.data).filter((word) => !NETWORK_OPTIONS.includes(optionName(word)))
  const words = addSavedOptions(command, saved)
  validate(options)
  if (usesAcme(options) && options.agreeTos !== true) {
    await askForTermsOfService(options)
    command.setOptionValueWithSource('agreeTos', true, 'cli')
  }
  if (options.release !== undefined) await storeRelease(options, options.release)
  if (options.installService === true) {
    await store(command)
    return runAsService(options)
  }
  let certificateProblem: string | undefined
  await runAgent(await toAgentOptions(options), words, {
    domain: options.domain,
    certificateProblem: () => certificateProblem,
    async start(agent) {
      // The agent holds the data directory's lock by now, so these are not the settings of another running server.
      await store(command)
      const stop = await startWebsite(agent, options, (problem) => {
        certificateProblem = problem
      })
      printNextStep(options)
      return stop
    },
  })
}

function validate(options: ServeOptions): void {
  const { domain, tlsCert, tlsKey, behindProxy, installer = [] } = options
  if ((tlsCert === undefined) !== (tlsKey === undefined))
    throw usageError('--tls-cert and --tls-key need each other')
  if (tlsCert !== undefined && behindProxy !== undefined)
    throw usageError(
      '--behind-proxy and --tls-cert exclude each other. To replace the stored settings, add --domain',
    )
  if (tlsCert !== undefined && tlsKey !== undefined) readCertificate(domain, tlsCert, tlsKey)
  installer.forEach(assertValidInstallerSource)
  findPageAssets(TAB_ASSETS)
  if (options.installService === true) assertCanInstallService(options)
}

async function askForTermsOfService(options: ServeOptions): Promise<void> {
  const text = `the certificate comes from ${new URL(options.acmeDirectory).host}, under its terms of service`
  const refusal = usageError(`${text}. Agree with --agree-tos, or use --tls-cert or --behind-proxy`)
  if (!(await askYes(`For ${options.domain}, ${text}. Type yes to agree: `, refusal))) throw refusal
  // An update repeats this command line without a terminal.
  process.argv.push('--agree-tos')
}

async function store(command: Command): Promise<void> {
  const options = command.opts<ServeOptions>()
  mkdirSync(serverPath(options), { recursive: true, mode: 0o700 })
  await saveSettings(command)
  const installers = await collectInstallers(serverPath(options), options.installer ?? [])
  const missing = Object.entries(SYSTEM_NAMES)
    .filter(([name]) => !installers.some(({ system, hasApp }) => system === name && hasApp))
    .map(([, label]) => label)
  if (missing.length > 0)
    printNote(
      `warning: the page has no app for ${missing.join(', ')}. To offer the installers of a release, add --release PLACE`,
    )
}

async function storeRelease(options: ServeOptions, place: string): Promise<void> {
  mkdirSync(serverPath(options), { recursive: true, mode: 0o700 })
  const { version } = await copyRelease(place, serverPath(options, 'installers'), {
    onFile: (name, size) => printNote(`Copying ${name} (${Math.ceil(size / 1e6)} MB)`),
  })
  printNote(`The page offers Askee ${version}. Its files match the release's digests.`)
}

async function toAgentOptions({
  tlsCert: _,
  tlsKey: __,
  ...options
}: ServeOptions): Promise<AgentCommandOptions> {
  const hasIpv6 = Object.values(networkInterfaces())
    .flat()
    .some((one) => one?.family === 'IPv6')
  const hosts = ['/ip4/0.0.0.0', ...(hasIpv6 ? ['/ip6/::'] : [])]
  const { domain, announce = [], listen = hosts.map((host) => `${host}/tcp/${RELAY_PORT}`) } = options
  // A machine in a cloud often has only a private address, to which its public one is forwarded.
  const forwarded =
    options.listen === undefined && !hasPublicAddress() ? await resolveForwardedHosts(domain) : []
  return {
    ...options,
    relay: true,
    listen: [...listen, '/ip4/127.0.0.1/tcp/0/ws'],
    announce: [
      `/dns4/${domain}/tcp/443/tls/ws`,
      ...forwarded.map((host) => `${host}/tcp/${RELAY_PORT}`),
      ...announce,
    ],
  }
}

async function runAsService(options: ServeOptions): Promise<void> {
  installService(options)
  if (isDataDirectoryLocked(options.data))
    throw new AskeeError(
      'agent/already-running',
      `another agent runs in ${options.data}. Stop it, then repeat this command`,
    )
  rmSync(serverPath(options, CERTIFICATE_ERROR_FILE), { force: true })
  startService()
  printNote(`Waiting for the server${usesAcme(options) ? ' and its certificate' : ''}`)
  const deadline = systemClock.monotonic() + SERVICE_START_TIMEOUT_MS
  for (let isReady = false; !isReady;) {
    isReady =
      !isAwaitingCertificate(options) &&
      (await createClient(options)
        .status()
        .then(Boolean, () => false))
    // The public port opens just after the control socket.
    await systemTimers.sleep(SECOND)
    if (!isServiceActive() || systemClock.monotonic() > deadline)
      throw new AskeeError(
        'server/service',
        `the service did not start. Its log has the cause: sudo journalctl -u ${SERVICE_NAME}`,
      )
  }
  if (await printChecks(options)) await printNextStep(options)
  else printNote('The service keeps running. Fix the cause, then repeat this command.')
}

/** Returns whether no check failed. */
async function printChecks(options: ServeOptions): Promise<boolean> {
  const { node, addresses } = await createClient(options)
    .status()
    .catch((error: AskeeError) => {
      if (error.code !== 'client/unreachable') throw error
      throw new AskeeError(
        error.code,
        'the server is not running. Start its service, or: askee serve',
        {},
        { cause: error },
      )
    })
  const checks = await checkServer(options, node, addresses)
  printResult(options, { domain: options.domain, node, checks }, formatChecks(checks))
  const hasFailed = checks.some(({ state }) => state === 'failed')
  if (hasFailed) process.exitCode = EXIT_CODES.failure
  return !hasFailed
}

function printNextStep(options: ServeOptions): void {
  const { domain, data } = options
  const directory = resolve(data) === resolve(defaultDataDirectory()) ? '' : resolve(data)
  const host = shellQuote(`${process.env.USER ?? 'USER'}@${domain}${directory}`)
  printNote(
    [
      `To publish an invitation at https://${domain}/, run one of these on your own computer (askee help researchers/inviting):`,
      `  askee ui --host ${host}    then choose Invite`,
      `  askee invite create --host ${host} --purpose "…"`,
    ].join('\n'),
  )
}
