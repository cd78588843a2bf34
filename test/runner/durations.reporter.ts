import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Reporter, TestModule } from 'vitest/node'
import { DURATIONS_FILE, ROOT, readDurations, secondsOf, toProjectPath } from './durations.ts'

/** Updates durations.json with the files that passed. */
export default class DurationsReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const durations = readDurations()
    for (const module of modules.filter((each) => each.state() === 'passed')) {
      const file = toProjectPath(module.moduleId)
      const seconds = secondsOf(module)
      // With skipped tests, the time is only a lower bound.
      const isPartial = [...module.children.allTests('skipped')].length > 0
      durations[file] = isPartial ? Math.max(seconds, durations[file] ?? 0) : seconds
    }
    const files = Object.keys(durations).filter((file) => existsSync(join(ROOT, file)))
    writeFileSync(DURATIONS_FILE, `${JSON.stringify(durations, files.sort(), 2)}\n`)
  }
}
