// `node scripts/start.js FILE [ARGUMENT…]`: runs a TypeScript file on the right Node, whichever Node npm uses.
import module from 'node:module'
import { resolve } from 'node:path'
import { runOnInstalledNode } from '../apps/cli/bin/installed-node.js'
import { findNode } from './find-node.js'

// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => undefined)

if (findNode() === process.execPath) {
  process.argv.splice(1, 2, resolve(process.argv[2] ?? ''))
  module.runMain()
} else runOnInstalledNode(['--disable-sigusr1', ...process.argv.slice(2)])
