// Used when the command starts on a Node that is too old (`node askee.js …`, and Windows). Runs the installed Node as a
// child process and forwards signals to it.
import { spawn } from 'node:child_process'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

/** @param {string[]} args the script and its arguments */
export function runOnInstalledNode(args) {
  const env = { ...process.env, ASKEE_ENDS_WITH_STARTER: '1' }
  const child = spawn(installedNode(), args, { stdio: 'inherit', env })
  // The terminal sends Ctrl-C to both processes, and a second SIGINT would kill the child.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(signal, () => {
      if (signal !== 'SIGINT' || !process.stdin.isTTY) child.kill(signal)
    })
  }
  child.once('exit', (code, signal) => {
    if (signal === null) process.exit(code)
    process.removeAllListeners(signal)
    process.kill(process.pid, signal)
  })
}

/** The path of the Node executable in the optional dependency for this platform. */
function installedNode() {
  const [system, program] = process.platform === 'win32' ? ['win', 'node.exe'] : [process.platform, 'node']
  const name = `node-${system}-${process.arch}`
  try {
    return join(dirname(createRequire(import.meta.url).resolve(`${name}/package.json`)), 'bin', program)
  } catch {
    process.stderr.write(
      `askee needs Node 24.15 or newer (this is ${process.version}), and the package ${name} is not installed\n`,
    )
    process.exit(1)
  }
}
