import { type ControlClient, createControlClient } from '@askee/client'
import { errorCode } from '@askee/core'
import type { JobEvent } from '@askee/jobs'

/** Follows the campaigns of one job on its agent, so that they can be cancelled. */
export class JobCampaigns {
  readonly client: ControlClient
  readonly #ids = new Set<string>()
  /** Set while it is unknown whether the agent has accepted a campaign. */
  #submission: PromiseWithResolvers<void> | undefined

  /** @param closed ends all requests */
  constructor(socket: string, closed: AbortSignal, onNotice: (text: string) => void) {
    this.client = createControlClient(socket, closed, onNotice)
  }

  onEvent(event: JobEvent): void {
    if (event.type === 'waiting') for (const id of event.awaited.ids) this.#ids.add(id)
    if (event.type === 'submitting') this.#submission ??= Promise.withResolvers()
    if (event.type !== 'submitted') return
    this.#ids.add(event.campaign)
    this.#submission?.resolve()
    this.#submission = undefined
  }

  /** Returns why the job cannot advance, if the agent reports a reason. */
  async findStall(): Promise<string | undefined> {
    const listed = await this.client.campaigns().catch(() => [])
    return listed.find(({ id, stalled }) => this.#ids.has(id) && stalled)?.stalled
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
