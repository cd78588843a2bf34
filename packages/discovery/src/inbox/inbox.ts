import {
  type Clock,
  decode,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type Random,
  type Startable,
  toHex,
} from '@askee/core'
import { DAY } from '@askee/core/units'
import { z } from 'zod'
import { invitationError } from '../errors.ts'
import { MAX_LINK_LENGTH, parseInvitationLink } from '../link.ts'
import { deliverySchema, INBOX_PROTOCOL } from './delivery.ts'

/** Identities are free, so these two limits count all senders together. */
const MAX_WAITING = 8
const MAX_PER_DAY = 4
const MAX_BLOCKED = 10_000
export const INBOX_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_LINK_LENGTH,
  maxResponseBytes: 1,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 1,
}

export const inboxStateSchema = z.object({
  /** Null while the inbox is closed. */
  ticket: z.string().nullable(),
  blocked: z.array(z.string()).max(MAX_BLOCKED),
  /** The deliveries that count against a limit: those of the last day, and those that are unanswered. */
  deliveries: z.array(z.object({ id: z.string(), sender: z.string(), at: z.number() })),
})
type InboxState = z.output<typeof inboxStateSchema>

export interface InboxComponents {
  readonly mesh: Pick<Mesh, 'handle'>
  readonly clock: Clock
  readonly random: Random
  readonly memory: { read(): InboxState | undefined; write(state: InboxState): void }
  /** Where invitations wait for the user's answer. */
  readonly store: {
    /** Whether this manifest is the sender's own and was opened before, whatever the answer was. */
    has(manifest: string, sender: NodeId): boolean
    /** Stores the secret of a manifest that was opened before, perhaps from a public page, which omits the secret. */
    addSecret?(manifest: string, secret: string): void
    isWaiting(id: string): boolean
    /** Stores an invitation and returns its ID. Throws unless it is valid and the sender's own. */
    add(sender: NodeId, manifest: string, peers: readonly string[], secret?: string, stun?: string): string
  }
}

/** Receives invitations from those who have read this node's readiness signal. It is closed until the user opens it. */
export interface Inbox extends Startable {
  /** The ticket for readiness signals, or null while the inbox is closed. */
  ticket(): string | null
  /** Opens the inbox if it is closed, and returns its ticket. */
  open(): string
  /** Closes the inbox. All signals that were published stay invalid, even if it is opened again. */
  close(): void
  blocked(): readonly string[]
  setBlocked(sender: string, isBlocked: boolean): void
}

export function createInbox({ mesh, clock, random, memory, store }: InboxComponents): Inbox {
  let state = memory.read() ?? { ticket: null, blocked: [], deliveries: [] }
  let stopHandling = (): void => {}
  const persist = (change: Partial<InboxState>): void => {
    state = { ...state, ...change }
    memory.write(state)
  }

  function receive(sender: NodeId, body: Uint8Array): void {
    const delivery = decode(body, deliverySchema, INBOX_LIMITS.maxRequestBytes)
    if (delivery.ticket !== state.ticket || state.blocked.includes(sender))
      throw invitationError('invitation/not-ready', 'the inbox is closed to this sender')
    const link = parseInvitationLink(delivery.link)
    // A short link would make this node dial an address of the sender's choice.
    if (link.form !== 'whole') throw invitationError('invitation/damaged', 'expected a full link')
    if (store.has(link.manifest, sender)) {
      if (link.secret !== undefined) store.addSecret?.(link.manifest, link.secret)
      return
    }
    const now = clock.now()
    const recent = state.deliveries.filter(({ at }) => Math.abs(now - at) < DAY)
    const waiting = state.deliveries.filter(({ id }) => store.isWaiting(id))
    const counted = [...new Set([...recent, ...waiting])]
    if (
      recent.length >= MAX_PER_DAY ||
      waiting.length >= MAX_WAITING ||
      counted.some((one) => one.sender === sender)
    )
      throw invitationError('invitation/inbox-full', 'the inbox has reached a limit')
    persist({
      deliveries: [
        ...counted,
        { id: store.add(sender, link.manifest, link.peers, link.secret, link.stun), sender, at: now },
      ],
    })
  }

  return {
    ticket: () => state.ticket,
    open() {
      const ticket = state.ticket ?? toHex(random.bytes(16))
      persist({ ticket })
      return ticket
    },
    close: () => persist({ ticket: null }),
    blocked: () => state.blocked,
    setBlocked(sender, isBlocked) {
      const others = state.blocked.filter((one) => one !== sender)
      persist({ blocked: isBlocked ? [...others, sender].slice(-MAX_BLOCKED) : others })
    },
    async start() {
      stopHandling = mesh.handle(INBOX_PROTOCOL, INBOX_LIMITS, async ({ from, body }) => {
        receive(from, body)
        return new Uint8Array(0)
      })
    },
    stop: async () => stopHandling(),
  }
}
