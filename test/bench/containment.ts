/** M-5 and M-6: how long a sandboxed task takes to start, to freeze after user input, and to end after its agent is killed. */
import { isXvfbInstalled } from '@askee/idle/freezer/testing'
import { measureExitDelays, type ProcessExitDelays } from '../../packages/sandbox/bench/death.ts'
import { measureFreezeTimes, type Quantiles } from '../../packages/sandbox/bench/freeze.ts'
import { measureInputFreezeLatency } from '../../packages/sandbox/bench/input.ts'
import { measureTaskStartTimes } from '../../packages/sandbox/bench/start.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'

const START = { id: 'M-5', unit: 'ms', least: 5, aim: 1.5, better: 'lower' } as const
const FREEZE = { id: 'M-6', unit: 'ms', least: 50, aim: 5, better: 'lower' } as const
const DEATH = { id: 'M-6', unit: 'ms', least: 50, aim: 10, better: 'lower' } as const
const BOINC = { what: 'BOINC, at most (literature)', value: 20_000 }

export async function measureTaskStart(log: ProgressLogger): Promise<BenchmarkResult[]> {
  log('M-5: starting tasks …')
  const { bareNode, bubblewrap, cold, warm, warmP95, native } = await measureTaskStartTimes()
  log(
    `  portable: cold ${formatFigure(cold)} ms, from a spare process ${formatFigure(warm)} (95th percentile ${formatFigure(warmP95)})`,
  )
  const references = [
    { what: 'bare Node child', value: bareNode },
    { what: 'bubblewrap around /bin/true', value: bubblewrap },
  ]
  const portable: BenchmarkResult = {
    ...START,
    what: 'start of a task to its result, portable executor with a spare process, median',
    value: warm,
    references,
    control: { what: 'without a spare process', value: cold },
  }
  if (native === null) return [portable]
  const { compiling, compilingMuch, cold: nativeCold, warm: nativeWarm } = native
  log(
    `  native: compiling ${formatFigure(compiling)} ms, compiled ${formatFigure(nativeCold)}, from a spare process ${formatFigure(nativeWarm)} (95th percentile ${formatFigure(native.warmP95)})`,
  )
  return [
    portable,
    {
      ...START,
      what: 'the same, native executor, module compiled before',
      value: nativeWarm,
      references,
      control: { what: 'without a spare process, compiling 1,000 functions', value: compilingMuch },
    },
  ]
}

export async function measureFreezeLatency(log: ProgressLogger): Promise<BenchmarkResult[]> {
  log('M-6: freezing four computing tasks …')
  const { portable, native, bareNode, cooperative } = await measureFreezeTimes()
  const measure = (name: string, { median, p99 }: Quantiles): BenchmarkResult => {
    log(`  ${name}: median ${formatFigure(median)} ms, 99th percentile ${formatFigure(p99)}`)
    return {
      ...FREEZE,
      what: `input notification → all work frozen, four tasks, ${name}, 99th percentile`,
      value: p99,
      references: [{ what: 'SIGSTOP of bare Node children', value: bareNode.p99 }, BOINC],
      control: { what: 'asked to stop after their current step', value: cooperative.p99 },
    }
  }
  return [
    measure('portable executor', portable),
    ...(native === null ? [] : [measure('native executor', native)]),
  ]
}

export async function measureFreezeOnInput(log: ProgressLogger): Promise<BenchmarkResult[]> {
  if (!isXvfbInstalled()) {
    log('M-6: input is not measured: no Xvfb')
    return []
  }
  log('M-6: freezing four computing tasks at input, with a blocked event loop …')
  const { executors, byAgent } = await measureInputFreezeLatency()
  return Object.entries(executors).flatMap(([name, times]) => {
    if (times === null) return []
    log(
      `  ${name}: median ${formatFigure(times.median)} ms, 99th percentile ${formatFigure(times.p99)}; ${times.disturbed} of 200 samples while other programs computed`,
    )
    return [
      {
        ...FREEZE,
        what: `input → all work frozen while the agent's event loop is blocked, four tasks, ${name}, 99th percentile`,
        value: times.p99,
        references: [BOINC],
        control: { what: 'frozen by that event loop, blocked for a second', value: byAgent },
      },
    ]
  })
}

export async function measureExitAfterAgentKill(log: ProgressLogger): Promise<BenchmarkResult[]> {
  log('M-6: killing agents …')
  const { portable, native, warden, bubblewrap, bareNode } = await measureExitDelays()
  const measure = (name: string, { median, most }: ProcessExitDelays): BenchmarkResult => {
    log(`  ${name}: median ${formatFigure(median)} ms, worst ${formatFigure(most)}`)
    return {
      ...DEATH,
      what: `${name} killed → work gone, worst of 20`,
      value: most,
      references: [{ what: 'bubblewrap --die-with-parent', value: bubblewrap?.most ?? null }, BOINC],
      control: {
        what: 'bare Node child that waits for the end of its stdin (2,000: never)',
        value: bareNode.most,
      },
    }
  }
  return [
    measure('agent (portable executor)', portable),
    ...(native === null ? [] : [measure('agent (native executor)', native)]),
    ...(warden === null ? [] : [measure('warden', warden)]),
  ]
}
