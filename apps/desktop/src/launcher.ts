/**
 * Runs the app in plain Node, without Electron. It starts the agent if necessary and opens the agent's window in the
 * browser. If an argument is an invitation link, the window shows that invitation.
 *
 * With `--stop-agent` it only stops the agent. The Windows installer uses that option.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { createControlClient, findAgentProcess, sendStopSignal } from '@askee/client'
import { errorText, systemTimers } from '@askee/core'
import { startAgentProcess } from './agent/process.ts'
import { resolveAgentLaunchSettings } from './agent/program.ts'
import { findLinkArgument } from './deep-link.ts'
import { findOptionProblem, USAGE_EXIT_CODE } from './options.ts'

const POLL_INTERVAL_MS = 200
const [, script = '', ...args] = process.argv
const program = resolveAgentLaunchSettings(join(script, '../..'), args)
const client = createControlClient(join(program.dataDirectory, 'control.sock'))

// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => undefined)

void main().catch((error: unknown) => {
  process.stderr.write(`${errorText(error)}\n`)
  process.exitCode = 1
})

async function main(): Promise<void> {
  const problem = await findOptionProblem(args, client)
  if (problem === undefined) return args.includes('--stop-agent') ? stopAgent() : openInBrowser()
  process.stderr.write(`${problem}\n`)
  process.exitCode = USAGE_EXIT_CODE
}

async function openInBrowser(): Promise<void> {
  if (!(await isRunning())) await startAgent()
  const link = findLinkArgument(args)
  const [file = '', ...first] = program.command
  const ui = [...first, 'ui', ...(link === null ? [] : [link]), '--data', program.dataDirectory]
  process.exitCode = spawnSync(file, ui, { stdio: 'inherit', windowsHide: true }).status ?? 1
}

async function startAgent(): Promise<void> {
  let end: string | null | undefined
  startAgentProcess(program, (why) => {
    end = why
  })
  while (!(await isRunning())) {
    if (end !== undefined) throw new Error(`Askee did not start: ${end ?? 'it ended at once'}`)
    await systemTimers.sleep(POLL_INTERVAL_MS)
  }
  process.stderr.write(
    'Askee is running, and keeps running when this window is closed. To stop it: Settings, Quit Askee.\n',
  )
}

async function stopAgent(): Promise<void> {
  const agent = findAgentProcess(program.dataDirectory)
  if (await isRunning()) await client.stop()
  else if (agent !== undefined) await sendStopSignal(agent, program.dataDirectory)
}

function isRunning(): Promise<boolean> {
  return client.state().then(
    () => true,
    () => false,
  )
}
