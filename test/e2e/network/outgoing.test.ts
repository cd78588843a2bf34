import dns from 'node:dns'
import { once } from 'node:events'
import { createServer as createProxy } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import tls from 'node:tls'
import { systemRandom, systemTimers } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { expect, it, onTestFinished, vi } from 'vitest'
import { fetchWellKnownFile } from '../../../packages/discovery/src/domains/website.ts'
import { downloadPage } from '../../../packages/discovery/src/page.ts'
import { callFleetServer } from '../../../packages/fleet/src/connection.ts'
import { checkInResponseSchema } from '../../../packages/fleet/src/documents.ts'
import { createCertificate } from '../../../packages/server/test/support.ts'
import { openRepository } from '../../../packages/updates/src/repository.ts'

it('NET-4 updates, domains, pages and fleets use the same proxy and the authorities of the system', async ({
  signal,
}) => {
  const pem = Object.values(createCertificate(1, 'lab.example')).join('')
  const website = createServer({ key: pem, cert: pem }, (_, response) => response.end('hello'))
  const proxy = createProxy().on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n', () => website.emit('connection', socket))
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    proxy.close()
    vi.unstubAllEnvs().restoreAllMocks()
  })
  vi.stubEnv('https_proxy', `127.0.0.1:${(proxy.address() as AddressInfo).port}`).stubEnv(
    'no_proxy',
    'other.example',
  )
  vi.spyOn(tls, 'getCACertificates').mockImplementation((store) => (store === 'system' ? [pem] : []))
  // Only the proxy knows the name.
  const lookup = (host: string, _: unknown, done: (error: Error) => void): void => done(new Error(host))
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as never)

  expect(String(await openRepository('https://lab.example', systemTimers).read('file', 5))).toBe('hello')
  expect(await fetchWellKnownFile('lab.example', signal)).toBe('hello')
  expect(await downloadPage('https://lab.example/', signal)).toBe('hello')
  // A fleet's server is identified by its key, so a trusted certificate is not enough.
  const identity = createIdentity(systemRandom)
  const to = { at: 'lab.example:7443', service: identity.id, identity, certificate: null }
  await expect(callFleetServer(to, '/', {}, checkInResponseSchema)).rejects.toMatchObject({
    code: 'fleet/impostor',
  })
})
