import { errorCode, systemRandom as random } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  type Certificate,
  createCertificateAuthority,
  fromPem,
  MAX_REVOKED_CERTIFICATES,
  NODE_REVOCATION_RETENTION,
  readRevocationList,
  revocationListToPem,
  verifyNodeCertificate,
} from '../src/authority/index.ts'
import {
  PLACEHOLDER_SIGNING_KEY,
  SIGNING_ALGORITHM,
  webCryptoForSigner,
  x509,
} from '../src/authority/x509.ts'
import { createIdentity } from '../src/index.ts'
import { createTestAuthority, useTemporarySignerStore } from './support/test-authority.ts'

useTemporarySignerStore()

const HOUR = 3_600_000
const DAY = 24 * HOUR
async function codeOf(promise: Promise<unknown>): Promise<string> {
  return promise.then(
    () => 'valid',
    (error: unknown) => errorCode(error) ?? String(error),
  )
}

describe('certificate revocation lists', () => {
  it('KEY-3 keep all revocations while the clock is temporarily wrong', async () => {
    const at = await createTestAuthority()
    const wrong = { by: 0 }
    const authority = createCertificateAuthority({
      clock: { now: () => at.clock.now() + wrong.by, monotonic: () => at.clock.monotonic() },
      random,
      signer: at.signer,
      certificate: at.intermediate,
      grant: () => [],
      keep: async () => {},
      keepRevokedFor: NODE_REVOCATION_RETENTION,
    })
    const code = async (node: Certificate) => {
      const trust = await at.trust()
      const lists = { root: trust.lists.root, intermediate: await authority.revocationList() }
      return codeOf(verifyNodeCertificate({ node, intermediate: at.intermediate }, { ...trust, lists }))
    }
    const revoke = async (node: Certificate) => {
      const { serialNumber } = new x509.X509Certificate(Uint8Array.from(node))
      await authority.revoke(serialNumber, 'compromised')
    }
    const [ahead, behind] = [await at.issue(createIdentity(random)), await at.issue(createIdentity(random))]
    await revoke(ahead)
    wrong.by = 5 * DAY
    await authority.revocationList()
    wrong.by = -5 * DAY
    await revoke(behind)
    wrong.by = 0
    expect(await code(ahead)).toBe('certificate/revoked')
    expect(await code(behind)).toBe('certificate/revoked')
  })

  it('KEY-3 reject the revocation of a serial number that the authority did not issue', async () => {
    const [at, other] = [await createTestAuthority(), await createTestAuthority()]
    const serialOf = (certificate: Certificate): string =>
      new x509.X509Certificate(Uint8Array.from(certificate)).serialNumber
    const mine = serialOf(await at.issue(createIdentity(random)))
    for (let digit = 0; digit < mine.length; digit++) {
      const typed = mine.slice(0, digit) + (mine[digit] === '5' ? '6' : '5') + mine.slice(digit + 1)
      expect(await codeOf(at.authority.revoke(typed, 'ended')), `digit ${digit}`).toBe(
        'certificate/unknown-serial',
      )
    }
    const others = serialOf(await other.issue(createIdentity(random)))
    const odd = [others, mine.slice(2), `${mine}00`, serialOf(at.intermediate)]
    for (const serial of odd) {
      expect(await codeOf(at.authority.revoke(serial, 'ended')), serial).toBe('certificate/unknown-serial')
    }
    for (const serial of ['', 'x', '4', mine.toUpperCase().replace(/^/, 'A'), '0'.repeat(42)]) {
      expect(await codeOf(at.authority.revoke(serial, 'ended')), serial).toBe('certificate/serial')
    }
    expect(at.storedStates).toEqual([])
    await at.authority.revoke(mine, 'ended')
    await at.authority.revoke(others, 'ended', 'any')
    // Once listed, a serial number stays, however it was added.
    await at.authority.revoke(others, 'compromised')
    expect(at.storedStates.at(-1)?.revoked.map(({ serial, reason }) => [serial, reason])).toEqual([
      [mine, 'ended'],
      [others, 'ended'],
    ])
  })

  it("KEY-3 contain enough to rebuild the certificate authority's lost state", async () => {
    const at = await createTestAuthority()
    const certificate = await at.issue(createIdentity(random))
    const { serialNumber: serial } = new x509.X509Certificate(Uint8Array.from(certificate))
    const list = await at.authority.revoke(serial, 'superseded')
    const now = Math.floor(at.clock.now() / 1000) * 1000
    expect(readRevocationList(list, at.intermediate)).toEqual({
      number: 1,
      from: now,
      until: now + DAY,
      revoked: [{ serial, at: now, reason: 'superseded' }],
    })
    const code = (bytes: Uint8Array, issuer: Certificate): Promise<string> =>
      codeOf((async () => readRevocationList(bytes, issuer))())
    expect(await code(list, at.root)).toBe('certificate/list-signature')
    expect(await code(list.subarray(1), at.intermediate)).toBe('certificate/malformed')
    for (let byte = 0; byte < list.byteLength; byte++) {
      for (const bit of chooseCaseCount([byte % 2 === 0 ? 0x01 : 0x80], [0x01, 0x80])) {
        const bad = Uint8Array.from(list)
        bad[byte] = (bad[byte] as number) ^ bit
        expect(await code(bad, at.intermediate), `byte ${byte}`).toMatch(
          /^certificate\/(malformed|list-signature)$/,
        )
        expect(await code(list.subarray(0, byte), at.intermediate)).toBe('certificate/malformed')
      }
    }
    // The X.509 library reads these lists, and its lists are read here.
    const seen = new x509.X509Crl(Uint8Array.from(list))
    expect(
      await seen.verify({ publicKey: new x509.X509Certificate(Uint8Array.from(at.intermediate)).publicKey }),
    ).toBe(true)
    expect(seen.findRevoked(serial)?.reason).toBe(x509.X509CrlReason.superseded)
    const theirs = await x509.X509CrlGenerator.create(
      {
        issuer: seen.issuer,
        thisUpdate: new Date(now),
        nextUpdate: new Date(now + DAY),
        signingAlgorithm: SIGNING_ALGORITHM,
        signingKey: PLACEHOLDER_SIGNING_KEY,
        entries: [
          { serialNumber: serial, revocationDate: new Date(now), reason: x509.X509CrlReason.superseded },
        ],
        extensions: [new x509.Extension('2.5.29.20', false, Uint8Array.of(2, 1, 1))],
      },
      webCryptoForSigner(at.signer),
    )
    expect(readRevocationList(new Uint8Array(theirs.rawData), at.intermediate)).toEqual(
      readRevocationList(list, at.intermediate),
    )
  })

  it('KEY-3 stay valid when full, and refuse further revocations', async () => {
    const at = await createTestAuthority()
    const good = await at.issue(createIdentity(random))
    const bad = await at.issue(createIdentity(random))
    const at0 = at.clock.now() - HOUR
    const revoked = Array.from({ length: MAX_REVOKED_CERTIFICATES - 1 }, (_, i) => ({
      serial: (2n ** 127n - 1n - BigInt(i)).toString(16),
      at: at0,
      reason: 'compromised' as const,
    }))
    const authority = createCertificateAuthority(
      {
        clock: at.clock,
        random,
        signer: at.signer,
        certificate: at.intermediate,
        grant: () => [],
        keep: async () => {},
        keepRevokedFor: NODE_REVOCATION_RETENTION,
      },
      { listNumber: 7, revoked },
    )
    const serialOf = (certificate: Certificate): string =>
      new x509.X509Certificate(Uint8Array.from(certificate)).serialNumber
    const full = fromPem(revocationListToPem(await authority.revoke(serialOf(bad), 'ended')), 'X509 CRL')
    expect(readRevocationList(full, at.intermediate).revoked).toHaveLength(MAX_REVOKED_CERTIFICATES)
    const { root } = (await at.trust()).lists
    const trust = { root: at.root, lists: { root, intermediate: full }, now: at.clock.now() }
    const verify = (node: Certificate) =>
      codeOf(verifyNodeCertificate({ node, intermediate: at.intermediate }, trust))
    expect(await verify(good)).toBe('valid')
    expect(await verify(bad)).toBe('certificate/revoked')
    expect(await codeOf(authority.revoke(serialOf(good), 'ended'))).toBe('certificate/list-full')
    // Only as many expired node entries are dropped as needed.
    await at.clock.advance(NODE_REVOCATION_RETENTION)
    const next = readRevocationList(await authority.revoke(serialOf(good), 'ended'), at.intermediate).revoked
    expect(next.map(({ serial }) => serial)).toEqual([
      ...revoked.slice(1).map(({ serial }) => serial),
      serialOf(bad),
      serialOf(good),
    ])
  })

  it('KEY-3 are stored before they are returned, with increasing CRL numbers', async () => {
    const at = await createTestAuthority()
    const serials = await Promise.all(
      [1, 2, 3].map(async () => {
        const certificate = await at.issue(createIdentity(random))
        return new x509.X509Certificate(Uint8Array.from(certificate)).serialNumber
      }),
    )
    await Promise.all(serials.map((serial) => at.authority.revoke(serial, 'ended')))
    expect(at.storedStates.map(({ listNumber }) => listNumber)).toEqual([1, 2, 3])
    expect(
      at.storedStates
        .at(-1)
        ?.revoked.map(({ serial }) => serial)
        .sort(),
    ).toEqual([...serials].sort())
  })
})
