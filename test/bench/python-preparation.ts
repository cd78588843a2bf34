/** M-35: what preparing Python costs, as a share of 0.6.0's cost in the same run. */
import { join } from 'node:path'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, askee } from '../fixtures/askee.ts'
import { AgentMeshFixture } from '../fixtures/mesh.ts'
import { buildReleasedVersion, RELEASE_0_6_0, shareNativeSandbox } from '../fixtures/released.ts'
import { PythonEnvironment } from '../platform/python/environment.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { PreparationMemory } from './peers-memory.ts'
import { type PythonSystem, startAskeeSystem, startDaskSystem } from './python-systems.ts'
import { median } from './statistics.ts'

const IDLE_MS = 40_000
/** An executor compares its calls 1, 4, 16 and so on with a native run, which has nothing to do with an idle time. */
const WARM_UP_FITS = 4
const WARM_UP_CALLS = 20
const WARM_CALLS = 100

const ROWS = {
  first: { what: 'the first NumPy `map`, audited', least: 0.7, aim: 0.5 },
  again: { what: 'the same script again', least: 0.55, aim: 0.35 },
  restarted: { what: 'the same, after both agents restart', least: 0.5, aim: 0.3 },
  idle: { what: 'a scikit-learn call after 40 idle seconds', least: 0.35, aim: 0.2 },
  conversion: { what: "converting NumPy's runtime for checkpoints", least: 0.45, aim: 0.3 },
  fit: { what: 'the first scikit-learn result', least: 1, aim: 1 },
  warm: { what: 'a warm call', least: 1, aim: 1 },
} as const
type Row = keyof typeof ROWS
/** CPU seconds of each row, and a peak in MB. Dask has no conversion and no helper. */
type Costs = Partial<Record<Row | 'peakMb', number>>

interface Round {
  readonly now: Required<Costs>
  readonly before: Required<Costs>
}

export async function measurePythonPreparation(
  log: ProgressLogger,
  roundCount: number,
): Promise<BenchmarkResult[]> {
  await using cleanup = new AsyncDisposableStack()
  const { directory } = cleanup.adopt(new AgentMeshFixture(), (one) => one.stop())
  cleanup.defer(raiseNestedSandboxPriority())
  log('M-35: installing Dask and scikit-learn …')
  const environment = new PythonEnvironment(directory, ['dask[distributed]', 'scikit-learn'])
  const python = join(directory, 'venv/bin/python')
  // Nobody is charged for downloads, or for compiling Python packages.
  await environment.run('-c', 'import distributed.cli.dask_worker, sklearn.datasets, sklearn.ensemble')
  const released = buildReleasedVersion(RELEASE_0_6_0)
  shareNativeSandbox(released)
  await askee(['runtime'])
  const answers = new Map<string, number>()
  const measure = (name: string, start: (isOwn: boolean) => Promise<PythonSystem>): Promise<Costs> =>
    measureSystem(start, answers, (text) => log(`M-35: ${name}: ${text}`))
  const measureAskee = async (name: string, main: string): Promise<Required<Costs>> =>
    (await measure(name, (isOwn) => startAskeeSystem(python, main, isOwn))) as Required<Costs>
  const rounds: Round[] = []
  while (rounds.length < roundCount)
    rounds.push({
      before: await measureAskee('0.6.0', released.main),
      now: await measureAskee('this version', ASKEE_BIN_PATH),
    })
  return rate(rounds, await measure('Dask', () => startDaskSystem(python)))
}

/**
 * NumPy and scikit-learn each start with new daemons and an empty cache.
 * @param answers the first system's results, which the others must repeat
 */
async function measureSystem(
  start: (isOwn: boolean) => Promise<PythonSystem>,
  answers: Map<string, number>,
  log: ProgressLogger,
): Promise<Costs> {
  const costs: Costs = {}
  const record = (row: Row, { seconds, answer }: { seconds: number; answer?: number }): void => {
    const expected = answers.get(row) ?? answer
    if (answer !== undefined && !(Math.abs(answer - (expected as number)) < 1e-9))
      throw new Error(`${ROWS[row].what}: expected ${expected}, received ${answer}`)
    if (answer !== undefined) answers.set(row, answer)
    costs[row] = seconds
    log(`${ROWS[row].what}: ${formatFigure(seconds)} s`)
  }
  {
    await using system = await start(false)
    using memory = system.volunteer === undefined ? undefined : new PreparationMemory(system.volunteer)
    record('first', await system.run('norms'))
    record('again', await system.run('norms'))
    if (memory !== undefined) {
      costs.peakMb = memory.report('NumPy').value
      log(`peak of the volunteer's agent and helper: ${formatFigure(costs.peakMb)} MB`)
    }
    await system.restart()
    record('restarted', await system.run('norms'))
    if (system.convert !== undefined) record('conversion', { seconds: await system.convert() })
  }
  await using system = await start(true)
  record('fit', await system.run('fit'))
  record('idle', await system.call('fits', { warmUp: WARM_UP_FITS, pause: IDLE_MS, count: 1 }))
  record('warm', await system.call('calls', { warmUp: WARM_UP_CALLS, pause: 0, count: WARM_CALLS }))
  return costs
}

function rate(rounds: readonly Round[], dask: Costs): BenchmarkResult[] {
  const common = { id: 'M-35', better: 'lower' } as const
  const medianOf = (version: keyof Round, row: keyof Costs): number =>
    median(rounds.map((round) => round[version][row]))
  const shares = (Object.keys(ROWS) as Row[]).map((row): BenchmarkResult => {
    const { what, least, aim } = ROWS[row]
    const [now, before, peer] = [medianOf('now', row), medianOf('before', row), dask[row]]
    const worst = Math.max(...rounds.map((round) => round.now[row] / round.before[row]))
    const details = [`${formatFigure(now)} s`, `0.6.0: ${formatFigure(before)} s`]
    if (peer !== undefined) details.push(`Dask: ${formatFigure(peer)} s`)
    return {
      ...{ ...common, unit: '×', least, aim },
      what: `${what}: CPU time ÷ 0.6.0's (${details.join('; ')}; worst round: ${formatFigure(worst)} ×)`,
      value: now / before,
      references: peer === undefined ? [] : [{ what: 'Dask', value: peer / before }],
      control:
        least < 1
          ? { what: '0.6.0', value: 1 }
          : { what: '0.6.0 with a conversion', value: 1 + medianOf('before', 'conversion') / before },
    }
  })
  const peakOf = (version: keyof Round): number => Math.max(...rounds.map((round) => round[version].peakMb))
  const memory = {
    ...{ ...common, unit: 'MB', least: 430, aim: 350 },
    what: `peak memory of a volunteer's agent and helper, with NumPy (0.6.0: ${formatFigure(peakOf('before'))} MB)`,
    value: peakOf('now'),
    references: [{ what: '0.6.0', value: peakOf('before') }],
    control: { what: '0.6.0', value: peakOf('before') },
  }
  return [...shares, memory]
}
