/** Starts the desktop app in its self-test mode (`apps/desktop/src/self-test`), and collects its checks. */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { agentPaths, isDataDirectoryLocked } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { systemTimers } from '@askee/core'
import { renderQrPng } from '@askee/discovery/pictures'
import { hasSystemTray } from '@askee/idle/profile'
import { APP_CHECKS, checkSchema, type SelfTestCheck } from './checks.ts'

const POLL_MS = 100
const STOP_TIMEOUT_MS = 5000
const AGENT_OPTIONS = ['--listen', '/ip4/127.0.0.1/tcp/0', '--network', 'local', '--no-mdns']
/** Chromium unlinks each file of shared memory just after creating it. A kill in between must leave it in the test's folder. */
const SWITCHES = process.platform === 'linux' ? ['--disable-dev-shm-usage'] : []

/** Returns the executable of the installed app that this command belongs to. */
export function locateInstalledApp(): string | undefined {
  const [, root] = /^(.*)[\\/]askee[\\/]node_modules[\\/]askee[\\/]/.exec(process.execPath) ?? []
  const paths: Partial<Record<NodeJS.Platform, string>> = { win32: '../Askee.exe', darwin: '../MacOS/Askee' }
  const app = root && join(root, paths[process.platform] ?? 'askee-desktop/askee-desktop')
  return app && existsSync(app) ? app : undefined
}

/**
 * Yields each of the app's checks as it ends. Afterwards neither the app nor its agent runs.
 * @param command the command line that starts the app
 * @param code the text of an invitation's QR code
 */
export async function* checkApp(
  [file = '', ...args]: readonly string[],
  folder: string,
  code: string,
  signal: AbortSignal,
): AsyncGenerator<SelfTestCheck> {
  const picture = `data:image/png;base64,${Buffer.from(renderQrPng(code)).toString('base64')}`
  const hasTray = process.platform === 'linux' ? await hasSystemTray(systemTimers) : null
  const configHome = process.env.XDG_CONFIG_HOME || join(homedir(), '.config')
  await writeFile(join(folder, 'plan.json'), JSON.stringify({ link: code, picture, hasTray, configHome }))
  const data = join(folder, 'agent')
  const app = spawn(file, [...args, ...SWITCHES, `--self-test=${folder}`, '--data', data], {
    env: { ...process.env, ...redirectCaches(folder), ASKEE_AGENT_OPTIONS: JSON.stringify(AGENT_OPTIONS) },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let log = ''
  let end: string | undefined
  app.stderr.on('data', (bytes: Buffer) => {
    log = (log + bytes).slice(-300)
  })
  app.once('error', ({ message }) => {
    end = message
  })
  app.once('exit', (status, by) => {
    end = `${by ?? `exit code ${status}`}`
  })
  const hasAgentEnded = (): Promise<boolean> => waitUntil(() => !isDataDirectoryLocked(data))
  try {
    let count = 0
    for (let isLast = false; !isLast; await sleep(POLL_MS)) {
      isLast = end !== undefined || signal.aborted
      const lines = await readFile(join(folder, 'checks.jsonl'), 'utf8').catch(() => '')
      for (const line of lines.split('\n').slice(count, -1)) {
        count++
        yield checkSchema.parse(JSON.parse(line))
      }
    }
    const [next = 'quit', ...skipped] = APP_CHECKS.slice(count)
    if (end === undefined)
      yield { name: next, status: 'failed', detail: 'the app did not finish in time. Is this computer busy?' }
    else if (next !== 'quit' || app.exitCode !== 0)
      yield {
        name: next,
        status: 'failed',
        detail: `the app ended (${end}): ${log.trim().split('\n').at(-1)}`,
      }
    else if (!existsSync(agentPaths(data).keys))
      yield { name: next, status: 'unchecked', detail: 'no agent ran' }
    else if (await hasAgentEnded())
      yield { name: next, status: 'passed', detail: 'the agent ended with the app' }
    else yield { name: next, status: 'failed', detail: 'the agent kept running after the app had quit' }
    for (const name of skipped) yield { name, status: 'unchecked', detail: 'the app did not get this far' }
  } finally {
    app.kill('SIGKILL')
    app.stderr.destroy()
    await waitUntil(() => end !== undefined)
    const client = createControlClient(agentPaths(data).socket)
    // An agent that is still starting has no socket yet.
    await waitUntil(
      async () =>
        !isDataDirectoryLocked(data) ||
        (await client.stop().then(
          () => true,
          () => false,
        )),
    )
    await hasAgentEnded()
  }
}

/** Chromium's libraries write caches and a certificate database to the home folder on Linux. */
function redirectCaches(folder: string): NodeJS.ProcessEnv {
  if (process.platform !== 'linux') return {}
  const { XAUTHORITY = join(homedir(), '.Xauthority') } = process.env
  return { XAUTHORITY, HOME: folder, TMPDIR: folder, XDG_CACHE_HOME: folder, XDG_CONFIG_HOME: folder }
}

async function waitUntil(condition: () => boolean | Promise<boolean>): Promise<boolean> {
  for (
    const deadline = performance.now() + STOP_TIMEOUT_MS;
    performance.now() < deadline;
    await sleep(POLL_MS)
  )
    if (await condition()) return true
  return false
}
