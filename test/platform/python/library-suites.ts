/** Runs the integer-related tests of the runtime's libraries, with library-suite.py. */
import { execFileSync, spawn } from 'node:child_process'
import { cpSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

const TOOLS = ['pytest==8.4.2', 'pluggy==1.6.0', 'iniconfig==2.1.0', 'pygments==2.19.2']
/** The last Hypothesis without compiled code. Only its import matters. */
const HYPOTHESIS = ['hypothesis==6.140.0', 'sortedcontainers==2.4.0']
const STAND_INS = join(import.meta.dirname, '../../../packages/python/src/askee/_guest/stand_ins')
/** WASI has no signals, so a long test ends its process. Collecting a file may take longer. */
const [MAX_TEST_MS, MAX_COLLECTION_MS] = [30_000, 300_000]

export interface TestOutcome {
  readonly outcome: 'passed' | 'skipped' | 'failed' | 'slow' | 'crashed'
  readonly error?: string
}

type SuiteEvent = { file?: string | null; started?: string; test?: string } & TestOutcome

function install(target: string, packages: readonly string[]): void {
  const options = ['--quiet', '--no-deps', '--no-compile', '--only-binary=:all:', '--target', target]
  execFileSync('python3', ['-m', 'pip', 'install', ...options, ...packages], { stdio: 'pipe' })
}

/** Fills the folder that the runtime sees as `/`. */
export function prepareRoot(root: string, archive: string): void {
  install(join(root, 'tools'), [...TOOLS, ...HYPOTHESIS])
  for (const name of ['python-stdlib.zip', 'python315.zip'])
    cpSync(archive, join(root, 'usr/local/lib', name))
  cpSync(STAND_INS, join(root, 'usr/share/askee/stand_ins'), { recursive: true })
  cpSync(join(import.meta.dirname, 'library-suite.py'), join(root, 'library-suite.py'))
  for (const name of ['tmp', 'dev']) mkdirSync(join(root, name))
}

/** Installs a library's wheel, and returns its test files that match the patterns. */
export function installSuite(
  root: string,
  library: string,
  wheel: string,
  patterns: readonly string[],
): string[] {
  const cwd = join(root, 'suite', library)
  install(cwd, [wheel])
  return globSync(
    patterns.map((pattern) => `${library}/${pattern}`),
    { cwd },
  ).sort()
}

export interface SuiteRun {
  readonly root: string
  readonly module: string
  readonly isEdited: boolean
  readonly library: string
  readonly files: readonly string[]
  /** The ids of the tests to run. By default, a sample of those about integers. */
  readonly only?: readonly string[]
}

/** Returns each test's outcome by its id. After a crash or a long test, a new process continues with the next. */
export async function runSuite({
  root,
  module,
  library,
  ...plan
}: SuiteRun): Promise<Map<string, TestOutcome>> {
  const outcomes = new Map<string, TestOutcome>()
  let files = plan.files
  while (files.length > 0) {
    writeFileSync(
      join(root, `${library}.json`),
      JSON.stringify({ ...plan, files, done: [...outcomes.keys()] }),
    )
    const script = join(import.meta.dirname, 'bare-runtime.ts')
    const args = ['--no-warnings', script, module, root, '/library-suite.py', library, `/${library}.json`]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    let running: string | undefined
    let timer: NodeJS.Timeout | undefined
    for await (const line of createInterface({ input: child.stdout })) {
      if (!line.includes('\x1e')) continue
      const { file, started, test, ...outcome } = JSON.parse(
        line.slice(line.indexOf('\x1e') + 1),
      ) as SuiteEvent
      if (file !== undefined) files = file === null ? [] : files.slice(files.indexOf(file))
      if (test !== undefined) outcomes.set(test, outcome)
      running = started
      clearTimeout(timer)
      timer = setTimeout(() => child.kill('SIGKILL'), started ? MAX_TEST_MS : MAX_COLLECTION_MS)
    }
    clearTimeout(timer)
    const [file] = files
    if (file === undefined) break
    outcomes.set(running ?? file, { outcome: child.killed ? 'slow' : 'crashed' })
    if (running === undefined) files = files.slice(1)
  }
  return outcomes
}
