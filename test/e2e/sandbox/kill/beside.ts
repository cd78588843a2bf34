/** Measures how long a task's processes take to exit after its warden or agent is killed while every CPU is busy. */
import { spawn } from 'node:child_process'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { quantile } from '../../../escape/processes.ts'
import { type ProcessToKill, removeKillTestFiles, runKillRound } from './kill.ts'

export interface KillUnderLoadResults {
  readonly victim: ProcessToKill
  /** Milliseconds from each kill until all processes ended and freed their memory; infinite if one survived. */
  readonly spans: readonly number[]
  readonly left: readonly string[]
}

/** Kills the warden or agent `rounds` times while one busy program runs per CPU. Each busy program has its own Unix session. */
export async function killUnderLoad(victim: ProcessToKill, rounds: number): Promise<KillUnderLoadResults> {
  const spin = ['-e', 'for (;;);']
  const options = { stdio: 'ignore', detached: true } as const
  const busy = Array.from({ length: availableParallelism() }, () => spawn(process.execPath, spin, options))
  const end = () => {
    for (const each of busy) each.kill('SIGKILL')
  }
  process.once('exit', end)
  const spans: number[] = []
  const left: string[] = []
  try {
    for (let round = 0; round < rounds; round++) {
      const outcome = await runKillRound({ victim, phase: 'run', delay: Math.random() * 30 })
      spans.push(outcome.gone ?? Number.POSITIVE_INFINITY)
      left.push(...outcome.left)
    }
  } finally {
    end()
    process.off('exit', end)
    await removeKillTestFiles()
  }
  return { victim, spans, left }
}

export function formatKillsUnderLoad({ victim, spans, left }: KillUnderLoadResults): string {
  const at = (share: number) => quantile(spans, share).toFixed(1)
  const remaining = left.length === 0 ? 'nothing left' : `left: ${left.join(', ')}`
  return `${victim} killed ${spans.length} times beside busy programs: gone after ${at(0.5)} ms (median), ${at(0.9)} (p90), ${at(1)} (worst); ${remaining}`
}

if (import.meta.main) {
  const { values } = parseArgs({ options: { rounds: { type: 'string', default: '20' } } })
  for (const victim of ['warden', 'agent'] as const) {
    console.log(formatKillsUnderLoad(await killUnderLoad(victim, Number(values.rounds))))
  }
}
