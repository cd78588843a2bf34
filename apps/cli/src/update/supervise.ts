import { spawnSync } from 'node:child_process'

/** Environment variable with the pid of the process that restarts this one. */
const SUPERVISOR = 'ASKEE_SUPERVISOR'
/** The exit code that asks the supervisor for a restart. Users never see it. */
const RESTART_EXIT_CODE = 75

/**
 * Emulates `execve`, which Windows lacks. This process becomes a supervisor: it runs the command as a child and exits with the
 * child's code. A terminal or service manager thus sees one continuous program. If the child calls this function too, it exits
 * with a special code and the supervisor restarts it, so processes do not accumulate.
 */
export function runUnderSupervisor(args: readonly string[]): never {
  if (process.env[SUPERVISOR] === String(process.ppid)) process.exit(RESTART_EXIT_CODE)
  // The console sends Ctrl-C to both processes, and only the command should handle it.
  process.on('SIGINT', () => undefined)
  const env = { ...process.env, [SUPERVISOR]: String(process.pid) }
  for (;;) {
    const { status, error } = spawnSync(process.execPath, ['--disable-sigusr1', ...args], {
      stdio: 'inherit',
      env,
      windowsHide: true,
    })
    if (error !== undefined) throw error
    if (status !== RESTART_EXIT_CODE) process.exit(status ?? 1)
  }
}
