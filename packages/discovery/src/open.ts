import {
  AskeeError,
  errorCode,
  fromUtf8,
  type Mesh,
  type NodeId,
  stunServerSchema,
  type Timers,
  utf8,
} from '@askee/core'
import { isForOwnNetwork } from './addresses.ts'
import { invitationError, OWN_NETWORK_TEXT, ownInvitationError } from './errors.ts'
import { findInvitationLink } from './find-link.ts'
import { parseInvitationLink } from './link.ts'
import { type downloadPage, findInvitationPageUrl } from './page.ts'
import { hasDigest, INVITATION_PROTOCOL, MAX_MANIFEST_BYTES, STUN_PROTOCOL } from './protocols.ts'

const PAGE_TIMEOUT_MS = 10_000

/** A manifest, not yet verified, and the bootstrap peers that came with it. */
export interface Opened {
  readonly manifest: string
  readonly peers: readonly string[]
  /** The secret of a private invitation. */
  readonly secret?: string | undefined
  readonly stun?: string | undefined
}

interface OpenerComponents {
  readonly mesh: Pick<Mesh, 'self' | 'dial' | 'request'>
  readonly timers: Timers
  readonly download: typeof downloadPage
  /** Returns the signal that aborts when the service stops. */
  readonly stopped: () => AbortSignal
}

/** Returns a function that resolves a link, a code or the address of a page to an invitation's manifest. */
export function createInvitationOpener(
  components: OpenerComponents,
): (text: string, signal?: AbortSignal) => Promise<Opened> {
  const { mesh, timers, download, stopped } = components

  /** Fetches the manifest of a short link from the node that it names. */
  const fetchManifest = async (
    link: { peer: string; digest: Uint8Array },
    signal?: AbortSignal,
  ): Promise<Opened> => {
    if (link.peer.endsWith(`/p2p/${mesh.self}`)) throw ownInvitationError()
    let answer: Uint8Array
    let stun: string | undefined
    try {
      const options = { maxResponseBytes: MAX_MANIFEST_BYTES, ...(signal && { signal }) }
      const ask = async (peer: NodeId): Promise<[Uint8Array, string | undefined]> => [
        await mesh.request(peer, INVITATION_PROTOCOL, link.digest, options),
        stunServerSchema.safeParse(fromUtf8(await mesh.request(peer, STUN_PROTOCOL, link.digest, options)))
          .data,
      ]
      const peer = await mesh.dial(link.peer, signal)
      // A dial reuses an existing connection, which may be dead or about to be closed.
      ;[answer, stun] = await ask(peer).catch((error: unknown) =>
        errorCode(error) === 'mesh/unreachable'
          ? mesh.dial(link.peer, signal).then(ask)
          : Promise.reject(error),
      )
    } catch (error) {
      signal?.throwIfAborted()
      throw notFetched(error, link.peer)
    }
    if (hasDigest(answer, link.digest))
      return { manifest: fromUtf8(answer), peers: [link.peer], ...(stun && { stun }) }
    const text =
      'The computer that answered sent an invitation that does not match this code. Do not use it, and tell whoever gave you the code.'
    throw invitationError('invitation/forged', text)
  }

  const readPage = async (page: string, signal?: AbortSignal): Promise<Opened> => {
    const timeout = new AbortController()
    const cancel = timers.after(PAGE_TIMEOUT_MS, () => timeout.abort())
    const limit = AbortSignal.any([timeout.signal, signal ?? stopped()])
    const found = findInvitationLink(await download(page, limit).finally(cancel))
    if (found === undefined)
      throw invitationError('invitation/not-askee', `The page ${page} has no invitation to Askee.`)
    const link = parseInvitationLink(found)
    return link.form === 'whole' ? link : fetchManifest(link, signal)
  }

  return async (text, signal) => {
    const page = findInvitationPageUrl(text)
    // Some scanners and messengers percent-encode the fragment. Its digest must still be checked.
    const found = findInvitationLink(
      text.replace(/#askee%3A[\w/%]*/i, (code) => code.replace(/%3A/i, ':').replace(/%2F/gi, '/')),
    )
    if (page !== undefined && found === undefined) return readPage(page, signal)
    const link = parseInvitationLink(found ?? text)
    if (link.form === 'whole') return link
    const opened = await fetchManifest(link, signal).catch(async (error: unknown) => {
      if (page === undefined || errorCode(error) !== 'invitation/unreachable') throw error
      // The page has the whole invitation, so it can be read while the requester's computer is off.
      const shown = await readPage(page, signal).catch(() => Promise.reject(error))
      if (hasDigest(utf8(shown.manifest), link.digest)) return shown
      const problem =
        'The page shows another invitation than this code was made for. It was replaced or forged. Ask whoever gave you the code for the current one.'
      throw invitationError('invitation/forged', problem)
    })
    return { ...opened, ...(link.secret && { secret: link.secret }) }
  }
}

function notFetched(error: unknown, peer: string): Error {
  const details: { code?: string; error?: string; remedy?: string } = (error as AskeeError).details ?? {}
  if (details.code === 'invitation/unknown') {
    const text = 'This invitation is no longer open. Ask whoever gave you the code for a new one.'
    return invitationError('invitation/unknown', text, error)
  }
  if (errorCode(error) === 'mesh/unsupported-protocol') {
    const text =
      'The project is still starting, or its Askee is older than 0.7.0. Try again, or ask its researcher to update.'
    return invitationError('invitation/unreachable', text, error)
  }
  const { error: why = errorCode(error), remedy = 'It may be switched off.' } = details
  const failure = `The computer that this invitation leads to does not answer${why === undefined ? '' : ` (${why})`}. ${remedy}`
  if (!isForOwnNetwork([peer])) {
    const text = `${failure} Try again later, or ask for the invitation as a link.`
    return invitationError('invitation/unreachable', text, error)
  }
  const text = `${OWN_NETWORK_TEXT} If you are elsewhere, ask the sender for a web link. ${failure}`
  return new AskeeError('invitation/unreachable', text, { reason: 'own-network' }, { cause: error })
}
