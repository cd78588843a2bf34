import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'

const data = mkdtempSync(join(tmpdir(), 'askee-background-'))
const LOOPBACK = ['--listen', '/ip4/127.0.0.1/tcp/0', '--no-mdns', '--network', 'local']

async function run(...args: string[]) {
  const { code, stdout } = await askee([...args, '--data', data, '--json'])
  return { code, ...JSON.parse(stdout) }
}

afterAll(async () => {
  await run('stop')
  rmSync(data, { recursive: true, force: true })
})

it('CLI-3 start leaves an agent with its options running, until stop', async () => {
  const { node, ...first } = await run('start', ...LOOPBACK)
  expect(first).toMatchObject({ code: 0, started: true, addresses: [expect.stringContaining('127.0.0.1')] })
  expect(await run('start', ...LOOPBACK)).toMatchObject({ code: 2 })
  expect(await run('start')).toMatchObject({ code: 0, started: false, node })
  expect(await run('stop')).toEqual({ code: 0, stopped: true })
  expect(await run('stop')).toEqual({ code: 0, stopped: false })
})

it('CLI-3 start reports why the agent failed', async () => {
  const { code, error } = await run('start', ...LOOPBACK, '--tls-cert', 'cert.pem')
  expect([code, error.message]).toEqual([1, expect.stringContaining('a certificate needs an address')])
})
