/** The memory that a volunteer needs to prepare the Python runtime, beside the sandbox that its consent limits. */
import type { ControlClient } from '@askee/client'
import { waitForCondition } from '../fixtures/mesh.ts'
import { listChildren, readPeakMb, readProcFile } from './cpu-time.ts'
import type { BenchmarkResult } from './measure.ts'

const SAMPLING_PERIOD_MS = 100

export class PreparationMemory {
  readonly #agent: number
  readonly #timer = setInterval(() => this.#sample(), SAMPLING_PERIOD_MS)
  #helperMb = 0
  #togetherMb = 0

  constructor(agent: number) {
    this.#agent = agent
  }

  /** Rates the peaks since the agent's start. */
  report(what: string): BenchmarkResult {
    if (this.#helperMb === 0) throw new Error('found no process that instruments the runtime')
    const agentMb = readPeakMb(this.#agent)
    return {
      id: 'M-31',
      what: `${what}: peak memory of the volunteer's agent and its helper together`,
      value: Math.max(agentMb, this.#helperMb, this.#togetherMb),
      unit: 'MB',
      least: 500,
      aim: 300,
      better: 'lower',
      references: [
        { what: 'the agent', value: agentMb },
        { what: 'the helper', value: this.#helperMb },
        { what: 'both at one time', value: this.#togetherMb },
      ],
      control: { what: 'the sum of their peaks', value: agentMb + this.#helperMb },
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }

  #sample(): void {
    const helper = listChildren(this.#agent).find((pid) =>
      /thread.process\./.test(readProcFile(`${pid}/cmdline`)),
    )
    if (helper === undefined) return
    this.#helperMb = Math.max(this.#helperMb, readPeakMb(helper))
    this.#togetherMb = Math.max(this.#togetherMb, readResidentMb(this.#agent) + readResidentMb(helper))
  }
}

function readResidentMb(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readProcFile(`${pid}/status`))?.[1] ?? 0) / 1000
}

/** Resolves when the newest campaign's only task has started again, with checkpoints. */
export async function waitForRestart(requester: ControlClient): Promise<void> {
  let longest = 0
  const hasRestarted = async (): Promise<boolean> => {
    const now = (await requester.campaigns())[0]?.progress?.cpuTimeMs ?? longest
    longest = Math.max(longest, now)
    return now < longest
  }
  await waitForCondition('the task has restarted with checkpoints', hasRestarted, 600)
}
