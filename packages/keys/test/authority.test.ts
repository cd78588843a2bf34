import { errorCode, fromHex, systemRandom as random, utf8 } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import {
  type Certificate,
  type CertificateSigner,
  createCertificateAuthority,
  createCertificateRequest,
  fromPem,
  issueIntermediateCertificate,
  openPkcs11Signer,
  revocationListToPem,
  type TrustAnchors,
  toPem,
  verifyNodeCertificate,
} from '../src/authority/index.ts'
import { issueNodeCertificate } from '../src/authority/issue.ts'
import {
  encodeP256Spki,
  PLACEHOLDER_SIGNING_KEY,
  SIGNING_ALGORITHM,
  webCryptoForSigner,
  x509,
} from '../src/authority/x509.ts'
import { createIdentity, type Identity } from '../src/index.ts'
import { createSoftHsmToken, PIN, softHsmAvailability, TOKEN_LABEL } from './support/soft-hsm.ts'
import {
  createTestAuthority,
  createTestSigner,
  type TestAuthority,
  useTemporarySignerStore,
} from './support/test-authority.ts'

useTemporarySignerStore()

const HOUR = 3_600_000
const DAY = 24 * HOUR
async function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'valid',
    (error: unknown) => errorCode(error) ?? String(error),
  )
}

function suite(name: string, openRoot: () => Promise<CertificateSigner | undefined>): void {
  describe(`certificates, root ${name}`, () => {
    it(`KEY-3 ${name}: issues a node certificate that verifies up to the root`, async () => {
      const at = await createTestAuthority(await openRoot())
      const node = createIdentity(random)
      const certificate = await at.issue(node, ['compute', 'witness', 'operate'], 48)
      const found = await verifyNodeCertificate(
        { node: certificate, intermediate: at.intermediate },
        await at.trust(),
      )
      expect(found).toMatchObject({
        node: node.id,
        capabilities: ['compute', 'witness'],
        notAfter: Math.floor((at.clock.now() + 48 * HOUR) / 1000) * 1000,
      })
      expect(
        await codeOf(
          verifyNodeCertificate(
            { node: certificate, intermediate: at.intermediate },
            await at.trust(),
            'witness',
          ),
        ),
      ).toBe('valid')
      await at.rootSigner.close()
    })

    it(`KEY-3 ${name}: rejects all certificates of a revoked intermediate`, async () => {
      const at = await createTestAuthority(await openRoot())
      const node = await at.issue(createIdentity(random))
      const serial = new x509.X509Certificate(Uint8Array.from(at.intermediate)).serialNumber
      await at.rootAuthority.revoke(serial, 'compromised')
      expect(
        await codeOf(verifyNodeCertificate({ node, intermediate: at.intermediate }, await at.trust())),
      ).toBe('certificate/intermediate-revoked')
      await at.rootSigner.close()
    })
  })
}

suite('in software', async () => undefined)

if ('module' in softHsmAvailability) {
  const { module } = softHsmAvailability
  afterAll(createSoftHsmToken())
  const open = (): Promise<CertificateSigner> =>
    openPkcs11Signer({ module, tokenLabel: TOKEN_LABEL, pin: async () => PIN, keyLabel: 'root', random })
  suite('in a token', open)
  it('KEY-3 reopens the same signing key in a PKCS#11 token', async () => {
    const [a, b] = [await open(), await open()]
    expect(a.publicKey).toEqual(b.publicKey)
    expect((await a.sign(utf8('message'))).byteLength).toBe(64)
    await a.close()
    expect((await b.sign(utf8('message'))).byteLength).toBe(64)
    await b.close()
  })
} else {
  process.stderr.write(`certificates with a root in a token: skipped, ${softHsmAvailability.missing}\n`)
  it.skip(`KEY-3 with a root key in a PKCS#11 token: skipped, ${softHsmAvailability.missing}`, () =>
    undefined)
}

describe('certificates', () => {
  type Attack = (
    at: TestAuthority,
    good: Certificate,
    node: Identity,
  ) => Promise<{ node?: Certificate; intermediate?: Certificate; trust?: Partial<TrustAnchors> }>
  const later =
    (span: number): Attack =>
    async (at) => {
      await at.clock.advance(span)
      return {}
    }
  const life =
    (span: number): Attack =>
    async (at, _, node) => ({
      node: await issueNodeCertificate(
        { clock: at.clock, random },
        { signer: at.signer, certificate: at.intermediate },
        { node: node.id, capabilities: [], life: span },
      ),
    })
  /** Issues a certificate from the test intermediate with arbitrary, possibly invalid contents. */
  const odd = async (
    at: TestAuthority,
    spki: Uint8Array,
    extensions: x509.Extension[],
  ): Promise<Certificate> => {
    const made = await x509.X509CertificateGenerator.create(
      {
        serialNumber: '4001',
        subject: 'CN=odd',
        issuer: new x509.X509Certificate(Uint8Array.from(at.intermediate)).subject,
        notBefore: new Date(at.clock.now()),
        notAfter: new Date(at.clock.now() + DAY),
        signingAlgorithm: SIGNING_ALGORITHM,
        publicKey: new x509.PublicKey(Uint8Array.from(spki)),
        signingKey: PLACEHOLDER_SIGNING_KEY,
        extensions,
      },
      webCryptoForSigner(at.signer),
    )
    return new Uint8Array(made.rawData)
  }
  const edKey = (node: Identity): Uint8Array =>
    Buffer.concat([fromHex('302a300506032b6570032100'), node.publicKey])
  const leafOf = (uris: string[]): x509.Extension[] => [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.SubjectAlternativeNameExtension(uris.map((value) => ({ type: 'url' as const, value }))),
  ]

  const table: readonly (readonly [what: string, code: string, attack: Attack])[] = [
    ['after its end', 'certificate/expired', later(25 * HOUR)],
    [
      'before its beginning',
      'certificate/not-yet-valid',
      async (at) => ({ trust: { now: at.clock.now() - HOUR } }),
    ],
    ['a life of more than 72 hours', 'certificate/lifetime', life(73 * HOUR)],
    [
      'revoked',
      'certificate/revoked',
      async (at, good) => {
        await at.authority.revoke(new x509.X509Certificate(Uint8Array.from(good)).serialNumber, 'compromised')
        return {}
      },
    ],
    [
      'with the list of yesterday',
      'certificate/list-stale',
      async (at) => {
        const { lists } = await at.trust()
        await at.clock.advance(24 * HOUR - 1)
        const { lists: fresh } = await at.trust()
        await at.clock.advance(2)
        return {
          node: await at.issue(createIdentity(random)),
          trust: { lists: { root: fresh.root, intermediate: lists.intermediate }, now: at.clock.now() },
        }
      },
    ],
    [
      'with a list older than one that was seen',
      'certificate/list-rollback',
      async (at, good) => {
        const { lists } = await at.trust()
        const trust = await at.trust()
        const found = await verifyNodeCertificate({ node: good, intermediate: at.intermediate }, trust)
        return {
          trust: { lists: { root: trust.lists.root, intermediate: lists.intermediate }, seen: found.lists },
        }
      },
    ],
    [
      'with the list of another house',
      'certificate/list-signature',
      async (at) => {
        const other = await (await createTestAuthority(undefined, at.clock.now())).trust()
        return {
          trust: { lists: { root: (await at.trust()).lists.root, intermediate: other.lists.intermediate } },
        }
      },
    ],
    [
      'without a list',
      'certificate/malformed',
      async (at) => ({
        trust: { lists: { root: (await at.trust()).lists.root, intermediate: new Uint8Array(0) } },
      }),
    ],
    [
      'of another house with the same names',
      'certificate/signature',
      async (at, _, node) => {
        const other = await createTestAuthority(undefined, at.clock.now())
        return { node: await other.issue(node), intermediate: other.intermediate }
      },
    ],
    [
      'signed by the node of a certificate',
      'certificate/issuer',
      async (at, good) => {
        const signer = await createTestSigner()
        const node = createIdentity(random)
        return {
          node: await issueNodeCertificate(
            { clock: at.clock, random },
            { signer, certificate: good },
            { node: node.id, capabilities: ['operate'], life: DAY },
          ),
        }
      },
    ],
    [
      'signed by the root itself',
      'certificate/issuer',
      async (at, _, node) => ({
        node: await issueNodeCertificate(
          { clock: at.clock, random },
          { signer: at.rootSigner, certificate: at.root },
          { node: node.id, capabilities: [], life: DAY },
        ),
      }),
    ],
    [
      'a leaf in the place of the intermediate',
      'certificate/issuer',
      async (_, good) => ({ intermediate: good }),
    ],
    [
      'an intermediate without the right to sign',
      'certificate/not-an-authority',
      async (at) => {
        const made = await x509.X509CertificateGenerator.create(
          {
            serialNumber: '4002',
            subject: 'CN=weak',
            issuer: new x509.X509Certificate(Uint8Array.from(at.root)).subject,
            notBefore: new Date(at.clock.now()),
            notAfter: new Date(at.clock.now() + DAY),
            signingAlgorithm: SIGNING_ALGORITHM,
            publicKey: new x509.PublicKey(Uint8Array.from(encodeP256Spki(at.signer.publicKey))),
            signingKey: PLACEHOLDER_SIGNING_KEY,
            extensions: [new x509.BasicConstraintsExtension(false, undefined, true)],
          },
          webCryptoForSigner(at.rootSigner),
        )
        return { intermediate: new Uint8Array(made.rawData) }
      },
    ],
    [
      'whose intermediate is over',
      'certificate/expired',
      async (at, _, node) => {
        const parts = { clock: at.clock, random }
        const above = { signer: at.rootSigner, certificate: at.root }
        const intermediate = await issueIntermediateCertificate(parts, above, at.signer, {
          name: 'Test House',
          days: 1,
        })
        const leaf = await at.issue(node, [], 72)
        await at.clock.advance(30 * HOUR)
        return { node: leaf, intermediate }
      },
    ],
    [
      'that may sign others',
      'certificate/is-an-authority',
      async (at, _, node) => ({
        node: await odd(at, edKey(node), [
          new x509.BasicConstraintsExtension(true, 0, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
        ]),
      }),
    ],
    [
      'for another usage',
      'certificate/usage',
      async (at, _, node) => ({
        node: await odd(at, edKey(node), [
          new x509.BasicConstraintsExtension(false, undefined, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyEncipherment, true),
        ]),
      }),
    ],
    [
      'that names another node than its key',
      'certificate/subject',
      async (at, _, node) => ({
        node: await odd(at, edKey(node), leafOf([`askee:node:${createIdentity(random).id}`])),
      }),
    ],
    [
      'that names two nodes',
      'certificate/subject',
      async (at, _, node) => ({
        node: await odd(
          at,
          edKey(node),
          leafOf([`askee:node:${node.id}`, `askee:node:${createIdentity(random).id}`]),
        ),
      }),
    ],
    [
      'of a key that is no node',
      'certificate/subject',
      async (at, _, node) => ({
        node: await odd(at, encodeP256Spki(at.signer.publicKey), leafOf([`askee:node:${node.id}`])),
      }),
    ],
    [
      'with a critical extension that nobody knows',
      'certificate/extension',
      async (at, _, node) => ({
        node: await odd(at, edKey(node), [
          ...leafOf([`askee:node:${node.id}`]),
          new x509.Extension('1.2.3.4', true, Uint8Array.of(5, 0)),
        ]),
      }),
    ],
    ['huge', 'certificate/too-large', async () => ({ node: new Uint8Array(10_000) })],
    ['no certificate', 'certificate/malformed', async () => ({ node: utf8('hello') })],
    [
      'with bytes that follow',
      'certificate/malformed',
      async (_, good) => ({ node: Uint8Array.from([...good, 0]) }),
    ],
  ]
  for (const [what, code, attack] of table) {
    it(`KEY-3 rejects a certificate ${what}: ${code}`, async () => {
      const at = await createTestAuthority()
      const node = createIdentity(random)
      const good = await at.issue(node)
      const changed = await attack(at, good, node)
      const trust = { ...(await at.trust()), ...changed.trust }
      const chain = { node: changed.node ?? good, intermediate: changed.intermediate ?? at.intermediate }
      expect(await codeOf(verifyNodeCertificate(chain, trust))).toBe(code)
    })
  }

  it('KEY-3 rejects a certificate without the required capability', async () => {
    const at = await createTestAuthority()
    const chain = { node: await at.issue(createIdentity(random), ['compute']), intermediate: at.intermediate }
    expect(await codeOf(verifyNodeCertificate(chain, await at.trust(), 'operate'))).toBe(
      'certificate/capability',
    )
  })

  it('KEY-3 rejects a certificate with any byte flipped', async () => {
    const at = await createTestAuthority()
    const good = await at.issue(createIdentity(random))
    const trust = await at.trust()
    for (let byte = 0; byte < good.byteLength; byte += byte < 6 ? 1 : 17) {
      const node = Uint8Array.from(good)
      node[byte] = (node[byte] as number) ^ 0x20
      expect(
        await codeOf(verifyNodeCertificate({ node, intermediate: at.intermediate }, trust)),
        `byte ${byte}`,
      ).toMatch(/^certificate\//)
    }
  })

  it("KEY-3 issues a certificate only for a fresh request signed by the key's holder", async () => {
    const at = await createTestAuthority()
    const request = createCertificateRequest(createIdentity(random), {
      capabilities: ['compute'],
      hours: 24,
      now: at.clock.now(),
    })
    const forged = Uint8Array.from(request)
    forged[forged.byteLength - 80] = (forged[forged.byteLength - 80] as number) ^ 1
    expect(await codeOf(at.authority.issue(forged))).toMatch(/^(signature|keys|codec)\//)
    await at.clock.advance(6 * 60_000)
    expect(await codeOf(at.authority.issue(request))).toBe('certificate/request')
    expect(await codeOf(at.issue(createIdentity(random), [], 23))).toBe('codec/schema')
    expect(await codeOf(at.issue(createIdentity(random), [], 73))).toBe('codec/schema')
  })

  it('KEY-3 never grants more capabilities than were requested', async () => {
    const at = await createTestAuthority()
    const generous = createCertificateAuthority({
      clock: at.clock,
      random,
      signer: at.signer,
      certificate: at.intermediate,
      grant: () => ['operate', 'compute'],
      keep: async () => {},
    })
    const request = { capabilities: ['compute' as const], hours: 24, now: at.clock.now() }
    const node = await generous.issue(createCertificateRequest(createIdentity(random), request))
    const found = await verifyNodeCertificate({ node, intermediate: at.intermediate }, await at.trust())
    expect(found.capabilities).toEqual(['compute'])
  })

  it('KEY-3 round-trips through PEM and rejects other text', async () => {
    const at = await createTestAuthority()
    const list = (await at.trust()).lists.root
    expect(fromPem(toPem(at.root, at.intermediate), 'CERTIFICATE')).toEqual(at.root)
    expect(fromPem(revocationListToPem(list), 'X509 CRL')).toEqual(list)
    const refused = [
      '',
      toPem(at.root).slice(0, -30),
      toPem(at.root).replace('M', '*'),
      'x'.repeat(2_000_000),
    ]
    for (const text of refused)
      expect(() => fromPem(text, 'CERTIFICATE')).toThrow(/certificate|characters|BEGIN/)
    expect(() => fromPem(toPem(at.root), 'X509 CRL')).toThrow(/X509 CRL/)
  })
})
