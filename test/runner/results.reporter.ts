import { writeFileSync } from 'node:fs'
import type { Reporter, TestModule, TestRunEndReason } from 'vitest/node'
import { toProjectPath } from './durations.ts'
import { type Results, readResults } from './results.ts'

/** Adds the test files that pass to the file that `ASKEE_TEST_RESULTS` names. */
export default class ResultsReporter implements Reporter {
  readonly #results: Results = readResults()

  onTestRunEnd(modules: readonly TestModule[], errors: readonly unknown[], reason: TestRunEndReason): void {
    // An unhandled error fails the run but no file.
    if (errors.length > 0 || reason === 'interrupted') return
    for (const module of modules) {
      const file = toProjectPath(module.moduleId)
      const tests = [...module.children.allTests()]
      // A file with a skipped test runs each time, so that the test is listed, and runs once its program is installed.
      if (module.state() !== 'passed' || tests.some((test) => test.result().state !== 'passed')) continue
      for (const [folder, { files }] of Object.entries(this.#results))
        if (file.startsWith(`${folder}/`)) files[file] = tests.length
    }
    writeFileSync(process.env.ASKEE_TEST_RESULTS ?? '', JSON.stringify(this.#results))
  }
}
