import { X509Certificate } from 'node:crypto'
import { AskeeError, type NodeId, shellQuote, systemClock, systemRandom } from '@askee/core'
import {
  type CertificateAuthority,
  type CertificateAuthorityState,
  type CertificateCapability,
  type CertificateRevocationReason,
  createCertificateAuthority,
  isSerialFromIssuer,
  NODE_REVOCATION_RETENTION,
  REVOCATION_LIST_LIFETIME,
  toPem,
} from '@askee/keys/authority'
import {
  type AuthorityCertificates,
  certificatePath,
  certificateSerial,
  type IssuerName,
  intermediatesNeedingCrl,
  newestIntermediate,
} from './files.ts'
import { assertKeyMatchesCertificate, certificatePublicKey, type UnlockedAuthorityKeys } from './keys.ts'
import {
  publishRevocationList,
  type RevocationListLocation,
  readCrlExpiry,
  readRevokedSerials,
} from './revocation-lists.ts'

export interface IssuedCertificate {
  /** The node's certificate followed by the intermediate's, as TLS libraries expect. */
  readonly pem: string
  /** The serial number in hexadecimal, for `revoke`. */
  readonly serial: string
  /** The expiry, in milliseconds since 1970. */
  readonly notAfter: number
}

type Allowed = readonly CertificateCapability[] | ((node: NodeId) => readonly CertificateCapability[])

/** An organisation's certificate authority with its keys unlocked. */
export interface UnlockedAuthority {
  /**
   * Issues a node certificate with the intermediate's key; the root's key is not needed. Also republishes the intermediate's
   * revocation list, which is valid for one day, if that list expires within twelve hours.
   * @param request a node's certificate request, at most five minutes old
   * @param allowed the capabilities that may be granted, or a function that returns them or throws to refuse the node
   * @throws AskeeError `certificate/request`, `codec/*`, `signature/*`, `agent/authority-root-list` if the root's revocation list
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
  publishList(which: IssuerName): Promise<void>
}

/** @param loadState returns an issuer's current revocation state */
export function createUnlockedAuthority(
  directory: string,
  { store, signer }: UnlockedAuthorityKeys,
  certificates: AuthorityCertificates,
  loadState: (location: RevocationListLocation) => Promise<CertificateAuthorityState>,
): UnlockedAuthority {
  const { root, intermediates } = certificates
  const newest = newestIntermediate(certificates)
  const all = [{ name: 'root' as const, certificate: root }, ...intermediates]
  const locationOf = (which: IssuerName): RevocationListLocation => {
    const issuer = all.find(({ name }) => name === which)?.certificate ?? root
    return { directory, which, store, issuer }
  }
  const open = async (which: IssuerName, allowed: Allowed = []): Promise<CertificateAuthority> => {
    const location = locationOf(which)
    const start = await loadState(location)
    const key = await signer(which)
    assertKeyMatchesCertificate(location.issuer, key, certificatePath(directory, which))
    return createCertificateAuthority(
      {
        clock: systemClock,
        random: systemRandom,
        signer: key,
        certificate: location.issuer,
        grant: (node) => (typeof allowed === 'function' ? allowed(node) : allowed),
        keep: (state, list) => publishRevocationList(location, state, list),
        ...(which === 'root' ? {} : { keepRevokedFor: NODE_REVOCATION_RETENTION }),
      },
      start,
    )
  }
  const listed = async () =>
    intermediatesNeedingCrl(certificates, await readRevokedSerials(locationOf('root')), systemClock.now())
  /** Returns the issuers whose revocation lists must list `serial` for that certificate to count as revoked. */
  const listsFor = async (serial: string, origin?: 'own' | 'any'): Promise<readonly IssuerName[]> => {
    if (intermediates.some(({ certificate }) => certificateSerial(certificate) === serial)) return ['root']
    const issuer = all.find(({ certificate }) =>
      isSerialFromIssuer({ publicKey: certificatePublicKey(certificate) }, serial),
    )
    if (issuer !== undefined && serial !== certificateSerial(root)) return [issuer.name]
    // The issuer is unknown: put it on all lists, or let the newest intermediate refuse it.
    return origin === 'any' ? (await listed()).map(({ name }) => name) : [newest.name]
  }
  const publishOne = async (which: IssuerName) => void (await (await open(which)).revocationList())

  return {
    async issue(request, allowed) {
      const now = systemClock.now()
      if ((await readCrlExpiry(locationOf('root'), now)) <= now) throw rootListExpired(directory)
      if ((await readRevokedSerials(locationOf('root'))).has(certificateSerial(newest.certificate))) {
        throw intermediateUnusable(directory, 'is revoked')
      }
      const end = new X509Certificate(newest.certificate).validToDate
      if (end.getTime() <= now) throw intermediateUnusable(directory, `was valid until ${end.toISOString()}`)
      const authority = await open(newest.name, allowed)
      const certificate = await authority.issue(request)
      if ((await readCrlExpiry(locationOf(newest.name), now)) <= now + REVOCATION_LIST_LIFETIME / 2) {
        await authority.revocationList()
      }
      return {
        pem: toPem(certificate, newest.certificate),
        serial: certificateSerial(certificate),
        notAfter: new X509Certificate(certificate).validToDate.getTime(),
      }
    },
    async revoke(given, reason, origin) {
      // Other tools print serial numbers in upper case and with colons.
      const serial = given.replaceAll(':', '').toLowerCase()
      const lists = await listsFor(serial, origin)
      // An intermediate's certificate identifies its serial, which therefore needs no origin check.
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
