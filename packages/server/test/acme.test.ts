import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { fetchRenewalTime, orderCertificate } from '../src/index.ts'
import { createCertificate, DOMAIN } from './support.ts'

/** From OpenSSL, with the serial number 0x87654321. */
const CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBezCCASCgAwIBAgIFAIdlQyEwCgYIKoZIzj0EAwIwGjEYMBYGA1UEAwwPcHJv
amVjdC5leGFtcGxlMB4XDTI3MDEwMTA2MTUxOFoXDTI3MDQwMTA2MTUxOFowGjEY
MBYGA1UEAwwPcHJvamVjdC5leGFtcGxlMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
QgAEaReGYuVscmePVIA1lTADEB/NXeHwi0CNzM6oNE4cByzD15hZ62CUv16KX/pV
DrQk86gThXvVaID7lvm0Qrq2jKNTMFEwHQYDVR0OBBYEFALaFIphA+ULgFlBWnUo
YcqNXcw1MB8GA1UdIwQYMBaAFALaFIphA+ULgFlBWnUoYcqNXcw1MA8GA1UdEwEB
/wQFMAMBAf8wCgYIKoZIzj0EAwIDSQAwRgIhAP/tVU7gdwxAeei4OAvQdxmyxHZt
WCSi9KeB0V9aJJ9aAiEA1iYGDPpDUe4tdTwbiM5R/wKn1MN1fv01VO82roCyQvo=
-----END CERTIFICATE-----`
/** As `openssl x509 -ext authorityKeyIdentifier` prints it. */
const ISSUER_KEY = '02da148a6103e50b8059415a752861ca8d5dcc35'

/** Starts a fake certificate authority, and returns the URL of its directory. */
async function startAuthority(respond: RequestListener): Promise<string> {
  const server = createServer((request, response) => {
    const at = (path: string): string => `http://${request.headers.host}/${path}`
    const directory = { newNonce: at(''), newAccount: at('account'), renewalInfo: at('renewal') }
    if (request.url === '/') response.setHeader('replay-nonce', 'a').end(JSON.stringify(directory))
    else respond(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
}

it('OPS-3 reports a rate limit with its reason and duration', async () => {
  const directoryUrl = await startAuthority((_, response) =>
    response.writeHead(429, { 'retry-after': '7200' }).end('{"detail":"too many certificates"}'),
  )
  const folder = mkdtempSync(join(tmpdir(), 'askee-acme-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const order = {
    domain: DOMAIN,
    directoryUrl,
    email: undefined,
    accountKeyFile: join(folder, 'key'),
    setChallenge() {},
  }
  await expect(orderCertificate(order)).rejects.toMatchObject({
    message: expect.stringContaining('too many certificates'),
    details: { retryAfterMs: 7_200_000 },
  })
})

it("OPS-3 asks for a certificate's renewal window by its issuer's key and its serial number", async () => {
  const certificate = { key: '', cert: CERTIFICATE }
  const key = Buffer.from(ISSUER_KEY, 'hex').toString('base64url')
  const suggestedWindow = { start: '2030-01-02T00:00:00Z', end: '2030-01-04T00:00:00Z' }
  const directoryUrl = await startAuthority(({ url }, response) =>
    response.end(JSON.stringify(url === `/renewal/${key}.AIdlQyE` ? { suggestedWindow } : {})),
  )
  expect(await fetchRenewalTime(directoryUrl, certificate)).toBe(Date.parse(suggestedWindow.start))
  expect(await fetchRenewalTime(directoryUrl, createCertificate())).toBeUndefined()
})
