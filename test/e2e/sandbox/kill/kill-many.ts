import { quantile } from '../../../escape/processes.ts'
import { type KillRoundOptions, removeKillTestFiles, runKillRound } from './kill.ts'
import { TASK_PHASES } from './phases.ts'

export interface KillRoundStatistics {
  readonly rounds: number
  /** The processes and files that were left behind, each labeled with its round number. */
  readonly left: readonly string[]
  /** For each round, the milliseconds from the kill until all processes had exited. */
  readonly spans: readonly number[]
}

/**
 * Kills agents and wardens at random moments. Only every fourth round kills an agent, because agents are slow to start. Twenty
 * rounds are enough to kill an agent and a warden in every phase of a task.
 */
export async function runRandomKillRounds(rounds: number): Promise<KillRoundStatistics> {
  const left: string[] = []
  const spans: number[] = []
  for (let round = 0; round < rounds; round++) {
    const victim = round % 4 === 3 ? 'agent' : 'warden'
    const phase = TASK_PHASES[round % TASK_PHASES.length]!
    const plan: KillRoundOptions = { victim, phase, delay: Math.random() * (phase === 'start' ? 15 : 30) }
    const { gone, left: remains } = await runKillRound(plan)
    const label = `round ${round}, ${victim} in ${phase} after ${plan.delay.toFixed(1)} ms`
    if (gone === null) left.push(`${label}: still running`)
    else spans.push(gone)
    left.push(...remains.map((text) => `${label}: ${text}`))
  }
  await removeKillTestFiles()
  return { rounds, left, spans }
}

export function formatKillStatistics({ rounds, spans }: KillRoundStatistics): string {
  const at = (share: number) => quantile(spans, share).toFixed(1)
  return `${rounds} kills: nothing ran after ${at(0.5)} ms (median), ${at(0.9)} (p90), ${at(0.99)} (p99), ${at(1)} (worst)`
}
