import {
  AskeeError,
  bytesEqual,
  type Clock,
  digestBytes,
  digestOf,
  errorCode,
  errorText,
  fromUtf8,
  type Logger,
  type Mesh,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
  type Timestamp,
  utf8,
} from '@askee/core'
import { z } from 'zod'
import { bestFirst, type Reach, reachOf } from './addresses.ts'
import { refuse } from './errors.ts'
import { findLink } from './find-link.ts'
import { DIGEST_BYTES, MAX_PEERS, readLink, shortLink, wholeLink } from './link.ts'

/** Asked with the beginning of a manifest's digest, answered with the manifest. */
const INVITATION_PROTOCOL: ProtocolName = '/askee/discovery/invitation/1'
const MAX_MANIFEST_BYTES = 6144
const LIMITS: ProtocolLimits = {
  maxRequestBytes: DIGEST_BYTES,
  maxResponseBytes: MAX_MANIFEST_BYTES,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}
/** Own invitations kept; the oldest gives way. */
const MAX_OWN = 256
/** Addresses of other people's invitations that were not reached yet. */
const MAX_AWAITED = 64
const REDIAL_PERIOD_MS = 60_000

const ownSchema = z.strictObject({
  id: z.string().max(64),
  manifest: z.string().max(MAX_MANIFEST_BYTES),
  created: z.number(),
  until: z.number(),
})
const awaitedSchema = z.strictObject({
  address: z.string().max(512),
  until: z.number(),
  /** The invitation that named it. */
  invitation: z.string().max(64),
})
const sha256 = (bytes: Uint8Array): Uint8Array => digestBytes(digestOf(bytes))

/** What this package remembers beyond the process. */
export const rememberedSchema = z.strictObject({
  own: z.array(ownSchema).max(MAX_OWN),
  awaited: z.array(awaitedSchema).max(MAX_AWAITED),
})
export type RememberedInvitations = z.output<typeof rememberedSchema>

export interface InvitationsComponents {
  readonly mesh: Pick<Mesh, 'self' | 'addresses' | 'peers' | 'dial' | 'request' | 'handle'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly memory: { read(): RememberedInvitations | undefined; write(all: RememberedInvitations): void }
  /** What the person said to an invitation: its first peers are met from a yes until that ends. */
  readonly answerTo: (invitation: string) => 'none' | 'yes' | 'no'
}

/** An invitation of this node, with links for the addresses that it has now. */
export interface OwnInvitation {
  readonly id: string
  readonly manifest: string
  readonly created: Timestamp
  readonly until: Timestamp
  readonly link: string
  readonly code: string
  /** From where the address in the code can be reached. */
  readonly reach: Reach
}

/** Invitations that this node hands out, and the way into those of others. */
export interface Invitations extends Startable {
  /** Keeps a signed manifest and gives it to whoever shows its code. @throws AskeeError `invitation/no-address` */
  add(invitation: {
    readonly id: string
    readonly manifest: string
    readonly until: Timestamp
  }): OwnInvitation
  /** Those that stand, the newest first. */
  own(): readonly OwnInvitation[]
  /**
   * The manifest that a link leads to, as it came: whose it is and whether it is signed is for the reader to check.
   * @throws AskeeError with an InvitationErrorCode
   */
  open(
    link: string,
    signal?: AbortSignal,
  ): Promise<{ readonly manifest: string; readonly peers: readonly string[] }>
  /** Keeps the first peers of an invitation, to be met once the person has agreed to it. */
  remember(invitation: string, peers: readonly string[], until: Timestamp): void
  /** Meets those of whom the person agreed; whoever is not there is tried again each minute. */
  meet(): Promise<void>
}

export function createInvitations(components: InvitationsComponents): Invitations {
  return new NodeInvitations(components)
}

class NodeInvitations implements Invitations {
  readonly #components: InvitationsComponents
  readonly #cleanup: (() => void)[] = []
  #abort = new AbortController()
  #all: RememberedInvitations

  constructor(components: InvitationsComponents) {
    this.#components = components
    this.#all = components.memory.read() ?? { own: [], awaited: [] }
  }

  async start(): Promise<void> {
    const { mesh, timers } = this.#components
    this.#abort = new AbortController()
    this.#cleanup.push(
      mesh.handle(INVITATION_PROTOCOL, LIMITS, async ({ body }) => this.#answer(body)),
      timers.every(REDIAL_PERIOD_MS, () => void this.meet()),
    )
    void this.meet()
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
    this.#abort.abort(new AskeeError('mesh/stopped', 'the node has stopped'))
  }

  add({ id, manifest, until }: { id: string; manifest: string; until: Timestamp }): OwnInvitation {
    const one = { id, manifest, until, created: this.#components.clock.now() }
    // Before it is kept: one that cannot be handed out is none.
    const shown = this.#withLinks(one)
    this.#keep({ ...this.#all, own: [...this.#standing(), one].slice(-MAX_OWN) })
    return shown
  }

  own(): readonly OwnInvitation[] {
    return this.#standing()
      .toReversed()
      .map((one) => this.#withLinks(one))
  }

  async open(text: string, signal?: AbortSignal): Promise<{ manifest: string; peers: readonly string[] }> {
    const link = readLink(findLink(text) ?? text)
    if (link.form === 'whole') return link
    const { mesh } = this.#components
    const { peer, digest } = link
    const request = async (): Promise<Uint8Array> => {
      const node = await mesh.dial(peer, signal)
      return mesh.request(node, INVITATION_PROTOCOL, digest, {
        maxResponseBytes: MAX_MANIFEST_BYTES,
        ...(signal === undefined ? {} : { signal }),
      })
    }
    const answer = await request().catch((error: unknown) => {
      signal?.throwIfAborted()
      throw notFetched(error)
    })
    if (!bytesEqual(sha256(answer).subarray(0, DIGEST_BYTES), digest)) {
      throw refuse(
        'invitation/forged',
        'The computer that answered sent an invitation that does not match this code. Do not use it, and tell whoever gave you the code.',
      )
    }
    return { manifest: fromUtf8(answer), peers: [peer] }
  }

  remember(invitation: string, peers: readonly string[], until: Timestamp): void {
    const { mesh } = this.#components
    const own = this.#all.awaited.filter((one) => one.invitation === invitation)
    const fresh = peers
      .slice(0, MAX_PEERS)
      .filter((address) => !own.some((one) => one.address === address) && !address.endsWith(mesh.self))
      .map((address) => ({ address, until, invitation }))
    if (fresh.length > 0) {
      this.#keep({ ...this.#all, awaited: [...this.#all.awaited, ...fresh].slice(-MAX_AWAITED) })
    }
  }

  /** Whoever is reached is remembered by the mesh itself. */
  async meet(): Promise<void> {
    const { mesh, clock, logger, answerTo } = this.#components
    const { signal } = this.#abort
    const over = new Set<RememberedInvitations['awaited'][number]>()
    for (const one of this.#all.awaited) {
      if (signal.aborted) return
      const answer = clock.now() < one.until ? answerTo(one.invitation) : 'no'
      if (answer === 'no') over.add(one)
      if (answer !== 'yes') continue
      try {
        await mesh.dial(one.address, signal)
        over.add(one)
      } catch (error) {
        const { address } = one
        logger.debug({ address, error: errorText(error) }, 'a peer of an invitation does not answer yet')
      }
    }
    if (over.size === 0 || signal.aborted) return
    try {
      this.#keep({ ...this.#all, awaited: this.#all.awaited.filter((one) => !over.has(one)) })
    } catch (error) {
      logger.warn(
        { error: errorText(error) },
        'the list of awaited peers could not be saved; they are dialed again after a restart',
      )
    }
  }

  #answer(digest: Uint8Array): Uint8Array {
    const found = this.#standing().find(({ manifest }) =>
      bytesEqual(sha256(utf8(manifest)).subarray(0, DIGEST_BYTES), digest),
    )
    if (found === undefined)
      throw new AskeeError('invitation/unknown', 'this node has no such open invitation')
    return utf8(found.manifest)
  }

  #standing(): RememberedInvitations['own'] {
    const now = this.#components.clock.now()
    return this.#all.own.filter(({ until }) => now < until)
  }

  #withLinks(one: RememberedInvitations['own'][number]): OwnInvitation {
    const addresses = bestFirst(this.#components.mesh.addresses())
    const digest = sha256(utf8(one.manifest))
    for (const address of addresses) {
      const code = shortLink(digest, address)
      if (code === undefined) continue
      return { ...one, link: wholeLink(one.manifest, addresses), code, reach: reachOf(address) }
    }
    throw refuse(
      'invitation/no-address',
      'This computer has no address at which volunteers could reach it. Connect it to a network, and try again.',
    )
  }

  #keep(all: RememberedInvitations): void {
    this.#all = all
    this.#components.memory.write(all)
  }
}

function notFetched(error: unknown): Error {
  const code = errorCode(error)
  const { code: inner } = ((error as AskeeError).details ?? {}) as { code?: string }
  if (inner === 'invitation/unknown') {
    return refuse(
      'invitation/unknown',
      'This invitation is no longer open. Ask whoever gave you the code for a new one.',
      error,
    )
  }
  return refuse(
    'invitation/unreachable',
    `The computer that this invitation leads to does not answer${code === undefined ? '' : ` (${code})`}. It may be switched off. Try again later, or ask for the invitation as a link.`,
    error,
  )
}
