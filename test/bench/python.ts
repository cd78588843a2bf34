import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE } from '../e2e/mesh.ts'
import { PythonEnvironment } from '../python/environment.ts'
import { readProcessCpuTime, readProcFile } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

/** A Python script that reads a backend and a function name from each input line, and prints that function's result. */
const SCRIPT = `import sys, askee, joblib

def start(seed):
    import numpy
    return float(numpy.float64(seed))

def job(seed):
    import numpy as np
    from scipy import integrate, linalg, optimize, signal
    rng = np.random.default_rng(seed)
    sample = rng.lognormal(size=20_000)
    total = sum(np.median(rng.choice(sample, sample.size)) for _ in range(1500))
    total += sum(linalg.eigvalsh(np.cov(rng.normal(size=(200, 600))))[-1] for _ in range(30))
    total += sum(signal.fftconvolve(sample, rng.normal(size=20_000)).std() for _ in range(200))
    total += integrate.solve_ivp(lambda t, y: [y[1], (1 - y[0] ** 2) * y[1] - y[0]], (0, 500), [2, 0], rtol=1e-8).t[-1]
    return float(total + optimize.minimize(optimize.rosen, np.zeros(30)).fun)

for line in sys.stdin:
    place, name, seed = line.split()
    if place == "askee":
        print(askee.map(globals()[name], [int(seed)], f=0, compare="off").values()[0], flush=True)
    else:
        print(joblib.Parallel(n_jobs=2)([joblib.delayed(globals()[name])(int(seed))])[0], flush=True)
        joblib.externals.loky.get_reusable_executor().shutdown()
`

interface Timing {
  readonly value: number
  /** CPU seconds of the volunteer or the joblib worker. */
  readonly cpu: number
  readonly wall: number
}

/** M-23: start-up time and speed of Python tasks on one volunteer, compared with joblib on native CPython. */
export async function measurePythonTasks(log: ProgressLogger, rounds: number): Promise<BenchmarkResult[]> {
  const mesh = new AgentMeshFixture()
  try {
    log('M-23: installing NumPy, SciPy and joblib …')
    const environment = new PythonEnvironment(mesh.directory, ['numpy', 'scipy', 'joblib'])
    const requester = await mesh.start('requester')
    const volunteer = await mesh.start('volunteer', requester.addresses)
    await grantTestConsent(volunteer, requester, { ramMbMax: 2048 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    writeFileSync(join(mesh.directory, 'bench.py'), SCRIPT)
    const python = environment.start('bench.py')
    python.stderr.pipe(process.stderr)
    const answers = createInterface({ input: python.stdout })[Symbol.asyncIterator]()

    const time = async (place: 'askee' | 'joblib', name: 'start' | 'job', seed: number): Promise<Timing> => {
      const spent = (): number => {
        const { own, descendants } = readProcessCpuTime(place === 'askee' ? volunteer.pid : (python.pid ?? 0))
        return (own + descendants) / 1000
      }
      const [before, started] = [spent(), performance.now()]
      python.stdin.write(`${place} ${name} ${seed}\n`)
      const { value, done } = await answers.next()
      if (done === true) throw new Error('Python ended early')
      const timing = {
        value: Number(value),
        cpu: spent() - before,
        wall: (performance.now() - started) / 1000,
      }
      log(
        `M-23: ${name} with ${place}: ${formatFigure(timing.cpu)} s of CPU time, ${formatFigure(timing.wall)} s elapsed`,
      )
      return timing
    }
    const cold = await time('askee', 'job', 0)
    // Python compiles the packages when it first imports them.
    const expected = await time('joblib', 'job', 0)
    if (!(Math.abs(cold.value / expected.value - 1) < 1e-6))
      throw new Error(`expected ${expected.value}, received ${cold.value}`)
    const medianOf = async (place: 'askee' | 'joblib', name: 'start' | 'job'): Promise<number> => {
      const times: number[] = []
      for (let seed = 1; seed <= rounds; seed++) times.push((await time(place, name, seed)).cpu)
      return median(times)
    }
    const [start, nativeStart] = [await medianOf('askee', 'start'), await medianOf('joblib', 'start')]
    const sandbox = watchSandbox(volunteer.pid)
    const job = await medianOf('askee', 'job').finally(sandbox.stop)
    const nativeJob = await medianOf('joblib', 'job')
    log(
      `M-23: peak memory: requester's agent ${formatFigure(peakMb(requester.pid))} MB, its Python ${formatFigure(peakMb(python.pid ?? 0))} MB, volunteer's agent ${formatFigure(peakMb(volunteer.pid))} MB, its sandbox ${formatFigure(sandbox.peak())} MB`,
    )
    python.stdin.end()
    const common = { id: 'M-23', better: 'lower' } as const
    const control = 'the first job, which also installs the runtime'
    return [
      {
        ...common,
        what: "volunteer's CPU time for a task that imports NumPy",
        value: start,
        unit: 's',
        least: 3,
        aim: 0.3,
        references: [{ what: 'a new joblib worker', value: nativeStart }],
        control: { what: control, value: cold.cpu },
      },
      {
        ...common,
        what: 'CPU time of a NumPy and SciPy job, divided by native',
        value: job / nativeJob,
        unit: '×',
        least: 4,
        aim: 2,
        references: [{ what: 'joblib with one BLAS thread', value: 1 }],
        control: { what: control, value: cold.cpu / nativeJob },
      },
    ]
  } finally {
    await mesh.stop()
  }
}

function peakMb(pid: number): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(readProcFile(`${pid}/status`))?.[1] ?? 0) / 1000
}

/** Samples the peak memory of an agent's largest descendant. */
function watchSandbox(agent: number): { stop(): void; peak(): number } {
  const descendants = (pid: number): number[] =>
    (readProcFile(`${pid}/task/${pid}/children`).match(/\d+/g) ?? [])
      .map(Number)
      .flatMap((child) => [child, ...descendants(child)])
  let peak = 0
  const timer = setInterval(() => {
    peak = Math.max(peak, ...descendants(agent).map(peakMb))
  }, 500)
  return { stop: () => clearInterval(timer), peak: () => peak }
}
