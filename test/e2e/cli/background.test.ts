import { mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findAgentProcess } from '@askee/client'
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
  for (const folder of [data, `${data}-moved`]) rmSync(folder, { recursive: true, force: true })
})

it('CLI-3 start leaves an agent with its options running, until stop', async () => {
  const { node, ...first } = await run('start', ...LOOPBACK, '--slots', '1', '--storage-gb', '2')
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

it.skipIf(process.platform === 'win32')(
  'OPS-9 keeps options and log, stops a suspended agent, and ends a moved one',
  async () => {
    const { options } = await run('start', '--unset', 'slots')
    expect(options.sort()).toEqual([
      '--listen=/ip4/127.0.0.1/tcp/0',
      '--network=local',
      '--no-mdns',
      '--storage-gb=2',
    ])
    expect(readFileSync(join(data, 'agent.log'), 'utf8')).toContain('a certificate needs an address')
    process.kill(findAgentProcess(data)?.pid ?? Number.NaN, 'SIGSTOP')
    expect(await run('status')).toMatchObject({ code: 3, error: { code: 'client/no-answer' } })
    expect(await run('stop')).toEqual({ code: 0, stopped: true })

    expect((await run('start', '--reset', ...LOOPBACK)).options).toHaveLength(3)
    renameSync(data, `${data}-moved`)
    await expect.poll(() => findAgentProcess(`${data}-moved`)?.state, { timeout: 60_000 }).toBe('dead')
    expect((await askee(['status', '--data', `${data}-moved`])).stderr).toContain(`moved from ${data}`)
  },
)
