import { createPrivateKey, X509Certificate } from 'node:crypto'
import { flushCompileCache } from 'node:module'
import { isIP } from 'node:net'
import { constants } from 'node:os'
import { fileURLToPath } from 'node:url'
import type { Agent, AgentInit } from '@askee/agent'
import { explainSilence, findAgentProcess } from '@askee/client'
import { AskeeError, stunServerSchema } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { detectInstallation, findTufRoot } from '@askee/updates/install'
import { Command, InvalidArgumentError, Option } from 'commander'
import { runAsOwner } from '../../background/owner.ts'
import { announcePresence, writesAgentLog } from '../../background/presence.ts'
import {
  applySavedOptions,
  formatOptions,
  listOptions,
  type OptionWords,
  readSavedOptions,
} from '../../background/saved-options.ts'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { followAgentLoad, tuneGarbageCollection } from '../../garbage-collection.ts'
import { tailorTo } from '../../terminal/details.ts'
import { printHint } from '../../terminal/hints.ts'
import {
  ignoreStdoutFailures,
  type JsonOption,
  printJson,
  printNote,
  printToStdout,
} from '../../terminal/output.ts'
import { restartAgent } from '../../update/restart.ts'
import {
  createDecimalParser,
  createExecutorOption,
  createIntegerParser,
  createMultiaddrParser,
  createNetworkKindOption,
  defaultDataDirectory,
} from '../options.ts'
import {
  addDeviceKeyOptions,
  type DeviceKeyOptions,
  PASSPHRASE_FILE_HELP,
  toDeviceKeyChoice,
} from './device-key.ts'
import { TAB_ASSETS } from './tab-assets.ts'

export interface AgentCommandOptions extends DeviceKeyOptions, NetworkOptions, JsonOption {
  data: string
  bootstrap?: string[]
  stun?: string
  control?: string
  network: 'local' | 'public'
  mdns: boolean
  relay?: boolean
  maxConnections?: number
  unattended?: boolean
  slots?: number
  refereeCpus?: number
  storageGb: number
  executor: ExecutorPolicy
  behavior: 'watch' | 'enforce' | 'off'
  fleetCodeFile?: string
  logLevel?: AgentInit['logLevel']
  lifeline?: boolean
  try?: string
}

export function createAgentCommand(): Command {
  return addAgentOptions(new Command('agent'))
    .description('run Askee in this terminal; it computes for nobody until you grant a consent')
    .action(async (options: AgentCommandOptions, command: Command) => {
      await runAsOwner(options.data, options)
      const words = addSavedOptions(command, readSavedOptions(options.data))
      await runAgent(command.opts(), words)
    })
}

/** Applies and prints the saved options that the command line does not override. Returns all options in force. */
export function addSavedOptions(command: Command, saved: OptionWords): OptionWords {
  applySavedOptions(command, saved)
  const applied = listOptions(command, 'config')
  if (applied.length > 0) printNote(`Saved options: ${formatOptions(applied).join(' ')}`)
  return [...applied, ...listOptions(command, 'cli')]
}

export function addAgentOptions(command: Command): Command {
  return addNetworkOptions(addDeviceKeyOptions(command))
    .option('--data <directory>', 'keys, consents, journal and blocks', defaultDataDirectory())
    .option(
      '--listen <multiaddr>',
      'address to listen on, repeatable (default: any port on all interfaces)',
      createMultiaddrParser('/ip4/0.0.0.0/tcp/4001'),
    )
    .option(
      '--bootstrap <multiaddr>',
      'first peer to connect to, ending in /p2p/<id>; repeatable',
      createMultiaddrParser('/ip4/192.0.2.1/tcp/4001/p2p/12D3KooW…, as its agent prints'),
    )
    .option(
      '--stun <host:port>',
      'STUN server, for a relay that is not an Askee agent; your invitations name it',
      parseStunServer,
    )
    .option(
      '--control <socket>',
      'unix socket of the control API (default: control.sock in the data directory)',
    )
    .addOption(createNetworkKindOption())
    .option('--no-mdns', 'do not look for peers on the local network')
    .option('--relay', 'help computers behind routers reach each other; needs a public address')
    .option(
      '--max-connections <count>',
      "peers connected at once (default: as many as this computer's memory and file descriptors allow)",
      createIntegerParser(1, 1_000_000),
    )
    .option(
      '--unattended',
      'nobody uses this computer: do not check whether a person or other programs need it (also: ASKEE_UNATTENDED=1)',
    )
    .option(
      '--slots <count>',
      'tasks run at once (default: one for each processor that the rules allow, as far as half of the memory permits)',
      createIntegerParser(1, 256),
    )
    .option(
      '--referee-cpus <count>',
      'processors that check the results of your own jobs (default: half of them, but at least two)',
      createIntegerParser(1, 256),
    )
    .option(
      '--storage-gb <size>',
      'disk space for the programs and data of tasks, and the results of your jobs',
      createDecimalParser(0.01, 100_000),
      10,
    )
    .addOption(createExecutorOption())
    .addOption(
      new Option(
        '--behavior <policy>',
        "detect impostors that have a partner computer's keys but behave differently: watch reports them, enforce also ends their conversations (askee help operators/behavior)",
      )
        .choices(['watch', 'enforce', 'off'])
        .default('watch'),
    )
    .option('--passphrase-file <path>', PASSPHRASE_FILE_HELP)
    .option(
      '--fleet-code-file <path>',
      'file with a fleet code; the agent joins that fleet without asking (askee help operators/operators)',
    )
    .addOption(
      new Option(
        '--log-level <level>',
        'lowest level logged (default: info, or warn on a terminal and in agent.log)',
      ).choices(['debug', 'info', 'warn', 'error', 'silent']),
    )
    .addOption(new Option('--lifeline', 'stop when standard input closes').hideHelp())
    .addOption(new Option('--try <copy>', 'only open a copy of the data directory, then exit').hideHelp())
    .option('--json', 'when ready, print one object with the id, addresses and socket')
}

/** How the agent starts `askee simulate` and `update`. `update` needs the keys that verify releases. */
function helperCommands(
  data: string,
  program?: string,
): Pick<AgentInit, 'inputWatcher' | 'practiceProgram' | 'simulator' | 'updater'> {
  if (program === undefined) return {}
  const command = (name: string): [string, string, string] => [process.execPath, program, name]
  const hasRoot = program !== '' && findTufRoot(detectInstallation(program).command, data) !== undefined
  return {
    inputWatcher: fileURLToPath(new URL('../../../bin/freezer.js', import.meta.url)),
    practiceProgram: fileURLToPath(new URL('../../../bin/practice.js', import.meta.url)),
    simulator: command('simulate'),
    ...(hasRoot && { updater: command('update') }),
  }
}

/** Whether `--unattended` or `ASKEE_UNATTENDED` is set. An empty value, `0`, `no`, `off` and `false` count as unset. */
export function isUnattended({ unattended }: { unattended?: boolean }, variable = ''): boolean {
  return unattended === true || !/^(?:|0|no|off|false)$/i.test(variable.trim())
}

/** The website that `askee serve` puts in front of its agent. */
interface Website {
  readonly domain: string
  readonly certificateProblem: () => string | undefined
  /** Returns a function that stops the website. */
  start(agent: Agent): Promise<() => void>
}

/** @param words `options` as the status shows them */
export async function runAgent(
  options: AgentCommandOptions,
  words: OptionWords,
  website?: Website,
): Promise<void> {
  tuneGarbageCollection()
  ignoreStdoutFailures()
  // Files of the agent are private to its user.
  process.umask(0o077)
  const lifeline = options.lifeline === true ? process.stdin : undefined
  const stopping = createStopSignal(lifeline)
  const network = await loadNetworkConfig(options)
  const deviceKey = toDeviceKeyChoice(options, '--passphrase-file')
  const setPhase =
    options.try === undefined ? announcePresence(options, website ? 'serve' : 'agent') : undefined
  const { DEFAULT_AGENT_INIT, hasPublicAddress, startAgent, checkDataCompatibility } = await import(
    '@askee/agent'
  )
  const init: AgentInit = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: options.data,
    listen: options.listen ?? DEFAULT_AGENT_INIT.listen,
    ...network,
    ...(website && { domain: website.domain, certificateProblem: website.certificateProblem }),
    tabAssets: TAB_ASSETS,
    bootstrap: options.bootstrap ?? [],
    stun: options.stun,
    ...(options.control === undefined ? {} : { controlSocket: options.control }),
    network: options.network,
    localDiscovery: options.mdns ? 'mdns' : 'off',
    relay: options.relay === true ? 'on' : 'off',
    maxConnections: options.maxConnections,
    slots: options.slots ?? 'by-rules',
    refereeCpus: options.refereeCpus,
    signals: isUnattended(options, process.env.ASKEE_UNATTENDED) ? 'none' : 'watch',
    storageBytes: Math.round(options.storageGb * 1e9),
    executor: options.executor,
    behavior: options.behavior,
    deviceKey,
    options: words,
    logLevel: options.logLevel ?? (process.stderr.isTTY || writesAgentLog(options.data) ? 'warn' : 'info'),
    ...(options.fleetCodeFile === undefined ? {} : { fleetCodeFile: options.fleetCodeFile }),
    ...helperCommands(options.data, process.argv[1]),
  }
  if (options.try !== undefined) {
    await checkDataCompatibility(init, options.try)
    process.exit()
  }
  let agent: Agent
  try {
    agent = await startAgent(init, {}, stopping)
  } catch (error) {
    const holder = findAgentProcess(options.data)
    if (holder?.state === 'suspended')
      return rethrowAndExit(new AskeeError('store/in-use', explainSilence(holder)))
    if (!stopping.aborted) return rethrowAndExit(error)
    printNote('stopped before it was ready')
    // The stop was requested, so this is a success.
    process.exit(EXIT_CODES.ok)
  }
  setPhase?.('running')
  const stopWebsite = await website?.start(agent).catch(async (error: unknown) => {
    await agent.stop().catch(() => undefined)
    return rethrowAndExit(error)
  })
  followAgentLoad(agent)
  // Node writes its compile cache only at exit, but agents that start beside this one can use it now.
  flushCompileCache()
  for (const problem of agent.listenProblems ?? [])
    printNote(`warning: ${problem} Choose another address with --listen.`)
  if (options.json === true) {
    printJson({ node: agent.node, addresses: agent.mesh.addresses(), socket: agent.socket })
  } else {
    const lines = [`node ${agent.node}`, agent.mesh.addresses().join('\n'), `control socket ${agent.socket}`]
    printToStdout(tailorTo('stdout', lines.join('\n')))
    if (process.stderr.isTTY)
      printHint('\nThe agent is ready. Ctrl-C stops it. In another terminal, askee why says what it does.')
  }
  const isOnLoopback = init.listen.every((address) => /^\/(ip4\/127\.|ip6\/::1\/)/.test(address))
  if (init.network === 'public' && init.relay === 'off' && !isOnLoopback && hasPublicAddress()) {
    printNote(
      'this computer has a public address: with --relay it helps others behind routers reach each other',
    )
  }
  const request = await waitForStop(agent.stopRequested, lifeline, stopping)
  setPhase?.(request === 'restart' ? 'starting' : 'stopping')
  if (stopping.aborted && writesAgentLog(options.data)) printNote((stopping.reason as Error).message)
  await agent.stop().catch(rethrowAndExit)
  stopWebsite?.()
  if (request === 'restart') await restartAgent(options.data, stopping)
  // libp2p leaves timers that would keep the process alive for two more seconds.
  process.exit()
}

/** Rethrows `error` to be reported, then exits: a failed start or stop can leave open handles that block the next agent. */
function rethrowAndExit(error: unknown): never {
  setImmediate(() => process.exit())
  throw error
}

/** A second one of these kills the process. */
const INSISTING_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGBREAK']
/**
 * The other signals that would end the process. They may come repeatedly: both a terminal and its shell send SIGHUP. Those
 * that report a fault of the process, such as SIGSEGV and SIGABRT, cannot be handled safely.
 */
const OTHER_SIGNALS = 'SIGHUP SIGUSR2 SIGALRM SIGVTALRM SIGPROF SIGXCPU SIGPWR SIGSTKFLT SIGPOLL'.split(' ')

/** Aborts on a signal that would end the process, or at the end of `lifeline` (stdin), even during start-up. */
export function createStopSignal(lifeline?: NodeJS.ReadStream): AbortSignal {
  const stopping = new AbortController()
  const stop = (cause: string) => (): void =>
    stopping.abort(new AskeeError('cli/stopped', `told to stop by ${cause}`))
  // V8's profiler samples with SIGPROF, and Node's diagnostic options use SIGUSR2.
  const isDiagnosed = /--\S*(?:prof|inspect|-signal)/.test(`${process.execArgv} ${process.env.NODE_OPTIONS}`)
  const isFree = (name: string): boolean =>
    name in constants.signals && !(isDiagnosed && /PROF|USR2/.test(name))
  for (const name of INSISTING_SIGNALS.filter(isFree)) process.once(name, stop(name))
  for (const name of OTHER_SIGNALS.filter(isFree)) process.on(name, stop(name))
  lifeline?.once('end', stop('its parent')).once('error', stop('its parent')).resume()
  return stopping.signal
}

/** Resolves when a signal or a client of the control API requests a stop or restart. */
export async function waitForStop(
  stopRequested: Agent['stopRequested'],
  lifeline?: NodeJS.ReadStream,
  stopping: AbortSignal = createStopSignal(lifeline),
): Promise<'stop' | 'restart'> {
  const request = await new Promise<'stop' | 'restart'>((resolve) => {
    stopping.addEventListener('abort', () => resolve('stop'), { once: true })
    if (stopping.aborted) resolve('stop')
    void stopRequested.then(resolve)
  })
  // An open pipe would keep the process alive after its agent.
  if (request === 'stop') lifeline?.destroy()
  return request
}

export interface NetworkOptions {
  listen?: string[]
  announce?: string[]
  tlsCert?: string
  tlsKey?: string
}

/** Adds the options for announcing a public address and for listening with TLS. */
function addNetworkOptions(command: Command): Command {
  return command
    .option(
      '--announce <multiaddr>',
      'public address of a reverse proxy or forwarded port that leads here; repeatable',
      announced,
    )
    .option('--tls-cert <file>', 'certificate chain (PEM) for a --listen address that ends in /tls/ws')
    .option('--tls-key <file>', 'private key (PEM) of that certificate')
}

/** The agent's configuration for these options. @throws AskeeError `cli/usage` if a TLS listener has no usable certificate */
async function loadNetworkConfig(options: NetworkOptions): Promise<Pick<AgentInit, 'announce' | 'tls'>> {
  const { listen = [], announce = [], tlsCert, tlsKey } = options
  const secure = listen.find((address) => /\/(tls\/ws|wss)$/.test(address))
  if (secure === undefined) {
    if (tlsCert === undefined && tlsKey === undefined) return { announce }
    throw usageError('a certificate needs an address for TLS, such as --listen /ip4/0.0.0.0/tcp/443/tls/ws')
  }
  if (tlsCert === undefined || tlsKey === undefined) {
    throw usageError(
      `${secure} needs --tls-cert and --tls-key. Behind a reverse proxy, listen on /ws instead`,
    )
  }
  const tls = { cert: await readPem(tlsCert), key: await readPem(tlsKey) }
  try {
    if (new X509Certificate(tls.cert).checkPrivateKey(createPrivateKey(tls.key))) return { announce, tls }
  } catch {
    // Reported below.
  }
  throw usageError(`${tlsCert} and ${tlsKey} are not a certificate and its unencrypted key in PEM format`)
}

async function readPem(path: string): Promise<string> {
  // Imported lazily, because it brings all of the researcher's package for jobs.
  const { readTextArgument } = await import('../files.ts')
  return readTextArgument(path)
}

function parseStunServer(text: string): string {
  const { data } = stunServerSchema.safeParse(text)
  if (data !== undefined) return data
  throw new InvalidArgumentError('expected a name or IPv4 address with a port, like stun.example.org:3478')
}

function announced(text: string, previous: readonly string[] = []): string[] {
  const [, kind = '', host = '', port] =
    /^\/(ip4|ip6|dns[46]?)\/([\w.:-]+)\/tcp\/(\d+)(?:\/ws|\/wss|\/tls\/ws)?$/.exec(text) ?? []
  const isHost = kind.startsWith('dns') || kind === `ip${isIP(host)}`
  if (!isHost || !(Number(port) >= 1 && Number(port) <= 65_535)) {
    throw new InvalidArgumentError(
      'expected an address like /dns4/relay.example.org/tcp/443/tls/ws or /ip4/192.0.2.1/tcp/4001',
    )
  }
  return [...previous, text]
}
