// Plain JavaScript, because it runs on the system's Node, which may not know TypeScript.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { nodePackage } from '../apps/cli/bin/node-package.js'

const MODULES = fileURLToPath(new URL('../node_modules', import.meta.url))

/**
 * Returns the Node that runs this checkout: the one that npm installed, or else the system's if it is recent enough. If there
 * is none, prints what to install and exits.
 * @returns {string}
 */
export function findNode() {
  if (!existsSync(MODULES)) exitWith("Askee's dependencies are missing: install them with npm ci.")
  const { name, program } = nodePackage(process.platform, process.arch)
  const installed = join(MODULES, name, program)
  const trial =
    installed === process.execPath ? { status: 0, stderr: '' } : spawnSync(installed, ['--version'])
  if (trial.status === 0) {
    linkNode(join('..', name, program))
    return installed
  }
  if (Number.parseInt(process.versions.node, 10) >= 26) return process.execPath
  if (`${trial.stderr}`.includes('libatomic'))
    exitWith("Install your system's package libatomic1 or libatomic, because Askee's Node 26 needs it.")
  return exitWith(
    `Install Node 26 or newer from https://nodejs.org, because this is Node ${process.versions.node} and npm installed no newer one that runs on this ${process.platform}-${process.arch} computer.`,
  )
}

/**
 * Puts the installed Node on the PATH of npm's scripts and of npx. Only on Windows does npm do that itself: see engines.ts.
 * @param {string} target
 */
function linkNode(target) {
  const link = join(MODULES, '.bin/node')
  if (process.platform === 'win32' || existsSync(link)) return
  mkdirSync(join(MODULES, '.bin'), { recursive: true })
  symlinkSync(target, link)
}

/**
 * @param {string} message
 * @returns {never}
 */
function exitWith(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}
