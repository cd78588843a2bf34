import { appendFileSync, writeFileSync } from 'node:fs'
import type { Reporter, TestModule, Vitest } from 'vitest/node'
import { secondsOf, toProjectPath } from './durations.ts'
import { readProgress } from './progress.ts'
import { describeSkip } from './summary.reporter.ts'

/** Adds each test file that passes to the progress file that `ASKEE_TEST_PROGRESS` names. */
export default class ProgressReporter implements Reporter {
  readonly #file: string = process.env.ASKEE_TEST_PROGRESS ?? ''
  readonly #earlierLines: readonly string[] = readProgress()
  #isCancelled = false
  #vitest: Vitest | undefined

  onInit(vitest: Vitest): void {
    this.#vitest = vitest
    // A cancelled run skips the remaining tests of a file, which then looks as if it had passed.
    vitest.onCancel(() => {
      this.#isCancelled = true
    })
  }

  onTestModuleEnd(module: TestModule): void {
    const errors = this.#vitest?.state.getUnhandledErrors() ?? []
    // The run may be killed before it ends.
    if (errors.length > 0) this.onTestRunEnd([], errors)
    else if (['passed', 'skipped'].includes(module.state()) && !this.#isCancelled) {
      const skips = [...module.children.allTests('skipped')].map(describeSkip)
      const lines = [`${toProjectPath(module.moduleId)}\t${secondsOf(module)}`, ...skips, '']
      appendFileSync(this.#file, lines.join('\n'))
    }
  }

  onTestRunEnd(_modules: readonly TestModule[], unhandledErrors: readonly unknown[]): void {
    // Such an error fails the run but no file, so resuming would hide it.
    if (unhandledErrors.length > 0) writeFileSync(this.#file, [...this.#earlierLines, ''].join('\n'))
  }
}
