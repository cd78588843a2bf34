import { execFileSync, execSync } from 'node:child_process'

/** Runs npm in a directory and returns its standard output. */
export function runNpm(cwd: string, ...args: readonly string[]): string {
  const stdio = ['ignore', 'pipe', 'inherit'] as const
  const options = { cwd, encoding: 'utf8' as const, stdio: [...stdio] }
  if (process.platform !== 'win32') return execFileSync('npm', args, options)
  // On Windows npm is a batch file, which only a shell can run.
  return execSync(['npm', ...args.map((arg) => `"${arg}"`)].join(' '), options)
}
