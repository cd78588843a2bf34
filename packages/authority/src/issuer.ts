import { X509Certificate } from 'node:crypto'
import { AskeeError, type NodeId, shellQuote, systemClock, systemRandom } from '@askee/core'
import {
  type Authority,
  type AuthorityState,
  type Capability,
  type Certificate,
  type CertificateRevocationReason,
  createAuthority,
  isSerialOf,
  LIST_LIFETIME,
  NODE_REVOCATION_RETENTION,
  toPem,
} from '@askee/keys/authority'
import {
  type AuthorityCertificates,
  type AuthorityName,
  certificatePath,
  newestOf,
  serialOf,
  stillListed,
} from './files.ts'
import { assertKeyOf, type OpenKeys, publicKeyOf } from './keys.ts'
import { type ListLocation, publishedRevoked, publishedUntil, publishList } from './revocation-lists.ts'

export interface IssuedCertificate {
  /** The node's certificate followed by the intermediate's, as TLS libraries expect. */
  readonly pem: string
  /** The serial number in hexadecimal, for `revoke`. */
  readonly serial: string
  /** The expiry, in milliseconds since 1970. */
  readonly notAfter: number
}

type Allowed = readonly Capability[] | ((node: NodeId) => readonly Capability[])

/** An organisation's certificate authority with its keys unlocked. */
export interface OpenAuthority {
  /**
   * Issues a node certificate with the intermediate's key; the root's key is not needed. It also republishes the
   * intermediate's revocation list if less than half of that list's one-day validity remains.
   * @param request a node's certificate request, at most five minutes old
   * @param allowed the capabilities that may be granted. A function can refuse the node by throwing
   * @throws AskeeError `certificate/request`, `codec/*`, `signature/*`, `agent/authority-root-list` if the root's list
   *   is not current, `agent/authority-intermediate` if the intermediate is expired or revoked
   */
  issue(request: Uint8Array, allowed: Allowed): Promise<IssuedCertificate>
  /**
   * Revokes a certificate and publishes its issuer's new list. Revoking an intermediate needs the root's key.
   * @param origin `any` also accepts a serial number that this authority does not recognize as its own
   * @throws AskeeError `certificate/serial`, `certificate/unknown-serial`, `certificate/list-full`
   */
  revoke(serial: string, reason: CertificateRevocationReason, origin?: 'own' | 'any'): Promise<void>
  /** Publishes fresh revocation lists, using the root's key. Certificates verify only while the lists are current. */
  publishLists(): Promise<void>
  /** Publishes the revocation list of one issuer. */
  publishList(which: AuthorityName): Promise<void>
}

/**
 * Builds an authority from its unlocked keys and its certificates.
 * @param loadState returns an issuer's current revocation state
 */
export function authorityOf(
  directory: string,
  { store, signer }: OpenKeys,
  certificates: AuthorityCertificates,
  loadState: (location: ListLocation) => Promise<AuthorityState>,
): OpenAuthority {
  const { root, intermediates } = certificates
  const newest = newestOf(certificates)
  const all: readonly { readonly name: AuthorityName; readonly certificate: Certificate }[] = [
    { name: 'root', certificate: root },
    ...intermediates,
  ]
  const locationOf = (which: AuthorityName): ListLocation => {
    const issuer = all.find(({ name }) => name === which)?.certificate ?? root
    return { directory, which, store, issuer }
  }
  const open = async (which: AuthorityName, allowed: Allowed = []): Promise<Authority> => {
    const location = locationOf(which)
    const start = await loadState(location)
    const key = await signer(which)
    assertKeyOf(location.issuer, key, certificatePath(directory, which))
    return createAuthority(
      {
        clock: systemClock,
        random: systemRandom,
        signer: key,
        certificate: location.issuer,
        grant: (node) => (typeof allowed === 'function' ? allowed(node) : allowed),
        keep: (state, list) => publishList(location, state, list),
        ...(which === 'root' ? {} : { keepRevokedFor: NODE_REVOCATION_RETENTION }),
      },
      start,
    )
  }
  const listed = async () =>
    stillListed(certificates, await publishedRevoked(locationOf('root')), systemClock.now())
  /** Returns the issuers whose revocation lists must include a serial number to revoke it. */
  const listsFor = async (serial: string, origin?: 'own' | 'any'): Promise<readonly AuthorityName[]> => {
    if (intermediates.some(({ certificate }) => serialOf(certificate) === serial)) return ['root']
    const issuer = all.find(({ certificate }) => isSerialOf({ publicKey: publicKeyOf(certificate) }, serial))
    if (issuer !== undefined && serial !== serialOf(root)) return [issuer.name]
    // The issuer is unknown: put it on all lists, or let the newest intermediate refuse it.
    return origin === 'any' ? (await listed()).map(({ name }) => name) : [newest.name]
  }
  const publishOne = async (which: AuthorityName) => void (await (await open(which)).revocationList())

  return {
    async issue(request, allowed) {
      const now = systemClock.now()
      if ((await publishedUntil(locationOf('root'), now)) <= now) throw rootListExpired(directory)
      if ((await publishedRevoked(locationOf('root'))).has(serialOf(newest.certificate))) {
        throw intermediateUnusable(directory, 'is revoked')
      }
      const end = new X509Certificate(newest.certificate).validToDate
      if (end.getTime() <= now) throw intermediateUnusable(directory, `was valid until ${end.toISOString()}`)
      const authority = await open(newest.name, allowed)
      const certificate = await authority.issue(request)
      if ((await publishedUntil(locationOf(newest.name), now)) <= now + LIST_LIFETIME / 2) {
        await authority.revocationList()
      }
      return {
        pem: toPem(certificate, newest.certificate),
        serial: serialOf(certificate),
        notAfter: new X509Certificate(certificate).validToDate.getTime(),
      }
    },
    async revoke(given, reason, origin) {
      // Other tools print serial numbers in upper case and with colons.
      const serial = given.replaceAll(':', '').toLowerCase()
      const lists = await listsFor(serial, origin)
      // Serial numbers of intermediates from earlier versions fail the origin check, but their certificates identify them.
      const known = lists[0] === 'root' ? 'any' : origin
      for (const which of lists) await (await open(which)).revoke(serial, reason, known)
    },
    async publishLists() {
      await publishOne('root')
      for (const { name } of await listed()) await publishOne(name)
    },
    publishList: publishOne,
  }
}

function rootListExpired(directory: string): AskeeError {
  return new AskeeError(
    'agent/authority-root-list',
    `the root's revocation list in ${directory} is not current, so nobody would accept the certificate. Write a new list with the root's key: askee authority lists ${shellQuote(directory)}`,
    { directory },
  )
}

function intermediateUnusable(directory: string, why: string): AskeeError {
  return new AskeeError(
    'agent/authority-intermediate',
    `the intermediate of ${directory} ${why}, so nobody would accept the certificate. Make a new intermediate with the root's key: askee authority renew-intermediate ${shellQuote(directory)}`,
    { directory },
  )
}
