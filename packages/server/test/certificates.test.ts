import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { TlsCertificate } from '@askee/network'
import { afterAll, expect, it, vi } from 'vitest'
import { describeExpiry, readCertificate, reloadCertificate, renewCertificate } from '../src/index.ts'
import { createCertificate, DOMAIN } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-certificates-'))
afterAll(() => rmSync(folder, { recursive: true }))
const [short, long] = [createCertificate(3), createCertificate(90)]

function write(name: string, { cert, key }: TlsCertificate): string {
  writeFileSync(join(folder, name), cert + key)
  return join(folder, name)
}

function setUp() {
  const time = new VirtualTime(Date.now())
  const { signal } = new AbortController()
  return { clock: time, timers: time, signal, onCertificate: vi.fn(), onError: vi.fn() }
}

it('OPS-3 reads a certificate and key that PowerShell saved', () => {
  const file = write('utf-16', long)
  writeFileSync(file, `\ufeff${readFileSync(file, 'utf8')}`, 'utf16le')
  expect(readCertificate(DOMAIN, file, file).cert).toContain(long.cert)
})

it('OPS-3 uses the stored certificate for two thirds of its lifetime, and then stores a new one', async () => {
  const [components, file, order] = [setUp(), write('renewed', short), vi.fn(async () => long)]
  void renewCertificate(components, DOMAIN, file, order)
  await components.timers.advance(47 * HOUR)
  expect(order).not.toHaveBeenCalled()
  await components.timers.advance(2 * HOUR)
  expect(components.onCertificate).toHaveBeenLastCalledWith(long)
  expect(readCertificate(DOMAIN, file, file).cert).toContain(long.cert)
})

it('OPS-3 retries a failed order fewer than five times an hour', async () => {
  const components = setUp()
  void renewCertificate(components, DOMAIN, join(folder, 'none'), () => Promise.reject(new Error('refused')))
  await components.timers.advance(HOUR)
  expect(components.onError).toHaveBeenCalledTimes(4)
})

it('OPS-3 uses a certificate that cannot be stored, and orders no other', async () => {
  const components = setUp()
  void renewCertificate(components, DOMAIN, join(write('file', short), 'below'), async () => long)
  await components.timers.advance(2 * HOUR)
  expect(components.onCertificate.mock.calls).toEqual([[long]])
  expect(components.onError).toHaveBeenCalledOnce()
})

it('OPS-3 reloads certificate files, but not while only one of them is replaced', async () => {
  const [components, cert, key] = [setUp(), write('cert', short), write('key', short)]
  void reloadCertificate(components, () => readCertificate(DOMAIN, cert, key))
  write('cert', long)
  await components.timers.advance(MINUTE)
  expect(components.onError.mock.lastCall?.[0].message).toContain('is not the key of')
  write('key', long)
  await components.timers.advance(MINUTE)
  expect(components.onCertificate.mock.calls[1]?.[0].cert).toContain(long.cert)
})

it('OPS-3 refuses a certificate for another domain', () => {
  const file = write('other', long)
  expect(() => readCertificate('other.example', file, file)).toThrow('not for other.example')
})

it('OPS-3 renews early on advice, and then waits as long as a rate limit lasts', async () => {
  const components = setUp()
  const order = vi.fn().mockRejectedValue(new AskeeError('server/certificate', 'wait', { retryAfterMs: DAY }))
  void renewCertificate(components, DOMAIN, write('revoked', long), order, async () => 1)
  await components.timers.advance(29 * HOUR)
  expect(order).toHaveBeenCalledTimes(1)
  await components.timers.advance(2 * HOUR)
  expect(order).toHaveBeenCalledTimes(2)
})

it('OPS-3 warns of the expiry only after the renewal was due', () => {
  const after = (certificate: TlsCertificate, days: number) =>
    describeExpiry(certificate, Date.now() + days * DAY)
  expect([after(long, 70), after(short, 2)]).toEqual([undefined, undefined])
  expect(after(long, 77)).toContain('expires on')
  expect(after(short, 4)).toContain('expired on')
})
