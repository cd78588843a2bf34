#!/usr/bin/env -S `ASKEE=1\_sh\_-c\_'shift;exec${IFS}sh${IFS}"$@"'\_` node
':' /*
# On Linux and macOS the first line runs this file with sh, which execs the installed Node, so that one process receives
# every signal. The quoted word has no spaces, because macOS splits the line at them. On Windows npm's shims take that word
# for a variable assignment (Git Bash: for an empty command substitution) and run node, for which this is a comment.
file=$(readlink -f "$0")
folder=${file%/*}
while [ -n "$folder" ]; do
  for node in "$folder"/node_modules/node-*64/bin/node; do
    if [ -x "$node" ]; then exec "$node" --disable-sigusr1 "$file" "$@"; fi
  done
  folder=${folder%/*}
done
exec node "$file" "$@"
*/

// SIGUSR1 opens Node's debugger, which has no password, and clusters send it as a warning. `node askee.js` lacks the flag
// against that. A listener replaces the default, and a debugger that opened before this line is closed.
if (!process.execArgv.includes('--disable-sigusr1')) {
  process.on('SIGUSR1', () => undefined)
  const isRequested = `${process.execArgv} ${process.env.NODE_OPTIONS}`.includes('--inspect')
  if (process.features.inspector && !isRequested) {
    const inspector = await import('node:inspector')
    if (inspector.url() !== undefined) inspector.close()
  }
}

// npm forwards signals only to its shell, and SIGKILL is never forwarded. So stop when the parent process is gone.
const { npm_lifecycle_event: npm, ASKEE_ENDS_WITH_STARTER: starter } = process.env
if (npm !== undefined || starter !== undefined) {
  const parent = process.ppid
  const watch = setInterval(() => {
    if (process.ppid === parent && isRunning(parent)) return
    clearInterval(watch)
    // A second signal ends the process at once, so it is only for a shutdown that hangs.
    setInterval(terminate, 60_000).unref()
    terminate()
  }, 1000).unref()
}

if (process.platform === 'win32') {
  const { installWindowsCommand } = await import('./windows-command.js')
  installWindowsCommand(import.meta.dirname)
}

const major = Number.parseInt(process.versions.node, 10)
if (major === 26) {
  const { run } = await import('./bundle.js')
  await run('apps/cli/src/main.ts')
} else if (major > 26) {
  const { runOnInstalledNode } = await import('./installed-node.js')
  runOnInstalledNode(['--disable-sigusr1', ...process.argv.slice(1)])
} else {
  console.error(`askee needs Node 26, and this is ${process.version}. Install it from https://nodejs.org.`)
  process.exit(1)
}

function terminate() {
  // On Windows a signal kills the process without running its handlers.
  if (process.platform !== 'win32' || !process.emit('SIGTERM')) process.kill(process.pid, 'SIGTERM')
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return error.code === 'EPERM'
  }
}
