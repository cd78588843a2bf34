import { constants } from 'node:fs'
import { access, realpath, stat } from 'node:fs/promises'
import type { PreflightProblem } from '@askee/agent'
import type { ControlClient, NodeStatusView, SignalsView } from '@askee/client'
import { errorCode, errorText, fileErrorReason, shellQuote, systemClock, systemTimers } from '@askee/core'
import type { EngineDescription, ExecutorPolicy } from '@askee/sandbox'
import type { FortranTool } from '@askee/toolchain'
import { Command } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { createDetailsOption, showsDetails } from '../../terminal/details.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatBootstrapPeers } from '../agent/bootstrap-peers.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { SYSTEM_COMPONENTS, withExecutor } from '../jobs/local-executor.ts'
import { createExecutorOption, defaultDataDirectory } from '../options.ts'
import { missingLayerRemedy } from './remedies.ts'

interface DoctorOptions extends ClientOptions {
  data: string
  executor: ExecutorPolicy
  layers?: boolean
  details?: boolean
  buildSqlite?: boolean
}

interface Diagnosis {
  readonly node: { readonly version: string; readonly platform: string; readonly arch: string }
  /** The running agent's executor, or else the one that an agent would choose now; null if none works. */
  readonly executor: NodeStatusView['executor'] | null
  /** Each engine with the strongest containment available for it here. An agent uses one of them. */
  readonly engines: readonly EngineStatus[]
  /** Why there is no executor. */
  readonly problem: string | null
  /** Missing containment layers, each with a remedy. */
  readonly missing: readonly { readonly name: string; readonly detail: string; readonly remedy: string }[]
  /** Whether the operating system denies tasks access to the user's files, which is possible even at tier `process`. */
  readonly isolated: boolean
  readonly signals: SignalSupport
  readonly dataDirectory: { readonly path: string; readonly state: string }
  readonly agent: (Pick<NodeStatusView, 'node' | 'firstPeers'> & { readonly peers: number }) | null
  /** Problems that keep an agent from starting or working here, each with a remedy. */
  readonly hindrances: readonly PreflightProblem[]
  /** The programs that the Fortran compilers need. */
  readonly fortran: readonly FortranTool[]
}

interface EngineStatus {
  readonly engine: 'wasmtime' | 'v8'
  /** The value of `askee agent --executor` that selects this engine. */
  readonly policy: ExecutorPolicy
  readonly version: string | null
  readonly tier: string | null
  /** Why the engine is unavailable; null if it is available. */
  readonly problem: string | null
}

/** A summary of each protection level. `isolated` means containment tier `process` with file access denied by the kernel. */
const PROTECTION: Readonly<Record<string, string>> = {
  contained: 'the operating system keeps tasks from your files and from the network',
  isolated: 'the kernel keeps tasks from your files and from the network, but some layers are missing',
  process: 'only the JavaScript engine keeps tasks from your files: agree only for people you trust',
}

export function createDoctorCommand(): Command {
  return new Command('doctor')
    .description('say what protects this computer from tasks, what is missing, and how to get it')
    .option('--data <directory>', 'data directory of the agent', defaultDataDirectory())
    .option('--control <socket>', 'control socket of the agent')
    .addOption(createExecutorOption())
    .option('--layers', 'also list each layer of the sandbox')
    .option('--build-sqlite', 'instead, compile SQLite if this Linux is too old for its prebuilt library')
    .addOption(createDetailsOption())
    .option('--json', 'print one object')
    .action(async (options: DoctorOptions) => {
      if (options.buildSqlite === true) return (await import('./build-sqlite.ts')).buildSqlite(options)
      const diagnosis = await diagnose(options)
      if (options.json === true) printJson(diagnosis)
      else printDiagnosis(diagnosis, options)
      process.exitCode = diagnosis.executor === null ? EXIT_CODES.failure : EXIT_CODES.ok
    })
}

async function diagnose(options: DoctorOptions): Promise<Diagnosis> {
  const { runPreflightChecks } = await import('@askee/agent')
  let refusal: PreflightProblem | undefined
  const client = createClient(options)
  const status = await client.status().catch((error: unknown) => {
    // A stopped agent is not a problem.
    const code = errorCode(error) ?? 'cli/internal'
    if (code !== 'client/unreachable') refusal = { code, text: (error as Error).message }
    return null
  })
  const { data: dataDirectory, control } = options
  const location = { dataDirectory, ...(control === undefined ? {} : { controlSocket: control }) }
  const found = runPreflightChecks(location, status === null ? 'none' : 'answers')
  const started = status === null ? await probe(options.executor) : await checkAgent(client, status)
  const probed = typeof started === 'string' ? started : await tryTask(started)
  const executor = typeof probed === 'string' ? null : probed
  const missing = (executor?.report ?? []).filter((layer) => layer.state === 'missing')
  const { listIsolatingLayers } = await import('@askee/sandbox')
  const context = { warden: await wardenPath(), missing: missing.map(({ name }) => name) }
  const signals = status && (await client.signals().catch(() => null))
  return {
    node: { version: process.version, platform: process.platform, arch: process.arch },
    executor,
    engines: [await probeEngine('wasmtime', 'native'), await probeEngine('v8', 'v8')],
    problem: typeof probed === 'string' ? probed : null,
    missing: missing.map(({ name, detail }) => ({ name, detail, remedy: missingLayerRemedy(name, context) })),
    isolated: executor !== null && listIsolatingLayers(executor).length > 0,
    signals: await checkSignalSupport(signals),
    dataDirectory: { path: options.data, state: await stateOf(options.data) },
    agent: status && { node: status.node, peers: status.peers.length, firstPeers: status.firstPeers },
    hindrances: refusal === undefined ? found : [refusal, ...found],
    fortran: (await import('@askee/toolchain')).checkFortranTools(),
  }
}

/** Returns the running agent's executor, or the reason why it no longer starts. */
async function checkAgent(
  client: ControlClient,
  status: NodeStatusView,
): Promise<NodeStatusView['executor'] | string> {
  const { problem } = await client.checkSandbox()
  return problem ?? status.executor
}

async function wardenPath(): Promise<string | null> {
  const { locateNativeBinaries } = await import('@askee/sandbox')
  const found = locateNativeBinaries()
  const warden = 'missing' in found ? found.wardenAlone : found.warden
  return warden === undefined ? null : realpath(warden)
}

/** Starts an executor and returns its description, or the reason why it failed. */
async function probe(policy: ExecutorPolicy): Promise<NodeStatusView['executor'] | string> {
  const { chooseExecutor } = await import('@askee/sandbox')
  const executor = chooseExecutor(SYSTEM_COMPONENTS, { policy })
  try {
    await executor.start()
    return viewOf(executor.describe())
  } catch (error) {
    return errorText(error)
  } finally {
    await executor.stop()
  }
}

/** Runs one task on such an executor. Returns the executor, or the reason why the task failed. */
async function tryTask(executor: NodeStatusView['executor']): Promise<NodeStatusView['executor'] | string> {
  const { runTrialTask } = await import('../../self-test/sandbox.ts')
  const policy = executor.name === 'portable' ? 'portable' : executor.engine === 'v8' ? 'v8' : 'native'
  return withExecutor(policy, runTrialTask).then(() => executor, errorText)
}

async function probeEngine(engine: EngineStatus['engine'], policy: ExecutorPolicy): Promise<EngineStatus> {
  const probed = await probe(policy)
  if (typeof probed === 'string') return { engine, policy, version: null, tier: null, problem: probed }
  return { engine, policy, version: probed.engineVersion, tier: probed.tier, problem: null }
}

function viewOf({ layers, report = [], reason, ...rest }: EngineDescription): NodeStatusView['executor'] {
  return { ...rest, layers: [...layers], report: [...report], ...(reason === undefined ? {} : { reason }) }
}

async function stateOf(path: string): Promise<string> {
  try {
    const found = await stat(path)
    if (!found.isDirectory()) return 'not a directory'
    await access(path, constants.W_OK)
    const isOpen = process.platform !== 'win32' && (found.mode & 0o077) !== 0
    return isOpen ? `writable, but other users can enter it: chmod 700 ${shellQuote(path)}` : 'writable'
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ENOENT' ? 'does not exist yet; the first start creates it' : fileErrorReason(error)
  }
}

function describeSandbox({ executor, isolated, node, agent }: Diagnosis): string {
  if (executor === null && agent !== null)
    return makeCommandsPasteable(
      'The sandbox of the running agent no longer starts, so its tasks fail. That happens when the installation is moved, replaced or removed. Restart the agent: askee stop, then askee start',
    )
  if (executor === null) return 'No sandbox starts here, so no task can run.'
  if (executor.name === 'portable')
    return `Tasks run in a plain process, without a launcher, so ${PROTECTION.process}.`
  const protection = PROTECTION[executor.tier === 'process' && isolated ? 'isolated' : executor.tier]
  const system = { darwin: 'macOS', win32: 'Windows' }[node.platform] ?? 'Linux'
  return `Tasks run in a sandbox that Askee's launcher for ${system} starts: ${protection}.`
}

function printDiagnosis(diagnosis: Diagnosis, options: DoctorOptions): void {
  const listsLayers = options.layers === true
  const { node, executor, missing, dataDirectory, agent } = diagnosis
  printToStdout(`${describeSandbox(diagnosis)}\n`)
  printToStdout(`node        ${node.version} on ${node.platform} ${node.arch}`)
  const running = agent === null ? 'not running' : `${agent.node}, ${formatCount(agent.peers, 'peer')}`
  printToStdout(`agent       ${running}`)
  if (agent !== null)
    for (const line of formatBootstrapPeers(agent.firstPeers, agent.peers, 12)) printToStdout(line)
  printToStdout(`data        ${dataDirectory.path} (${dataDirectory.state})`)
  for (const { text } of diagnosis.hindrances) printToStdout(`IN THE WAY  ${makeCommandsPasteable(text)}`)
  const isDetailed = listsLayers || showsDetails('stdout')
  // Most people compile no Fortran, so only those who ask are told to install its compiler.
  const fortran = diagnosis.fortran.filter(({ remedy }) => options.details || (isDetailed && remedy === null))
  for (const { command, remedy } of fortran)
    printToStdout(`fortran     ${remedy === null ? `${command} is ready` : `to use ${command}, ${remedy}`}`)
  if (executor === null) {
    printToStdout(`executor    none: ${diagnosis.problem}`)
    return
  }
  for (const line of formatSignalSupport(diagnosis.signals)) printToStdout(line)
  if (isDetailed) {
    printToStdout(`executor    ${executor.name}: ${executor.engine} ${executor.engineVersion}`)
    printToStdout(`tier        ${executor.tier}`)
    for (const line of engineLines(diagnosis.engines)) printToStdout(makeCommandsPasteable(line))
  }
  if (executor.reason !== undefined) printToStdout(`why         ${executor.reason}`)
  const rows = executor.report.map((one) => [one.state === 'enforced' ? '✓' : '✗', one.name, one.detail])
  const count = `layers      ${rows.length - missing.length} of ${rows.length} enforced; --layers lists them`
  printToStdout(listsLayers ? `\n${formatTable(['', 'layer', 'detail'], rows)}` : count)
  if (listsLayers && executor.name !== 'portable') {
    printToStdout(
      '\nTested with a task at 50 % of one processor. Real tasks are limited to the share that their consent allows.',
    )
  }
  if (missing.length > 0) printToStdout('\nTo add the missing layers:')
  for (const [remedy, layers] of Map.groupBy(missing, ({ remedy }) => remedy)) {
    printToStdout(`- ${layers.map(({ name }) => name).join(', ')}: ${remedy}`)
  }
}

function engineLines(engines: readonly EngineStatus[]): string[] {
  return engines.map(({ engine, policy, version, tier, problem }, i) => {
    const head = i === 0 ? 'engines' : ''
    const what =
      problem === null
        ? `${engine} ${version}, ${tier}: askee agent --executor ${policy}`
        : `no ${engine}: ${problem.replace(/^[a-z-]+\/[a-z-]+: (expected native containment: )?/, '')}`
    return `${head.padEnd(12)}${what}`
  })
}

/** Which signals (user input, battery and so on) this machine can read for the user's rules. */
export interface SignalSupport {
  /** Whether the user's input is detected; `nobody` if no one is logged in at a screen. */
  readonly input: 'detected' | 'unknown' | 'nobody'
  /** The signals that this machine cannot read. Rules that depend on them have no effect. */
  readonly unknown: readonly string[]
}

/**
 * Checks which signals are available on this machine.
 * @param agent the signals that the running agent reads, or null. They take precedence over this process's own readings,
 * because the agent may run in another login session
 */
async function checkSignalSupport(agent: SignalsView | null): Promise<SignalSupport> {
  const { input, battery, temperature, metered, memory } = agent?.sources.length ? agent : await readSignals()
  const signals = { battery, temperature, 'metered network': metered, 'other programs': memory }
  return {
    input: typeof input === 'number' ? 'detected' : (input ?? 'unknown'),
    unknown: Object.entries(signals).flatMap(([name, value]) => (value === null ? [name] : [])),
  }
}

async function readSignals(): Promise<Omit<SignalsView, 'sources'>> {
  const { createActivitySignalSampler } = await import('@askee/idle/profile')
  const watch = createActivitySignalSampler({ clock: systemClock, timers: systemTimers, datagrams: () => 0 })
  return watch.read([]).finally(() => watch.close())
}

const INPUT_TEXT: Readonly<Record<SignalSupport['input'], string>> = {
  detected: 'your input is detected',
  unknown: 'your input cannot be detected, so by default nothing is computed',
  nobody: 'nobody is logged in at a screen',
}

function formatSignalSupport({ input, unknown }: SignalSupport): string[] {
  const rules = `rules       not enforced, because this computer does not report them: ${unknown.join(', ')}`
  return [`idleness    ${INPUT_TEXT[input]}`, ...(unknown.length > 0 ? [rules] : [])]
}
