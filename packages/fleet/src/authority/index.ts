import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { AskeeError, errorCode, errorText, shellQuote, systemClock, systemRandom } from '@askee/core'
import {
  type Certificate,
  type CertificateAuthorityState,
  type CertificateRevocationReason,
  type CertificateSigner,
  issueIntermediateCertificate,
  issueRootCertificate,
  toPem,
} from '@askee/keys/authority'
import { writeDurably } from '@askee/store'
import {
  type AuthorityCertificates,
  certificatePath,
  certificateSerial,
  type IntermediateCertificate,
  type IssuerName,
  intermediateIssuerName,
  intermediatesNeedingCrl,
  newestIntermediate,
  readAuthorityCertificates,
  readIntermediates,
} from './files.ts'
import { createUnlockedAuthority, type UnlockedAuthority } from './issuer.ts'
import {
  type AuthorityInit,
  assertKeyMatchesCertificate,
  createIntermediateKey,
  type UnlockedAuthorityKeys,
  withAuthorityKeys,
} from './keys.ts'
import {
  loadIssuerState,
  loadReusedKeyState,
  type RevocationListLocation,
  readRevokedSerials,
  recoverIssuerState,
} from './revocation-lists.ts'

export { listCurrentCertificates, recordCertificate } from './issued.ts'
export type { IssuedCertificate, UnlockedAuthority } from './issuer.ts'
export { withAuthorityKeys } from './keys.ts'
export { verifyIssuedCertificate } from './verify.ts'
export type { AuthorityInit }

const parts = { clock: systemClock, random: systemRandom }

export interface RecoveredAuthority {
  /** The CRL number of the root's new revocation list, and how many certificates are on it. */
  readonly root: { readonly number: number; readonly revoked: number }
  /** `number` is the CRL number of the newest intermediate's revocation list. `revoked` counts all revoked node certificates. */
  readonly intermediate: { readonly number: number; readonly revoked: number }
}

/**
 * Creates a certificate authority: a root certificate, an intermediate certificate, and their first revocation lists.
 * @param init.name the organisation's name, at most 40 characters
 * @param init.keys what to do if keys already exist. `new`, the default, fails, because an authority in another folder may be
 *   using the keys. `take` reuses the keys and continues their revocation lists, for example after an interrupted call
 * @throws AskeeError `agent/authority-exists`, `agent/authority-keys-held`, any error from opening the keys, or
 *   `agent/authority-list-older` if revocation lists that were published are missing
 */
export async function initAuthority(
  init: AuthorityInit & { readonly name: string; readonly keys?: 'new' | 'take' },
): Promise<void> {
  const { directory, name, keys = 'new' } = init
  await withAuthorityKeys(init, keys === 'new' ? 'new' : 'either', async (opened) => {
    if (existsSync(certificatePath(directory, 'root'))) throw authorityExists(directory)
    const refuse = (error: unknown): never => refuseExistingKeys(error, directory)
    const signer = await opened.signer('root').catch(refuse)
    await opened.signer('intermediate').catch(refuse)
    const existing = await readIntermediates(directory)
    if (keys === 'new' && existing.length > 0) throw authorityExists(directory)
    const root = await issueRootCertificate(parts, signer, { name })
    const [first, ...others] = existing
    // Never reissue an intermediate's certificate, because the root may have revoked it.
    for (const { certificate } of existing) assertIssuedBy(root, certificate, directory)
    const intermediates: AuthorityCertificates['intermediates'] =
      first === undefined
        ? [await makeIntermediate(opened, { signer, certificate: root }, 1)]
        : [first, ...others]
    const start = async (location: RevocationListLocation): Promise<CertificateAuthorityState> => {
      if (keys === 'new') return { listNumber: 0, revoked: [] }
      const state = await loadReusedKeyState(location, systemClock.now())
      if (location.which === 'root' && first === undefined && state.revoked.length > 0) {
        throw intermediatesLost(directory)
      }
      return state
    }
    await createUnlockedAuthority(directory, opened, { root, intermediates }, start).publishLists()
    if (first === undefined) publishCertificate(directory, 'intermediate', intermediates[0].certificate)
    // Written last, so that its presence means that the authority is complete.
    publishCertificate(directory, 'root', root)
  })
}

async function makeIntermediate(
  opened: UnlockedAuthorityKeys,
  root: { readonly signer: CertificateSigner; readonly certificate: Certificate },
  ordinal: number,
): Promise<IntermediateCertificate> {
  const name = intermediateIssuerName(ordinal)
  const certificate = await issueIntermediateCertificate(parts, root, await opened.signer(name), { ordinal })
  return { name, ordinal, certificate }
}

function publishCertificate(directory: string, which: IssuerName, certificate: Certificate): void {
  writeDurably(certificatePath(directory, which), Buffer.from(toPem(certificate)))
}

function assertIssuedBy(root: Certificate, certificate: Certificate, directory: string): void {
  const [above, below] = [new X509Certificate(root), new X509Certificate(certificate)]
  if (below.issuer === above.subject && below.verify(above.publicKey)) return
  throw new AskeeError(
    'agent/authority-key',
    `an intermediate in ${directory} belongs to a different root or name than the one being created. Use the original name and keys, or choose an empty directory.`,
    { directory },
  )
}

function authorityExists(directory: string): AskeeError {
  return new AskeeError(
    'agent/authority-exists',
    `${directory} already holds an authority, which is not replaced. Choose an empty directory.`,
    { directory },
  )
}

function intermediatesLost(directory: string): AskeeError {
  return new AskeeError(
    'agent/authority-list-older',
    `the root's revocation list in ${directory} names revoked intermediates, but all their certificates are missing. A new intermediate could reuse a revoked key. Put back root.pem and the intermediates' published certificates, then run: askee authority recover ${shellQuote(directory)}`,
    { directory },
  )
}

function refuseExistingKeys(error: unknown, directory: string): never {
  if (errorCode(error) !== 'keys/key-held') throw error
  throw new AskeeError(
    'agent/authority-keys-held',
    `${errorText(error)}. They belong to an authority whose folder is elsewhere: use that folder. If it is lost, put root.pem, the intermediates' certificates and the newest published revocation lists into ${directory}, then run: askee authority recover ${shellQuote(directory)}. After an interrupted init: askee authority init --take-keys`,
    { directory },
    { cause: error },
  )
}

/**
 * Opens an authority, passes it to `use`, and closes the authority afterwards.
 * @throws AskeeError `agent/no-authority`, `agent/authority-key`, `store/in-use`, `keys/*`. Throws
 *   `agent/authority-state-missing` or `agent/authority-list-older` if the record of revoked certificates may be incomplete
 */
export async function openAuthority<T>(
  init: AuthorityInit,
  use: (authority: UnlockedAuthority) => Promise<T>,
): Promise<T> {
  const certificates = await readAuthorityCertificates(init.directory)
  return withAuthorityKeys(init, 'held', (opened) =>
    use(createUnlockedAuthority(init.directory, opened, certificates, loadIssuerState)),
  )
}

/**
 * Rebuilds an authority's lost state from the revocation lists in its folder. The folder must hold the newest lists that the
 * authority published.
 * @param init.loss `accept` continues even if a list is outdated or missing
 * @throws AskeeError `agent/no-authority`, `agent/authority-list-older`, `agent/authority-key`, `store/in-use`, `keys/*`
 */
export async function recoverAuthority(
  init: AuthorityInit & { readonly loss?: 'refuse' | 'accept' },
): Promise<RecoveredAuthority> {
  const { directory, loss = 'refuse' } = init
  const certificates = await readAuthorityCertificates(directory)
  return withAuthorityKeys(init, 'held', async (opened) => {
    const locationOf = (which: IssuerName, issuer: Certificate) => ({
      directory,
      which,
      store: opened.store,
      issuer,
    })
    const now = systemClock.now()
    const rootList = locationOf('root', certificates.root)
    const rootState = await recoverIssuerState(rootList, now, loss)
    const revoked = new Set(rootState.revoked.map(({ serial }) => serial))
    const lists = intermediatesNeedingCrl(certificates, revoked, now).map(({ name, certificate }) =>
      locationOf(name, certificate),
    )
    const from = new Map<IssuerName, CertificateAuthorityState>([['root', rootState]])
    for (const list of lists) from.set(list.which, await recoverIssuerState(list, now, loss))
    const start = async ({ which }: RevocationListLocation) => from.get(which) as CertificateAuthorityState
    await createUnlockedAuthority(directory, opened, certificates, start).publishLists()
    const states = await Promise.all(lists.map(loadIssuerState))
    return {
      root: { number: (await loadIssuerState(rootList)).listNumber, revoked: revoked.size },
      intermediate: {
        number: states.at(-1)?.listNumber ?? 0,
        revoked: states.reduce((sum, state) => sum + state.revoked.length, 0),
      },
    }
  })
}

/**
 * Returns the periods in which the root and the newest intermediate are valid. It needs no key.
 * @throws AskeeError `agent/no-authority`, `certificate/malformed`
 */
export async function readAuthorityValidity(
  directory: string,
): Promise<Record<'root' | 'intermediate', { readonly since: number; readonly until: number }>> {
  const certificates = await readAuthorityCertificates(directory)
  const validityOf = (certificate: Certificate) => {
    const { validFromDate, validToDate } = new X509Certificate(certificate)
    return { since: validFromDate.getTime(), until: validToDate.getTime() }
  }
  return {
    root: validityOf(certificates.root),
    intermediate: validityOf(newestIntermediate(certificates).certificate),
  }
}

export interface RenewedIntermediate {
  /** The new certificate's serial number in hexadecimal. */
  readonly serial: string
  readonly notAfter: number
  /** The base name of the new intermediate's certificate and revocation list files. */
  readonly name: string
  readonly old: { readonly serial: string; readonly isRevoked: boolean }
}

/**
 * Creates a new intermediate certificate with a new key, which issues all further node certificates. Certificates that the
 * previous intermediate issued stay valid until they expire or that intermediate is revoked.
 * @param init.revokeOld the reason for revoking the previous intermediate. Default: it is not revoked
 * @throws AskeeError as `openAuthority`
 */
export async function renewIntermediate(
  init: AuthorityInit & { readonly revokeOld?: CertificateRevocationReason },
): Promise<RenewedIntermediate> {
  const { directory, revokeOld } = init
  const certificates = await readAuthorityCertificates(directory)
  const { root, intermediates } = certificates
  return withAuthorityKeys(init, 'held', async (opened) => {
    const signer = await opened.signer('root')
    assertKeyMatchesCertificate(root, signer, certificatePath(directory, 'root'))
    const old = newestIntermediate(certificates)
    const serial = certificateSerial(old.certificate)
    const before = createUnlockedAuthority(directory, opened, certificates, loadIssuerState)
    // Revoke first: after an interruption it is still the newest, so the command can be repeated.
    if (revokeOld !== undefined) await before.revoke(serial, revokeOld)
    const ordinal = await createIntermediateKey(opened, old.ordinal + 1)
    const made = await makeIntermediate(opened, { signer, certificate: root }, ordinal)
    const start = async (): Promise<CertificateAuthorityState> => ({ listNumber: 0, revoked: [] })
    const after = { root, intermediates: [...intermediates, made] as const }
    await createUnlockedAuthority(directory, opened, after, start).publishList(made.name)
    // Written last, because its presence makes it the issuer of node certificates.
    publishCertificate(directory, made.name, made.certificate)
    const location = { directory, which: 'root' as const, issuer: root }
    return {
      serial: certificateSerial(made.certificate),
      notAfter: new X509Certificate(made.certificate).validToDate.getTime(),
      name: made.name,
      old: { serial, isRevoked: (await readRevokedSerials(location)).has(serial) },
    }
  })
}
