import { AskeeError, type Milliseconds, type NodeId, SerialQueue } from '@askee/core'
import { HOUR } from '@askee/core/units'
import { z } from 'zod'
import type { Identity } from '../identity.ts'
import { signDocument, verifyDocument } from '../signed-document.ts'
import {
  CERTIFICATE_CAPABILITIES,
  type CertificateCapability,
  MAX_NODE_CERTIFICATE_HOURS,
  MAX_REVOKED_CERTIFICATES,
  MIN_NODE_CERTIFICATE_HOURS,
  REVOCATION_LIST_LIFETIME,
} from './constants.ts'
import {
  type Certificate,
  type CertificateIssuerComponents,
  isSerialFromIssuer,
  issueNodeCertificate,
} from './issue.ts'
import {
  type CertificateRevocationReason,
  makeRevocationList,
  type RevokedCertificate,
} from './revocation-list.ts'
import type { CertificateSigner } from './signer.ts'

const REQUEST_DOMAIN = 'askee/certificate-request/1'
export const MAX_REQUEST_BYTES = 512
/** Maximum age of a certificate request, so that replaying an old one cannot certify an abandoned key. */
const REQUEST_LIFETIME = 5 * 60_000

export const requestSchema = z.strictObject({
  v: z.literal(1),
  capabilities: z.array(z.enum(CERTIFICATE_CAPABILITIES)).max(CERTIFICATE_CAPABILITIES.length),
  hours: z.number().int().min(MIN_NODE_CERTIFICATE_HOURS).max(MAX_NODE_CERTIFICATE_HOURS),
  at: z.number().int(),
})

/** The state of an authority, which the caller must persist. */
export interface CertificateAuthorityState {
  readonly listNumber: number
  readonly revoked: readonly RevokedCertificate[]
}

export interface CertificateAuthorityComponents extends CertificateIssuerComponents {
  /** The key that signs: the intermediate certificate's key, or the root key when the root's own revocation list is signed. */
  readonly signer: CertificateSigner
  readonly certificate: Certificate
  /** Decides which of the requested capabilities a node receives. It throws to reject the request. */
  readonly grant: (node: NodeId, asked: readonly CertificateCapability[]) => readonly CertificateCapability[]
  /**
   * Durably stores the authority's state and its new revocation list. The authority waits for this before it returns
   * the list. The state can be rebuilt from the list with `readRevocationList`.
   */
  readonly keep: (state: CertificateAuthorityState, list: Uint8Array) => Promise<void>
  /**
   * When the list is full, a certificate that was revoked at least this long ago may be dropped from it. The value must exceed
   * the lifetime of the certificates: use `NODE_REVOCATION_RETENTION` for nodes. By default nothing is dropped.
   */
  readonly keepRevokedFor?: Milliseconds
}

/** Issues node certificates that last 24 to 72 hours, and publishes revocation lists. */
export interface CertificateAuthority {
  /**
   * Issues a node certificate.
   * @param request signed by the node, as proof that it has the key
   * @throws AskeeError `certificate/request`, `codec/*`, `signature/*`
   */
  issue(request: Uint8Array): Promise<Certificate>
  /**
   * Revokes a certificate and returns the new list.
   * @param origin `own` accepts only serial numbers that this authority issued; `any` skips that check
   * @throws AskeeError `certificate/serial`, `certificate/unknown-serial`, `certificate/list-full`
   */
  revoke(serial: string, reason: CertificateRevocationReason, origin?: 'own' | 'any'): Promise<Uint8Array>
  /** Signs a new revocation list with a higher number, valid for 24 hours (RFC 5280, 5). */
  revocationList(): Promise<Uint8Array>
}

export function createCertificateRequest(
  identity: Identity,
  init: {
    readonly capabilities: readonly CertificateCapability[]
    readonly hours: number
    readonly now: number
  },
): Uint8Array {
  const { capabilities, hours, now } = init
  return signDocument(identity, REQUEST_DOMAIN, { v: 1, capabilities: [...capabilities], hours, at: now })
}

export function createCertificateAuthority(
  components: CertificateAuthorityComponents,
  start: CertificateAuthorityState = { listNumber: 0, revoked: [] },
): CertificateAuthority {
  const { signer, certificate, clock, grant, keep } = components
  let state = start
  const queue = new SerialQueue()

  const list = async (revoked: readonly RevokedCertificate[]): Promise<Uint8Array> => {
    const now = clock.now()
    const next = { listNumber: state.listNumber + 1, revoked }
    const content = { number: next.listNumber, from: now, until: now + REVOCATION_LIST_LIFETIME, revoked }
    const bytes = await makeRevocationList(content, certificate, signer)
    await keep(next, bytes)
    state = next
    return bytes
  }
  /** Drops an expired entry if the list is full. Only one is dropped, so that a briefly wrong clock cannot empty the list. */
  const withFreeEntry = (entries: readonly RevokedCertificate[]): readonly RevokedCertificate[] => {
    if (entries.length < MAX_REVOKED_CERTIFICATES) return entries
    const life = components.keepRevokedFor ?? Infinity
    const over = entries.findIndex(({ at }) => at + life <= clock.now())
    if (over < 0) throw listFull(entries, life)
    return entries.toSpliced(over, 1)
  }

  return {
    async issue(request) {
      const options = { maxBytes: MAX_REQUEST_BYTES }
      const { signer: node, value } = verifyDocument(request, REQUEST_DOMAIN, requestSchema, options)
      if (Math.abs(clock.now() - value.at) > REQUEST_LIFETIME) {
        throw new AskeeError(
          'certificate/request',
          'the time of the request is more than five minutes off; ask again',
        )
      }
      const capabilities = grant(node, value.capabilities).filter((one) => value.capabilities.includes(one))
      const subject = { node, capabilities, life: value.hours * HOUR }
      return issueNodeCertificate(components, { signer, certificate }, subject)
    },
    revoke: (serial, reason, origin = 'own') =>
      queue.run(async () => {
        if (!/^(?:[0-9a-f]{2}){1,20}$/.test(serial)) {
          throw new AskeeError('certificate/serial', 'expected a serial number in hexadecimal')
        }
        const entries = state.revoked
        if (entries.some((one) => one.serial === serial)) return list(entries)
        if (origin === 'own' && !isSerialFromIssuer(signer, serial)) throw unknownSerial(serial)
        return list([...withFreeEntry(entries), { serial, at: clock.now(), reason }])
      }),
    revocationList: () => queue.run(() => list(state.revoked)),
  }
}

function unknownSerial(serial: string): AskeeError {
  return new AskeeError(
    'certificate/unknown-serial',
    `this authority issued no certificate with the number ${serial}: the number is mistyped, or belongs to another authority. Nothing was revoked.`,
    { serial },
  )
}

function listFull(entries: readonly RevokedCertificate[], life: Milliseconds): AskeeError {
  const first = Math.min(...entries.map(({ at }) => at)) + life
  const when = Number.isFinite(first)
    ? `The first entry can be dropped at ${new Date(first).toISOString()}`
    : 'No entry expires'
  return new AskeeError(
    'certificate/list-full',
    `${entries.length} certificates are on the list, and verifiers accept no more. Nothing was revoked. ${when}.`,
  )
}
