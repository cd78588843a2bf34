/** `askee build`: runs a command, and serves its calls of the compilers from worker processes that stay alive. */
import { type ChildProcess, execFileSync, fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { constants, fstatSync, openSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { Socket } from 'node:net'
import { constants as system, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { isatty } from 'node:tty'
import { AskeeError } from '@askee/core'
import { findFlang } from '../fortran/tools.ts'
import { assertNotConfiguredForHost } from '../host-configuration.ts'
import type { ToolchainOutput } from '../output.ts'
import { findZig } from '../zig.ts'
import { createBuildEnvironment, ensureBuildTools } from './tools.ts'
import { BUILD_WORKER_COMMAND, finishCall } from './worker.ts'

const FORWARDED_SIGNALS = ['SIGTERM', 'SIGHUP'] as const

/**
 * Runs a command of a build system, and returns its exit code.
 * @throws AskeeError `cli/usage`, `cli/download`, `cli/toolchain`
 */
export async function runBuild(
  [command = '', ...args]: readonly string[],
  report: ToolchainOutput,
): Promise<number> {
  if (process.platform === 'win32')
    throw new AskeeError('cli/usage', 'askee build needs a POSIX shell. Use WSL, or make CC="askee cc"')
  assertNotConfiguredForHost(command, args)
  const tools = await ensureBuildTools(await findZig(report), findFlang() === undefined ? 'f77' : 'fc')
  const folder = await mkdtemp(join(tmpdir(), 'askee-build-'))
  const stop = serveCalls(folder)
  try {
    const env = {
      ...createBuildEnvironment(tools),
      ASKEE_BUILD: folder,
      ASKEE_BUILD_PID: String(process.pid),
    }
    // A task's input is read before it starts, so a pipe that nothing closes would stall the build.
    const stdin = isatty(0) || fstatSync(0).isFile() ? 'inherit' : 'ignore'
    // The handlers come first, because a signal can arrive before `spawn` returns.
    // The terminal sends Ctrl-C to the command too. This process cleans up after it.
    process.on('SIGINT', () => isatty(0) || child.kill('SIGINT'))
    for (const signal of FORWARDED_SIGNALS) process.on(signal, () => child.kill(signal))
    // `env` accepts leading assignments, and runs scripts that have no `#!` line.
    const child = spawn('env', [command, ...args], { env, stdio: [stdin, 'inherit', 'inherit'] })
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
    return code ?? 128 + system.signals[signal]
  } finally {
    await stop()
    await rm(folder, { recursive: true, force: true })
  }
}

/** Passes each call that is announced in the folder's FIFO to an idle worker, or to a new one. Returns the function that stops. */
function serveCalls(folder: string): () => Promise<void> {
  const path = join(folder, 'calls')
  execFileSync('mkfifo', [path])
  // Opened for writing too, so that it does not end between two callers.
  const input = new Socket({ fd: openSync(path, constants.O_RDWR | constants.O_NONBLOCK), writable: false })
  /** Each worker, with the call that it is serving. */
  const workers = new Map<ChildProcess, string | undefined>()
  const startWorker = (): ChildProcess => {
    const stdio = ['ignore', 'inherit', 'inherit', 'ipc'] as const
    const worker = fork(process.argv[1] as string, [BUILD_WORKER_COMMAND], {
      stdio: [...stdio],
      execArgv: [...process.execArgv, '--disable-sigusr1'],
    })
    worker.on('message', () => workers.set(worker, undefined))
    // A failed send is followed by the exit.
    worker.on('error', () => undefined)
    worker.on('exit', (code, signal) => {
      const call = workers.get(worker)
      workers.delete(worker)
      if (call !== undefined) finishCall(call, 1, [], [`askee: the compiler ended with ${signal ?? code}\n`])
    })
    return worker
  }
  createInterface({ input }).on('line', (id) => {
    const worker = workers.entries().find(([, call]) => call === undefined)?.[0] ?? startWorker()
    workers.set(worker, join(folder, id))
    worker.send(join(folder, id))
  })
  return async () => {
    input.destroy()
    await Promise.all([...workers.keys()].map((worker) => worker.kill() && once(worker, 'exit')))
  }
}
