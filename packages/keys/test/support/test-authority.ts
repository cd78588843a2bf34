import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom as random } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { afterAll, beforeAll } from 'vitest'
import {
  type Certificate,
  type CertificateAuthority,
  type CertificateAuthorityState,
  type CertificateCapability,
  type CertificateSigner,
  createCertificateAuthority,
  createCertificateRequest,
  issueIntermediateCertificate,
  issueRootCertificate,
  openSoftwareSigner,
  type TrustAnchors,
} from '../../src/authority/index.ts'
import { type Identity, type KeyStore, openKeyStore, openSoftwareDeviceKey } from '../../src/index.ts'

let store: KeyStore

/** Sets up a temporary key store for the test signers. Call it at the top of each test file. */
export function useTemporarySignerStore(): void {
  const folder = mkdtempSync(join(tmpdir(), 'askee-authority-'))
  beforeAll(async () => {
    const deviceKey = await openSoftwareDeviceKey({ path: join(folder, 'device.key'), random })
    store = await openKeyStore({ directory: join(folder, 'keys'), deviceKey, random })
  })
  afterAll(() => rmSync(folder, { recursive: true }))
}

let signers = 0
/** Creates a signer with a new key. */
export function createTestSigner(): Promise<CertificateSigner> {
  return openSoftwareSigner(store, `signer-${signers++}`)
}

/** A test certificate authority: a root, an intermediate and their stored states. */
export interface TestAuthority {
  readonly clock: VirtualTime
  readonly rootSigner: CertificateSigner
  readonly signer: CertificateSigner
  readonly root: Certificate
  readonly intermediate: Certificate
  readonly rootAuthority: CertificateAuthority
  readonly authority: CertificateAuthority
  readonly storedStates: CertificateAuthorityState[]
  trust(): Promise<TrustAnchors>
  issue(node: Identity, capabilities?: CertificateCapability[], hours?: number): Promise<Certificate>
}

/** Creates a test certificate authority. `rootSigner` may be a key in a PKCS#11 token. */
export async function createTestAuthority(
  rootSigner?: CertificateSigner,
  start = Date.now(),
): Promise<TestAuthority> {
  const clock = new VirtualTime(start)
  const parts = { clock, random }
  const top = rootSigner ?? (await createTestSigner())
  const signer = await createTestSigner()
  const root = await issueRootCertificate(parts, top, { name: 'Test House' })
  const intermediate = await issueIntermediateCertificate(parts, { signer: top, certificate: root }, signer, {
    name: 'Test House',
  })
  const storedStates: CertificateAuthorityState[] = []
  const grant = (_: string, asked: readonly CertificateCapability[]): readonly CertificateCapability[] =>
    asked.filter((one) => one !== 'operate')
  const keep = async (state: CertificateAuthorityState): Promise<void> => void storedStates.push(state)
  const rootAuthority = createCertificateAuthority({
    ...parts,
    signer: top,
    certificate: root,
    grant,
    keep: async () => {},
  })
  const authority = createCertificateAuthority({ ...parts, signer, certificate: intermediate, grant, keep })
  return {
    clock,
    rootSigner: top,
    signer,
    root,
    intermediate,
    rootAuthority,
    authority,
    storedStates,
    trust: async () => ({
      root,
      lists: { root: await rootAuthority.revocationList(), intermediate: await authority.revocationList() },
      now: clock.now(),
    }),
    issue: (node, capabilities = ['compute'], hours = 24) =>
      authority.issue(createCertificateRequest(node, { capabilities, hours, now: clock.now() })),
  }
}
