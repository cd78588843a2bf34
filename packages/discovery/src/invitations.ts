import {
  AskeeError,
  BoundedMap,
  type Clock,
  confirmedTime,
  errorText,
  ListenerSet,
  type Logger,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type Startable,
  stunServerSchema,
  type Timers,
  type Timestamp,
  utf8,
} from '@askee/core'
import { z } from 'zod'
import {
  type AddressScope,
  getAddressScope,
  getPeerId,
  getRelayId,
  listRelayHosts,
  sortForCode,
  sortForLink,
} from './addresses.ts'
import { invitationError } from './errors.ts'
import {
  buildFullLink,
  buildShortLink,
  isSiteSecret,
  MAX_LINK_BOOTSTRAP_PEERS,
  SHORT_LINK_DIGEST_BYTES,
} from './link.ts'
import { createInvitationOpener, type Opened } from './open.ts'
import { downloadPage } from './page.ts'
import {
  hasDigest,
  INVITATION_PROTOCOL,
  MAX_MANIFEST_BYTES,
  STUN_PROTOCOL,
  sha256,
  WITHDRAWN_PROTOCOL,
} from './protocols.ts'

export const INVITATION_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: SHORT_LINK_DIGEST_BYTES,
  maxResponseBytes: MAX_MANIFEST_BYTES,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}
/** Maximum number of this node's own invitations. The oldest is evicted. */
const MAX_OWN = 256
export const WITHDRAWN_PROTOCOL_LIMITS: ProtocolLimits = { ...INVITATION_PROTOCOL_LIMITS, burst: MAX_OWN }
/** Maximum number of bootstrap addresses from other nodes' invitations that are stored. */
const MAX_PENDING_PEERS = 64
/** Maximum number of secrets of other nodes' invitations. */
const MAX_SECRETS = 256
const MAX_ACCEPTANCES = 10_000
const REDIAL_PERIOD_MS = 60_000
/** How long an agreement waits for the requester to report a withdrawal. It covers one blocked address before the relay's. */
const WITHDRAWN_TIMEOUT_MS = 5000

const secretSchema = z.string().max(64)
const ownSchema = z.strictObject({
  id: z.string().max(64),
  manifest: z.string().max(MAX_MANIFEST_BYTES),
  created: z.number(),
  until: z.number(),
  isWithdrawn: z.literal(true).optional(),
  secret: secretSchema.optional(),
  /** Set for terms that were signed as a file. They have no links, and are never published. */
  isFile: z.literal(true).optional(),
})
const pendingPeerSchema = z.strictObject({
  address: z.string().max(512),
  until: z.number(),
  /** ID of the invitation that listed the address. */
  invitation: z.string().max(64),
})

export const invitationsStateSchema = z.strictObject({
  own: z.array(ownSchema).max(MAX_OWN),
  awaited: z.array(pendingPeerSchema).max(MAX_PENDING_PEERS),
  secrets: z
    .array(z.strictObject({ invitation: z.string().max(64), secret: secretSchema }))
    .max(MAX_SECRETS)
    .optional(),
  stun: z
    .array(z.strictObject({ invitation: z.string().max(64), server: stunServerSchema }))
    .max(MAX_PENDING_PEERS)
    .optional(),
})
export type InvitationsState = z.output<typeof invitationsStateSchema>

export interface InvitationServiceComponents {
  readonly mesh: Pick<Mesh, 'self' | 'addresses' | 'peers' | 'dial' | 'forget' | 'request' | 'handle'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly memory: { read(): InvitationsState | undefined; write(all: InvitationsState): void }
  /**
   * Returns the user's decision on an invitation. Its bootstrap peers are dialed only while the decision is `yes`. `lapsed` is a
   * consent that has expired, but can be renewed.
   */
  readonly answerTo: (invitation: string) => 'none' | 'yes' | 'lapsed' | 'no'
  /** Whether this node is connected to the requester of an invitation. Default: whether the address has answered. */
  readonly isReached?: (invitation: string) => boolean
  /** Whether the operator declared that peers can reach this node directly. */
  readonly isDeclaredReachable?: boolean
  readonly stun?: {
    /** The STUN server that this node's invitations name. */
    own(): string | undefined
    /** Receives the STUN servers of all accepted invitations, newest first. */
    setAccepted(servers: readonly string[]): void
  }
  /** Downloads an invitation page. Tests pass a fake here. */
  readonly download?: typeof downloadPage
}

/** An invitation issued by this node, with links for its current addresses. */
export interface OwnInvitation {
  readonly id: string
  readonly manifest: string
  readonly created: Timestamp
  readonly until: Timestamp
  readonly isWithdrawn?: boolean | undefined
  readonly link: string
  readonly code: string
  /** The link without a secret. */
  readonly publicLink: string
  /** How widely the address in the short link is reachable. */
  readonly reach: AddressScope
  /** Whether that address is a relay's, one that the operator declared reachable, or one that a firewall may block. */
  readonly route: 'relay' | 'declared' | 'direct'
}

/** An invitation issued by this node, without its links. */
export interface IssuedInvitation extends Pick<OwnInvitation, 'id' | 'manifest' | 'created' | 'until'> {
  readonly access: 'public' | 'private' | 'site'
}

export interface PublicInvitation {
  readonly manifest: string
  readonly isFile: boolean
  /** Whether it is neither withdrawn nor expired. */
  readonly isValid: boolean
  /** Whether the node has just asked if this invitation was withdrawn, as it does when its user agrees. */
  wasAcceptedBy(node: NodeId): boolean
}

interface LinkOptions {
  /** Includes private invitations, whose links must never be published. */
  readonly includesPrivate?: boolean
  /** Whether a public invitation alone admits nobody, so that its links get version 2. */
  readonly isRestricted?: boolean
  /** Includes invitations that have expired or were withdrawn, because the consents to them last longer. */
  readonly includesEnded?: boolean
}

/** Issues this node's invitations and opens those of other nodes. */
export interface InvitationService extends Startable {
  /**
   * Stores a signed manifest and serves it to peers that present its digest.
   * @throws AskeeError `invitation/no-address`
   */
  add(
    invitation: Pick<OwnInvitation, 'id' | 'manifest' | 'until'> & { readonly secret?: string },
  ): OwnInvitation
  /** Stores a signed manifest that is handed out as a file. `own` and `issued` omit it. */
  addFile(invitation: Pick<OwnInvitation, 'id' | 'manifest' | 'until'>): void
  /** The invitations without a secret, including the files and those that have ended. */
  listPublic(): PublicInvitation[]
  /** Emits each node that asks whether one of this node's invitations was withdrawn. */
  readonly acceptances: Pick<ListenerSet<[NodeId]>, 'add'>
  /** This node's unexpired invitations, newest first. */
  own(which?: LinkOptions): readonly OwnInvitation[]
  /** Those that were not withdrawn, including expired ones. Unlike `own`, this needs no network address. */
  issued(): IssuedInvitation[]
  /** Whether any is stored, even one that has ended. */
  hasIssued(): boolean
  /** Whether the ID is one of them. Unlike `own`, this needs no network address. */
  isOffered(id: string): boolean
  /**
   * Withdraws the invitation whose ID begins with `prefix`, and returns its ID. Consents that were granted remain.
   * @param before called first with the ID, so that a crash cannot leave an invitation unlisted but usable
   * @throws AskeeError `invitation/unknown` unless exactly one matches
   */
  withdraw(prefix: string, before?: (id: string) => void): string
  /**
   * Asks the requester whether it has withdrawn a remembered invitation. This dials the invitation's peers, so call it only after
   * the user has agreed. The check passes if the requester does not respond.
   * @throws AskeeError `invitation/unknown`
   */
  assertNotWithdrawn(invitation: string, manifest: string, requester: NodeId): Promise<void>
  /**
   * Returns the manifest of an invitation. `link` is an invitation link, or a web address that ends in `#askee`. The caller
   * must verify the manifest's signature and author.
   * @throws AskeeError with an InvitationErrorCode
   */
  open(link: string, signal?: AbortSignal): Promise<Opened>
  /** Stores the bootstrap peers of an invitation, to be dialed once the user has accepted it, and its secret. */
  remember(invitation: string, peers: readonly string[], until: Timestamp, secret?: string): void
  /** Sets or removes the STUN server of an invitation. It is used only once the user has accepted the invitation. */
  rememberStun(invitation: string, server: string | undefined): void
  /** Passes the STUN servers of the accepted invitations to `stun.setAccepted`. `meet` does so too. */
  applyStun(): void
  /** The hosts of an invitation's relays, and its STUN server, which the terms name. */
  intermediariesOf(invitation: string): { relays: string[]; stun: string | undefined }
  /** Copies the bootstrap peers and secrets of a consent to the one that continues it. */
  inherit(invitation: string, from: string): void
  /** The remembered secrets of private invitations, oldest first. */
  secrets(): readonly { readonly invitation: string; readonly secret: string }[]
  /** The remembered bootstrap peers of an invitation. */
  peersOf(invitation: string): string[]
  /** Dials the bootstrap peers of accepted invitations. They are dialed again every minute while the requester is not connected. */
  meet(): Promise<void>
}

export function createInvitationService(components: InvitationServiceComponents): InvitationService {
  const { mesh, clock, timers, logger, memory, answerTo, download = downloadPage } = components
  const cleanup: (() => void)[] = []
  let abort = new AbortController()
  let state: InvitationsState = memory.read() ?? { own: [], awaited: [] }

  const persist = (change: Partial<InvitationsState>): void => {
    state = { ...state, ...change }
    memory.write(state)
  }
  const isOpen = ({ until, isWithdrawn }: InvitationsState['own'][number]): boolean =>
    clock.now() < until && isWithdrawn !== true
  const store = (one: InvitationsState['own'][number]): void =>
    persist({ own: append(state.own, [one], MAX_OWN, ({ until }) => confirmedTime(clock) < until) })
  const offered = () => state.own.filter(isOpen)
  const isAgreed = ({ invitation }: { readonly invitation: string }): boolean =>
    ['yes', 'lapsed'].includes(answerTo(invitation))
  /** The stored addresses that have answered since the start. */
  const met = new WeakSet<InvitationsState['awaited'][number]>()
  /** The invitations that nodes have asked about, as `NODE/ID`. */
  const accepted = new BoundedMap<string, true>(MAX_ACCEPTANCES)
  const acceptances = new ListenerSet<[NodeId]>((error) =>
    logger.warn({ error: errorText(error) }, 'a new volunteer could not be stored'),
  )
  /** The stored addresses that the mesh no longer needs. */
  const released = new WeakSet<InvitationsState['awaited'][number]>()
  const directRoute = components.isDeclaredReachable === true ? 'declared' : 'direct'

  const withLinks = (
    { secret, ...one }: InvitationsState['own'][number],
    which?: LinkOptions,
  ): OwnInvitation => {
    const access = secret !== undefined || which?.isRestricted ? { secret } : undefined
    const addresses = mesh.addresses()
    const stun = components.stun?.own()
    const digest = sha256(utf8(one.manifest))
    for (const address of sortForCode(addresses)) {
      const code = buildShortLink(digest, address, access)
      if (code === undefined) continue
      const link = buildFullLink(one.manifest, sortForLink(addresses), access, stun)
      const publicLink = buildFullLink(one.manifest, sortForLink(addresses), access && {}, stun)
      const route = getRelayId(address) === undefined ? directRoute : 'relay'
      return { ...one, link, code, publicLink, reach: getAddressScope(address), route }
    }
    const text =
      'This computer has no address at which volunteers could reach it. Connect it to a network, and try again.'
    throw invitationError('invitation/no-address', text)
  }

  const findManifest = (digest: Uint8Array): Uint8Array => {
    const found = offered().find(({ manifest }) => hasDigest(utf8(manifest), digest))
    if (found !== undefined) return utf8(found.manifest)
    throw new AskeeError('invitation/unknown', 'this computer has no such open invitation')
  }

  const peersOf = (invitation: string): string[] =>
    state.awaited.filter((one) => one.invitation === invitation).map(({ address }) => address)

  const stunOf = (invitation: string): string | undefined =>
    state.stun?.find((one) => one.invitation === invitation)?.server

  const applyStun = (): void => {
    const agreed = (state.stun ?? []).filter(({ invitation }) => answerTo(invitation) === 'yes')
    components.stun?.setAccepted(agreed.map(({ server }) => server).reverse())
  }

  const askIfWithdrawn = async (
    invitation: string,
    manifest: string,
    requester: NodeId,
  ): Promise<boolean> => {
    const { signal } = abort
    let dialed: NodeId | undefined
    // A peer behind a limited relay answers, but is not among the peers.
    const isConnected = (): boolean => dialed === requester || mesh.peers().includes(requester)
    for (const address of peersOf(invitation))
      if (!isConnected()) dialed = await mesh.dial(address, signal).catch(() => undefined)
    if (!isConnected()) return false
    const digest = sha256(utf8(manifest)).subarray(0, SHORT_LINK_DIGEST_BYTES)
    const [answer] = await mesh.request(requester, WITHDRAWN_PROTOCOL, digest, {
      maxResponseBytes: 1,
      signal,
    })
    return answer === 1
  }

  /**
   * Dials the bootstrap peers of accepted invitations. They stay in the list while the consent lasts: the peer store may evict
   * them, and after a restart the mesh dials no private address or DNS name by itself.
   */
  const meet = async (): Promise<void> => {
    const { signal } = abort
    applyStun()
    const settled = new Set<InvitationsState['awaited'][number]>()
    for (const one of state.awaited) {
      if (signal.aborted) return
      const answer = answerTo(one.invitation)
      // The user may return to an invitation that was declined or ended, as long as it is valid.
      if (!isAgreed(one) && one.until <= confirmedTime(clock)) settled.add(one)
      if (answer !== 'yes') continue
      // This node may need the relay to be reached itself.
      const isNeededRelay =
        getRelayId(one.address) !== undefined && (!met.has(one) || getAddressScope(one.address) === 'network')
      if ((components.isReached?.(one.invitation) ?? met.has(one)) && !isNeededRelay) continue
      try {
        await mesh.dial(one.address, signal)
        met.add(one)
      } catch (error) {
        const { address } = one
        logger.debug({ address, error: errorText(error) }, 'a peer of an invitation does not answer yet')
      }
    }
    if (signal.aborted) return
    const isNeeded = (one: InvitationsState['awaited'][number]): boolean =>
      !settled.has(one) && answerTo(one.invitation) !== 'no'
    const needed = new Set(state.awaited.filter(isNeeded).map(({ address }) => getPeerId(address)))
    for (const one of state.awaited.filter((one) => !isNeeded(one) && !released.has(one))) {
      released.add(one)
      const peer = getPeerId(one.address)
      if (peer !== undefined && !needed.has(peer)) mesh.forget?.(peer)
    }
    if (settled.size === 0) return
    const awaited = state.awaited.filter((one) => !settled.has(one))
    try {
      persist({ awaited })
    } catch (error) {
      const text = 'the list of awaited peers could not be saved; they are dialed again after a restart'
      logger.warn({ error: errorText(error) }, text)
    }
  }

  const remember: InvitationService['remember'] = (invitation, peers, until, secret) => {
    if (secret !== undefined) {
      const others = (state.secrets ?? []).filter(
        (one) =>
          answerTo(one.invitation) !== 'no' && (one.invitation !== invitation || one.secret !== secret),
      )
      persist({ secrets: append(others, [{ invitation, secret }], MAX_SECRETS, isAgreed) })
    }
    const known = peersOf(invitation)
    const fresh = peers
      .slice(0, MAX_LINK_BOOTSTRAP_PEERS)
      .filter((address) => !known.includes(address) && !address.endsWith(mesh.self))
      .map((address) => ({ address, until, invitation }))
    if (fresh.length > 0) persist({ awaited: append(state.awaited, fresh, MAX_PENDING_PEERS, isAgreed) })
  }

  return {
    async start() {
      abort = new AbortController()
      cleanup.push(
        mesh.handle(INVITATION_PROTOCOL, INVITATION_PROTOCOL_LIMITS, async ({ body }) => findManifest(body)),
        mesh.handle(STUN_PROTOCOL, INVITATION_PROTOCOL_LIMITS, async ({ body }) => {
          // This refuses peers that have no open invitation.
          findManifest(body)
          return utf8(components.stun?.own() ?? '')
        }),
        // A fleet's machine may ask about all invitations of its policy at once.
        mesh.handle(WITHDRAWN_PROTOCOL, WITHDRAWN_PROTOCOL_LIMITS, async ({ from, body }) => {
          const found = state.own.find(({ manifest }) => hasDigest(utf8(manifest), body))
          if (found === undefined) return Uint8Array.of(0)
          accepted.set(`${from}/${found.id}`, true)
          acceptances.emit(from)
          return Uint8Array.of(found.isWithdrawn ? 1 : 0)
        }),
        timers.every(REDIAL_PERIOD_MS, () => void meet()),
      )
      void meet()
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      abort.abort(new AskeeError('mesh/stopped', 'the agent has stopped'))
    },
    add({ id, manifest, until, secret }) {
      const one = { id, manifest, until, created: clock.now(), ...(secret && { secret }) }
      // Build the links first, so that an invitation without a usable address is not stored.
      const shown = withLinks(one)
      store(one)
      return shown
    },
    addFile: (invitation) => store({ ...invitation, created: clock.now(), isFile: true }),
    acceptances,
    listPublic: () =>
      state.own
        .filter(({ secret }) => secret === undefined)
        .map((one) => ({
          manifest: one.manifest,
          isFile: one.isFile === true,
          isValid: isOpen(one),
          wasAcceptedBy: (node) => accepted.has(`${node}/${one.id}`),
        })),
    own: (which) =>
      (which?.includesEnded ? state.own : offered())
        .filter(({ secret, isFile }) => !isFile && (secret === undefined || which?.includesPrivate))
        .map((one) => withLinks(one, which))
        .reverse(),
    issued: () =>
      state.own.flatMap(({ secret, isWithdrawn, isFile, ...one }): IssuedInvitation[] => {
        const access = secret === undefined ? 'public' : isSiteSecret(secret) ? 'site' : 'private'
        return isWithdrawn || isFile ? [] : [{ ...one, access }]
      }),
    hasIssued: () => state.own.length > 0,
    isOffered: (id) => offered().some((one) => one.id === id),
    withdraw(prefix, before) {
      const [found, ...others] = offered().filter(({ id }) => prefix !== '' && id.startsWith(prefix))
      if (found === undefined || others.length > 0) {
        const text = `${found === undefined ? 'No' : 'More than one'} valid invitation has the id ${prefix}. To list them: askee invite list`
        throw invitationError('invitation/unknown', text)
      }
      before?.(found.id)
      persist({ own: state.own.map((one) => (one === found ? { ...one, isWithdrawn: true } : one)) })
      return found.id
    },
    async assertNotWithdrawn(invitation, manifest, requester) {
      const { promise, resolve } = Promise.withResolvers<boolean>()
      const cancel = timers.after(WITHDRAWN_TIMEOUT_MS, () => resolve(false))
      askIfWithdrawn(invitation, manifest, requester).then(resolve, () => resolve(false))
      if (!(await promise.finally(cancel))) return
      throw invitationError(
        'invitation/unknown',
        'This invitation was withdrawn. Ask its sender for a new one.',
      )
    },
    open: createInvitationOpener({ mesh, timers, download, stopped: () => abort.signal }),
    secrets: () => state.secrets ?? [],
    remember,
    rememberStun(invitation, server) {
      if (server === stunOf(invitation)) return
      const others = (state.stun ?? []).filter((one) => one.invitation !== invitation)
      persist({ stun: append(others, server ? [{ invitation, server }] : [], MAX_PENDING_PEERS, isAgreed) })
    },
    intermediariesOf: (invitation) => ({
      relays: listRelayHosts(peersOf(invitation)),
      stun: stunOf(invitation),
    }),
    inherit(invitation, from) {
      const until = state.awaited.find((one) => one.invitation === from)?.until ?? clock.now()
      remember(invitation, peersOf(from), until)
      for (const one of state.secrets ?? [])
        if (one.invitation === from) remember(invitation, [], 0, one.secret)
    },
    applyStun,
    peersOf,
    meet,
  }
}

/** Appends to a bounded list. It evicts the oldest entries that are not needed, and only then the oldest of all. */
function append<T>(list: readonly T[], added: readonly T[], max: number, isNeeded: (one: T) => boolean): T[] {
  const excess = list.length + added.length - max
  const evicted = new Set(excess > 0 ? list.filter((one) => !isNeeded(one)).slice(0, excess) : [])
  return [...list.filter((one) => !evicted.has(one)), ...added].slice(-max)
}
