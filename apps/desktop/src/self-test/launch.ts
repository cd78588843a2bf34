import { execFile } from 'node:child_process'
import type { SelfTestReport } from '@askee/dashboard/desktop'

/**
 * Runs `askee self-test` for the window's Diagnostics screen. It tests a second instance of the app.
 * @param askee the command line that starts the CLI
 * @param app the command line that starts this app
 * @param folder where the report is saved
 */
export function launchSelfTest(
  [file = '', ...first]: readonly string[],
  app: readonly string[],
  folder: string,
): Promise<SelfTestReport> {
  const args = [...first, 'self-test', '--json', '--output', folder, '--', ...app]
  return new Promise((resolve, reject) => {
    // A failed check gives an exit code, and still a report.
    execFile(file, args, { windowsHide: true }, (error, stdout) => {
      const report = /^\{\s*"checks"/.test(stdout) ? JSON.parse(stdout) : undefined
      if (report === undefined) reject(error)
      else resolve(report)
    })
  })
}
