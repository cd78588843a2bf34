import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { createWorker } from '@askee/compute'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))
/** Release 0.2.0. */
const COMMIT = '4a1aef72'

/** Loads the worker of release 0.2.0 from the repository's history. It runs on today's other packages. */
export async function loadReleasedWorker(): Promise<typeof createWorker> {
  const builds = join(ROOT, 'packages/simulator/build')
  const folder = join(builds, COMMIT)
  if (!existsSync(folder)) {
    mkdirSync(builds, { recursive: true })
    const draft = mkdtempSync(`${folder}-`)
    const options = { cwd: ROOT, maxBuffer: 2 ** 26 }
    const archive = execFileSync('git', ['archive', `${COMMIT}:packages/compute/src`], options)
    execFileSync('tar', ['-x', '-C', draft], { input: archive })
    try {
      renameSync(draft, folder)
    } catch {
      // Another process was first.
      rmSync(draft, { recursive: true })
    }
  }
  return (await import(pathToFileURL(join(folder, 'worker/worker.ts')).href)).createWorker
}
