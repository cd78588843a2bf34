import type { CampaignSummaryView } from '@askee/client'
import type { JobEvent } from '@askee/jobs'
import { extractAgentOptions, printNpxHint } from '../../terminal/hints.ts'
import { type AwaitedCampaigns, formatNextSteps, shortId } from './waiting.ts'

/** Tracks a command's campaigns, and on Ctrl-C reports whether they go on. It never asks the agent, which may not respond. */
export class InterruptNotice {
  readonly #again: AwaitedCampaigns['again']
  /** Whether each unfinished campaign is held. */
  readonly #campaigns = new Map<string, boolean>()
  #phase: 'preparing' | 'submitting' | 'waiting' | 'disconnected' | 'ended' = 'preparing'

  constructor(again?: AwaitedCampaigns['again']) {
    this.#again = again
  }

  readonly onEvent = (event: JobEvent): void => {
    const hasWaited = this.#phase === 'waiting' || this.#phase === 'ended'
    if (event.type === 'submitting') this.#phase = 'submitting'
    else if (event.type === 'submitted') {
      this.#phase = 'preparing'
      this.#campaigns.set(event.campaign, false)
    } else if (event.type === 'waiting') {
      this.#phase = 'waiting'
      for (const id of event.awaited.ids) this.#campaigns.set(id, false)
    } else if (event.type === 'step-ended' && this.#phase === 'waiting') this.#phase = 'ended'
    else if (event.type === 'note' && event.code === 'agent-stopped' && hasWaited)
      this.#phase = 'disconnected'
  }

  readonly onPoll = (campaigns: readonly CampaignSummaryView[]): void => {
    for (const { id, state, held = false } of campaigns) {
      if (state === 'running') this.#campaigns.set(id, held)
      else this.#campaigns.delete(id)
    }
  }

  /** Handles Ctrl-C until the result is disposed of. The process still ends by the signal, so that a shell's loop ends too. */
  listen(): Disposable {
    const interrupt = (): void => {
      printNpxHint(`\nInterrupted. ${this.#describe().join('\n')}`)
      // Another listener cleans up first, and then raises the signal itself.
      if (process.listenerCount('SIGINT') === 0) process.kill(process.pid, 'SIGINT')
    }
    process.once('SIGINT', interrupt)
    return { [Symbol.dispose]: () => void process.off('SIGINT', interrupt) }
  }

  #describe(): string[] {
    const list = `askee jobs${extractAgentOptions(process.argv)}`
    const goesOn = this.#phase === 'disconnected' ? 'goes on whenever its agent runs' : 'goes on'
    const lines = [...this.#campaigns].map(
      ([id, isHeld]) =>
        `Job ${shortId(id)} ${isHeld ? 'stays held' : goesOn}${formatNextSteps(id, this.#again)}`,
    )
    if (this.#phase === 'submitting')
      return [...lines, `A job was being sent, and may go on. To check: ${list}`]
    if (lines.length > 0 && this.#phase !== 'ended') return lines
    return [
      this.#phase === 'preparing' ? `No job was sent. Earlier ones go on: ${list}` : 'The job has ended.',
    ]
  }
}
