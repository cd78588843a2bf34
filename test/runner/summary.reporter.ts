import type { Reporter, TestCase, TestModule, TestSpecification, TestSuite } from 'vitest/node'
import { toProjectPath } from './durations.ts'
import { countCachedTests } from './results.ts'

/** The only reasons for which CI lets a test skip itself, as in `skip(isLinux, 'only for Windows')`. */
const EXEMPT = /^(?:only for (?:Linux|macOS|Windows)(?: and (?:macOS|Windows))?|the kernel lacks .+)$/
const MAX_REPEATED_FAILURES = 10
const MAX_ERROR_LENGTH = 4000

/**
 * Shows progress and errors, lists the skipped tests and counts all.
 * A skipped test without an exemption fails the run in CI, or if no test ran.
 */
export default class SummaryReporter implements Reporter {
  readonly #cached: readonly number[] = Object.values(countCachedTests())
  #files = 0
  #finished = 0

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#files = files.length
  }

  /** Vitest shows errors only at the end, which may be hours away. */
  onTestCaseResult(test: TestCase): void {
    for (const { stack, message } of test.result().errors ?? [])
      print(`${nameOf(test)}\n${(stack ?? message).slice(0, MAX_ERROR_LENGTH)}`)
  }

  onTestModuleEnd(): void {
    if (++this.#finished % 50 === 0) print(`${this.#finished} of ${this.#files} test files have run`)
  }

  onTestRunEnd(modules: readonly TestModule[]): void {
    const select = (state: 'passed' | 'failed' | 'skipped'): TestCase[] =>
      modules.flatMap((module) => [...module.children.allTests(state)])
    const cached = this.#cached.reduce((sum, tests) => sum + tests, 0)
    const [passed, skipped] = [select('passed').length + cached, select('skipped')]
    // A file that cannot load, or a failed `beforeAll`, fails no test.
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()])
    const failed = [
      ...select('failed').map((test) => [nameOf(test), test.result().errors?.[0]] as const),
      ...suites.flatMap((suite) => suite.errors().map((error) => [nameOf(suite), error] as const)),
    ]

    const unexplained = skipped.filter((test) => !EXEMPT.test(reasonOf(test) ?? ''))
    for (const test of skipped) print(describeSkip(test))
    // Readers and some CI systems see only the end of a long log.
    for (const [name, error] of failed.slice(0, MAX_REPEATED_FAILURES))
      print(`failed: ${name}: ${error?.message.replace(/\s+/g, ' ').slice(0, 200)}`)
    if (process.env.CI === 'true' && unexplained.length > 0) {
      const files = new Set(unexplained.map((test) => toProjectPath(test.module.moduleId)))
      print(`CI must run every test, but these files skipped some: ${[...files].join(', ')}`)
      process.exitCode = 1
    } else if (passed + failed.length === 0 && unexplained.length > 0) {
      print('No test ran, because all were skipped.')
      process.exitCode = 1
    }
    if (cached > 0)
      print(`${cached} tests have passed earlier with the same inputs. npm test -- --force repeats them.`)
    print(`Tests: ${passed} passed, ${failed.length} failed, ${skipped.length} skipped`)
  }
}

export function describeSkip(test: TestCase): string {
  return `skipped: ${nameOf(test)} (${reasonOf(test) ?? 'see its condition'})`.replace(/\s+/g, ' ')
}

function reasonOf(test: TestCase): string | undefined {
  const result = test.result()
  return result.state === 'skipped' ? result.note : undefined
}

function nameOf(test: TestCase | TestSuite | TestModule): string {
  if (test.type === 'module') return toProjectPath(test.moduleId)
  return `${toProjectPath(test.module.moduleId)} > ${test.fullName}`
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
