// Used when the command starts on a newer Node (`node askee.js …`, and Windows), whose V8 may have other flags and trap
// messages. Runs the Node that Askee is tested with as a child process, and forwards signals to it.
import { spawn } from 'node:child_process'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { nodePackage } from './node-package.js'

/** @param {string[]} args the script and its arguments */
export function runOnInstalledNode(args) {
  const env = { ...process.env, ASKEE_ENDS_WITH_STARTER: '1' }
  // The handlers come first, because a signal can arrive before `spawn` returns.
  // The terminal sends Ctrl-C to both processes, and a second SIGINT would kill the child. On Windows any signal would.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => {
      if (process.platform === 'win32') return
      if (signal !== 'SIGINT' || !process.stdin.isTTY) child.kill(signal)
    })
  }
  const child = spawn(installedNode(), args, { stdio: 'inherit', env })
  child.once('exit', (code, signal) => {
    if (signal === null) process.exit(code)
    process.removeAllListeners(signal)
    process.kill(process.pid, signal)
  })
}

/** The path of the Node executable in the optional dependency for this platform. */
function installedNode() {
  const { name, program } = nodePackage(process.platform, process.arch)
  try {
    return join(dirname(createRequire(import.meta.url).resolve(`${name}/package.json`)), program)
  } catch {
    process.stderr.write(
      `askee runs only on Node 26. This is ${process.version}, and the package ${name} is not installed\n`,
    )
    process.exit(1)
  }
}
