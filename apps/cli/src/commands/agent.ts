import { flushCompileCache } from 'node:module'
import { setFlagsFromString } from 'node:v8'
import type { Agent, AgentInit } from '@askee/agent'
import { AskeeError } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { Command, Option } from 'commander'
import { EXIT_CODES } from '../exit.ts'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { ignoreStdoutFailures, printJson, printNote, printToStdout } from '../terminal/output.ts'
import { bundledTufRootPath, detectInstallation } from '../update/installation.ts'
import { restartAgent } from '../update/restart.ts'
import { addDeviceKeyOptions, type DeviceKeyOptions, toDeviceKeyChoice } from './device-key.ts'
import { addNetworkOptions, loadNetworkConfig, type NetworkOptions } from './network-options.ts'
import {
  createDecimalParser,
  createExecutorOption,
  createIntegerParser,
  createMultiaddrParser,
  defaultDataDirectory,
} from './options.ts'

export interface AgentCommandOptions extends DeviceKeyOptions, NetworkOptions {
  data: string
  listen?: string[]
  bootstrap?: string[]
  control?: string
  network: 'local' | 'public'
  mdns: boolean
  relay?: boolean
  unattended?: boolean
  slots?: number
  storageGb: number
  executor: ExecutorPolicy
  behavior: 'watch' | 'enforce' | 'off'
  passphraseFile?: string
  fleetCodeFile?: string
  logLevel?: AgentInit['logLevel']
  lifeline?: boolean
  try?: string
  json?: boolean
}

export function createAgentCommand(): Command {
  return addNetworkOptions(addDeviceKeyOptions(new Command('agent')))
    .description('run a node; it computes for nobody until you grant a consent')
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
      '--control <socket>',
      'unix socket of the control API (default: control.sock in the data directory)',
    )
    .addOption(
      new Option('--network <kind>', 'local: accept private addresses of peers')
        .choices(['local', 'public'])
        .default('public'),
    )
    .option('--no-mdns', 'do not look for peers on the local network')
    .option('--relay', 'help nodes behind routers reach each other: for machines with a public address')
    .option(
      '--unattended',
      'nobody uses this machine: do not check whether a person or other programs need it (also: ASKEE_UNATTENDED=1)',
    )
    .option(
      '--slots <count>',
      'tasks run at once (default: one for each processor that the rules allow, as far as half of the memory permits)',
      createIntegerParser(1, 256),
    )
    .option(
      '--storage-gb <size>',
      'disk space for the programs and data of tasks',
      createDecimalParser(0.01, 100_000),
      10,
    )
    .addOption(createExecutorOption())
    .addOption(
      new Option(
        '--behavior <policy>',
        "detect impostors that have a partner node's keys but behave differently: watch reports them, enforce also ends their conversations (docs/operators/behavior.md)",
      )
        .choices(['watch', 'enforce', 'off'])
        .default('watch'),
    )
    .option(
      '--passphrase-file <path>',
      'with --device-key passphrase: file whose first line is the passphrase',
    )
    .option(
      '--fleet-code-file <path>',
      'file with a fleet code; the agent joins that fleet without asking (docs/operators/operators.md)',
    )
    .addOption(
      new Option('--log-level <level>', 'lowest level logged (default: info, or warn on a terminal)').choices(
        ['debug', 'info', 'warn', 'error', 'silent'],
      ),
    )
    .addOption(new Option('--lifeline', 'stop when standard input closes').hideHelp())
    .addOption(new Option('--try <copy>', 'only open a copy of the data directory, then exit').hideHelp())
    .option('--json', 'when ready, print one object with node id, addresses and socket')
    .action(runAgent)
}

/** The command line of `askee update`, if this installation includes the root of trust that verifies releases. */
function updaterInit(program = ''): Pick<AgentInit, 'updater'> {
  const hasRoot = program !== '' && bundledTufRootPath(detectInstallation(program).command) !== undefined
  return hasRoot ? { updater: [process.execPath, program, 'update'] } : {}
}

/** Whether `--unattended` or `ASKEE_UNATTENDED` is set. An empty value, `0`, `no`, `off` and `false` count as unset. */
export function isUnattended(
  { unattended }: Pick<AgentCommandOptions, 'unattended'>,
  variable = '',
): boolean {
  return unattended === true || !/^(?:|0|no|off|false)$/i.test(variable.trim())
}

/**
 * Tunes V8's garbage collector for large inputs and results, which are buffers outside the heap.
 *
 * The young generation is kept at 1 MiB, so that the cheap minor GC runs often and frees those buffers early. This halves the
 * CPU time spent on a 1 MiB result and reduces memory use. The heap growth factor is raised, because a full GC would otherwise
 * run after every 7 MiB transferred.
 */
function tuneGarbageCollection(): void {
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--heap-growing-percent=200')
}

async function runAgent(options: AgentCommandOptions): Promise<void> {
  tuneGarbageCollection()
  ignoreStdoutFailures()
  // Files of the agent are private to its user.
  process.umask(0o077)
  const lifeline = options.lifeline === true ? process.stdin : undefined
  const stopping = createStopSignal(lifeline)
  const { DEFAULT_AGENT_INIT, hasPublicAddress, startAgent, checkDataCompatibility } = await import(
    '@askee/agent'
  )
  const init: AgentInit = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory: options.data,
    listen: options.listen ?? DEFAULT_AGENT_INIT.listen,
    ...(await loadNetworkConfig(options)),
    bootstrap: options.bootstrap ?? [],
    ...(options.control === undefined ? {} : { controlSocket: options.control }),
    network: options.network,
    localDiscovery: options.mdns ? 'mdns' : 'off',
    relay: options.relay === true ? 'on' : 'off',
    slots: options.slots ?? 'by-rules',
    signals: isUnattended(options, process.env.ASKEE_UNATTENDED) ? 'none' : 'watch',
    storageBytes: Math.round(options.storageGb * 1e9),
    executor: options.executor,
    behavior: options.behavior,
    deviceKey: toDeviceKeyChoice(options, { option: '--passphrase-file', file: options.passphraseFile }),
    logLevel: options.logLevel ?? (process.stderr.isTTY ? 'warn' : 'info'),
    ...(options.fleetCodeFile === undefined ? {} : { fleetCodeFile: options.fleetCodeFile }),
    ...(process.argv[1] === undefined
      ? {}
      : {
          simulator: [process.execPath, process.argv[1], 'simulate'],
          runner: [process.execPath, process.argv[1], 'run'],
        }),
    ...updaterInit(process.argv[1]),
  }
  if (options.try !== undefined) {
    await checkDataCompatibility(init, options.try)
    process.exit()
  }
  let agent: Agent
  try {
    agent = await startAgent(init, {}, stopping)
  } catch (error) {
    if (!stopping.aborted) return rethrowAndExit(error)
    printNote('stopped before it was ready')
    // The stop was requested, so this is a success.
    process.exit(EXIT_CODES.ok)
  }
  // Node writes its compile cache only at exit, but agents that start beside this one can use it now.
  flushCompileCache()
  for (const problem of agent.listenProblems ?? [])
    printNote(`warning: ${problem} Choose another address with --listen.`)
  if (options.json === true) {
    printJson({ node: agent.node, addresses: agent.mesh.addresses(), socket: agent.socket })
  } else {
    printToStdout(`node ${agent.node}\n${agent.mesh.addresses().join('\n')}\ncontrol socket ${agent.socket}`)
    if (process.stderr.isTTY) {
      printNote(
        makeCommandsPasteable(
          '\nThe agent is ready. Ctrl-C stops it. In another terminal, askee why says what it does.',
        ),
      )
    }
  }
  if (init.network === 'public' && init.relay === 'off' && hasPublicAddress()) {
    printNote(
      'this machine has a public address: with --relay it helps nodes behind routers reach each other',
    )
  }
  const request = await waitForStop(agent.stopRequested, lifeline, stopping)
  await agent.stop().catch(rethrowAndExit)
  if (request === 'restart') await restartAgent(options.data)
  // libp2p leaves timers that would keep the process alive for two more seconds.
  process.exit()
}

/**
 * Rethrows `error` so that it is reported, then forces the process to exit. A failed start or stop can leave handles open,
 * which would keep the process alive and block the next agent.
 */
function rethrowAndExit(error: unknown): never {
  setImmediate(() => process.exit())
  throw error
}

/**
 * Returns an abort signal that fires on SIGINT, on SIGTERM or when the stream `lifeline` ends, even while the agent is
 * starting. A second SIGINT or SIGTERM kills the process.
 */
export function createStopSignal(lifeline?: NodeJS.ReadStream): AbortSignal {
  const stopping = new AbortController()
  const stop = (): void => stopping.abort(new AskeeError('cli/stopped', 'told to stop'))
  process.once('SIGINT', stop)
  process.once('SIGTERM', stop)
  lifeline?.once('end', stop).once('error', stop).resume()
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
