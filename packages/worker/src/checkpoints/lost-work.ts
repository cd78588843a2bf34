import type { LostWorkReport } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { BoundedMap, encode, errorText } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { LOST_WORK_TIMEOUT } from '../timing.ts'

const MAX_PENDING = 64
const MAX_REMEMBERED = 1024
const MESSAGE_BYTES = 256

type Loss = Omit<LostWorkReport, 'v' | 'campaign'>

/** Reports lost progress and failed checkpoints to requesters. A report waits in memory while its requester is away. */
export class LostWorkReporter {
  readonly #context: WorkerContext
  #pending: { readonly permit: Permit; readonly loss: Loss }[] = []
  /** A full disk fails every checkpoint, so each cause is reported once per task. */
  readonly #failures = new BoundedMap<string, true>(MAX_REMEMBERED)

  constructor(context: WorkerContext) {
    this.#context = context
  }

  add(permit: Permit, loss: Loss): void {
    if (loss.kind === 'checkpoint-failed') {
      const key = `${permit.campaign}/${loss.task}/${loss.code}`
      if (this.#failures.has(key)) return
      this.#failures.set(key, true)
    }
    this.#pending = [...this.#pending, { permit, loss }].slice(-MAX_PENDING)
  }

  /** Sends the reports whose requesters are connected and accept them. Never rejects. */
  async flush(): Promise<void> {
    const { due = [], later = [] } = Object.groupBy(this.#pending, ({ permit }) =>
      this.#context.isRegisteredWith(permit.manifest.requester) ? 'due' : 'later',
    )
    this.#pending = later
    await Promise.all(due.map(({ permit, loss }) => this.#send(permit, loss)))
  }

  async #send(permit: Permit, loss: Loss): Promise<void> {
    const { mesh, bandwidth, gated, logger } = this.#context
    try {
      await bandwidth.take(permit.consent, MESSAGE_BYTES, 'message', { within: LOST_WORK_TIMEOUT })
      gated.check(permit)
      const body = encode({ v: 1, campaign: permit.campaign, ...loss, cpuTime: Math.floor(loss.cpuTime) })
      await mesh.request(permit.manifest.requester, COMPUTE_PROTOCOL_IDS.lostWork, body, {
        timeout: LOST_WORK_TIMEOUT,
      })
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'lost work was not reported')
    }
  }
}
