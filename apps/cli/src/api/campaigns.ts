import { type ControlClient, createControlClient } from '@askee/client'
import { errorCode } from '@askee/core'
import { formatTaskFailure, type JobEvent, type JobNotice, WaitReporter, withFlags } from '@askee/jobs'

/** Follows the campaigns of one job on its agent, so that they can be cancelled. */
export class JobCampaigns {
  readonly client: ControlClient
  readonly #ids = new Set<string>()
  readonly #waits: WaitReporter
  readonly #failures = new Set<string>()
  #waitingSince: number | undefined
  /** Set while it is unknown whether the agent has accepted a campaign. */
  #submission: PromiseWithResolvers<void> | undefined

  /** @param closed ends all requests */
  constructor(socket: string, closed: AbortSignal, onNotice: (text: string) => void) {
    this.client = createControlClient(socket, closed, onNotice)
    this.#waits = new WaitReporter(this.client)
  }

  onEvent(event: JobEvent): void {
    if (event.type === 'waiting') for (const id of event.awaited.ids) this.#ids.add(id)
    if (event.type === 'waiting') this.#waitingSince ??= performance.now()
    if (event.type === 'submitting') this.#submission ??= Promise.withResolvers()
    if (event.type !== 'submitted') return
    this.#ids.add(event.campaign)
    this.#submission?.resolve()
    this.#submission = undefined
  }

  /** Returns why the job cannot advance, if the agent reports a reason, and the notices that are new. */
  async poll(): Promise<{ stalled: string | undefined; notices: JobNotice[] }> {
    const campaigns = (await this.client.campaigns([...this.#ids]).catch(() => [])).filter(({ id }) =>
      this.#ids.has(id),
    )
    const elapsed = performance.now() - (this.#waitingSince ?? performance.now())
    const waits = await this.#waits.poll(campaigns, elapsed).catch(() => [])
    const messages = waits.map(({ phrase }) => withFlags(phrase))
    for (const { state, failure } of campaigns) {
      if (state !== 'running' || failure === undefined || this.#failures.has(failure.code)) continue
      this.#failures.add(failure.code)
      messages.push(`A task failed at a volunteer: ${formatTaskFailure(failure)}`)
    }
    return {
      stalled: campaigns.find(({ stalled }) => stalled)?.stalled,
      notices: messages.map((message) => ({ type: 'note', code: 'waiting', message })),
    }
  }

  /** Cancels the campaigns, including one that is being submitted. The caller limits the wait. */
  async cancel(): Promise<void> {
    const cancelKnown = () =>
      Promise.all(
        [...this.#ids].map((id) => this.client.cancelled(id, 'cancelled by its program').catch(ignoreEnded)),
      )
    await Promise.all([cancelKnown(), this.#submission?.promise.then(cancelKnown)])
  }
}

function ignoreEnded(error: unknown): void {
  if (errorCode(error) !== 'compute/over') throw error
}
