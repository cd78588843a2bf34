import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fromUtf8, utf8 } from '@askee/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { type ControlClient, createClient } from '../src/client.ts'
import { createControlClient } from '../src/index.ts'

/** Calls the client against a fake agent that returns `response`. Returns the request and the call's outcome. */
async function exchange(use: (client: ControlClient) => Promise<unknown>, response = '') {
  let request = ''
  const client = createClient(async ({ method, path, body }) => {
    request ||= `${method} ${path}${body instanceof Uint8Array ? ` ${fromUtf8(body)}` : ''}`
    return { bytes: async () => utf8(response), parts: async function* () {} }
  })
  const result = await use(client).catch((error: unknown) => error)
  return { request, result }
}

describe('the control API client', () => {
  it('DSH-2 sends the first arguments of a method as escaped path parameters, and the last argument as the body', async () => {
    const { request } = await exchange((client) => client.renew('a/b', { maxRenewals: 1 }))
    expect(request).toBe('POST /v1/consents/a%2Fb/renew {"maxRenewals":1}')
  })

  it('DSH-2 ignores extra arguments on a route without a body', async () => {
    const { request } = await exchange((client) => Promise.all(['abcd'].map(client.resume)))
    expect(request).toBe('POST /v1/consents/abcd/resume')
  })

  it('DSH-2 escapes query parameters and omits undefined ones', async () => {
    const given = await exchange((client) => client.consentHistory('a&b'))
    expect(given.request).toBe('GET /v1/consents/history?consent=a%26b')
    expect((await exchange((client) => client.consentHistory())).request).toBe('GET /v1/consents/history')
  })

  it('DSH-2 returns a response only if it matches the schema', async () => {
    expect((await exchange((client) => client.recoveryKey(), '{"key":"k"}')).result).toBe('k')
    const { result } = await exchange((client) => client.recoveryKey(), '{"key":1}')
    expect(result).toMatchObject({ code: 'client/answer' })
  })
})

it('names the other computer whose agent has the data directory', async () => {
  const data = mkdtempSync(join(tmpdir(), 'askee-client-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  writeFileSync(join(data, 'lock-host'), 'login1.example.org')
  await expect(createControlClient(join(data, 'control.sock')).status()).rejects.toThrow(
    '--host login1.example.org',
  )
})
