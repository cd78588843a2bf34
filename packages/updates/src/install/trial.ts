/** Trial runs of an installed or staged version of Askee. Each throws `update/does-not-run` if the version fails. */
import { execFile, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createControlClient } from '@askee/client'
import { AskeeError, type Milliseconds, systemTimers } from '@askee/core'
import { copyData } from './data-copy.ts'

/** The timeout of each trial. Opening the data may migrate large databases. */
const TRIAL_MS = 300_000
/** How long an agent with empty data must keep running, which catches errors in work that it starts in the background. */
const SURVIVAL_MS = 2000
const POLL_INTERVAL_MS = 100
const MAX_LOG_LENGTH = 65_536
const SYSTEM_TOO_OLD = 'store/system-too-old'
const ISOLATED = ['--network', 'local', '--no-mdns', '--listen', '/ip4/127.0.0.1/tcp/0', '--unattended']

/** Checks the version number, and runs an agent that has empty data and no peers. */
export async function tryWithoutData(folder: string, version: string): Promise<void> {
  const reported = (await runCommand(folder, ['--version'])).trim()
  if (reported !== version) throw doesNotRun(`it reports version ${reported}`)
  const run = (): Promise<void> =>
    withTemporaryFolder((data) => tryAgent(folder, ['agent', '--data', data, ...ISOLATED], SURVIVAL_MS))
  await run().catch(async (error: Error) => {
    // On an old Linux, each new version needs the library that its owner had compiled for the present one.
    if (!error.message.includes(SYSTEM_TOO_OLD)) throw error
    await runCommand(folder, ['doctor', '--build-sqlite'])
    await run()
  })
}

/** Opens a copy of the data. @param args the agent's command line */
export async function tryCopyOfData(folder: string, data: string, args: readonly string[]): Promise<void> {
  const copy = join(data, 'updates/trial')
  try {
    copyData(data, copy)
    await runCommand(folder, [...args, '--try', copy])
  } finally {
    rmSync(copy, { recursive: true, force: true })
  }
}

/**
 * Starts an agent, and stops it once it has responded for `duration`. It gets a control socket of its own, so that no client can
 * make a change that a rollback would undo.
 */
export function tryAgent(folder: string, args: readonly string[], duration: Milliseconds = 0): Promise<void> {
  return withTemporaryFolder(async (temporary) => {
    const socket = join(temporary, 'control.sock')
    const [file = '', ...first] = commandOf(folder)
    const child = spawn(file, [...first, ...args, '--lifeline', '--control', socket], {
      stdio: ['pipe', 'ignore', 'pipe'],
      windowsHide: true,
    })
    const cancelTimeout = systemTimers.after(TRIAL_MS, () => child.kill('SIGKILL'))
    let log = ''
    const append = (text: unknown): void => {
      log = `${log}${text}`.slice(-MAX_LOG_LENGTH)
    }
    child.on('error', append).stderr.setEncoding('utf8').on('data', append)
    const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
    const client = createControlClient(socket)
    const responds = (): Promise<boolean> => client.status().then(Boolean, () => false)
    while (isRunning() && !(await responds())) await systemTimers.sleep(POLL_INTERVAL_MS)
    if (isRunning()) await systemTimers.sleep(duration)
    const hasRun = await responds()
    child.stdin.destroy()
    while (isRunning()) await systemTimers.sleep(POLL_INTERVAL_MS)
    cancelTimeout()
    // The exit code counts too, because a server opens its website only after its agent responds.
    if (hasRun && child.exitCode === 0) return
    const outcome = child.killed ? 'was not ready in time' : `ended (${child.signalCode ?? child.exitCode})`
    throw doesNotRun(findErrorLine(log) ?? `its agent ${outcome}`)
  })
}

async function withTemporaryFolder(use: (path: string) => Promise<void>): Promise<void> {
  const path = mkdtempSync(join(tmpdir(), 'askee-'))
  await use(path).finally(() => rmSync(path, { recursive: true, force: true, maxRetries: 10 }))
}

function findErrorLine(stderr: string): string | undefined {
  return stderr.split('\n').find((line) => /^askee: |^\w*Error\b.*: /.test(line))
}

async function runCommand(folder: string, args: readonly string[]): Promise<string> {
  try {
    const [file = '', ...first] = commandOf(folder)
    // An agent handles SIGTERM, so that signal would not end one that hangs.
    const options = { timeout: TRIAL_MS, killSignal: 'SIGKILL', windowsHide: true } as const
    const running = promisify(execFile)(file, [...first, ...args], options)
    // With --lifeline, an open standard input would keep a failed command alive.
    running.child.stdin?.destroy()
    return (await running).stdout
  } catch (error) {
    const { stderr = '', message } = error as { stderr?: string; message: string }
    throw doesNotRun(findErrorLine(stderr) ?? message)
  }
}

/** Returns the command line that runs the package in `folder` with the Node version that it bundles. */
function commandOf(folder: string): readonly string[] {
  const script = join(folder, 'lib/apps/cli/bin/askee.js')
  if (process.platform !== 'win32') return [script]
  const node = join(folder, 'node_modules', `node-win-${process.arch}`, 'bin/node.exe')
  return [existsSync(node) ? node : process.execPath, script]
}

function doesNotRun(why: string): AskeeError {
  const message = `The new version does not run here, so the previous one stays: ${why.slice(0, 500)}`
  return new AskeeError('update/does-not-run', message)
}
