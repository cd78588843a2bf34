/**
 * `npm run app`: runs the app from this checkout in Electron or, without Electron, opens the window in the browser. Arguments such as
 * an invitation link are passed on.
 */
import { spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { createControlClient } from '@askee/client'
import { systemTimers } from '@askee/core'
import envPaths from 'env-paths'
import { startAgentProcess } from '../src/agent/process.ts'
import { findLinkArgument } from '../src/deep-link.ts'
import { findElectron } from './electron.ts'

const askee = [process.execPath, fileURLToPath(new URL('../../cli/bin/askee.js', import.meta.url))] as const
const args = process.argv.slice(2)
const electron = findElectron()

if (electron === undefined) {
  process.stderr.write(
    'Electron was not found (ASKEE_ELECTRON can name its folder), so Askee opens in your browser.\n',
  )
  process.exit(await openInBrowser())
}
process.stderr.write(`Askee opens in ${electron}\n`)
const app = spawn(
  electron,
  [
    // Chromium refuses to run as root with its sandbox.
    ...(process.getuid?.() === 0 ? ['--no-sandbox'] : []),
    fileURLToPath(new URL('../build', import.meta.url)),
    ...args,
  ],
  { stdio: 'inherit', env: { ...process.env, ASKEE_COMMAND: JSON.stringify(askee) } },
)
app.once('exit', (code) => process.exit(code ?? 1))

/** Starts a detached agent if none is running, and opens its window in the browser. */
async function openInBrowser(): Promise<number> {
  const dataDirectory = optionValue('--data') ?? envPaths('askee', { suffix: '' }).data
  const client = createControlClient(join(dataDirectory, 'control.sock'))
  const isThere = (): Promise<boolean> =>
    client.state().then(
      () => true,
      () => false,
    )
  if (!(await isThere())) {
    let end: string | null | undefined
    startAgentProcess({ command: askee, dataDirectory, options: [] }, (why) => {
      end = why
    })
    while (!(await isThere())) {
      if (end !== undefined) {
        process.stderr.write(`Askee did not start: ${end ?? 'it ended at once'}\n`)
        return 1
      }
      await systemTimers.sleep(200)
    }
    process.stderr.write(
      'Askee is running, and keeps running when this window is closed. To stop it: Settings, Stop the agent.\n',
    )
  }
  const link = findLinkArgument(args)
  const what = link === null ? [] : [link]
  return (
    spawnSync(askee[0], [askee[1], 'ui', ...what, '--data', dataDirectory], { stdio: 'inherit' }).status ?? 1
  )
}

function optionValue(option: string): string | undefined {
  const at = args.indexOf(option)
  return at < 0 ? undefined : args[at + 1]
}
