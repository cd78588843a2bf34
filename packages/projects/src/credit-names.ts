import {
  AskeeError,
  type Clock,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { HOUR, SECOND } from '@askee/core/units'
import { z } from 'zod'
import { CREDIT_LIMITS, CREDIT_PROTOCOL, creditNameSchema, creditResponseSchema } from './credit-protocol.ts'
import type { Stored } from './storage.ts'

const RETRY_DELAY = { first: 15 * SECOND, factor: 4, max: HOUR } as const
/** How long a user waits for the project's confirmation. */
const INTERACTIVE_TIMEOUT = 8 * SECOND
const MAX_ADDRESSES = 8

const choiceSchema = z.object({
  name: z.string().nullable(),
  sequence: z.int(),
  isDelivered: z.boolean(),
  /** The project's addresses. They are needed for a withdrawal, and are otherwise forgotten when the consent ends. */
  addresses: z.array(z.string()),
})
type Choice = z.output<typeof choiceSchema>
/** The latest choice for each project. */
export const creditNamesSchema = z.array(z.tuple([z.string(), choiceSchema]))

export interface CreditNamesComponents {
  readonly mesh: Pick<Mesh, 'request' | 'dial' | 'isConnected' | 'onPeer'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly stored: Stored<z.output<typeof creditNamesSchema>>
}

export type CreditName = Pick<Choice, 'name' | 'isDelivered'>

/** The volunteer's side: stores the name under which each project may thank it, and sends each change until it is confirmed. */
export class CreditNames implements Startable {
  readonly #components: CreditNamesComponents
  #choices: ReadonlyMap<string, Choice>
  readonly #deliveries = new Map<NodeId, Promise<void>>()
  /** Cancels the next attempt for each project. */
  readonly #retries = new Map<NodeId, () => void>()
  #abort = new AbortController()
  #unsubscribe = (): void => {}

  constructor(components: CreditNamesComponents) {
    this.#components = components
    this.#choices = new Map(components.stored.read())
  }

  async start(): Promise<void> {
    this.#abort = new AbortController()
    this.#unsubscribe = this.#components.mesh.onPeer((peer, state) => {
      if (state === 'connected') void this.#deliver(peer)
    })
    for (const project of this.#choices.keys()) void this.#deliver(project as NodeId)
  }

  async stop(): Promise<void> {
    this.#unsubscribe()
    this.#abort.abort()
    for (const cancel of this.#retries.values()) cancel()
    this.#retries.clear()
    await Promise.all(this.#deliveries.values())
  }

  get(project: NodeId): CreditName {
    const { name = null, isDelivered = true } = this.#choices.get(project) ?? {}
    return { name, isDelivered }
  }

  /**
   * Stores the choice, and waits a few seconds for the project to confirm it.
   * @param text the name, or null to withdraw it. That is sent even if none is stored, because a lost computer may have chosen one.
   * @throws AskeeError `project/name`
   */
  async set(project: NodeId, text: string | null, addresses: readonly string[]): Promise<CreditName> {
    const { clock, timers } = this.#components
    const name = creditNameSchema.nullable().safeParse(text).data
    if (name === undefined) throw new AskeeError('project/name', 'The name is blank or too long.')
    const before = this.#choices.get(project)
    this.#store(project, {
      name,
      sequence: Math.max(Math.floor(clock.now()), (before?.sequence ?? 0) + 1),
      isDelivered: false,
      addresses: [...new Set([...addresses, ...(before?.addresses ?? [])])].slice(0, MAX_ADDRESSES),
    })
    const timeout = Promise.withResolvers<void>()
    const cancel = timers.after(INTERACTIVE_TIMEOUT, timeout.resolve)
    await Promise.race([this.#deliver(project), timeout.promise]).finally(cancel)
    return this.get(project)
  }

  #store(project: NodeId, choice: Choice): void {
    const choices = new Map(this.#choices).set(project, choice)
    this.#components.stored.write([...choices])
    this.#choices = choices
  }

  /** Never rejects. @param retryDelay the time until the next attempt, if this one fails */
  async #deliver(project: NodeId, retryDelay: number = RETRY_DELAY.first): Promise<void> {
    const { timers, logger } = this.#components
    const { signal } = this.#abort
    if (this.#deliveries.has(project) || this.get(project).isDelivered || signal.aborted)
      return this.#deliveries.get(project)
    this.#retries.get(project)?.()
    this.#retries.delete(project)
    const delivery = this.#send(project, signal)
      .catch((error: unknown) => {
        logger.debug(
          { project, error: errorText(error) },
          'a project did not confirm the name for its thanks',
        )
        if (signal.aborted) return
        const next = Math.min(RETRY_DELAY.max, RETRY_DELAY.factor * retryDelay)
        this.#retries.set(
          project,
          timers.after(retryDelay, () => void this.#deliver(project, next)),
        )
      })
      .finally(() => this.#deliveries.delete(project))
    this.#deliveries.set(project, delivery)
    return delivery
  }

  /** Sends the latest choice, and any that the user makes meanwhile. */
  async #send(project: NodeId, signal: AbortSignal): Promise<void> {
    const { mesh } = this.#components
    const { maxResponseBytes } = CREDIT_LIMITS
    for (const address of this.#choices.get(project)?.addresses ?? [])
      if (!mesh.isConnected(project)) await mesh.dial(address, signal).catch(() => undefined)
    const choice = this.#choices.get(project) as Choice
    const body = encode({ name: choice.name, sequence: choice.sequence })
    const response = await mesh.request(project, CREDIT_PROTOCOL, body, { maxResponseBytes, signal })
    const { sequence } = decode(response, creditResponseSchema, maxResponseBytes)
    if (this.#choices.get(project) !== choice) return this.#send(project, signal)
    if (sequence <= choice.sequence) return this.#store(project, { ...choice, isDelivered: true })
    // This node's data was rolled back or lost. The user's latest wish is unknown, and no name is the safe one.
    this.#store(project, { ...choice, name: null, sequence: sequence + 1 })
    throw new AskeeError('project/superseded', 'the project has a later choice of this computer')
  }
}
