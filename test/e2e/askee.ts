import { type ChildProcess, fork, spawn } from 'node:child_process'
import { on } from 'node:events'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { shellQuote } from '@askee/core'

export const ASKEE_BIN_PATH = fileURLToPath(new URL('../../apps/cli/bin/askee.js', import.meta.url))
const WARM = fileURLToPath(new URL('warm.ts', import.meta.url))

export interface FinishedCommand {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/**
 * Runs the askee command in a new process and waits for it to exit.
 *
 * @param environment variables added to those of this process
 */
export function askee(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<FinishedCommand> {
  const env = { ...process.env, ...environment }
  const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...args], { stdio: ['ignore', 'pipe', 'pipe'], env })
  return waitForCommandExit(child)
}

/** Idle `warm.ts` processes, each ready to run another askee command. */
const idle = new Set<ChildProcess>()

/**
 * Runs the askee command in a reused process, for a tenth of the CPU time that a new process needs. Each test file should still
 * call `askee()` once, to show that the command loads and exits. Commands that end their process, such as `askee agent`, must
 * always use `askee()`.
 */
export async function runAskeeInReusedProcess(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<FinishedCommand> {
  const [child = startWarm()] = idle
  idle.delete(child)
  const outputs = Promise.all([untilDone(child.stdout!), untilDone(child.stderr!)])
  child.send({ args, env: { ...process.env, ...environment } })
  const [{ text: stdout, code }, { text: stderr }] = await outputs
  if (child.connected) idle.add(child)
  return { code, stdout, stderr }
}

function startWarm(): ChildProcess {
  const child = fork(WARM, { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] })
  return child.once('exit', () => idle.delete(child))
}

/** Reads one command's output and exit code from a `warm.ts` process. */
async function untilDone(stream: Readable): Promise<{ text: string; code: number }> {
  const chunks: Buffer[] = []
  for await (const [chunk] of on(stream, 'data', { close: ['close'] })) {
    chunks.push(chunk)
    if (chunk.at(-1) !== 0) continue
    const [, text, code] = /^(.*)\0(\d+)\0$/s.exec(Buffer.concat(chunks).toString()) ?? []
    if (text !== undefined) return { text, code: Number(code) }
  }
  throw new Error(`the process ended in a command: ${Buffer.concat(chunks)}`)
}

/**
 * Runs the askee command. Once the command prints the text `when`, sends Ctrl-C to its whole process group, as a terminal would.
 */
export function runAskeeAndInterrupt(args: readonly string[], when: string): Promise<FinishedCommand> {
  const { child, signal } = startInterruptible(args)
  child.stderr?.on('data', (chunk) => {
    if (String(chunk).includes(when)) signal('SIGINT')
  })
  return waitForCommandExit(child)
}

/** Windows cannot send a signal to another process, so there this module raises it on request. */
const SIGNAL_RELAY =
  'data:text/javascript,import{isMainThread}from"node:worker_threads";if(isMainThread)process.on("message",(name)=>process.emit(name,name)||process.exit(1)).channel.unref()'

/** Starts the askee command in a process group of its own. `signal` reaches that whole group. */
export function startInterruptible(args: readonly string[]): {
  child: ChildProcess
  signal(name: NodeJS.Signals): void
} {
  const stdio = ['ignore', 'pipe', 'pipe'] as const
  if (process.platform === 'win32') {
    const child = fork(ASKEE_BIN_PATH, args, {
      stdio: [...stdio, 'ipc'],
      execArgv: ['--import', SIGNAL_RELAY],
    })
    return { child, signal: (name) => child.send(name, () => undefined) }
  }
  const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...args], { stdio: [...stdio], detached: true })
  return { child, signal: (name) => process.kill(-Number(child.pid), name) }
}

/**
 * Starts the askee command and leaves it running.
 *
 * @param main path of the program; default: this checkout's
 */
export function startAskee(args: readonly string[], main = ASKEE_BIN_PATH): ChildProcess {
  return spawn(process.execPath, [main, ...args], { stdio: ['pipe', 'pipe', 'inherit'] })
}

/** Returns what a command shows in a terminal. Needs `script` of util-linux. */
export async function runAskeeInTerminal(args: readonly string[]): Promise<string> {
  const command = [process.execPath, ASKEE_BIN_PATH, ...args].map((word) => shellQuote(word)).join(' ')
  return (await waitForCommandExit(spawn('script', ['-qec', command, '/dev/null']))).stdout
}

export async function waitForCommandExit(child: ChildProcess): Promise<FinishedCommand> {
  let stdout = ''
  let stderr = ''
  child.stdout?.on('data', (chunk) => {
    stdout += chunk
  })
  child.stderr?.on('data', (chunk) => {
    stderr += chunk
  })
  const code = await new Promise<number | null>((resolve) => child.once('close', resolve))
  return { code, stdout, stderr }
}
