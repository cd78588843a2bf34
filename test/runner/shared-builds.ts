/** Gives a test run the folder in which `buildOnce` of test/fixtures keeps what several test files need. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export function setup(): () => void {
  const folder = mkdtempSync(join(tmpdir(), 'askee-builds-'))
  // Some tests read it as another user.
  chmodSync(folder, 0o755)
  process.env.ASKEE_TEST_BUILDS = folder
  return () => rmSync(folder, { recursive: true, force: true })
}
