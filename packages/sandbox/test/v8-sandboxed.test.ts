import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  type Checkpoint,
  createNativeExecutor,
  createPortableExecutor,
  createSandboxedV8Executor,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import {
  buildCountdownTask,
  buildExecutionRequest,
  buildInstrumentedTask,
  buildManuallyMeteredTask,
  formatOutcome,
} from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { measureCpuShare } from './support/cpu-share.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const MIB = 1024 * 1024
const found = locateWardenForV8()
const binaries = locateNativeBinaries()

/** The sandboxed descendants of this process, excluding reapers. */
function sandboxedProcesses(): number[] {
  const below = (pid: number) =>
    spawnSync('ps', ['-o', 'pid=,comm=', '--ppid', String(pid)], { encoding: 'utf8' })
      .stdout.split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter(([pid]) => pid !== '')
  const started = below(process.pid).flatMap((child) => [child, ...below(Number(child[0]))])
  const wardens = started.filter(([, name]) => name === 'askee-warden')
  return wardens
    .flatMap(([pid]) => below(Number(pid)))
    .filter(([, name]) => name !== 'askee-reaper')
    .map(([pid]) => Number(pid))
}

function ofThreads(pid: number, field: RegExp): string[] {
  return readdirSync(`/proc/${pid}/task`).map(
    (thread) => field.exec(readFileSync(`/proc/${pid}/task/${thread}/status`, 'latin1'))?.[1] ?? '',
  )
}

describe.skipIf('missing' in found)('V8 under a warden', () => {
  const paths = 'missing' in binaries ? { warden: '', runner: '' } : binaries
  const v8 = createSandboxedV8Executor(testComponents, { ...paths, spares: 0 })
  const native = createNativeExecutor(testComponents, { binaries: paths })
  const portable = createPortableExecutor(testComponents, { niceness: 0 })
  let stopRaising = (): void => {}
  beforeAll(async () => {
    stopRaising = raiseSandboxPriority()
    await Promise.all([v8.start(), native.start(), portable.start()])
  })
  afterAll(async () => {
    await Promise.all([v8.stop(), native.stop(), portable.stop()])
    stopRaising()
  })

  it('SBX-3 reaches the containment tier of wasmtime, and reports the layers that only wasmtime has', () => {
    const { name, engine, tier, report, engineVersion } = v8.describe()
    expect({ name, engine, tier }).toEqual({ name: 'v8', engine: 'v8', tier: native.describe().tier })
    expect(engineVersion).toBe(process.versions.v8)
    // Linux lets ordinary users set an autogroup's priority only ten times a second, so the warden may report a retry.
    const isRetried = (layer: { name: string; detail: string }): boolean =>
      layer.name === 'autogroup' && layer.detail.endsWith('(os error 11); tried again')
    const names = (one: Executor, state: string) =>
      (one.describe().report ?? [])
        .filter((layer) => (isRetried(layer) ? 'enforced' : layer.state) === state)
        .map((layer) => layer.name)
    const less = ['no-new-code', 'compiling-apart', 'one-thread', 'no-clock']
    expect(names(v8, 'missing')).toEqual(expect.arrayContaining(less))
    const roots = (all: string[]) => all.map((each) => (each === 'listed-root' ? 'empty-root' : each)).sort()
    const shared = names(native, 'enforced').filter((name) => !less.includes(name))
    expect(roots(names(v8, 'enforced'))).toEqual(roots(shared))
    expect(report?.map((layer) => layer.name)).toContain('listed-root')
  })

  it('SBX-1 applies both seccomp filters and the freeze to every thread', async () => {
    const execution = await v8.execute(
      buildExecutionRequest(await buildManuallyMeteredTask('(loop $again (br $again))')),
    )
    const [pid = 0, ...others] = sandboxedProcesses()
    expect(others).toEqual([])
    expect(ofThreads(pid, /^Seccomp_filters:\s+(\d+)/m)).toEqual(expect.arrayContaining(['2', '2', '2']))
    expect(new Set(ofThreads(pid, /^Seccomp_filters:\s+(\d+)/m))).toEqual(new Set(['2']))
    expect(new Set(ofThreads(pid, /^CapEff:\s+(\d+)/m))).toEqual(new Set(['0000000000000000']))
    await execution.freeze()
    const before = await execution.usage()
    await new Promise((resolve) => setTimeout(resolve, 300))
    const after = await execution.usage()
    // Linux may still charge it with what it ran since the last tick: 10 ms with the slowest clock.
    expect(after.cpuTime - before.cpuTime).toBeLessThanOrEqual(10)
    await execution.thaw()
    await execution.kill('test over')
  })

  it('GOV-7 applies the CPU limit to all threads of a task together', async () => {
    const module = await buildManuallyMeteredTask('(loop $again (br $again))')
    const execution = await v8.execute(buildExecutionRequest(module, { limits: { cpuPercent: 20 } }))
    expect(await measureCpuShare(execution)).toBeLessThan(0.3)
    await execution.kill('test over')
  })

  it('WSM-1 completes a task with so much memory, input and output that V8 threads contend for locks', async () => {
    const module = await buildInstrumentedTask({
      pages: [1, 1024],
      body: `(func (export "run") (local i32)
        (if (i32.ne (memory.grow (i32.const 1023)) (i32.const 1)) (then unreachable))
        (call $output_write (i32.const 0) (i32.const 33554432)))`,
    })
    const limits = { memoryBytes: 1024 * 65_536, outputBytes: 32 * MIB }
    for (let round = 0; round < 3; round++) {
      const execution = await v8.execute(
        buildExecutionRequest(module, { limits, input: new Uint8Array(50 * MIB) }),
      )
      const outcome = await execution.outcome
      expect(outcome).toMatchObject({ kind: 'completed', result: { trap: null } })
    }
  })

  it('WSM-5 exchanges checkpoints with every other executor in both directions', async () => {
    const module = await buildCountdownTask(5_000_000)
    const request = buildExecutionRequest(module, {
      input: Uint8Array.of(60),
      limits: { fuel: (10n ** 15n) as never },
    })
    const whole = formatOutcome(await (await portable.execute(request)).outcome)
    expect(whole).toMatch(/^[0-9a-f]* null \d+$/)
    const order = [v8, native, v8, portable, v8]
    let resumeFrom: Checkpoint | undefined
    let hops = 0
    for (const executor of order) {
      const resumed = resumeFrom === undefined ? request : { ...request, resumeFrom }
      const execution = await executor.execute(resumed)
      await execution.checkpoint()
      const outcome = await execution.outcome
      if (outcome.kind !== 'checkpointed') {
        expect(formatOutcome(outcome)).toBe(whole)
        break
      }
      resumeFrom = outcome.checkpoint
      hops += 1
    }
    expect(hops).toBeGreaterThan(1)
    const rest = resumeFrom === undefined ? request : { ...request, resumeFrom }
    expect(formatOutcome(await (await native.execute(rest)).outcome)).toBe(whole)
  })
})
