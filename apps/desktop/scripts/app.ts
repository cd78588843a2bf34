/**
 * `npm run app`: runs the app from this checkout in Electron. If Electron is unavailable, the window opens in the
 * browser. Arguments such as an invitation link are passed on to the app.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { getElectronBuild } from './electron.ts'

const askee = [process.execPath, fileURLToPath(new URL('../../cli/bin/askee.js', import.meta.url))]
const build = fileURLToPath(new URL('../build/', import.meta.url))
const electron = await getElectronBuild(process)

process.stderr.write(`Askee opens in ${electron?.program ?? 'your browser'}\n`)
// Chromium refuses to run as root with its sandbox.
const flags = process.getuid?.() === 0 ? ['--no-sandbox'] : []
const [file = '', ...first] =
  electron === undefined ? [process.execPath, `${build}launcher.js`] : [electron.program, ...flags, build]
spawn(file, [...first, ...process.argv.slice(2)], {
  stdio: 'inherit',
  env: { ...process.env, ASKEE_COMMAND: JSON.stringify(askee) },
}).once('exit', (code) => process.exit(code ?? 1))
