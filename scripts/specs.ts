/**
 * Checks the specifications in `specs/tla` (`npm run specs`) with two model checkers, TLC and tla-checker. Every model must
 * satisfy its properties and have the expected number of states. Every seeded mistake must violate the property that is meant
 * to catch it. `--quick` leaves out the second checker, which takes minutes to build, and the two largest models.
 */
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { prepareSecondModelChecker, runSecondModelChecker } from './second-checker.ts'
import { checkModel, type ModelCheckResult, prepareTlc } from './tlc.ts'

const SPECS = fileURLToPath(new URL('../specs/tla/', import.meta.url))

interface Model {
  readonly config: string
  readonly module: string
  /**
   * The expected number of distinct states. It guards against a specification that allows nothing, which would
   * satisfy every property.
   */
  readonly states: number
}

interface Mistake {
  readonly mistake: string
  readonly config: string
  /** The TLA+ action whose definition the seeded mistake changes, or null if the mistake changes the model's configuration. */
  readonly action: string | null
  readonly replace: string
  readonly with: string
  readonly refutedBy: string
}

const MAX_QUICK_STATES = 50_000
const isQuick = process.argv.includes('--quick')
const models: readonly Model[] = JSON.parse(readFileSync(join(SPECS, 'models.json'), 'utf8'))
const mistakes: readonly Mistake[] = JSON.parse(readFileSync(join(SPECS, 'mistakes.json'), 'utf8'))

const missing = await prepareTlc()
if (missing === null) {
  // Each checker uses one CPU, so they run concurrently.
  const results = await Promise.all([runTlc(), isQuick || runSecondChecker()])
  process.exitCode = results.every((passed) => passed) ? 0 : 1
} else {
  console.error(`cannot check the specifications: ${missing}`)
  process.exitCode = 1
}

async function runTlc(): Promise<boolean> {
  let passed = await checkModels('TLC', checkModel)
  for (const mistake of mistakes) {
    const start = performance.now()
    const isRefuted = !(await checkMistake(mistake)).holds
    passed &&= isRefuted
    report(isRefuted, mistake.mistake, isRefuted ? mistake.refutedBy : 'not refuted', start)
  }
  return passed
}

async function runSecondChecker(): Promise<boolean> {
  const missing = await prepareSecondModelChecker()
  if (missing === null) return checkModels('tla-checker', runSecondModelChecker)
  console.error(`no second checker: ${missing}`)
  return false
}

async function checkModels(
  checker: string,
  check: (folder: string, module: string, config: string) => Promise<ModelCheckResult>,
): Promise<boolean> {
  let passed = true
  for (const { config, module, states } of models) {
    if (isQuick && states > MAX_QUICK_STATES) continue
    const start = performance.now()
    const verdict = await check(SPECS, module, config)
    const isExpected = verdict.holds && verdict.states === states
    passed &&= isExpected
    report(isExpected, `${config}, ${checker}`, `${verdict.states} states`, start)
    if (!verdict.holds) console.log(verdict.output)
    else if (verdict.states !== states) console.log(`  expected ${states} states`)
  }
  return passed
}

function report(isExpected: boolean, name: string, result: string, start: number): void {
  const time = `${((performance.now() - start) / 1000).toFixed(1)} s`
  console.log(`${isExpected ? '✓' : '✗'} ${name.padEnd(75)} ${result.padStart(20)} ${time.padStart(7)}`)
}

/** Model-checks a specification with one seeded mistake, against only the property that should catch that mistake. */
async function checkMistake(mistake: Mistake): ReturnType<typeof checkModel> {
  const { config, action, refutedBy } = mistake
  const module = models.find((model) => model.config === config)?.module ?? config
  const folder = mkdtempSync(join(tmpdir(), 'askee-specs-'))
  try {
    for (const file of readdirSync(SPECS)) copyFileSync(join(SPECS, file), join(folder, file))
    const changed = join(folder, action === null ? `${config}.cfg` : `${module}.tla`)
    writeFileSync(changed, withMistake(readFileSync(changed, 'utf8'), mistake))
    const settings = join(folder, `${config}.cfg`)
    writeFileSync(settings, withOnly(readFileSync(settings, 'utf8'), refutedBy))
    return await checkModel(folder, module, config)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

function withMistake(text: string, { mistake, action, replace, with: wrong }: Mistake): string {
  const from = action === null ? 0 : text.search(new RegExp(`^${action}(\\(.*\\))? ==`, 'm'))
  const end = action === null ? text.length : text.indexOf('\n\n', from)
  const definition = text.slice(from, end)
  if (from < 0 || definition.split(replace).length !== 2) {
    throw new Error(`"${mistake}" must replace one place: ${replace} in ${action ?? 'the configuration'}`)
  }
  return text.slice(0, from) + definition.replace(replace, () => wrong) + text.slice(end)
}

function withOnly(config: string, property: string): string {
  const lines = config.split('\n')
  const kind = lines.find((line) => line.split(' ').includes(property))?.split(' ')[0]
  if (kind === undefined) throw new Error(`no property ${property} in the configuration`)
  return [...lines.filter((line) => !/^(INVARIANT|PROPERT)/.test(line)), `${kind} ${property}`].join('\n')
}
