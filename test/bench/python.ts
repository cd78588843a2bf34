import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { AgentMeshFixture, grantTestConsent, TEST_CONSENT_PURPOSE } from '../fixtures/mesh.ts'
import { PythonEnvironment } from '../platform/python/environment.ts'
import { readPeakMb, readProcessCpuTime, watchSandbox } from './cpu-time.ts'
import { type BenchmarkReport, type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

/** The backends and functions of python-calls.py. */
type Backend = 'askee' | 'joblib' | 'executor' | 'pool'
type Name = 'trivial' | 'start' | 'learn' | 'job' | 'loop'
/** Makes one call for each seed from `first` to `last`. */
type Time = (backend: Backend, name: Name, first: number, last?: number) => Promise<Timing>

/** More calls than a burst of announcements allows. */
const TRIVIAL_CALLS = 40
const LEARNING_CALLS = 15

/** The last value and the median times of some calls. */
interface Timing {
  readonly value: number
  /** CPU seconds of the volunteer or the native worker. */
  readonly cpu: number
  readonly wall: number
}

/** M-23 and M-26: the fixed costs and the speed of Python tasks on one volunteer, compared with native CPython. */
export async function measurePythonTasks(log: ProgressLogger, rounds: number): Promise<BenchmarkReport> {
  const mesh = new AgentMeshFixture()
  try {
    log('M-23: installing NumPy, SciPy and scikit-learn …')
    const environment = new PythonEnvironment(mesh.directory, ['numpy', 'scipy', 'joblib', 'scikit-learn'])
    const requester = await mesh.start('requester')
    const volunteer = await mesh.start('volunteer', requester.addresses)
    await grantTestConsent(volunteer, requester, { ramMbMax: 2048 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    copyFileSync(new URL('python-calls.py', import.meta.url), join(mesh.directory, 'bench.py'))
    const python = environment.start('bench.py')
    python.stderr.pipe(process.stderr)
    const answers = createInterface({ input: python.stdout })[Symbol.asyncIterator]()

    const call = async (backend: Backend, name: Name, seed: number): Promise<Timing> => {
      const spent = (): number => {
        const isNative = backend === 'joblib' || backend === 'pool'
        const { own, descendants } = readProcessCpuTime(isNative ? (python.pid ?? 0) : volunteer.pid)
        return (own + descendants) / 1000
      }
      const [before, started] = [spent(), performance.now()]
      python.stdin.write(`${backend} ${name} ${seed}\n`)
      const { value, done } = await answers.next()
      if (done === true) throw new Error('Python ended early')
      return { value: Number(value), wall: (performance.now() - started) / 1000, cpu: spent() - before }
    }
    const time: Time = async (backend, name, first, last = first) => {
      const calls: Timing[] = []
      for (let seed = first; seed <= last; seed++) calls.push(await call(backend, name, seed))
      const walls = calls.map(({ wall }) => wall)
      const [cpu, wall] = [median(calls.map((one) => one.cpu)), median(walls)]
      log(
        `Python: ${calls.length} × ${name} with ${backend}: ${formatFigure(cpu)} s of CPU time, ${formatFigure(wall)} s elapsed, at most ${formatFigure(Math.max(...walls))} s`,
      )
      return { value: calls.at(-1)?.value ?? Number.NaN, cpu, wall }
    }
    const sandbox = watchSandbox(volunteer.pid)
    const report = await measureCalls(time, rounds).finally(sandbox.stop)
    log(
      `M-23: peak memory: requester's agent ${formatFigure(readPeakMb(requester.pid))} MB, its Python ${formatFigure(readPeakMb(python.pid ?? 0))} MB, volunteer's agent ${formatFigure(readPeakMb(volunteer.pid))} MB, its sandbox ${formatFigure(sandbox.peak())} MB`,
    )
    python.stdin.end()
    return report
  } finally {
    await mesh.stop()
  }
}

async function measureCalls(time: Time, rounds: number): Promise<BenchmarkReport> {
  /** The first call on each side makes the snapshot or compiles the packages, and is not counted. */
  const compare = async (name: Name, backend: Backend, reference: Backend, count: number) => {
    const [first, warm] = [await time(backend, name, 0), await time(backend, name, 1, count)]
    await time(reference, name, 0)
    const native = await time(reference, name, 1, count)
    if (!(Math.abs(warm.value / native.value - 1) < 1e-6))
      throw new Error(`${name}: expected ${native.value}, received ${warm.value}`)
    return { first, warm, native }
  }
  const job = await compare('job', 'askee', 'joblib', rounds)
  const start = await compare('start', 'askee', 'joblib', rounds)
  const trivial = await compare('trivial', 'executor', 'pool', TRIVIAL_CALLS)
  const learn = await compare('learn', 'executor', 'pool', LEARNING_CALLS)
  const loop = await compare('loop', 'askee', 'pool', rounds)
  const row = (what: string, { warm, native }: typeof job): string[] => [
    what,
    `${formatFigure(native.cpu)} s`,
    `${formatFigure(warm.cpu)} s`,
    `${formatFigure(warm.cpu / native.cpu)} ×`,
  ]
  const userTable = [
    ['work', 'native', 'as a task', 'slowdown'],
    row('a mix of NumPy and SciPy', job),
    row("that mix, as a new volunteer's first task", { ...job, warm: job.first }),
    row('a loop in pure Python', loop),
  ]

  const control = 'the first job, which also installs the runtime'
  const latency = (
    what: string,
    { warm, native }: typeof job,
    least: number,
    aim: number,
  ): BenchmarkResult => ({
    id: 'M-26',
    what,
    value: warm.wall,
    unit: 's',
    least,
    aim,
    better: 'lower',
    references: [{ what: 'ProcessPoolExecutor', value: native.wall }],
    control: { what: control, value: job.first.wall },
  })
  const common = { id: 'M-23', better: 'lower' } as const
  const results = [
    {
      ...common,
      what: "volunteer's CPU time for a task that imports NumPy",
      value: start.warm.cpu,
      unit: 's',
      least: 3,
      aim: 0.3,
      references: [{ what: 'a new joblib worker', value: start.native.cpu }],
      control: { what: control, value: job.first.cpu },
    },
    {
      ...common,
      what: 'CPU time of a NumPy and SciPy job, divided by native',
      value: job.warm.cpu / job.native.cpu,
      unit: '×',
      least: 4,
      aim: 2,
      references: [{ what: 'joblib with one BLAS thread', value: 1 }],
      control: { what: control, value: job.first.cpu / job.native.cpu },
      isInUserTable: true,
    },
    latency('a call through a warm Executor, from submit to result', trivial, 1, 0.2),
    latency('the same for a call that imports scikit-learn', learn, 2, 0.5),
  ]
  return { results, userTable }
}
